// Package workloadrules judges workloads and Jobs by their pods, and by their templates.
package workloadrules

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// WorkloadInputs are also those of Jobs.
var WorkloadInputs = rules.Inputs{
	Watches:   []schema.GroupVersionResource{kinds.Pods(), kinds.Events(), kinds.Nodes()},
	Scans:     []string{rules.Claims.Resource},
	DecidedBy: []string{"pods", "jobs.batch"},
}

// WorkloadRule judges a workload by its pods.
var WorkloadRule = rules.Rule{
	Judges:  []string{"deployments.apps", "statefulsets.apps", "daemonsets.apps", "replicasets.apps"},
	Inputs:  WorkloadInputs,
	ReadFor: readForWorkload,
	OnRow: rules.ForRows(func(j *rules.Index, w *kinds.WorkloadRow, clock *rules.Clock) *rules.Fault {
		clock.RerunAt(j.ChangedAt(w).Add(rules.Patience), w.Created.Add(rules.StartPatience))
		notePodsOf(j, w.ObjectName(), patienceOf(w), clock)

		return workloadFault(j, w.ObjectName(), w, clock.Now)
	}),
}

// DeploymentRule adds the ReplicaSets, which get the events on pods that cannot be created.
var DeploymentRule = rules.Rule{Judges: []string{"deployments.apps"}, Inputs: rules.Inputs{Watches: []schema.GroupVersionResource{kinds.ReplicaSets()}}}

func notePodsOf(j *rules.Index, id kinds.ObjectName, allowed patience, clock *rules.Clock) {
	j.NoteEvents(id, clock)
	for _, p := range j.PodsOf(id) {
		podrules.NotePod(j, p, clock)
		clock.RerunAt(rules.StartDeadline(p, allowed.deadline))
	}
}

// group is the pods of a workload that have the same fault.
type group struct {
	*rules.Reason
	pods []*kinds.PodRow
	down bool // they do not work at all
}

// isEvictionLoop reports whether the replacements of evicted pods were evicted too.
func (g group) isEvictionLoop() bool {
	return g.Cause == "evicted" && len(g.pods) >= 3 && slices.ContainsFunc(g.pods, func(p *kinds.PodRow) bool {
		return !p.Since.IsZero() && p.Created.After(g.Since)
	})
}

// faultyGroups returns the faults of the pods that have not ended.
func faultyGroups(j *rules.Index, pods []*kinds.PodRow, allowed patience, now time.Time) []group {
	return groupByReason(j, pods, now, func(p *kinds.PodRow) bool {
		return !p.Ended() && allowed.isFault(j, p, now)
	})
}

// isStranded reports whether a pod is being evicted from a lost node, which cannot confirm that however long one waits.
func isStranded(j *rules.Index, p *kinds.PodRow) bool {
	if p.Class != kinds.PodTerminating {
		return false
	}

	node := j.Nodes[rules.NodeNamed(p.Node)]
	return node != nil && node.Lost && !node.Leaving
}

// failedGroups returns what was wrong with the pods that have failed since some time.
func failedGroups(j *rules.Index, pods []*kinds.PodRow, since, now time.Time) []group {
	return groupByReason(j, pods, now, func(p *kinds.PodRow) bool { return p.Phase == "Failed" && !cmp.Or(p.Since, p.Created).Before(since) })
}

