package kube

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/finding"
	"fathom/ui/pane"
	"fathom/views"
)

// TimelineKeys open a timeline from any row.
const TimelineKeys = "ctrl+t"

// AppKind is the kind in ":timeline app/NAME".
const AppKind = "app"

// UnknownStart is the value of --fault for a fault whose start is not known.
const UnknownStart = "unknown"

// OpenTimeline opens the timeline of an object, of an application (AppKind) or, if the object has no name, of its
// namespace. For a fault, that includes its dependencies, and the cursor is on the last change before it began.
func OpenTimeline(env *views.Env, o pane.Object, verdict finding.Verdict) tea.Cmd {
	command := "timeline.fathom"

	switch {
	case o.Kind == AppKind:
		command += " app/" + o.Name
	case o.Name != "":
		command += " " + o.GVR.GroupResource().String() + "/" + o.Name
	}
	if o.Namespace != "" {
		command += " -n " + o.Namespace
	}

	if verdict.Health.IsFault() {
		began := UnknownStart
		if !verdict.Since.IsZero() {
			began = verdict.Since.UTC().Format(time.RFC3339)
		}

		if o.Name != "" && o.Kind != AppKind {
			command += " --deps"
		}
		command += " --fault " + began
	}

	return views.Open(pane.Ref{View: "timeline", Namespace: o.Namespace, Object: o, Command: command})
}
