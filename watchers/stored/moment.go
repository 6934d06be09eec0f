package stored

import (
	"context"
	"errors"
	"time"

	"fathom/internal/moment"
)

// Moment is a point in the history of a file or of the context.
type Moment struct {
	moment.Target
	File  *Origin // nil for the context
	Shown *Origin // steps count from it; may be nil

	end time.Time // of the history
}

// Finder returns the state at a moment. Which source has it is not decided in this package.
type Finder func(context.Context, Moment) (*Origin, error)

// Resolved returns the moment with a revision or a time.
func (m Moment) Resolved() (_ Moment, err error) {
	m.end = time.Now()
	if m.File != nil {
		m.end = m.File.Saved
	}

	if m.Target, err = m.Resolve(m.end); err != nil {
		return m, err
	}
	if m.Step != 0 {
		if m.Time, err = stepFrom(m.Shown, m.Step, m.end); err != nil {
			return m, err
		}
	}
	if m.Revision == 0 && m.Time.After(m.end) {
		return m, refuseFuture(m.Time, m.File)
	}

	// Kubernetes cuts its times to whole seconds, so the state at such a time must have the changes of that second.
	if m.Step == 0 && !m.Time.IsZero() && m.Time.Nanosecond() == 0 {
		m.Time = m.Time.Add(min(time.Second-time.Microsecond, m.end.Sub(m.Time)))
	}

	return m, nil
}

// IsExactly reports whether a state that was found for a resolved moment is that moment's, and not only the nearest.
func (m Moment) IsExactly(state *Origin) bool {
	switch {
	case m.Revision != 0:
		return true
	case state.IsKept():
		return state.Saved.Equal(m.Time)
	default:
		return !state.Estimate.Asked.IsZero() && state.Estimate.Until.IsZero()
	}
}

// OutOfReach reports whether an error says that etcd's history lacks a time, and returns the next one that it has.
func OutOfReach(err error) (next time.Time, ok bool) {
	if miss, ok := errors.AsType[*outOfReachError](err); ok {
		return miss.after.at, true
	}

	return time.Time{}, false
}
