package logs

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/ui/text"
	"fathom/views"
)

// savedLine is a line on its way to a file or the clipboard.
type savedLine struct {
	at       time.Time
	by, text string
}

func (l savedLine) String() string {
	s := l.text
	if l.by != "" {
		s = l.by + " " + s
	}
	if !l.at.IsZero() {
		s = l.at.Format("2006-01-02T15:04:05.000000Z07:00") + " " + s
	}
	return exported(s)
}

// exported masks a line and makes its control characters visible. Tabs stay, since stack traces are indented with them.
func exported(line string) string {
	parts := strings.Split(mask.Line(line), "\t")
	for i, part := range parts {
		parts[i] = safe.Unmasked(part).String()
	}

	return strings.Join(parts, "\t")
}

func (p *logsPane) saved(l *text.Line) savedLine {
	return savedLine{l.Time, p.names.full(l.Prefix).String(), l.String()}
}

// save writes the records that are shown into a file.
func (p *logsPane) save() tea.Cmd {
	var lines []savedLine
	p.view.Shown(func(record []*text.Line) {
		for _, l := range record {
			lines = append(lines, p.saved(l))
		}
	})
	if len(lines) == 0 {
		return views.Toast("no lines to save yet", true)
	}
	return p.env.Save("fathom-logs", "txt", figure.Plural(len(lines), "line"), func(ctx context.Context, w io.Writer) error {
		for _, l := range lines {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if _, err := fmt.Fprintln(w, l); err != nil {
				return err
			}
		}
		return nil
	})
}

// copied is how many records are copied if none is chosen.
const copied = 200

// copy copies the record that is chosen, or the last ones that are shown.
func (p *logsPane) copy() tea.Cmd {
	if p.env.Clipboard == nil {
		return views.Toast("the clipboard is disabled over SSH; ctrl+s saves the lines to a file", true)
	}

	var lines []string
	for _, l := range p.view.ChosenRecord() {
		lines = append(lines, exported(l.String()))
	}
	if len(lines) > 0 {
		return p.env.CopyText(strings.Join(lines, "\n"))
	}

	var shown []*text.Line
	var starts []int
	p.view.Shown(func(record []*text.Line) { starts, shown = append(starts, len(shown)), append(shown, record...) })
	if len(shown) == 0 {
		return views.Toast("no lines to copy yet", true)
	}

	for _, l := range shown[starts[max(0, len(starts)-copied)]:] {
		lines = append(lines, p.saved(l).String())
	}
	return p.env.CopyText(strings.Join(lines, "\n"))
}
