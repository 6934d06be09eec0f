package ui

import (
	"testing"
	"time"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/theme"
	"fathom/ui/pane"
)

// A preview can contain a table. If an action with several steps does not get to its end, the dialog offers to take back what it began with.
func TestTableAndWayBack(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	a, _ := registry.Lookup("nodes.drain")
	s.w.preview = []string{"2 pods will be evicted.", "shop/cart-1\tcan go to node-2", "shop/a-name-that-is-longer-than-half-of-the-dialog\twould be pending: 3 nodes: not enough memory"}
	s.send(pane.ActMsg{Action: a, Targets: []actions.Target{{Kind: "Node", Resource: "nodes", Name: "node-1", UID: "n1"}}})
	s.wait(time.Second)
	s.mustShow(t, "shop/cart-1  can go to node-2", " shop/a-name-that-is-longer-than-half-of-the-dialog ", "              would be pending: 3 nodes: not enough memory")
	s.typed("yes")
	s.w.outcome = actions.Outcome{Status: actions.Stopped, Message: "1 of 4 steps are done", Steps: []actions.Outcome{{Status: actions.Done}}}
	s.press("enter")
	s.wait(time.Second)
	s.mustShow(t, "1 of 4 steps are done", "Uncordon node? Press u.")
	s.w.preview = []string{"Node node-1 will be open for scheduling."}
	s.press("u")
	s.wait(time.Second)
	s.mustShow(t, "Uncordon node", "will be open for scheduling", "Type y to continue")
}
