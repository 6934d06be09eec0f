package diagnosis

import (
	"context"
	"slices"
)

// mostSlowStarts leaves most of the budget for logs to the faults.
const mostSlowStarts = 5

// findDoomedStarts returns the slow starts whose log leads to a setting, so that waiting is of no use.
func (s *search) findDoomedStarts(ctx context.Context, changed func()) (doomed []*Fault) {
	var members []*member
	slow := s.SlowStarts()

	for _, f := range slow {
		members = append(members, &member{Entry: &Entry{Fault: f}, found: s.examiner.lookupOrNone(f)})
	}

	due := s.examiner.due(members)
	s.examiner.examineAll(ctx, s.cluster, due[:min(len(due), mostSlowStarts, max(0, s.examiner.budget(s.cluster)))], changed)

	return slices.DeleteFunc(slow, func(f *Fault) bool { return !s.examiner.lookupOrNone(f).NeedsChange })
}
