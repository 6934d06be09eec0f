package engine

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// rolledOut is a workload that may have had another pod template.
type rolledOut struct {
	*kinds.WorkloadRow
	// revision changes with the template. Scaling a StatefulSet or DaemonSet changes it too.
	revision string
	at       time.Time // no earlier than the rollout
}

// listRolledOut returns the workloads that matter at the time of their rollout, the latest first. It goes by their rows
// alone, so that all views select the same ones.
func listRolledOut(ctx context.Context, s *rules.Facts, matters func(*kinds.WorkloadRow, time.Time) bool) (all []rolledOut, failed coverage.Gap) {
	list := func(gvr schema.GroupVersionResource) []*kinds.WorkloadRow {
		query := watchers.Query{GVR: gvr, Namespace: s.Namespace, From: watchers.FromWatch}
		if s.ForOne {
			query.From = watchers.FromOpenWatch
		}

		rows, read := watchers.ListRows[*kinds.WorkloadRow](coverage.Untracked(ctx), s.Hub, query)
		if read.Level() == coverage.Failed { // what is withheld is so in every view
			failed = cmp.Or(failed, rules.GapOf(read))
		}
		return rows
	}

	var sets map[kinds.ObjectName]replicaSets

	for _, w := range slices.Concat(list(kinds.Deployments()), list(kinds.StatefulSets()), list(kinds.DaemonSets())) {
		isScaledTo0 := w.Desired == 0 && w.Kind != "DaemonSet"
		if w.Generation < 2 || isScaledTo0 {
			continue
		}

		r := rolledOut{WorkloadRow: w, revision: w.UID + strconv.FormatInt(w.Generation, 10), at: w.Changed}
		if w.Kind == "Deployment" {
			isQuiet := !w.Progressed.IsZero() && !matters(w, later(w.Changed, w.Progressed))
			if isQuiet { // which mostly spares the list of ReplicaSets
				continue
			}
			if sets == nil {
				sets = newestReplicaSets(list(kinds.ReplicaSets()))
			}

			own := sets[w.ObjectName()]
			if own.count < 2 {
				continue
			}
			r.revision, r.at = own.current.UID, later(own.current.Created, w.Progressed) // a rollback reuses an old ReplicaSet
		}

		if matters(w, r.at) {
			all = append(all, r)
		}
	}

	slices.SortFunc(all, func(a, b rolledOut) int { return cmp.Or(b.at.Compare(a.at), cmp.Compare(a.UID, b.UID)) })
	return all, failed
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}

	return a
}

type replicaSets struct {
	current *kinds.WorkloadRow // the newest that has pods
	count   int
}

func newestReplicaSets(rows []*kinds.WorkloadRow) map[kinds.ObjectName]replicaSets {
	all := map[kinds.ObjectName]replicaSets{}

	for _, set := range rows {
		sets := all[set.Owner]
		if sets.count++; sets.current == nil || compareSets(set, sets.current) > 0 {
			sets.current = set
		}
		all[set.Owner] = sets
	}

	return all
}

func compareSets(a, b *kinds.WorkloadRow) int {
	return cmp.Or(cmp.Compare(min(a.Desired, 1), min(b.Desired, 1)), a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
}