// groupByReason returns the reasons of some pods, the worst and most frequent first.
func groupByReason(j *rules.Index, pods []*kinds.PodRow, now time.Time, counts func(*kinds.PodRow) bool) []group {
	var out []group
	for _, p := range pods {
		if !counts(p) {
			continue
		}
		f := podrules.PodReason(j, p, now)
		i := slices.IndexFunc(out, func(g group) bool { return g.Cause == f.Cause && g.Node == f.Node })
		if i < 0 {
			i = len(out)
			out = append(out, group{Reason: f})
		}
		g := &out[i]
		if g.pods = append(g.pods, p); p.Name < g.pods[0].Name { // the first by name explains it, so that the text stays the same
			last := len(g.pods) - 1
			g.pods[0], g.pods[last] = g.pods[last], g.pods[0]
			f.Since = rules.Earlier(f.Since, g.Since)
			g.Reason = f
		}
		g.Since = rules.Earlier(g.Since, f.Since)
		g.down = g.down || podrules.PodHealth(p, now).Health == finding.Down || !p.FirstStart.IsZero()
	}
	slices.SortFunc(out, func(x, y group) int {
		return cmp.Or(cmp.Compare(rules.PartialIf(!y.down), rules.PartialIf(!x.down)), len(y.pods)-len(x.pods), cmp.Compare(x.Cause, y.Cause), cmp.Compare(x.Node, y.Node))
	})
	return out
}

// workloadFault judges a workload by its pods or, if they do not explain it, by what its controller says.
func workloadFault(j *rules.Index, id kinds.ObjectName, w *kinds.WorkloadRow, now time.Time) *rules.Fault {
	pods := j.PodsOf(id)
	why, pod := byPods(j, w, pods, now)
	if !w.AtStrength() && !j.LacksStatus(w) {
		if refused := refusedPods(j, id, w); refused != nil {
			why, pod = refused, nil
		} else if why == nil {
			why = byController(j, w, pods, now)
			pod = firstWaiting(pods, why)
		}
	}
	if why == nil {
		return nil
	}
	why.Since = rules.Earlier(why.Since, w.Down) // its pods may have been replaced since
	f := rules.FaultOfRow(w, kinds.ResourceOf(rules.WorkloadGVR(w.Kind)), levelOf(w, pods, now), why)
	if pod != nil {
		f.Pod, f.PodRow = pod.Name, pod
	}
	return f.Involving(rules.PodAndNodeNames(pods))
}

// byPods returns the worst fault of the pods of a workload, and a pod that has it.
func byPods(j *rules.Index, w *kinds.WorkloadRow, pods []*kinds.PodRow, now time.Time) (*rules.Reason, *kinds.PodRow) {
	groups := faultyGroups(j, pods, patienceOf(w), now)
	if len(groups) == 0 && w.Ready < w.Desired && !slices.ContainsFunc(pods, moving) { // its pods may fail as fast as they are made
		groups = slices.DeleteFunc(failedGroups(j, pods, now.Add(-kinds.CrashLoop), now), func(g group) bool { return len(g.pods) < 2 })
	}
	if len(groups) == 0 && w.Desired > 0 {
		groups = slices.DeleteFunc(failedGroups(j, pods, now.Add(-kinds.CrashLoop), now), func(g group) bool { return !g.isEvictionLoop() })
	}
	if len(groups) == 0 {
		return nil, nil
	}
	g := groups[0]
	why := *g.Reason
	if patienceOf(w).isStarting(j, g.pods[0], now) {
		why = why.WhileStarting()
	}
	if len(groups) > 1 {
		why = why.ApartFromNode()
	}
	if nodes := silentNodes(g.pods); len(nodes) > 1 && g.pods[0].IsUnconfirmed {
		why.Why = "The pods have not been ready since nodes " + figure.Some(nodes, 3) + " became NotReady."
	}
	if w.AtStrength() && why.Cause == rules.NodeLost && g.pods[0].Class == kinds.PodTerminating {
		why.Why = "Node " + g.pods[0].Node + " is down, and an old pod is stuck on it. All current pods are ready."
	} else if all := countPods(w, g.pods); all > 1 {
		why = why.Of(fmt.Sprintf("%d of %s", len(g.pods), figure.Plural(all, "pod")))
	}
	return &why, g.pods[0]
}

// silentNodes returns the nodes of the pods that the control plane has marked as not ready.
func silentNodes(pods []*kinds.PodRow) (nodes []string) {
	for _, p := range pods {
		if p.IsUnconfirmed {
			nodes = append(nodes, p.Node)
		}
	}
	slices.Sort(nodes)

	return slices.Compact(nodes)
}

