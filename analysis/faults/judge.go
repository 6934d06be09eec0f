package faults

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/refs"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// workloads are the resources whose objects explain themselves by their pods.
var workloads = []schema.GroupVersionResource{kinds.Deployments(), kinds.StatefulSets(), kinds.DaemonSets(), kinds.ReplicaSets(), kinds.Jobs()}

// These judge workloads by their pods. There may be 150,000 of those, so the [Judge] applies them to each change.
var (
	workloadRule = rule{
		judges: append([]string{"replicasets.apps", "jobs.batch"}, WithTemplates...),
		inputs: inputs{
			watches:   []schema.GroupVersionResource{kinds.Pods(), kinds.Events(), kinds.Nodes()},
			scans:     []string{claims.Resource},
			decidedBy: []string{"pods", "jobs.batch"},
		},
	}
	deploymentRule = rule{judges: []string{"deployments.apps"}, inputs: inputs{watches: []schema.GroupVersionResource{kinds.ReplicaSets()}}}
	cronJobRule    = rule{judges: []string{"cronjobs.batch"}, inputs: inputs{watches: []schema.GroupVersionResource{kinds.Jobs()}}}
)

// again is how often everything is judged again, because much depends on the time and on other objects.
const again = 5 * time.Second

// manyTroubled is for how many workloads in trouble that pause grows by 5 s, so that a broken cluster does not keep fathom busy.
const manyTroubled = 500

// Each calls put with each fault.
func (j *Judge) Each(now time.Time, put func(*Fault)) {
	before := j.found
	if now.Sub(j.judged).Abs() >= again*time.Duration(1+len(j.pods)/manyTroubled) {
		j.found, j.judged = map[kinds.ObjectName][]*Fault{}, now
		for id := range j.pods {
			j.changed[id] = struct{}{}
		}
		for id := range j.owners {
			j.changed[id] = struct{}{}
		}
	}
	for id := range j.changed {
		if found := j.judge(id, now); len(found) > 0 {
			for _, f := range found {
				f.continues(before[id])
			}
			j.found[id] = found
		} else {
			delete(j.found, id)
		}
	}
	j.changed = map[kinds.ObjectName]struct{}{} // large maps never shrink
	for _, found := range j.found {
		for _, f := range found {
			put(f)
		}
	}
	for _, n := range j.nodes {
		if f, level := nodeReason(n, now); f != nil && j.cluster {
			put(j.fault(n, nodeResource, level, f))
		}
	}
	for _, n := range j.spaces {
		if f := j.namespace(n, now); f != nil {
			put(f)
		}
	}
}

func (j *Judge) namespace(n *kinds.NamespaceRow, now time.Time) *Fault {
	if n.Phase != "Terminating" || n.Blocked == "" || now.Sub(n.Deleted) <= patience {
		return nil
	}
	short := "deletion blocked"
	if m := finalizers.FindStringSubmatch(n.Blocked); m != nil {
		short += " by " + m[1]
	}
	return j.fault(n, spaceResource, finding.Info, &Reason{Cause: StuckDeletion, Short: short, protected: true,
		Why: Blocked(n.Blocked, "objects in the namespace have"), Since: n.Deleted})
}

// continues keeps since when an object has had a fault, although its pods were replaced meanwhile.
func (f *Fault) continues(before []*Fault) {
	for _, was := range before {
		if was.ID() == f.ID() && was.Symptom() == f.Symptom() && !was.Since.IsZero() && was.Since.Before(f.Since) {
			f.Since = was.Since
		}
	}
}

// judge returns the faults of a workload or job, or of the pods that belong to none.
func (j *Judge) judge(id kinds.ObjectName, now time.Time) (found []*Fault) {
	var f *Fault
	switch r := j.owners[id].(type) {
	case *kinds.WorkloadRow:
		if _, judged := j.owners[r.Owner].(*kinds.WorkloadRow); !judged { // a Deployment stands for its ReplicaSets
			f = j.workload(id, r, now)
		}
	case *kinds.JobRow:
		f = j.job(id, r, now)
	default:
		for p := range j.pods[id] {
			if j.owners[p.Owner] != nil { // a ReplicaSet that only has a name like those of a Deployment
				continue
			}
			if p.Ended() && id.Kind == "Job" && isGap(j.missing(p.Namespace, kinds.Jobs())) { // a retry may have succeeded
				continue
			}
			if f := j.podFault(p, now); f != nil {
				found = append(found, f)
			}
		}
	}
	if f != nil {
		found = append(found, f)
	}
	return found
}

var (
	podResource   = kinds.ResourceOf(kinds.Pods())
	jobResource   = kinds.ResourceOf(kinds.Jobs())
	nodeResource  = kinds.ResourceOf(kinds.Nodes())
	spaceResource = kinds.ResourceOf(kinds.Namespaces())
)

