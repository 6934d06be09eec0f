package engine

import (
	"context"
	"fmt"
	"sync"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// listVerdicts gives the rows of a [watchers.Join] the verdicts of a subscription.
type listVerdicts struct {
	*Subscription
	of kinds.Resource

	mu       sync.Mutex
	affected sets.Set[string] // as by [watchers.NameOf]
	all      bool
	progress scan.Progress // as of these
}

// ForRows adapts a subscription to one resource for its list.
func (s *Subscription) ForRows() watchers.Verdicts {
	return &listVerdicts{Subscription: s, of: s.plan.Resources[0], affected: sets.New[string]()}
}

// Run implements [watchers.Verdicts].
func (l *listVerdicts) Run(ctx context.Context, changed func()) {
	l.run(ctx, func(n news, index *rules.Index) {
		defer changed()

		l.mu.Lock()
		defer l.mu.Unlock()

		// A Deployment's ReplicaSets have no deadlines of their own.
		l.all = l.all || n.all || l.of.GVR == kinds.ReplicaSets() && len(n.judged) > 0
		if l.progress = l.Progress(); l.all {
			return
		}

		for id := range n.judged {
			for _, id := range []kinds.ObjectName{id, kinds.OwnerOf(index.Owners[id])} {
				if id.Kind == l.of.Kind {
					l.affected.Insert(id.Namespace + "/" + id.Name)
				}
			}
		}
	})
}

// Take implements [watchers.Verdicts].
func (l *listVerdicts) Take() watchers.VerdictNews {
	l.mu.Lock()
	defer l.mu.Unlock()

	hasFailed := l.progress.Err != nil && !l.progress.Loading
	taken := watchers.VerdictNews{Affected: l.affected.UnsortedList(), All: l.all, Complete: l.progress.Done || hasFailed, Gaps: l.progress.Gaps}
	l.affected, l.all = sets.New[string](), false

	return taken
}

// Of implements [watchers.Verdicts].
func (l *listVerdicts) Of(row feed.Row) finding.Verdict {
	verdict := l.Verdict(l.of, row)

	w, ok := row.(*kinds.WorkloadRow)
	if !ok || verdict.Health != finding.Unknown || !l.lacksOnlyPods(w) {
		return verdict
	}

	// The list reports the gap once, so a row only says what sets it apart.
	verdict = finding.Is(finding.Unknown, finding.Unknown.String())
	if w.Ready < w.Desired {
		verdict.Why = fmt.Sprintf("%d of %s not ready after a recent change.", w.Desired-w.Ready, figure.IsAre(int(w.Desired), "pod"))
	}

	return verdict
}

func (l *listVerdicts) lacksOnlyPods(w *kinds.WorkloadRow) (lacks bool) {
	l.read(func(o *outcome) {
		judge := o.verdicts.judge
		lacks = !judge.LacksStatus(w) && judge.MissingPods(w.Namespace).Level == coverage.NotCollected
	})

	return lacks
}
