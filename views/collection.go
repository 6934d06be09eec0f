package views

import (
	"strings"

	"fathom/internal/figure"
	"fathom/ui/pane"
	"fathom/watchers/collect"
)

// CollectHistory makes the cluster keep the changes in some namespaces from now on, until that is stopped in :sessions.
// It does nothing in a saved state, and outside the dashboard.
func (e *Env) CollectHistory(selection string) {
	collector := e.Source.Collector()
	if collector == nil || !collector.Collect(selection) {
		return
	}

	began := collector.Status().Began
	if selection == collect.ClusterScoped {
		selection = pane.AllNamespaces
	}

	e.Sessions.Begin(pane.Session{
		What:  "History collection",
		Began: began,
		Show:  Open(pane.Ref{View: "timeline", Namespace: selection}),
		End:   collector.Stop,
		Status: func() pane.SessionStatus {
			status := collector.Status()
			if status == nil || !status.Began.Equal(began) {
				return pane.SessionStatus{Over: true}
			}

			text := DescribeCollection(status)
			if recording, _ := collector.DescribeRecording(); recording != "" {
				text = recording + "; " + text
			}
			return pane.SessionStatus{Text: text, Recording: collector.IsRecording()}
		},
	})
}

// DescribeCollection says in one line what is collected, and how.
func DescribeCollection(status *collect.Status) string {
	switch {
	case status.Err != nil:
		return status.Describe() + ": " + collect.Explain(status.Err)
	case len(status.Streams) == 0:
		return status.Describe()
	}

	var watched, polled, unreadable int
	for _, stream := range status.Streams {
		switch {
		case stream.Watched:
			watched++
		case stream.Err != nil:
			unreadable++
		case !stream.Since.IsZero():
			polled++
		}
	}

	parts := []string{figure.Plural(watched, "kind") + " watched"}
	if polled > 0 {
		parts = append(parts, figure.Count(polled)+" polled")
	}
	if unreadable > 0 {
		parts = append(parts, figure.Count(unreadable)+" not readable")
	}

	return status.Describe() + ": " + strings.Join(parts, ", ")
}
