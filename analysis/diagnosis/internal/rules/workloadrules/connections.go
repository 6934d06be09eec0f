package workloadrules

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/needs"
	"fathom/analysis/network"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// mostTraced is for how many workloads of a kind a scan reads the pods at both ends of their connections.
const mostTraced = 100

// caller is a workload with connections that may be blocked.
type caller struct {
	report *needs.Report
	calls  []needs.Call
	pod    *corev1.Pod // may be nil
}

type blockedCall struct {
	needs.Call
	why rules.Reason
}

// findBlockedCalls applies the rules of :path to the Services that templates name. It only reports settings: a Service
// whose pods fail has a fault of its own.
func findBlockedCalls(ctx context.Context, s *rules.Facts, reports []*needs.Report) map[*needs.Report][]blockedCall {
	namespaces := sets.New[string]()
	for _, report := range reports {
		for _, call := range report.Calls {
			namespaces.Insert(report.Namespace, call.Service.Namespace)
		}
	}
	if len(namespaces) == 0 {
		return nil
	}

	tracked, ledger := coverage.Track(ctx)
	defer s.WarnOf(ctx, ledger) // the pods prove that the workload runs, and an unread hop never blocks

	ctx = tracked
	tracer := network.NewTracer(s.Hub)
	if len(namespaces) > rules.FewNamespaces {
		tracer.ReadAllNamespaces(ctx)
	}
	if !s.ForOne {
		pods, _ := s.WatchedPods(ctx)
		tracer.EstimateWith(pods)
	}

	var suspected []*caller
	for _, report := range reports {
		var calls []needs.Call
		for _, call := range report.Calls {
			if tracer.MayBeBlocked(ctx, report.Caller.Pod(), call.Service, call.Host, call.Port) {
				calls = append(calls, call)
			}
		}

		if len(calls) > 0 {
			suspected = append(suspected, &caller{report: report, calls: calls})
		}
	}

	traced := suspected[:min(len(suspected), mostTraced)]
	run.Each(ctx, s.Hub.ListsAtOnce(), traced, func(_ int, c *caller) {
		c.pod = readRunningPod(ctx, s.Hub, c.report.Namespace, c.report.Caller.Selector())
	})

	found := make([][]blockedCall, len(traced))
	run.Each(ctx, s.Hub.ListsAtOnce(), traced, func(i int, c *caller) { found[i] = traceCalls(ctx, tracer, c.pod, c.calls) })

	blocked := map[*needs.Report][]blockedCall{}
	for i, c := range traced {
		blocked[c.report] = found[i]
	}

	if rest := len(suspected) - len(traced); rest > 0 {
		why := figure.Plural(rest, "more workload") + " may have a blocked one"
		coverage.Record(ctx, coverage.Gap{Resource: "connections", Level: coverage.Failed, Why: why})
	}

	return blocked
}

// readRunningPod returns nil if there is none. A template lacks the labels that controllers and webhooks add.
func readRunningPod(ctx context.Context, r watchers.Reader, namespace, selector string) (newest *corev1.Pod) {
	query := watchers.Query{GVR: kinds.Pods(), Namespace: namespace, Labels: selector, FirstPage: true}

	r.List(ctx, query, watchers.AsTyped("Pod", nil, func(o watchers.Object) {
		pod := o.(*corev1.Pod)
		isNewest := newest == nil || pod.CreationTimestamp.After(newest.CreationTimestamp.Time)

		if isNewest && pod.Status.Phase == corev1.PodRunning {
			newest = pod.DeepCopy()
		}
	}))

	return newest
}

func traceCalls(ctx context.Context, tracer *network.Tracer, from *corev1.Pod, calls []needs.Call) (blocked []blockedCall) {
	if from == nil {
		return nil
	}

	for _, call := range calls {
		way := tracer.Trace(ctx, from, call.Host, call.Port)
		if way.ToItself { // programs are often told their own address
			continue
		}

		for _, obstacle := range way.Obstacles {
			if obstacle.Certain && obstacle.IsSetting {
				why := rules.Sentence(call.String()) + " " + obstacle.Why
				blocked = append(blocked, blockedCall{call, rules.Reason{
					Cause: rules.BlockedCause, Short: obstacle.Short, Why: why, Next: "If the workload needs this connection: " + obstacle.Fix,
					Culprit: obstacle.Object, CulpritWorks: !slices.Contains(obstacle.Failing, obstacle.Object),
				}})
				break
			}
		}
	}

	return blocked
}
