package stored

import (
	"cmp"
	"errors"
	"time"

	"fathom/internal/moment"
	"fathom/watchers/versions"
)

// KeptState returns the state at a resolved moment in one of [Chooser.KeptFor].
func KeptState(store *versions.Store, at Moment) (*Origin, error) {
	return keptStore{from: store, connected: at.File == nil}.find(at.Shown, at.Target)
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
