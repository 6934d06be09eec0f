// Package capacity sums what nodes offer, and what pods request and use, by node, pool, zone, namespace or workload.
package capacity

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
	"fathom/watchers/scan"
)

// Grouping says what a row stands for.
type Grouping string

// The groupings, as they are typed.
const (
	Nodes      Grouping = "nodes"
	Pools      Grouping = "pools"
	Zones      Grouping = "zones"
	Cluster    Grouping = "cluster"
	Namespaces Grouping = "namespaces"
	Workloads  Grouping = "workloads"
)

// IsOfNodes reports whether rows consist of whole nodes.
func (g Grouping) IsOfNodes() bool { return g != Namespaces && g != Workloads }

// Scope selects and groups pods.
type Scope struct {
	By        Grouping
	Namespace string // ignored for whole nodes

	// Within and Name select the nodes of a pool or zone or, for workloads, the pods on one node.
	Within Grouping
	Name   string

	WithoutStorage bool
}

// Row is the sums of a group. Requests and limits are those of its scheduled pods that have not finished.
type Row struct {
	scan.Line

	Nodes, Schedulable int
	Availability       Availability // of a single node
	Allocatable, Free  kinds.Amount
	Tainted            kinds.Amount // what would be free without taints
	Largest            kinds.Amount // the most that is free on one node, for each resource

	Virtual   int          // of the nodes
	OnVirtual kinds.Amount // requested there, and left out of Requested

	IsPartial bool // a dump may lack pods: requests are lower bounds, and what is free is an upper bound

	Requested, Limits kinds.Amount
	Pending           int
	Storage           int64

	Measured int // nodes or pods; the next three only count these
	Used     kinds.Amount
	Unused   kinds.Amount // requested and not used, pod by pod
	Compared kinds.Amount // their requests
}

// IsVirtual reports whether the row has only virtual nodes, which have nothing allocatable or free.
func (r *Row) IsVirtual() bool { return r.Virtual > 0 && r.Virtual == r.Nodes }

// Table is the rows of a scope. It is immutable.
type Table struct {
	Total      Row
	HasStorage bool
	Usage      *metrics.Usages

	rows map[kinds.ObjectName]*Row
}

// Of returns the row of a node, namespace or workload. One without pods has zeros.
func (t *Table) Of(name kinds.ObjectName) *Row {
	if row := t.rows[name]; row != nil {
		return row
	}

	return &Row{}
}

// Source keeps the table of a scope current, through its question. It is safe for concurrent use.
type Source struct {
	Scope Scope
	Usage atomic.Pointer[metrics.Usages] // of nodes or of pods, as the grouping needs
	Table atomic.Pointer[Table]          // nil until it is known
}

// usagePatience is how long the rows count as incomplete without an answer from the metrics API.
const usagePatience = 3 * time.Second

// Question returns the question whose answers are the rows.
func (s *Source) Question() scan.Question {
	var watches []scan.Watch

	namespace := s.Scope.Namespace
	if s.Scope.By.IsOfNodes() {
		namespace = ""
		watches = append(watches, scan.Watch{Resource: "nodes", Needed: true, Key: watchers.Key{GVR: kinds.Nodes()}})
	}

	watches = append(watches, scan.Watch{Resource: "pods", Needed: true, Key: watchers.Key{GVR: kinds.Pods(), Namespace: namespace}})
	if !s.Scope.WithoutStorage {
		key := watchers.Key{GVR: watchers.GVR("", "v1", claims), Namespace: namespace, As: asClaims}
		watches = append(watches, scan.Watch{Resource: claims, Key: key})
	}

	asked := time.Now()
	return scan.Question{Watches: watches, Answer: func(_ context.Context, lists scan.Lists) scan.Answer {
		usage := s.Usage.Load()

		answer := s.answer(lists, usage)
		if (usage == nil || usage.Gen == 0) && time.Since(asked) < usagePatience {
			answer.Doing = "reading usage"
		}
		return answer
	}}
}

func (s *Source) answer(lists scan.Lists, usage *metrics.Usages) scan.Answer {
	pods := lists.Inputs.State(watchers.Key{GVR: kinds.Pods()})
	lacksPods := s.Scope.By.IsOfNodes() && lists.Unread("pods") && pods.Partial

	if lacksPods && pods.Lacks != coverage.NotCollected {
		s.Table.Store(nil)
		return scan.Answer{Err: errSomePods}
	}

	table := sum(s.Scope, scan.Rows[*kinds.NodeRow](lists, "nodes"), scan.Rows[*kinds.PodRow](lists, "pods"), scan.Rows[*claim](lists, claims), usage)
	table.HasStorage = !s.Scope.WithoutStorage && !lists.Unread(claims)
	table.Total.IsPartial = lacksPods

	rows := make([]feed.Row, 0, len(table.rows))
	for _, row := range table.rows {
		row.IsPartial = lacksPods
		rows = append(rows, row)
	}

	s.Table.Store(table)
	return scan.Answer{Rows: rows}
}

var errSomePods = errors.New("free capacity is unknown without the pods of all namespaces; :capacity workloads sums those that were read")
