package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"fathom/internal/moment"
	"fathom/internal/run"
	"fathom/watchers"
)

// earlier, before a revision, names that revision in whatever history the context has. A number alone is one of etcd.
const earlier = "at:"

// ErrPresent is the result of a step in time that reaches the present.
var ErrPresent = errors.New("the step has reached the present")

// Estimate is what is known about the time of a state from a history, besides [Origin.Saved].
type Estimate struct {
	Asked      time.Time // the time that led to it, from which steps count; zero if it was a revision
	Until      time.Time // if not zero, Leases were not renewed, and it was written between Saved and then
	Unknown    bool      // there are no Leases to go by, and Saved is a stand-in
	Incomplete bool      // the history does not know all objects
	Change     string    // what led to it, after a step from change to change; untrusted text

	reachesEnd bool // Until is the end of the history
}

// When describes the time of a saved state without false precision: "about 14:05:10".
func (o *Origin) When(now time.Time) string {
	at := moment.Format(o.Saved, now)

	switch e := o.Estimate; {
	case e != nil && e.Unknown:
		return "time unknown"
	case e != nil && !e.Until.IsZero():
		return fmt.Sprintf("between %s and %s", at, moment.Format(e.Until, now))
	}

	return "about " + at
}

// Word returns the argument of :source that opens a state from [Chooser.Travel] again.
func (ch *Chooser) Word() string {
	revision := ch.Choice().From.Revision

	switch {
	case ch.held == nil:
		return earlier + strconv.FormatInt(revision, 10)
	case revision == 0:
		return ch.held.typed
	}

	return fmt.Sprintf("%s@%d", ch.held.typed, revision)
}

// ShowsFile reports whether the objects come from a file, at whatever revision.
func (ch *Chooser) ShowsFile() bool { return ch != nil && ch.held != nil }

// Travel opens another moment of the same history until owner ends: the file's if ch shows one, and otherwise the
// context's. It may read the WAL. A step beyond the end of a file leads to the file; beyond now, to [ErrPresent].
func (ch *Chooser) Travel(ctx context.Context, owner *run.Group, to moment.Target, find Finder) (*Chooser, error) {
	if err := ch.held.holdFor(owner); err != nil {
		return nil, err
	}

	file := ch.shownFile()
	origin, err := find(ctx, Moment{Target: to, File: file, Shown: ch.Choice().From})
	if errors.Is(err, ErrPresent) && file != nil {
		return ch.showing(file, ch.held), nil
	}
	if err != nil {
		return nil, err
	}

	return ch.showing(origin, ch.held), nil
}

func (ch *Chooser) shownFile() *Origin {
	if ch.held == nil {
		return nil
	}

	return ch.held.origin
}

// StateInEtcd returns the state at a resolved moment from etcd, its files or, failing these, the API server.
func (ch *Chooser) StateInEtcd(ctx context.Context, at Moment) (*Origin, error) {
	history, err := ch.openHistory(ctx, at.File, at.Target)
	if err != nil {
		return nil, err
	}

	past, err := history.Origin.openTarget(ctx, history.Spans, cmp.Or(history.Ends, at.end), at.Shown, at.Target)
	if stores := ch.KeptFor(at.File); err == nil && len(stores) > 0 && !stores[0].IsRecording() {
		past.standby = &keptStore{from: stores[0], near: at.end, connected: true}
	}

	return past, err
}

// openTarget returns the state for a resolved target, from the origin of a history with these spans and this end.
func (o *Origin) openTarget(ctx context.Context, spans []Span, end time.Time, shown *Origin, to moment.Target) (*Origin, error) {
	dates := &calendar{spans: spans, end: end, written: o.dateRevision}
	found, err := dates.find(ctx, to, shown)
	if _, tooEarly := errors.AsType[*outOfReachError](err); tooEarly && o.can.api != nil {
		err = fmt.Errorf("%w. The API server only has history since etcd's last compaction", err)
	} else if tooEarly && spans[0].Restore != "" {
		err = fmt.Errorf("%w. %s", err, spans[0].Restore)
	}
	if err != nil {
		return nil, err
	}

	past, err := o.At(ctx, found.revision)
	if errors.Is(err, watchers.ErrCompacted) {
		err = dates.addEarliest(ctx, err)
	}
	if err != nil {
		return nil, err
	}

	past.Saved = cmp.Or(found.at, end)
	past.Estimate = dates.estimate(found, to.Time)
	return past, nil
}

// findRevision is like [Origin.At], but also looks into the WAL if the database no longer has the revision.
func (o *Origin) findRevision(ctx context.Context, revision int64) (*Origin, error) {
	state, err := o.At(ctx, revision)
	if err == nil {
		return state, nil
	}

	history, unread := o.History(ctx)
	if unread != nil || history.Origin == nil {
		return nil, err
	}

	end := cmp.Or(o.Saved, time.Now())
	state, missing := history.Origin.openTarget(ctx, history.Spans, end, nil, moment.Target{Revision: revision})
	if missing != nil {
		return nil, err
	}
	return state, nil
}

