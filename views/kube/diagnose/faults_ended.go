package diagnose

import (
	"slices"

	"fathom/analysis/diagnosis"
	"fathom/internal/figure"
	"fathom/views/kube"
	"fathom/watchers/feed"
)

// withEnded is the search of a list that also shows the incidents which are no longer open.
type withEnded struct {
	*diagnosis.Incidents
	workloads *withWorkloads // nil outside a layout
}

// Feed implements kube.Search.
func (s withEnded) Feed(q feed.Query) *feed.Feed {
	if s.workloads != nil {
		return s.workloads.rows.Open(q)
	}

	return s.FeedWithEnded(q)
}

// Close implements kube.Search.
func (s withEnded) Close() {
	if s.workloads != nil {
		s.workloads.close()
	}

	s.Incidents.Close()
}

// endedRows counts the rows that are no faults.
type endedRows struct{ total, shown, starting, resolved int }

func (p *faultList) countEnded(view withEnded) (n endedRows) {
	for _, ended := range slices.Concat(view.Starting(), view.Ended()) {
		n.total++

		if i, ok := p.Shown.Find(ended.ID()); ok && !p.Shown.Row(i).(*diagnosis.Entry).IsOpen() {
			n.shown++

			switch ended.Ending.State {
			case diagnosis.Starting:
				n.starting++
			case diagnosis.Resolved:
				n.resolved++
			}
		}
	}

	return n
}

// countFaults returns how many open faults have a row, and how many there are.
func (p *faultList) countFaults() (shown, total int) {
	if p.fold.roots == nil {
		return p.Shown.Len() - p.ended.shown, p.Shown.Total - p.ended.total
	}

	roots := p.fold.roots.Snapshot()
	total = max(roots.Len(), roots.Total-p.ended.total)
	if !p.fold.hiding {
		return total, total
	}

	return roots.Len(), total
}

// describeCount counts only open faults, and names the other rows apart.
func (p *faultList) describeCount() string {
	shown, total := p.countFaults()

	count := figure.Count(shown)
	if shown < total && !p.fold.hiding && p.drillDown == nil {
		count += " of " + figure.Count(total)
	}

	if p.muted > 0 {
		count += ", " + figure.Plural(p.muted, "incident") + " muted"
	} else if shown < total && p.fold.hiding {
		count += " (+" + figure.Count(total-shown) + " affected)"
	}

	if workloads := p.Shown.Len() - p.ended.shown; p.fold.roots != nil && shown == 0 && workloads > 0 {
		count += "; " + figure.Plural(workloads, "workload")
	}
	if p.ended.starting > 0 {
		count = kube.JoinWith(count, ", ", diagnosis.CountStarting(p.ended.starting))
	}
	if p.ended.resolved > 0 {
		count = kube.JoinWith(count, ", ", figure.Count(p.ended.resolved)+" resolved")
	}
	return count
}