// countPods returns how many pods a workload has. Its status leaves out those that have ended or are being deleted.
func countPods(w *kinds.WorkloadRow, faulty []*kinds.PodRow) int {
	count := int(w.Current)
	for _, p := range faulty {
		if w.Kind != "StatefulSet" && w.Kind != "DaemonSet" && (p.Ended() || p.Class == kinds.PodTerminating) {
			count++
		}
	}

	return max(count, len(faulty))
}

// byController judges a workload that is not at strength, although its pods have no fault.
func byController(j *rules.Index, w *kinds.WorkloadRow, pods []*kinds.PodRow, now time.Time) *rules.Reason {
	since := rules.Earlier(j.ChangedAt(w), w.Down)
	missing := fmt.Sprintf("%d of %s", w.Desired-w.Ready, figure.IsAre(int(w.Desired), "pod"))
	unread, blind := j.Unread[kinds.Pods()]
	blind = blind && !unread.Collected.Covered.Has(w.Namespace)

	switch {
	case w.Problem != "":
		return stalledRollout(j, w, pods, since, now)
	case slices.ContainsFunc(pods, moving), now.Sub(j.ChangedAt(w)) < rules.Patience: // it is too early to call that a fault
		return nil
	case w.Observed < w.Generation:
		return &rules.Reason{Cause: "no controller", Short: "not observed by its controller", Since: since, Why: "The controller has not observed the latest generation. Check kube-controller-manager."}
	case w.Ready >= w.Desired:
		return nil
	case blind && now.Sub(w.Created) < rules.StartPatience: // its pods may be in their first start
		return nil
	case blind && unread.Level != coverage.Forbidden:
		return &rules.Reason{Cause: rules.MissingPods, Since: since, Why: missing + " not ready. " + rules.Sentence(unread.String())}
	case blind:
		return &rules.Reason{Cause: rules.MissingPods, Since: since, Why: missing + " not ready. Cause unknown (forbidden: needs list on pods)."}
	case w.Kind == "Deployment" && w.Updating: // it says when an update stands still
		return nil
	}
	why := &rules.Reason{Cause: rules.MissingPods, Since: since, Why: missing + " missing.", Silent: "The controller"}
	why.AddEvent(rules.CurrentWarning(j.EventsAbout(w.ObjectName(), w), now), j.EventCoverage(w.Namespace))
	return why
}

// levelOf says how much of a workload works. A pod in a crash loop never counts, although it is ready for a moment after each start, and the
// workload learns of its crash a moment later.
func levelOf(w *kinds.WorkloadRow, pods []*kinds.PodRow, now time.Time) finding.Severity {
	var looping, running int32
	for _, p := range pods {
		if p.CrashLooping(now) {
			if looping++; p.Class == kinds.PodRunning {
				running++
			}
		}
	}
	if w.AtStrength() && looping == 0 {
		return finding.Info
	}
	return rules.PartialIf(w.Ready > running && (looping < w.Desired+w.Old || w.Ready > looping))
}

// moving reports whether a pod is stopping or starting.
func moving(p *kinds.PodRow) bool { return p.Class != kinds.PodRunning && !p.Ended() }

// WorkloadHealth returns the verdict on a workload that has no fault.
func WorkloadHealth(w *kinds.WorkloadRow) finding.Verdict {
	switch {
	case w.Paused:
		return finding.Is(finding.Resting, "paused")
	case w.Desired == 0 && w.Ready == 0:
		return finding.Is(finding.Resting, "scaled to 0")
	case w.AtStrength():
		return finding.Is(finding.Fine, "")
	case w.Ready < w.Desired && !replacesPods(w):
		return finding.Is(finding.Progressing, "starting")
	}
	return finding.Is(finding.Progressing, "updating")
}

// replacesPods reports whether pods of an earlier revision are left. A Deployment also calls its first rollout an update.
func replacesPods(w *kinds.WorkloadRow) bool { return w.Updating && w.Updated < w.Current }