// stepFrom returns the time that a step leads to. It leaves a period without Lease renewals at once, since all of that
// maps to one revision.
func stepFrom(shown *Origin, step time.Duration, end time.Time) (time.Time, error) {
	target := end.Add(step)

	if shown != nil && shown.Revision != 0 {
		estimate := *cmp.Or(shown.Estimate, &Estimate{})
		target = cmp.Or(estimate.Asked, shown.Saved).Add(step)

		switch {
		case estimate.Unknown, estimate.Until.IsZero():
		case step < 0 && !target.Before(shown.Saved):
			target = shown.Saved.Add(-time.Nanosecond)
		case step > 0 && target.Before(estimate.Until):
			target = estimate.Until
		}

		// Otherwise the seconds that passed in the past would take one more step forward than there were steps back.
		if step > 0 && (end.Sub(target) < step/2 || estimate.reachesEnd) {
			return end, ErrPresent
		}
	}

	if !target.Before(end) {
		return end, ErrPresent
	}
	return target, nil
}

func refuseFuture(asked time.Time, file *Origin) error {
	now := time.Now()
	if file == nil {
		return fmt.Errorf("%s is in the future", moment.Format(asked, now))
	}

	return fmt.Errorf("%s is later than %s, which ends at %s",
		moment.Format(asked, now), file.Name, moment.Format(file.Saved, now))
}

// openHistory falls back to the API server if the context's etcd cannot or may not be read, and no data directory has the target.
func (ch *Chooser) openHistory(ctx context.Context, file *Origin, to moment.Target) (*History, error) {
	if file == nil && ch.onlyAPI.Load() {
		return ch.openAPIHistory(ctx)
	}

	read := ch.History
	if file != nil {
		read = file.History
	}

	history, err := read(ctx)
	found := err == nil && history.Origin != nil && len(history.Spans) > 0

	switch {
	case found && !history.endsBefore(to):
		return history, nil
	case file == nil && ch.api != nil && ctx.Err() == nil:
		return ch.openAPIHistory(ctx)
	case err != nil:
		return nil, err
	case found:
		return nil, fmt.Errorf("the history in the data directory ends at %s", moment.Format(history.Ends, time.Now()))
	}

	return nil, fmt.Errorf("no history is available: %s", history.Why)
}

// endsBefore reports whether a resolved target is later than the end of a history that does not reach the present.
func (h *History) endsBefore(to moment.Target) bool {
	return !h.Ends.IsZero() && (to.Time.After(h.Ends) || to.Revision > h.Spans[len(h.Spans)-1].To)
}

// openAPIHistory returns a span that begins with revision 1, since only trying tells what has been compacted.
func (ch *Chooser) openAPIHistory(ctx context.Context) (*History, error) {
	newest, err := ch.api.Newest(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read the API server's history: %s", watchers.Explain(err))
	}

	origin := ofAPIServer(ch.api)
	return &History{Origin: origin, Spans: []Span{{Name: origin.Name, From: 1, To: newest, Exact: true}}}, nil
}

// dateRevision is [Origin.Written], with the errors of an API server.
func (o *Origin) dateRevision(ctx context.Context, revision int64) (time.Time, error) {
	if o.can.api != nil {
		return o.writtenByAPI(ctx, revision)
	}

	return o.Written(ctx, revision), ctx.Err()
}

// find returns the revision of a resolved target. A step stops at the earliest revision, and crosses a gap.
func (c *calendar) find(ctx context.Context, to moment.Target, shown *Origin) (datedRevision, error) {
	if to.Revision != 0 {
		return c.findRevision(ctx, to.Revision)
	}

	found, err := c.findTime(ctx, to.Time)
	missed, ok := errors.AsType[*outOfReachError](err)
	if !ok || to.Step == 0 {
		return found, err
	}

	nearest := missed.after
	if to.Step < 0 && missed.before.revision != 0 {
		nearest = missed.before
	}
	if to.Step < 0 && shown != nil && shown.Revision != 0 && nearest.revision >= shown.Revision {
		return found, errEarliest
	}

	return c.findRevision(ctx, nearest.revision)
}

func (c *calendar) estimate(found datedRevision, asked time.Time) *Estimate {
	span, _ := c.spanOf(found.revision)
	estimate := &Estimate{Unknown: found.at.IsZero(), Incomplete: !span.Exact}

	if found.until.Sub(found.at) > longestRenewal {
		estimate.Until = found.until
		estimate.reachesEnd = found.until.Equal(c.end)
	}
	if !asked.Before(found.at) && !asked.After(found.until) { // a step may have ended elsewhere
		estimate.Asked = asked
	}

	return estimate
}

// addEarliest adds to the error for a compacted revision which one is available, if that can be found out.
func (c *calendar) addEarliest(ctx context.Context, compacted error) error {
	_, first, err := c.bisect(ctx, c.spans[0].From, c.newest(), time.Time{})
	if err != nil || first.revision == 0 {
		return compacted
	}

	return fmt.Errorf("%w: the earliest available is %d (about %s)",
		compacted, first.revision, moment.Format(first.at, time.Now()))
}

// pastState returns the state for an argument of :diff that names a time, or a revision in a history.
func (find Finder) pastState(ctx context.Context, file *Origin, to moment.Target) (State, error) {
	past, err := find(ctx, Moment{Target: to, File: file})
	if err != nil {
		return State{}, err
	}

	return State{Name: fmt.Sprintf("%s (%s)", past, past.When(time.Now())), Origin: past}, nil
}
