package views

import (
	"context"
	"fmt"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/moment"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/watchers/stored"
)

// OpenAt opens the view of a command, such as "pods shop", as of a revision or, if that is 0, as of a time. Only the
// new pane shows the past, so Esc leads back to the one that asked.
func OpenAt(env *Env, revision int64, at time.Time, command string) tea.Cmd {
	if err := env.Lacks(Objects); err != nil {
		return Toast(err.Error(), true)
	}
	if revision == 0 && at.IsZero() {
		return Toast("cannot open the past: neither a revision nor a time is known", true)
	}

	return Send(pane.TravelMsg{To: moment.Target{Revision: revision, Time: at}, Command: command})
}

// Travel returns the Env of another moment in the history of e's file or context. It is a saved state, as from
// [Env.OpenSaved]. A step that reaches the present returns [stored.ErrPresent].
func (e *Env) Travel(ctx context.Context, to moment.Target) (*Env, error) {
	return e.openState(func(owner *run.Group) (*stored.Chooser, error) {
		return e.Source.Travel(ctx, owner, to, e.History().StateAt)
	})
}

// Past returns the origin of a state that time travel has led to, or nil for any other source.
func (e *Env) Past() *stored.Origin {
	if from := e.Source.Choice().From; from != nil && from.Estimate != nil {
		return from
	}

	return nil
}

// DescribeSource names a saved state for the frame of a pane.
func (e *Env) DescribeSource() string {
	past := e.Past()
	if past == nil {
		return e.Source.Choice().From.String()
	}

	text := fmt.Sprintf("%s, revision %d", past.When(e.Now()), past.Revision)
	if past.Estimate.Incomplete {
		text += ", incomplete"
	}
	if e.Source.ShowsFile() {
		return past.Name + ", " + text
	}

	return text
}

// describePast names a state from a history for the header, in a long and a short version.
func (e *Env) describePast(now time.Time) []safe.Text {
	past := e.Past()
	short := past.When(now)

	long := short
	if !past.Estimate.Unknown && past.Estimate.Until.IsZero() {
		long += fmt.Sprintf(" (%s ago)", figure.Age(max(0, now.Sub(past.Saved))))
	}
	if e.Source.ShowsFile() {
		short += " in " + past.Name
	}

	return []safe.Text{safe.Sprintf("%s, from %s", long, past.String()), safe.String(short)}
}
