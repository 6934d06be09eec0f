package views

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"

	"fathom/actions"
	"fathom/analysis/rollout"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/watchers/kinds"
)

// NotifyModes are the values of [Process.Notify].
var NotifyModes = []string{"off", "bell", "desktop"}

// FollowRollouts begins a session for each workload or Job among some targets. It replaces an earlier one for the same object.
// Call it on the UI goroutine.
func (e *Env) FollowRollouts(targets ...actions.Target) tea.Cmd {
	return e.followRollouts(targets, rollout.Target{})
}

// followRollouts copies like for each target. Only its fields that describe the change are set.
func (e *Env) followRollouts(targets []actions.Target, like rollout.Target) tea.Cmd {
	var all []tea.Cmd
	for _, t := range targets {
		if of, ok := rollout.ResourceNamed(t.Resource + "." + t.Group); ok && e.Hub != nil {
			like.Of, like.Namespace, like.Name = of, t.Namespace, t.Name
			all = append(all, e.followRollout(like))
		}
	}

	return tea.Batch(all...)
}

// RolloutOf returns the latest session of a workload, or nil. Call it on the UI goroutine.
func (e *Env) RolloutOf(workload kinds.ObjectName) *Rollout { return e.rollouts[workload] }

// WithLog is the Mode in which a rollout is a layout of its pods and a log.
const WithLog = "with log"

// ShowRollout opens the screen of a rollout.
func ShowRollout(workload pane.Object) tea.Cmd {
	return Open(pane.Ref{View: "progress", Mode: WithLog, Namespace: workload.Namespace, Object: workload})
}

func (e *Env) followRollout(target rollout.Target) tea.Cmd {
	ctx, cancel := context.WithCancel(e.Group.Context())
	r := &Rollout{env: e, target: target, cancel: cancel, news: make(chan rollout.Step)}
	r.state.Store(&RolloutState{State: rollout.State{Progress: "started"}})

	if e.rollouts == nil {
		e.rollouts = map[kinds.ObjectName]*Rollout{}
	}
	if earlier := e.rollouts[target.ObjectName()]; earlier != nil {
		earlier.stop()
	}
	e.rollouts[target.ObjectName()] = r

	e.Sessions.Begin(pane.Session{
		What: "Rollout of " + target.String(), Kind: "rollouts", Began: time.Now(), End: r.stop, Status: r.status,
		Show: ShowRollout(pane.Object{GVR: target.Of.GVR, Kind: target.Of.Kind, Namespace: target.Namespace, Name: target.Name}),
	})

	e.Group.Go("following a rollout", func(context.Context) {
		defer cancel()

		take := func(step rollout.Step) { r.take(ctx, step) }
		target.Observe = func(s rollout.State) { r.state.Store(&RolloutState{State: s}) }
		take(rollout.Follow(ctx, e.Diagnosis(), target, rollout.DefaultSettle, take))
	})

	return r.awaitNews(ctx)
}

// Rollout is the session that brings a tracker to the screen. It lasts until its outcome has been seen or, if that is good, has left the header.
type Rollout struct {
	env    *Env
	target rollout.Target
	cancel context.CancelFunc
	news   chan rollout.Step

	state  atomic.Pointer[RolloutState]
	isOver atomic.Bool
}

// RolloutState is immutable.
type RolloutState struct {
	rollout.State
	End       *rollout.Step // nil while it goes on
	IsStopped bool          // before its end
}

// Outcome returns how the rollout has ended, and whether that needs attention. It is "" until then.
func (s *RolloutState) Outcome() (string, theme.Style) {
	switch {
	case s.IsStopped:
		return "no longer followed", theme.Dim
	case s.End == nil && s.IsFault:
		return "", theme.Warn
	case s.End == nil:
		return "", theme.Info
	case s.End.Outcome == rollout.Failed, s.End.IsHarmful():
		return s.End.Ending(), theme.Bad
	case s.End.Outcome != rollout.Complete:
		return string(s.End.Outcome), theme.Warn
	case len(s.End.Warnings) > 0:
		return "complete, " + figure.Plural(len(s.End.Warnings), "warning"), theme.Warn
	default:
		return string(s.End.Outcome), theme.Good
	}
}

// State returns the same value until there is a newer one.
func (r *Rollout) State() *RolloutState { return r.state.Load() }

