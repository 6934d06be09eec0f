package engine

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/watchers/kinds"
)

// RolledOut is a workload that may have had another pod template.
type RolledOut struct {
	*kinds.WorkloadRow
	// Revision changes with the template. Scaling a StatefulSet or DaemonSet changes it too.
	Revision  string
	At        time.Time // no earlier than the rollout
	IsFailing bool
}

// RolledOut returns such workloads from the watched rows, the latest rollout first.
func (s *Subscription) RolledOut(keep func(RolledOut) bool) (all []RolledOut) {
	s.read(func(o *outcome) {
		judge := o.verdicts.judge
		sets := newestReplicaSets(judge.Index)

		for id, row := range judge.Owners {
			w, ok := row.(*kinds.WorkloadRow)
			if !ok || w.Kind == "ReplicaSet" || w.Generation < 2 {
				continue
			}
			if isScaledTo0 := w.Desired == 0 && w.Kind != "DaemonSet"; isScaledTo0 {
				continue
			}

			r := RolledOut{WorkloadRow: w, Revision: w.UID + strconv.FormatInt(w.Generation, 10), At: w.Changed, IsFailing: judge.found[id] != nil}
			if w.Kind == "Deployment" {
				if sets[id].count < 2 {
					continue
				}
				r.Revision, r.At = sets[id].current.UID, sets[id].current.Created
				if w.Progressed.After(r.At) { // a rollback reuses an old ReplicaSet
					r.At = w.Progressed
				}
			}

			if keep(r) {
				all = append(all, r)
			}
		}
	})

	slices.SortFunc(all, func(a, b RolledOut) int { return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.UID, b.UID)) })
	return all
}

type replicaSets struct {
	current *kinds.WorkloadRow // the newest that has pods
	count   int
}

func newestReplicaSets(index *rules.Index) map[kinds.ObjectName]replicaSets {
	all := map[kinds.ObjectName]replicaSets{}

	for _, row := range index.Owners {
		set, ok := row.(*kinds.WorkloadRow)
		if !ok || set.Kind != "ReplicaSet" {
			continue
		}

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

// SlowStarts returns what holds up the workloads that have no fault yet, because a running pod still has time to become ready.
func (s *Subscription) SlowStarts() (all []*rules.Fault) {
	s.read(func(o *outcome) {
		judge, now := o.verdicts.judge, o.scope.hub.Now()

		for id := range judge.Pods {
			w, ok := judge.Owners[id].(*kinds.WorkloadRow)
			if !ok || judge.found[id] != nil {
				continue
			}

			if fault := workloadrules.SlowStart(judge.Index, w, now); fault != nil {
				all = append(all, fault)
			}
		}
	})

	slices.SortFunc(all, func(a, b *rules.Fault) int { return cmp.Compare(a.UID, b.UID) })
	return all
}
