// Package coverage says how much of what was asked for a read has returned. An object that is not among the results
// is absent only if the read is [Read.Conclusive]; otherwise it is unknown.
package coverage

import (
	"errors"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Level is the outcome of a read, from best to worst.
type Level uint8

// The levels.
const (
	Complete     Level = iota
	NotServed          // the cluster has no such resource, and so no such objects
	NotCollected       // the source does not have these objects, or cannot decrypt them
	Forbidden
	Failed // a server error or a timeout
)

// ErrNotCollected is wrapped by the errors of a source for what it cannot provide.
var ErrNotCollected = errors.New("not collected")

// LevelOf classifies the error of a list.
func LevelOf(err error) Level {
	switch {
	case err == nil:
		return Complete
	case errors.Is(err, ErrNotCollected):
		return NotCollected
	case apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
		return NotServed
	case apierrors.IsForbidden(err):
		return Forbidden
	default:
		return Failed
	}
}

// Read is the coverage of a list. Whatever its level, the objects that it has delivered exist.
type Read struct {
	Resource string // "deployments.apps"
	Err      error
	More     int // objects that follow the first page, if only that was asked for
}

// Level returns the outcome.
func (r Read) Level() Level { return LevelOf(r.Err) }

// Conclusive reports whether there are no objects besides those that were delivered.
func (r Read) Conclusive() bool { return r.Level() <= NotServed && r.More == 0 }
