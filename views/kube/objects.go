package kube

import (
	tea "charm.land/bubbletea/v2"

	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube/exec"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// podKeys are the keys for pods, in addition to those of all objects.
func podKeys() []views.Key {
	return append(exec.ShellKeys(), []views.Key{
		views.NewKey("pods.logs", "l", "logs", logsOfMarked("logs")).Having().Hinted(),
		views.NewKey("pods.logs-previous", "p", "logs of the previous run", logsOfMarked("logs-previous")).Having(),
		views.NewKey("pods.node", "o", "go to the pod's node", goToNode),
		whereKey(),
	}...)
}

// goToNode opens the node of the selected pod.
func goToNode(p views.OnObject) tea.Cmd {
	return withTyped(p, func(_ pane.Object, r feed.Row) tea.Cmd {
		if pod, ok := r.(*watchers.PodRow); ok && pod.Node != "" {
			return views.Open(pane.Ref{View: "nodes", Where: &pane.Where{Label: pod.Node, Match: func(n feed.Row) bool { return n.GetName() == pod.Node }}})
		}
		return views.Toast("the pod is not on a node yet", false)
	})
}

// withTyped calls do with the selected object of any list, and its typed row. A list of several kinds reads that itself.
func withTyped(p views.OnObject, do func(pane.Object, feed.Row) tea.Cmd) tea.Cmd {
	if m, ok := p.(interface {
		WithTyped(func(pane.Object, feed.Row) tea.Cmd) tea.Cmd
	}); ok {
		return m.WithTyped(do)
	}
	return views.WithRow(p, do)
}
