package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"fathom/internal/moment"
	"fathom/watchers/versions"
)

// findInAny tries etcd or the API server first, which have every kind, and then what fathom has collected.
func (ch *Chooser) findInAny(ctx context.Context, file, shown *Origin, to moment.Target, end time.Time) (*Origin, error) {
	if file.IsKept() {
		return file.can.kept.find(shown, to)
	}

	var past *Origin
	history, err := ch.openHistory(ctx, file, to)
	if err == nil {
		past, err = history.Origin.openTarget(ctx, history.Spans, cmp.Or(history.Ends, end), shown, to)
	}

	if stores := ch.Kept(); err == nil && file == nil && len(stores) > 0 && !stores[0].IsRecording() {
		past.standby = &keptStore{from: stores[0], near: end, connected: true}
	}

	// A step stops at the earliest revision, which may be later than was asked.
	isExact := err == nil && (to.Revision != 0 || !past.Estimate.Asked.IsZero() && past.Estimate.Until.IsZero())
	if isExact || file != nil || ctx.Err() != nil {
		return past, err
	}

	for _, store := range ch.Kept() {
		kept, missed := keptStore{from: store, connected: true}.find(shown, to)
		miss, _ := errors.AsType[*versions.MissError](missed)
		tooEarly, _ := errors.AsType[*outOfReachError](err)

		switch {
		case missed == nil && (to.Revision != 0 || kept.Saved.Equal(to.Time)):
			return kept, nil
		case missed == nil && (past == nil || kept.Saved.Before(past.Saved)):
			past, err = kept, nil
		case past == nil && miss != nil && !miss.After.IsZero() && (tooEarly == nil || miss.After.Before(tooEarly.after.at)):
			err = missed
		}
	}

	if _, tooEarly := errors.AsType[*outOfReachError](err); tooEarly {
		err = fmt.Errorf("%w. Earlier states need a snapshot, the WAL (--etcd-data-dir) or a recording (--record)", err)
	}
	return past, err
}

var errEarliest = errors.New("there is no earlier history: this is the earliest available time")

// find returns the state for a resolved target. A step stops at the earliest state, and crosses a gap.
func (s keptStore) find(shown *Origin, to moment.Target) (*Origin, error) {
	state, err := s.from.AtRevision(to.Revision, to.Time)
	if err != nil && to.Revision != 0 {
		state, err = s.from.AtRevision(to.Revision, time.Time{})
	}
	if to.Revision == 0 {
		state, err = s.from.At(to.Time)
	}

	if miss, ok := errors.AsType[*versions.MissError](err); ok && to.Step != 0 {
		nearest := miss.After
		if to.Step < 0 {
			nearest = cmp.Or(miss.Before, miss.After)
		}

		switch {
		case to.Step < 0 && shown != nil && !shown.Saved.IsZero() && !nearest.Before(shown.Saved):
			return nil, errEarliest
		case !nearest.IsZero():
			state, err = s.from.At(nearest)
		case !s.connected:
			return nil, ErrPresent
		}
	}
	if err != nil {
		return nil, err
	}

	past := s.originOf(state)
	past.Estimate = &Estimate{Asked: state.At}

	return past, nil
}

var errFound = errors.New("found")

// travelToChange opens the state just after the previous or the next change in some namespaces.
func (ch *Chooser) travelToChange(ctx context.Context, file *Origin, to moment.Target) (*Origin, error) {
	present := cmp.Or(ch.present, ch)
	shown := ch.Choice().From
	search := changeSearch{direction: int64(to.Change)}

	if shown != nil && shown.Revision != 0 {
		search.from = shown.Revision
	} else if to.Change > 0 {
		return nil, ErrPresent
	}

	for _, store := range ch.Kept() {
		search.inStore(ctx, store, to.Namespace)
	}

	read := present.History
	if file != nil {
		read = file.History
	}
	history, err := read(ctx)
	if err == nil && history.Origin != nil {
		err = search.inHistory(ctx, history, to.Namespace)
	}

	switch found := search.nearest; {
	case found.Revision != 0:
		past, err := present.findPast(ctx, file, shown, moment.Target{Revision: found.Revision, Time: found.At})
		if err != nil {
			return nil, fmt.Errorf("%s, but %w", describeChange(found), err)
		}

		past.Estimate.Change = describeChange(found)
		return past, nil
	case err != nil:
		return nil, err
	case history.Origin == nil && len(ch.Kept()) == 0:
		return nil, errors.New("no changes are known: :timeline starts collecting them")
	case to.Change > 0:
		return nil, ErrPresent
	default:
		return nil, errors.New("no earlier change is known")
	}
}

// changeSearch finds the change nearest to a revision in one direction. Controllers' pods and ReplicaSets do not count.
type changeSearch struct {
	from      int64 // 0 for the present
	direction int64
	nearest   versions.Write
}

func (s *changeSearch) consider(change versions.Write) {
	isAhead := s.from == 0 || (change.Revision-s.from)*s.direction > 0
	isNearer := s.nearest.Revision == 0 || (change.Revision-s.nearest.Revision)*s.direction < 0

	if change.Revision != 0 && !change.Routine && isAhead && isNearer {
		s.nearest = change
	}
}

func (s *changeSearch) inStore(ctx context.Context, store *versions.Store, selection string) {
	store.Changes(ctx, &versions.Cursor{}, versions.Visitor{
		Change: func(change versions.Write) {
			if change.Since.IsZero() && isIn(selection, change.Resource.FullName(), change.Namespace, change.Name) {
				s.consider(change)
			}
		},
		Since: func(routine bool) time.Time {
			switch {
			case routine:
				return time.Now()
			case s.direction < 0:
				return s.nearest.At.Add(-time.Minute)
			default:
				return time.Time{}
			}
		},
	})
}

func (s *changeSearch) inHistory(ctx context.Context, history *History, selection string) error {
	query, until := ChangeQuery{After: s.nearest.Revision}, &s.from
	if s.direction > 0 {
		query, until = ChangeQuery{After: s.from}, &s.nearest.Revision
	}

	err := history.eachChange(ctx, selection, query, func(change versions.Write) error {
		if s.consider(change); *until != 0 && change.Revision >= *until {
			return errFound
		}
		return nil
	})
	if err == errFound {
		return nil
	}
	return err
}

func describeChange(change versions.Write) string {
	object := cmp.Or(change.Resource.Kind, change.Resource.Name) + " " + change.Name

	switch {
	case change.Created:
		return object + " was created"
	case change.Deleted:
		return object + " was deleted"
	default:
		return object + " was changed"
	}
}
