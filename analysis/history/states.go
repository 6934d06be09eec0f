package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"fathom/internal/moment"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
	"fathom/watchers/versions"
)

// StateAt is the [stored.Finder] that asks all sources.
func (s Sources) StateAt(ctx context.Context, at stored.Moment) (*stored.Origin, error) {
	if at.Change != 0 {
		return s.stateAtChange(ctx, at)
	}

	at, err := at.Resolved()
	if err != nil {
		return nil, err
	}

	state, err := nearestState(ctx, s.withStates(at.File), at)
	if _, tooEarly := stored.OutOfReach(err); tooEarly && at.File == nil {
		err = fmt.Errorf("%w. Earlier states need a snapshot, the WAL (--etcd-data-dir) or a recording (--record)", err)
	}

	return state, err
}

// withStates returns the sources of a file or, if that is nil, of the context. etcd comes first, because it has every kind.
func (s Sources) withStates(file *stored.Origin) []source {
	present := s.Chooser.Present()
	kept := keptSources(present, present.KeptFor(file))

	switch {
	case file.IsKept():
		return kept
	case file != nil:
		return []source{newEtcdSource(present, file.History)}
	default:
		return append([]source{newEtcdSource(present, present.History)}, kept...)
	}
}

// nearestState returns the first exact state, or else the earliest: a step stops where a source begins. If there is none,
// the error is that of the source which comes nearest.
func nearestState(ctx context.Context, sources []source, at stored.Moment) (nearest *stored.Origin, err error) {
	for _, s := range sources {
		state, missed := s.stateAt(ctx, at)

		switch {
		case ctx.Err() != nil, missed == nil && at.IsExactly(state):
			return state, missed
		case missed != nil:
			if err == nil || resumesSooner(missed, err) {
				err = missed
			}
		case nearest == nil || state.Saved.Before(nearest.Saved):
			nearest = state
		}
	}

	if nearest != nil {
		return nearest, nil
	}
	return nil, err
}

// resumesSooner reports whether one miss names an earlier available time than another.
func resumesSooner(miss, other error) bool {
	next, named := nextAvailable(miss)
	otherNext, otherNamed := nextAvailable(other)

	return named && (!otherNamed || next.Before(otherNext))
}

func nextAvailable(err error) (time.Time, bool) {
	if miss, ok := errors.AsType[*versions.MissError](err); ok {
		return miss.After, !miss.After.IsZero()
	}

	return stored.OutOfReach(err)
}

// stateAtChange returns the state just after the previous or the next change in some namespaces.
func (s Sources) stateAtChange(ctx context.Context, at stored.Moment) (*stored.Origin, error) {
	search := changeSearch{direction: int64(at.Change), nearest: &Change{}}
	if at.Shown != nil && at.Shown.Revision != 0 {
		search.from = at.Shown.Revision
	} else if at.Change > 0 {
		return nil, stored.ErrPresent
	}

	var err error
	hasSource := false
	for _, from := range slices.Backward(s.withStates(at.File)) { // what the stores find narrows what etcd must send
		err = cmp.Or(err, from.changes(ctx, search.request(at.Namespace)))
		hasSource = hasSource || from.reach(at.Namespace).name != ""
	}

	switch found := search.nearest; {
	case found.Revision != 0:
		return s.stateAfter(ctx, at, found)
	case err != nil:
		return nil, err
	case !hasSource:
		return nil, errors.New("no changes are known: :timeline starts collecting them")
	case at.Change > 0:
		return nil, stored.ErrPresent
	default:
		return nil, errors.New("no earlier change is known")
	}
}

func (s Sources) stateAfter(ctx context.Context, at stored.Moment, change *Change) (*stored.Origin, error) {
	what := change.Object.Kind + " " + change.Object.Name + " was " + change.Summary
	at.Target = moment.Target{Revision: change.Revision, Time: change.At}

	state, err := s.StateAt(ctx, at)
	if err != nil {
		return nil, fmt.Errorf("%s, but %w", what, err)
	}

	state.Estimate.Change = what
	return state, nil
}

// changeSearch finds the change nearest to a revision in one direction.
type changeSearch struct {
	from      int64 // 0 for the present
	direction int64
	nearest   *Change // has no revision until one is found
}

// request asks only for what is nearer than all that was found so far.
func (s *changeSearch) request(selection string) request {
	r := request{detail: onlyNamed, scope: scope{namespace: selection}, add: s.consider, since: s.since}

	if s.direction > 0 {
		r.after, r.until = s.from, func() int64 { return s.nearest.Revision }
	} else {
		r.after, r.until = s.nearest.Revision, func() int64 { return s.from }
	}

	return r
}

func (s *changeSearch) since(routine bool) time.Time {
	switch {
	case routine:
		return time.Now()
	case s.direction < 0:
		return s.nearest.At.Add(-time.Minute)
	default:
		return time.Time{}
	}
}

func (s *changeSearch) consider(changes ...*Change) {
	for _, change := range changes {
		isAhead := s.from == 0 || (change.Revision-s.from)*s.direction > 0
		isNearer := s.nearest.Revision == 0 || (change.Revision-s.nearest.Revision)*s.direction < 0

		if change.Revision != 0 && isAhead && isNearer {
			s.nearest = change
		}
	}
}

// namedChange decodes no version.
func namedChange(write versions.Write, from Source) *Change {
	resource := kinds.Resource{GVR: write.Resource.GVR(), Kind: cmp.Or(write.Resource.Kind, write.Resource.Name)}
	change := &Change{
		At: write.At, Revision: write.Revision, Source: from,
		Object: objectNamed(resource, write.Namespace, write.Name, ""), Type: Update, Summary: "changed",
	}

	switch {
	case write.Created:
		change.Type, change.Summary = Creation, "created"
	case write.Deleted:
		change.Type, change.Summary = Deletion, "deleted"
	}

	return change
}

// VersionOf returns the way to an object as it was before or after a change, or nil if no source can be asked for it.
// The change is a row of shown, which may be nil.
func (s Sources) VersionOf(change *Change, shown *Timeline, before bool) (version *stored.Deleted) {
	o, until := change.Object, change.Revision
	if !before && until != 0 {
		until++
	}

	if change.IsKept() {
		version = s.Chooser.KeptVersion(change.store, o.GVR, o.Namespace, o.Name, until, change.storedAt).WithVersion(change.Version(before))
	}
	if change.InEtcd && shown != nil && shown.etcd != nil && shown.etcd.Origin != nil {
		version = shown.etcd.Origin.Until(o.GVR, o.Namespace, o.Name, until).WithVersion(change.Version(before)).Or(version)
	}

	return version
}
