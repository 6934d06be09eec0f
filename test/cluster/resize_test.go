package cluster

import "testing"

// TestResizeStorm resizes 200 times, down to 1x1.
func TestResizeStorm(t *testing.T) {
	c := sample(t)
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
	waitForFrame(term, 30, "frontend-", "live")
	term.Type("?")
	term.WaitFor("Esc closes")
}
