package network

import (
	"context"
	"errors"
	"slices"

	"fathom/internal/coverage"
	"fathom/internal/memo"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// SharedRoutes judges the routes of all namespaces once, for a state that does not change and is diagnosed namespace by
// namespace. Each [Diagnose] would read and rank them all, because any may hide another. It is safe for concurrent use.
type SharedRoutes struct {
	whole memo.Map[kinds.Resource, map[kinds.ObjectName]Diagnosis]
}

var errPartlyRead = errors.New("not all namespaces could be read")

// Diagnose has what the function of that name returns, and may have other objects too. The receiver may be nil. Callers must
// not change the result.
func (s *SharedRoutes) Diagnose(ctx context.Context, r watchers.Reader, of kinds.Resource, selection string) map[kinds.ObjectName]Diagnosis {
	if s == nil {
		return Diagnose(ctx, r, of, selection)
	}

	whole, err := s.whole.Get(of, func() (map[kinds.ObjectName]Diagnosis, error) {
		tracked, ledger := coverage.Track(ctx)
		found := Diagnose(tracked, r, of, "")

		if slices.ContainsFunc(ledger.Gaps(), func(gap coverage.Gap) bool { return gap.Level > coverage.NotServed }) {
			return nil, errPartlyRead
		}
		return found, ctx.Err()
	})
	if err != nil { // the selection may be readable
		return Diagnose(ctx, r, of, selection)
	}

	return whole
}