// IsOver reports whether it was stopped, or its outcome seen.
func (r *Rollout) IsOver() bool {
	s := r.State()
	_, style := s.Outcome()
	hasLeftHeader := style == theme.Good && time.Since(s.End.Time) >= goodOutcomeShown

	return r.isOver.Load() || hasLeftHeader
}

// MarkSeen ends the session if the rollout has ended.
func (r *Rollout) MarkSeen() {
	if r.State().End != nil {
		r.isOver.Store(true)
	}
}

// How long the header shows an outcome.
const (
	goodOutcomeShown  = 30 * time.Second
	otherOutcomeShown = 5 * time.Minute
)

func (r *Rollout) stop() {
	r.cancel()
	r.isOver.Store(true)
}

func (r *Rollout) status() pane.SessionStatus {
	s := r.State()
	status := pane.SessionStatus{Text: s.Progress, Over: r.IsOver()}

	status.Badge.Name = r.target.Name
	status.Badge.Text, status.Badge.Style = s.Outcome()

	if s.End != nil {
		status.Text = s.End.Text()
		if time.Since(s.End.Time) >= otherOutcomeShown { // :sessions keeps it
			status.Badge = pane.Badge{}
		}

		return status
	}

	if s.Summary != "" {
		status.Text += "; " + s.Summary
	}
	status.Badge.Text = "following"
	if s.Total > 0 {
		status.Badge.Text = fmt.Sprintf("%d/%d", s.Done, s.Total)
	}
	switch {
	case s.IsFault:
		status.Badge.Text += " held up"
	case s.IsSettling:
		status.Badge.Text += " settling"
	case s.Total > 0 && r.target.Of.GVR != kinds.Jobs(): // READY in the list also counts old pods
		status.Badge.Text += " new"
	}

	return status
}

func (r *Rollout) take(ctx context.Context, step rollout.Step) {
	switch {
	case step.Type == rollout.End && ctx.Err() != nil:
		r.state.Store(&RolloutState{State: r.State().State, IsStopped: true})
		return
	case step.Type == rollout.End:
		r.state.Store(&RolloutState{State: r.State().State, End: &step})
	case step.Type != rollout.Cause:
		return
	}

	select {
	case r.news <- step:
	case <-ctx.Done():
	}
}

func (r *Rollout) awaitNews(ctx context.Context) tea.Cmd {
	return r.env.Go(Job{What: "awaiting a rollout's news"}, func(context.Context) tea.Msg {
		select {
		case step := <-r.news:
			return r.announce(ctx, step)()
		case <-ctx.Done():
			return nil
		}
	})
}

func (r *Rollout) announce(ctx context.Context, step rollout.Step) tea.Cmd {
	subject := "Rollout of " + r.target.String()
	toast := Send(toastOfStep(subject, step))
	if step.Type != rollout.End {
		return tea.Batch(toast, r.awaitNews(ctx))
	}

	return tea.Batch(toast, r.env.Announce(subject+": "+step.Ending()))
}

// toastOfStep is bad only for a rollout that has failed, or has broken something.
func toastOfStep(subject string, step rollout.Step) pane.ToastMsg {
	switch {
	case step.Type != rollout.End:
		return pane.ToastMsg{Text: safe.String(subject + " is held up: " + step.Summary), Style: theme.Warn}
	case step.Outcome == rollout.Failed, step.IsHarmful():
		return pane.ToastMsg{Text: safe.String(subject + " " + step.Text()), Bad: true}
	case step.Outcome != rollout.Complete:
		return pane.ToastMsg{Text: safe.String(subject + " " + step.Text()), Style: theme.Warn}
	}

	warning := rollout.JoinWarnings(step.Warnings)
	step.Warnings = nil

	return pane.ToastMsg{Text: safe.String(subject + " " + step.Text()), Style: theme.Good, Warning: safe.String(warning)}
}

// Announce does what --notify asks for. It rings with a notification too, since tmux and many terminals drop that.
func (p *Process) Announce(text string) tea.Cmd {
	const bell = "\a"

	switch p.Notify {
	case "bell":
		return tea.Raw(bell)
	case "desktop":
		return tea.Raw(ansi.Notify(safe.String(text).String()) + bell)
	default:
		return nil
	}
}
