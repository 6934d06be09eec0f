package faults

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/finding"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// workloads are the resources whose objects explain themselves by their pods.
var workloads = []schema.GroupVersionResource{kinds.Deployments(), kinds.StatefulSets(), kinds.DaemonSets(), kinds.ReplicaSets(), kinds.Jobs()}

// again is how often everything is judged again, because much depends on the time and on other objects.
const again = 5 * time.Second

// Each calls put with each fault.
func (j *Judge) Each(now time.Time, put func(*Fault)) {
	before := j.found
	if now.Sub(j.judged) >= again {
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
		if f, level := nodeReason(n); f != nil && j.cluster {
			put(j.fault(n, nodeResource, level, f))
		}
	}
	for _, n := range j.spaces {
		if n.Blocked != "" && now.Sub(n.Deleted) > patience {
			put(j.fault(n, spaceResource, finding.Info, &Reason{Cause: StuckDeletion, protected: true, Why: Blocked(n.Blocked, "objects in it have"), Since: n.Deleted}))
		}
	}
}

// continues keeps since when an object has had a fault, although its pods were replaced meanwhile.
func (f *Fault) continues(before []*Fault) {
	for _, was := range before {
		if was.ID() == f.ID() && was.Cause == f.Cause && !was.Since.IsZero() && was.Since.Before(f.Since) {
			f.Since = was.Since
		}
	}
}

