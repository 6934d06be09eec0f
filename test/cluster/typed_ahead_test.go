package cluster

import "testing"

// A slow connection delivers a filter and the next key in one piece.
func TestKeyTypedAheadOfAFilter(t *testing.T) {
	term := sample(t).Open(t, 120, 40, "")

	term.Command("pods -A", "─ pods", "▸ batch", "✓ live")
	term.Type("/postgres-1\ry")
	term.WaitFor("yaml Pod data/postgres-1")

	term.Command("placement", "─ placement", "worker-c2", "✓ live")
	term.Type("/worker-c2\r\r")
	term.WaitFor("─ pods node/worker-c2")
}