func (j *Judge) fault(r feed.Row, of kinds.Resource, l finding.Severity, f *Reason) *Fault {
	out := f.fault(*kinds.MetaOf(r), of, l)
	out.Row = r
	out.PodRow, _ = r.(*kinds.PodRow)
	return out
}

func partialIf(some bool) finding.Severity {
	if some {
		return finding.Warning
	}
	return finding.Critical
}

// podsOf returns the pods of a workload or job that are in trouble.
func (j *Judge) podsOf(id kinds.ObjectName) []*kinds.PodRow {
	pods := slices.Collect(maps.Keys(j.pods[id]))
	if i := strings.LastIndexByte(id.Name, '-'); id.Kind == "ReplicaSet" && i > 0 { // see [kinds.PodTemplate.Workload]
		for p := range j.pods[kinds.ObjectName{Group: id.Group, Kind: "Deployment", Namespace: id.Namespace, Name: id.Name[:i]}] {
			if p.Owner == id {
				pods = append(pods, p)
			}
		}
	}
	return pods
}

// group is the pods of a workload that have the same fault.
type group struct {
	*Reason
	pods []*kinds.PodRow
	down bool // they do not work at all
}

// isEvictionLoop reports whether the replacements of evicted pods were evicted too.
func (g group) isEvictionLoop() bool {
	return g.Cause == "evicted" && len(g.pods) >= 3 && slices.ContainsFunc(g.pods, func(p *kinds.PodRow) bool {
		return !p.Since.IsZero() && p.Created.After(g.Since)
	})
}

// faulty returns the faults of the pods that have not ended.
func (j *Judge) faulty(pods []*kinds.PodRow, now time.Time) []group {
	return j.groups(pods, now, func(p *kinds.PodRow) bool {
		return !p.Ended() && (PodHealth(p, now).Health.IsFault() || j.isStranded(p))
	})
}

// isStranded reports whether a pod is being evicted from a lost node, which cannot confirm that however long one waits.
func (j *Judge) isStranded(p *kinds.PodRow) bool {
	if p.Class != kinds.PodTerminating {
		return false
	}

	node := j.nodes[nodeNamed(p.Node)]
	return node != nil && node.Lost && !node.Leaving
}

// failed returns what was wrong with the pods that have failed since some time.
func (j *Judge) failed(pods []*kinds.PodRow, since, now time.Time) []group {
	return j.groups(pods, now, func(p *kinds.PodRow) bool { return p.Phase == "Failed" && !cmp.Or(p.Since, p.Created).Before(since) })
}

