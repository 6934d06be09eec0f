package credentials

import (
	"fmt"
	"io"
	"strings"

	"fathom/internal/safe"
)

// PassOnMessages makes later runs without a terminal copy the plugin's standard error to w, masked, as it arrives. A login
// may be waiting for the user to enter a device code.
func (p *Provider) PassOnMessages(w io.Writer) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.messages = w
}

// relay writes each part of a growing text once.
type relay struct {
	to   io.Writer // nil if nobody reads it
	sent string
}

// pass writes what is new in a masked text. If masking has changed a line that was sent, it begins again at that line.
func (r *relay) pass(text string) {
	if r.to == nil || strings.HasPrefix(r.sent, text) {
		return
	}

	known := r.sent
	for !strings.HasPrefix(text, known) {
		known = withoutLastLine(known)
	}
	r.sent = text

	var out strings.Builder
	for line := range strings.Lines(text[len(known):]) {
		line = strings.TrimRight(line, "\r\n")
		if line != "" {
			fmt.Fprintln(&out, safe.String(line))
		}
	}
	_, _ = io.WriteString(r.to, out.String()) // the login does not depend on it
}

func withoutLastLine(text string) string { return text[:max(0, strings.LastIndexByte(text, '\n'))] }