// judge returns the faults of a workload or job, or of the pods that belong to none.
func (j *Judge) judge(id kinds.ObjectName, now time.Time) (found []*Fault) {
	var f *Fault
	switch r := j.owners[id].(type) {
	case *kinds.WorkloadRow:
		f = j.workload(id, r, now)
	case *kinds.JobRow:
		f = j.job(id, r, now)
	default:
		for p := range j.pods[id] {
			if f := j.podReason(p, now); f != nil {
				found = append(found, j.fault(p, podResource, partialIf(p.ReadyCount > 0), f))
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
	return out
}

func partialIf(some bool) finding.Severity {
	if some {
		return finding.Warning
	}
	return finding.Critical
}

// group is the pods of a workload that have the same fault.
type group struct {
	*Reason
	pods []*kinds.PodRow
}

// groups returns the faults of some pods, the most frequent first.
func (j *Judge) groups(pods map[*kinds.PodRow]struct{}, now time.Time) []group {
	var out []group
	for p := range pods {
		f := j.podReason(p, now)
		if f == nil {
			continue
		}
		i := slices.IndexFunc(out, func(g group) bool { return g.Cause == f.Cause })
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
	}
	slices.SortFunc(out, func(x, y group) int { return cmp.Or(len(y.pods)-len(x.pods), cmp.Compare(x.Cause, y.Cause)) })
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
	of := kinds.ResourceOf(workloadGVR(w.Kind))
	groups := j.groups(j.pods[id], now)
	if w.AtStrength() {
		delete(j.since, id)
		if len(groups) == 0 {
			return nil
		}
	}
	if w.Kind == "ReplicaSet" && w.Owner.Kind != "" { // its Deployment is judged
		return nil
	}
	level := j.level(id, w, now)
	if refused := j.refused(id, w); refused != nil && !w.AtStrength() {
		refused.Since = earlier(refused.Since, w.Down)
		return j.fault(w, of, level, refused)
	}
	if len(groups) > 0 {
		g := groups[0]
		why := *g.Reason
		if len(groups) > 1 {
			why.node = "" // the node does not explain everything
		}
		why.Since = earlier(why.Since, w.Down) // its pods may have been replaced since
		if w.AtStrength() && why.Cause == NodeLost && g.pods[0].Class == kinds.PodTerminating {
			why.Why = "All of its pods are ready. An old one is stuck on node " + g.pods[0].Node + ", which does not answer."
		} else if all := max(int(w.Desired), len(g.pods)); all > 1 {
			why = why.of(fmt.Sprintf("%d of %s", len(g.pods), figure.Plural(all, "pod")))
		}
		f := j.fault(w, of, level, &why)
		f.Pod = g.pods[0].Name
		return f
	}
	since, known := j.since[id]
	if !known {
		if since = earlier(now, w.Down); w.Observed == 0 { // its controller has never seen it
			since = earlier(since, w.Created)
		}
		j.since[id] = since
	}
	if w.Problem != "" {
		return j.fault(w, of, level, &Reason{Cause: "rollout", Why: sentence(w.Problem), Since: since})
	}
	if j.moving(id) { // it is too early to call that a fault
		j.since[id] = now
		return nil
	}
	if now.Sub(since) >= patience && w.Observed < w.Generation {
		return j.fault(w, of, level, &Reason{Cause: "no controller", Since: since, Why: "Its controller has not acted on its latest change. Is the controller manager running?"})
	}
	if now.Sub(since) < patience || w.Ready >= w.Desired || w.Kind == "Deployment" && w.Updating && w.Observed >= w.Generation { // it says when an update stands still
		return nil
	}
	missing := int(w.Desired - w.Ready)
	return j.fault(w, of, level, &Reason{Cause: "missing pods", Since: since,
		Why: fmt.Sprintf("%d of %s missing. Its controller does not say why.", missing, figure.IsAre(int(w.Desired), "pod"))})
}

// level says how much of a workload works. A pod in a crash loop never counts, although it is ready for a moment after each start, and the
// workload learns of its crash a moment later.
func (j *Judge) level(id kinds.ObjectName, w *kinds.WorkloadRow, now time.Time) finding.Severity {
	var looping, running int32
	for p := range j.pods[id] {
		if p.CrashLooping(now) {
			if looping++; p.Class == kinds.PodRunning {
				running++
			}
		}
	}
	if w.AtStrength() && looping == 0 {
		return finding.Info
	}
	return partialIf(w.Ready > running && (looping < w.Desired || w.Ready > looping))
}

// moving reports whether pods of a workload are stopping or starting.
func (j *Judge) moving(id kinds.ObjectName) bool {
	for p := range j.pods[id] {
		if p.Class != kinds.PodRunning { // these have had trouble before
			return true
		}
	}
	return false
}

func workloadGVR(kind string) schema.GroupVersionResource {
	for _, gvr := range workloads {
		if kinds.ResourceOf(gvr).Kind == kind {
			return gvr
		}
	}
	return schema.GroupVersionResource{}
}

// refused is why the API server does not accept new pods of a workload, such as an exceeded quota. A Deployment repeats what its ReplicaSet
// was told; the other workloads only say it in events.
func (j *Judge) refused(id kinds.ObjectName, w *kinds.WorkloadRow) *Reason {
	said := w.Problem
	var since time.Time
	told := j.notCreated(id, w)
	if told != nil {
		said, since = told.Message, told.First
	} else if w.Kind == "Deployment" && w.Problem != "" {
		since = j.refusedSince(w)
	}
	i := strings.Index(said, "forbidden: ")
	if i < 0 && !strings.Contains(said, "denied the request") && !strings.Contains(said, "failed calling webhook") {
		if told == nil {
			return nil
		}
		return &Reason{Cause: "pods refused", Why: "New pods cannot be created: " + withPeriod(said), Since: since}
	}
	f := refusal(said)
	f.Since = since
	return f
}

// notCreated returns the event that new pods of a workload are not accepted, unless one was created since, or it is about an earlier workload
// of the same name.
func (j *Judge) notCreated(id kinds.ObjectName, owner feed.Row) *kinds.EventRow {
	e := j.events[id]["FailedCreate"]
	if e == nil || !about(e, owner) {
		return nil
	}
	for p := range j.pods[id] {
		if p.Created.After(e.Last) {
			return nil
		}
	}
	return e
}

// about reports whether an event is about an object, and not about an earlier one of the same name.
func about(e *kinds.EventRow, r feed.Row) bool {
	if p, ok := r.(*kinds.PodRow); ok && p.Owner.Kind == "Node" {
		return true // see [watchers.PodRow.EventUID]
	}
	return e.ObjectUID == "" || e.ObjectUID == r.ID()
}

// refusedSince returns since when a ReplicaSet of a Deployment cannot create pods, or zero.
func (j *Judge) refusedSince(w *kinds.WorkloadRow) (since time.Time) {
	for id, r := range j.owners {
		if set, ok := r.(*kinds.WorkloadRow); ok && set.Owner == w.ObjectName() {
			if e := j.notCreated(id, set); e != nil {
				since = earlier(since, e.First)
			}
		}
	}
	return since
}

var quotaUse = regexp.MustCompile(`used: ([^=, ]+)=([^, ]+), limited: [^=, ]+=([^, ]+)$`) // if only one resource is short

var deadWebhook = regexp.MustCompile(`failed calling webhook "([^"]+)": (?:failed to call webhook: )?(?:Post "[^"]*": )?(.+)`)

// refusal explains why the API server refused to create a pod.
func refusal(said string) *Reason {
	_, reason, _ := strings.Cut(said, "forbidden: ")
	switch {
	case strings.Contains(said, "exceeded quota"):
		quota, numbers, _ := strings.Cut(strings.TrimPrefix(reason, "exceeded quota: "), ", ")
		if m := quotaUse.FindStringSubmatch(numbers); m != nil {
			numbers = fmt.Sprintf("%s of %s %s are used", m[2], m[3], m[1])
		}
		return &Reason{Cause: "quota", Why: fmt.Sprintf("Quota %q allows no more pods: %s.", quota, numbers)}
	case strings.Contains(said, "violates PodSecurity"):
		return &Reason{Cause: "pod security", Why: "The namespace does not allow such pods: " + withPeriod(reason)}
	case strings.Contains(said, "denied the request"):
		return &Reason{Cause: "admission", Why: "An admission webhook refuses its pods: " + withPeriod(said)}
	case strings.Contains(said, "failed calling webhook"):
		why := "No pods can be created, because an admission webhook does not answer: " + withPeriod(said)
		if m := deadWebhook.FindStringSubmatch(said); m != nil {
			why = "No pods can be created, because admission webhook " + m[1] + " does not answer: " + withPeriod(m[2])
		}
		return &Reason{Cause: "admission", Why: why}
	case strings.Contains(said, "error looking up service account"):
		return &Reason{Cause: "configuration", Why: "Its service account does not exist: " + withPeriod(reason)}
	}
	return &Reason{Cause: "pods refused", Why: "New pods are not allowed: " + withPeriod(cmp.Or(reason, said))}
}

// job judges a job. One that has succeeded is no fault, even if some of its pods failed.
func (j *Judge) job(id kinds.ObjectName, job *kinds.JobRow, now time.Time) *Fault {
	groups := j.groups(j.pods[id], now)
	of := kinds.ResourceOf(kinds.Jobs())
	switch {
	case job.Status == "Complete" || job.Status == "SuccessCriteriaMet" || job.Status == "Suspended" || job.Status == "Terminating":
		return nil
	case job.Owner.Kind == "CronJob" && j.succeeded[job.Owner].After(job.Created): // a later run has made up for it
		return nil
	case job.Status == "Failed":
		if len(groups) > 0 {
			g := groups[0]
			why := g.of("It gave up after " + figure.Plural(int(max(job.Failed, 1)), "failed pod"))
			why.Since = job.Finished
			out := j.fault(job, of, finding.Critical, &why)
			out.Pod = g.pods[0].Name
			return out
		}
		f := &Reason{Cause: "job failed", Why: "It failed: " + withPeriod(job.Problem), Since: job.Finished}
		if strings.Contains(job.Problem, "deadline") {
			f.Why = "It took longer than its deadline allows."
		}
		return j.fault(job, of, finding.Critical, f)
	case len(groups) > 0:
		g := groups[0]
		out := j.fault(job, of, partialIf(job.Active > int32(len(g.pods))), g.Reason)
		out.Pod = g.pods[0].Name
		return out
	}
	if e := j.notCreated(id, job); e != nil && job.Active == 0 {
		f := refusal(e.Message)
		f.Since = e.First
		return j.fault(job, of, finding.Critical, f)
	}
	return nil
}

var finalizers = regexp.MustCompile(`finalizers remaining: (\S+) in \d+ resource instances`)

// Blocked explains why a namespace is not gone yet. have is who keeps it, as in "objects in it have".
func Blocked(said, have string) string {
	if m := finalizers.FindStringSubmatch(said); m != nil {
		if until := refs.StaysUntil(m[1]); until != "" {
			return "It cannot be deleted, because " + have + " the finalizer " + m[1] + ", which is meant to stay until " + until + "."
		}
		return "It cannot be deleted, because " + have + " the finalizer " + m[1] + ", and its controller has not removed it."
	}
	return "It cannot be deleted yet: " + withPeriod(said)
}

// sentence returns a text that somebody else wrote as a sentence.
func sentence(s string) string {
	if s = strings.TrimSpace(s); s == "" {
		return ""
	}
	return strings.ToUpper(s[:1]) + withPeriod(s[1:])
}

// withPeriod returns a text that ends with exactly one period.
func withPeriod(s string) string { return strings.TrimRight(s, ". \n") + "." }
