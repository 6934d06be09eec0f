package rollout

import (
	"strings"

	"fathom/analysis/diagnosis"
	"fathom/watchers/kinds"
)

// State is where a rollout stands. Unlike steps, it also says what has passed. Its texts are masked, and untrusted.
type State struct {
	Done, Total int // the new pods that are ready, or a Job's completions
	Progress    string
	// Summary and Why are what holds it up now. IsFault means that this is more than a slow start.
	Summary, Why string
	IsFault      bool
	IsSettling   bool // all pods are ready, and have to stay so
	Warnings     []Concern

	revision string // the name of its ReplicaSet or ControllerRevision
}

// IsNew reports whether a pod runs the revision that is being rolled out.
func (s *State) IsNew(p *kinds.PodRow) (isNew, isKnown bool) {
	return strings.HasSuffix(s.revision, hashOf(p)), s.revision != ""
}

// count notes a look's result for [Target.Observe]. obstacle may be nil.
func (t *tracker) count(done, total int, obstacle *diagnosis.Fault) {
	t.counted, t.obstacle = State{Done: done, Total: total}, obstacle
}

func (t *tracker) publish() {
	if t.Observe == nil {
		return
	}

	s := t.counted
	s.Progress, s.Warnings = t.masker.Text(t.progress), t.concerns()
	if t.revision != nil {
		s.revision = t.revision.kept.In.Name
	}

	switch chain := t.causes.chain; {
	case t.unread != "":
		s.Summary, s.Why, s.IsFault = "stale", t.masker.Text("Cannot be read, retrying: "+t.unread), true
	case t.obstacle != nil && len(chain) > 0 && keyOf(chain[0].Fault) == keyOf(t.obstacle):
		s.Summary, s.Why = t.masker.Text(chain[0].Summary), t.masker.Text(t.subjectOf(t.obstacle.ObjectName())+joinSentences(chain[0].Reason(), chain[0].Evidence()))
		s.IsFault = t.obstacle.Reason.Outlook != diagnosis.Waiting || chain[0].NeedsChange
	}

	t.Observe(s)
}
