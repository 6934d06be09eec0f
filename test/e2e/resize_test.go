package e2e

import (
	"strings"
	"testing"

	"fathom/internal/testutil/testcluster"
)

// testResizeStorm resizes 200 times, down to 1x1.
func testResizeStorm(t *testing.T, c *testcluster.Cluster) {
	term := c.Open(t, 120, 40, "-c 'pods shop'")
	term.WaitFor("frontend-")
	for i := range 200 {
		w, h := 1+(i*37)%200, 1+(i*13)%60
		if i%20 == 0 {
			w, h = 1, 1
		}
		term.Resize(w, h)
	}
	term.Resize(100, 30)
	s := term.WaitUntil("a whole frame", func(s string) bool {
		return strings.Contains(s, "frontend-") && strings.Contains(s, "live") && len(strings.Split(s, "\n")) >= 29
	})
	checkFrame(t, s, 100, 30)
	term.Type("?")
	term.WaitFor("Esc closes")
}
