//go:build screenshots

// Package screenshots draws the pictures of the README and the guides from a real run, for `make screenshots`.
package screenshots

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"fathom/test/kit/testcluster"
)

func TestScreenshots(t *testing.T) {
	c := testcluster.Start(t)
	const w, h = 132, 40
	for _, shot := range []struct {
		name, args string
		wait       []string
		gone       string // while it is there, something has not come yet
	}{
		{"overview", "overview -A", []string{"faults: Enter", "in use", "eu-central-1a", "quorum 3/3", "live", "✓ etcd 3/3"}, "still reading"},
		{"faults", "-c faults -A", []string{"blocks DNS", "exit 1: panic", "live"}, "waiting"},
		{"members", "-c members", []string{"leader", "follower", "round trips"}, "measuring…"},
	} {
		term := c.OpenInTmux(t, w, h, shot.args)
		term.WaitFor(shot.wait...)
		term.WaitGone(shot.gone)
		if shot.name == "overview" {
			<-time.After(110 * time.Second) // its graphs look back two minutes
		}
		svg := testcluster.SVG(term.Coloured(), w, h)
		if err := os.WriteFile(filepath.Join("../../docs/screenshots", shot.name+".svg"), []byte(svg), 0o644); err != nil {
			t.Fatal(err)
		}
		term.Keys("C-c")
		term.WaitFor("exit=0")
	}
}
