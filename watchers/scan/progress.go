package scan

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// Progress says how far a [Scanner] is.
type Progress struct {
	Read, All int            // kinds
	Gaps      []coverage.Gap // of the latest scan of each kind, and API groups that do not answer
	Done      bool           // every kind has had its turn
	Loading   bool           // there is nothing to show yet
	Refining  string         // what is left after the kinds; see [feed.State]
	Err       error          // why it is not known which kinds there are
}

// Progress returns how far the scanner is.
func (s *Scanner[T]) Progress() Progress {
	s.mu.Lock()
	defer s.mu.Unlock()

	p := s.progressOf(func(cluster.Resource) bool { return true })
	p.Done = s.done

	return p
}

// ProgressOf returns how far the scanner is with some kinds. It is not done before a [Scanner.Replan] has taken effect.
func (s *Scanner[T]) ProgressOf(counts func(cluster.Resource) bool) Progress {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.progressOf(counts)
}

func (s *Scanner[T]) progressOf(counts func(cluster.Resource) bool) Progress {
	p := Progress{Gaps: slices.Clone(s.hidden), Err: s.err}
	for _, r := range s.all {
		if !counts(r) {
			continue
		}

		name := r.FullName()
		if p.All++; s.task(name).isRead {
			p.Read++
		}
		p.Gaps = append(p.Gaps, s.results[name].gaps...)
	}

	p.Done = p.Read == p.All && !s.asked.IsZero() && s.planned == s.plans && s.turn == s.Hub.Turn()
	if s.err != nil {
		p.Gaps = append(p.Gaps, watchers.GapOf("API resources", s.err))
	}

	return p
}

// State adds the progress and the gaps to the state of a list.
func (p Progress) State(state feed.State) feed.State { return p.describe(state).With(p.Gaps...) }

func (p Progress) describe(state feed.State) feed.State {
	switch {
	case state.Phase != feed.Live || p.Done:
	case p.Loading:
		state = feed.State{Phase: feed.Connecting, Since: state.Since}
	case p.Refining != "":
		state.Doing, state.Refining = p.Refining, true
	case p.All == 0:
		state.Doing = "loading"
	default:
		state.Doing = fmt.Sprintf("%d/%d kinds", p.Read, p.All)
	}

	return state
}

// refine adds the progress of [Question.Verdicts], and those of its gaps that are news.
func (p Progress) refine(state feed.State, gaps []coverage.Gap) (feed.State, []coverage.Gap) {
	if state.Phase == feed.Live && state.Doing == "" && !p.Done && p.Err == nil {
		state.Doing, state.Refining = watchers.Checking, p.Refining != ""
	}

	for _, gap := range p.Gaps {
		saysAsMuch := func(other coverage.Gap) bool {
			isAsStrict := gap.Optional || !other.Optional
			return other.Resource == gap.Resource && other.Level >= gap.Level && isAsStrict
		}
		if !slices.ContainsFunc(gaps, saysAsMuch) {
			gaps = append(gaps, gap)
		}
	}

	return state, gaps
}

// findGaps returns what the scan of a kind lacks: its failed reads and, unless they explain it, its error.
func (s *Scanner[T]) findGaps(ctx context.Context, kind cluster.Resource, ledger *coverage.Ledger, err error) []coverage.Gap {
	gaps := ledger.Gaps()

	own := watchers.GapOf(kind.FullName(), err)
	if own.Level > coverage.NotServed && !slices.ContainsFunc(gaps, func(gap coverage.Gap) bool { return gap.Level == own.Level }) {
		gaps = append(gaps, own)
	}

	for i, gap := range gaps {
		if gap.Fails() && gap.Resource == kind.FullName() && !cluster.IsDisconnected(err) {
			gaps[i].Optional = IsAggregated(ctx, s.Hub, kind)
		}
	}

	return gaps
}

// IsAggregated reports whether a resource is known to be served by an aggregated API server.
// That one is unavailable only warns during a sweep of all kinds.
func IsAggregated(ctx context.Context, r watchers.Reader, kind cluster.Resource) bool {
	if IsBuiltIn(kind.Group) {
		return false
	}

	apiServices := watchers.GVR("apiregistration.k8s.io", "v1", "apiservices")
	lookup := r.Get(coverage.Untracked(ctx), apiServices, "", kind.Version+"."+kind.Group)

	return lookup.Found() && watchers.TextAt(lookup.Object.Object, "spec", "service", "name") != ""
}

// IsBuiltIn reports whether kube-apiserver itself defines an API group.
func IsBuiltIn(group string) bool {
	return scheme.Scheme.IsGroupRegistered(group) || group == "apiextensions.k8s.io" || group == "apiregistration.k8s.io"
}

// DiscoveryGap describes an API group that does not answer. Unless it is built in, it is an aggregated one.
func DiscoveryGap(failure cluster.GroupFailure) coverage.Gap {
	return coverage.Gap{
		Resource: failure.GroupVersion,
		Level:    coverage.Failed,
		Why:      failure.Err,
		Optional: !IsBuiltIn(groupOf(failure)),
	}
}