// groups returns the reasons of some pods, the worst and most frequent first.
func (j *Judge) groups(pods []*kinds.PodRow, now time.Time, counts func(*kinds.PodRow) bool) []group {
	var out []group
	for _, p := range pods {
		if !counts(p) {
			continue
		}
		f := j.podReason(p, now)
		i := slices.IndexFunc(out, func(g group) bool { return g.Cause == f.Cause && g.node == f.node })
		if i < 0 {
			i = len(out)
			out = append(out, group{Reason: f})
		}
		g := &out[i]
		if g.pods = append(g.pods, p); p.Name < g.pods[0].Name { // the first by name explains it, so that the text stays the same
			last := len(g.pods) - 1
			g.pods[0], g.pods[last] = g.pods[last], g.pods[0]
			f.Since = earlier(f.Since, g.Since)
			g.Reason = f
		}
		g.Since = earlier(g.Since, f.Since)
		g.down = g.down || PodHealth(p, now).Health == finding.Down
	}
	slices.SortFunc(out, func(x, y group) int {
		return cmp.Or(cmp.Compare(partialIf(!y.down), partialIf(!x.down)), len(y.pods)-len(x.pods), cmp.Compare(x.Cause, y.Cause), cmp.Compare(x.node, y.node))
	})
	return out
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// workload judges a workload by its pods or, if they do not explain it, by what its controller says.
func (j *Judge) workload(id kinds.ObjectName, w *kinds.WorkloadRow, now time.Time) *Fault {
	pods := j.podsOf(id)
	why, pod := j.byPods(w, pods, now)
	if !w.AtStrength() && !j.lacksStatus(w) {
		if refused := j.refused(id, w); refused != nil {
			why, pod = refused, nil
		} else if why == nil {
			why = j.byController(w, pods, now)
			pod = firstWaiting(pods, why)
		}
	}
	if why == nil {
		return nil
	}
	why.Since = earlier(why.Since, w.Down) // its pods may have been replaced since
	f := j.fault(w, kinds.ResourceOf(workloadGVR(w.Kind)), levelOf(w, pods, now), why)
	if pod != nil {
		f.Pod, f.PodRow = pod.Name, pod
	}
	return f
}

// byPods returns the worst fault of the pods of a workload, and a pod that has it.
func (j *Judge) byPods(w *kinds.WorkloadRow, pods []*kinds.PodRow, now time.Time) (*Reason, *kinds.PodRow) {
	groups := j.faulty(pods, now)
	if len(groups) == 0 && w.Ready < w.Desired && !slices.ContainsFunc(pods, moving) { // its pods may fail as fast as they are made
		groups = slices.DeleteFunc(j.failed(pods, now.Add(-kinds.CrashLoop), now), func(g group) bool { return len(g.pods) < 2 })
	}
	if len(groups) == 0 && w.Desired > 0 {
		groups = slices.DeleteFunc(j.failed(pods, now.Add(-kinds.CrashLoop), now), func(g group) bool { return !g.isEvictionLoop() })
	}
	if len(groups) == 0 {
		return nil, nil
	}
	g := groups[0]
	why := *g.Reason
	if len(groups) > 1 {
		why = why.apartFromNode()
	}
	if w.AtStrength() && why.Cause == NodeLost && g.pods[0].Class == kinds.PodTerminating {
		why.Why = "Node " + g.pods[0].Node + " is down, and an old pod is stuck on it. All current pods are ready."
	} else if all := countPods(w, g.pods); all > 1 {
		why = why.of(fmt.Sprintf("%d of %s", len(g.pods), figure.Plural(all, "pod")))
	}
	return &why, g.pods[0]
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
func (j *Judge) byController(w *kinds.WorkloadRow, pods []*kinds.PodRow, now time.Time) *Reason {
	since := earlier(w.Changed, w.Down)
	missing := fmt.Sprintf("%d of %s", w.Desired-w.Ready, figure.IsAre(int(w.Desired), "pod"))
	unread, blind := j.unread[kinds.Pods()]
	blind = blind && !unread.Covered.Has(w.Namespace)

	switch {
	case w.Problem != "":
		return j.stalledRollout(w, pods, since, now)
	case slices.ContainsFunc(pods, moving), now.Sub(w.Changed) < patience: // it is too early to call that a fault
		return nil
	case w.Observed < w.Generation:
		return &Reason{Cause: "no controller", Short: "not observed by its controller", Since: since, Why: "The controller has not observed the latest generation. Check kube-controller-manager."}
	case w.Ready >= w.Desired:
		return nil
	case blind && unread.Level != coverage.Forbidden:
		return &Reason{Cause: MissingPods, Since: since, Why: missing + " not ready. " + sentence(unread.String())}
	case blind:
		return &Reason{Cause: MissingPods, Since: since, Why: missing + " not ready. Cause unknown (forbidden: needs list on pods)."}
	case w.Kind == "Deployment" && w.Updating: // it says when an update stands still
		return nil
	}
	why := &Reason{Cause: MissingPods, Since: since, Why: missing + " missing.", silent: "The controller"}
	why.addEvent(currentWarning(j.eventsAbout(w.ObjectName(), w), now), j.eventCoverage(w.Namespace))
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
	return partialIf(w.Ready > running && (looping < w.Desired+w.Old || w.Ready > looping))
}

// moving reports whether a pod is stopping or starting.
func moving(p *kinds.PodRow) bool { return p.Class != kinds.PodRunning && !p.Ended() }

func workloadGVR(kind string) schema.GroupVersionResource {
	for _, gvr := range workloads {
		if kinds.ResourceOf(gvr).Kind == kind {
			return gvr
		}
	}
	return schema.GroupVersionResource{}
}

var finalizers = regexp.MustCompile(`finalizers remaining: (\S+) in \d+ resource instances`)

// Blocked explains why a namespace is not gone yet. have is who keeps it, as in "objects in it have".
func Blocked(said, have string) string {
	if m := finalizers.FindStringSubmatch(said); m != nil {
		if until := refs.StaysUntil(m[1]); until != "" {
			return "Deletion is blocked: " + have + " the finalizer " + m[1] + ", which remains until " + until + "."
		}
		return "Deletion is blocked: " + have + " the finalizer " + m[1] + ", which the responsible controller has not removed."
	}
	return "Deletion is blocked: " + withPeriod(said)
}

// sentence returns a text that somebody else wrote as a sentence.
func sentence(s string) string {
	if s = strings.TrimSpace(s); s == "" {
		return ""
	}
	_, n := utf8.DecodeRuneInString(s)
	return strings.ToUpper(s[:n]) + withPeriod(s[n:])
}

// withPeriod returns a text that ends with exactly one period.
func withPeriod(s string) string { return strings.TrimRight(s, ". \n") + "." }
