package networkrules

import (
	"cmp"
	"context"
	"slices"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// sharePatience gives a Service that has never served as much time as its pods have. One that has lost its last endpoint
// stays a fault, and says that a pod is starting.
func sharePatience(ctx context.Context, s *rules.Facts, services []*rules.Suspect) {
	deadlines := progressDeadlines{}

	for _, x := range services {
		var until time.Time
		isNew := true

		for _, p := range x.Starting {
			isNew = isNew && rules.CameWith(p, x.Created)
			if end := deadlines.endOfStart(ctx, s, p); end.After(until) {
				until = end
			}
		}

		if awaitsNode(ctx, s, x) {
			until = s.Now.Add(time.Minute) // then its events are read again
		}

		switch s.RerunAt(until); {
		case !s.Now.Before(until):
		case isNew:
			x.Grace = max(x.Grace, until.Sub(x.Reason.Since))
		default:
			x.Reason = x.Reason.WhileStarting()
		}
	}
}

// awaitsNode is for a Service's first pods. It sends requests only while an autoscaler can still be in time.
func awaitsNode(ctx context.Context, s *rules.Facts, service *rules.Suspect) bool {
	pods := slices.SortedFunc(slices.Values(service.Unscheduled), func(a, b *kinds.PodRow) int { return cmp.Compare(a.Name, b.Name) })
	if len(pods) == 0 || !rules.CameWith(pods[0], service.Created) {
		return false
	}

	isInTime := s.Now.Sub(pods[0].Created) < rules.ProvisionTime+rules.Patience
	return isInTime && podrules.AwaitsNode(coverage.Untracked(ctx), s.Hub, pods, s.Now)
}

// progressDeadlines has the Deployments of the namespaces that were read.
type progressDeadlines map[string][]*kinds.WorkloadRow

// endOfStart reads Deployments only for a pod whose own time is over.
func (known progressDeadlines) endOfStart(ctx context.Context, s *rules.Facts, p *kinds.PodRow) time.Time {
	end := rules.StartDeadline(p, 0)
	switch {
	case s.Now.Before(end):
		return end
	case p.Probing: // the kubelet ends that
		return s.Now.Add(rules.StartPatience)
	case p.Workload.Kind != "Deployment":
		return end
	}

	if _, isRead := known[p.Namespace]; !isRead {
		query := watchers.Query{GVR: kinds.Deployments(), Namespace: p.Namespace, From: watchers.FromOpenWatch}
		known[p.Namespace], _ = watchers.ListRows[*kinds.WorkloadRow](coverage.Untracked(ctx), s.Hub, query) // or the default holds
	}
	for _, w := range known[p.Namespace] {
		if w.Name == p.Workload.Name {
			return rules.StartDeadline(p, w.ProgressDeadline)
		}
	}

	return end
}
