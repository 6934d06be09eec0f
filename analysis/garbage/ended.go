package garbage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/figure"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// facts are what only the configuration of other objects says.
type facts struct {
	limits    map[kinds.ObjectName]int // revisionHistoryLimit of the Deployments
	threshold int                      // how many finished pods are kept
	set       bool                     // the threshold was read; otherwise it is the default, which a managed cluster need not use
}

const (
	defaultThreshold = 12500 // terminated-pod-gc-threshold
	defaultLimit     = 10    // revisionHistoryLimit
	// rollout is how long a Deployment has for a new revision by default. Old ones are only deleted when it is complete.
	rollout = 10 * time.Minute
)

// watched are the resources in which [ended] finds something.
var watched = []schema.GroupVersionResource{kinds.Pods(), kinds.Jobs(), kinds.ReplicaSets()}

// ended finds what has finished among pods, jobs, and ReplicaSets of earlier revisions. all is whether these are of all namespaces.
func ended(rows []feed.Row, all bool, now time.Time, f facts, put func(*Finding)) {
	var pods []*kinds.PodRow
	sets := map[kinds.ObjectName][]*kinds.WorkloadRow{} // of each Deployment
	for _, r := range rows {
		switch r := r.(type) {
		case *kinds.PodRow:
			if r.Class != kinds.PodTerminating && r.Ended() {
				pods = append(pods, r)
			}
		case *kinds.JobRow:
			if x := finishedJob(r, now); x != nil {
				put(x)
			}
		case *kinds.WorkloadRow:
			sets[r.Owner] = append(sets[r.Owner], r)
		}
	}
	why := keptPods(len(pods), f, all)
	for _, p := range pods {
		if x := finishedPod(p, now, why); x != nil {
			put(x)
		}
	}
	for of, sets := range sets {
		if limit, ok := f.limits[of]; ok && len(sets) > limit {
			oldRevisions(of, sets, limit, now, put)
		}
	}
}

func newFinding(r feed.Row, gvr schema.GroupVersionResource, s Category, since time.Time, why string) *Finding {
	return &Finding{Meta: *kinds.MetaOf(r), Of: kinds.ResourceOf(gvr), Row: r, Category: s, Finding: s.finding(since, why)}
}

// finishedJob judges a job if it has ended. A cron job, or whatever else has made the job, deletes it.
func finishedJob(j *kinds.JobRow, now time.Time) *Finding {
	if j.Finished.IsZero() {
		return nil
	}
	x := newFinding(j, kinds.Jobs(), Finished, j.Finished, "ttlSecondsAfterFinished is not set, so the Job and its pods will remain until deleted.")
	if j.TTL >= 0 {
		x.Expires = j.Finished.Add(j.TTL)
		x.Category, x.Why = Expiring, "The Job and its pods will be deleted when the TTL of "+figure.Age(j.TTL)+" expires."
	}
	switch {
	case j.TTL >= 0 && now.Sub(x.Expires) > patience:
		x.Category, x.Why = Overdue, "The TTL of "+figure.Age(j.TTL)+" has expired, but the Job was not deleted. Check kube-controller-manager."
	case j.Owner.Kind != "":
		return nil
	}
	return x
}

// keptPods says why finished pods are still there.
func keptPods(n int, f facts, all bool) string {
	threshold, deletes := f.threshold, "Kubernetes deletes finished pods only when"
	if !f.set {
		deletes = "By default, " + deletes
	}
	switch {
	case threshold <= 0:
		return "Finished pods are never garbage-collected: terminated-pod-gc-threshold is 0."
	case n > threshold && f.set:
		return fmt.Sprintf("The finished pod count (%s) exceeds terminated-pod-gc-threshold (%s). Check kube-controller-manager.", figure.Count(n), figure.Count(threshold))
	case !all:
		return fmt.Sprintf("%s the cluster has more than %s of them.", deletes, figure.Count(threshold))
	}
	return fmt.Sprintf("%s there are more than %s (currently %s).", deletes, figure.Count(threshold), figure.Count(n))
}

// finishedPod judges a pod that has ended. Those of jobs and of custom resources are deleted with these.
func finishedPod(p *kinds.PodRow, now time.Time, kept string) *Finding {
	if !slices.Contains([]string{"", "ReplicaSet", "DaemonSet", "StatefulSet", "ReplicationController"}, p.Owner.Kind) || now.Sub(p.Created) < patience {
		return nil
	}
	why := "The pod completed."
	if p.Phase == "Failed" {
		why = "The pod failed."
	}
	if p.Status == "Evicted" {
		why = "Evicted: " + strings.TrimRight(p.Message, ". ") + "."
	}
	return newFinding(p, kinds.Pods(), Finished, p.Since, why+" "+kept)
}

// oldRevisions finds the ReplicaSets that a Deployment no longer wants to keep, the oldest first.
func oldRevisions(of kinds.ObjectName, sets []*kinds.WorkloadRow, limit int, now time.Time, put func(*Finding)) {
	var old []*kinds.WorkloadRow
	var newest time.Time
	for _, s := range sets {
		if s.Desired == 0 && s.Updated == 0 {
			old = append(old, s)
		}
		if s.Created.After(newest) {
			newest = s.Created
		}
	}
	// If none has pods, the current one is among them, and nothing here tells which it is.
	if len(old) <= limit || len(old) == len(sets) || now.Sub(newest) < rollout {
		return
	}
	slices.SortFunc(old, func(a, b *kinds.WorkloadRow) int { return a.Created.Compare(b.Created) })
	why := fmt.Sprintf("Deployment %s has %s, but its revisionHistoryLimit is %d. Kubernetes deletes the oldest ReplicaSets when a rollout completes.",
		of.Name, figure.Plural(len(old), "old ReplicaSet"), limit)
	for _, s := range old[:len(old)-limit] {
		put(newFinding(s, kinds.ReplicaSets(), Revision, s.Created, why))
	}
}
