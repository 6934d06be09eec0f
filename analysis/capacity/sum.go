package capacity

import (
	"cmp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
	"fathom/watchers/scan"
)

const claims = "persistentvolumeclaims"

type claim struct {
	kinds.Meta
	bytes int64
	pod   string // whose ephemeral volume it is
}

var asClaims = kinds.As(true, nil, func(p *kinds.Projector, o *corev1.PersistentVolumeClaim) *claim {
	row := &claim{Meta: p.Meta(&o.ObjectMeta), bytes: cmp.Or(o.Status.Capacity.Storage().Value(), o.Spec.Resources.Requests.Storage().Value())}
	if owner := metav1.GetControllerOfNoCopy(o); owner != nil && owner.Kind == "Pod" {
		row.pod = owner.Name
	}

	return row
})

// summer fills a table. For groups of nodes, it first has a row for each node.
type summer struct {
	Scope
	*Table
	current *metrics.Usages // empty if the usage is old
}

func sum(scope Scope, nodes []*kinds.NodeRow, pods []*kinds.PodRow, claims []*claim, usage *metrics.Usages) *Table {
	s := summer{Scope: scope, Table: &Table{Usage: usage, rows: map[kinds.ObjectName]*Row{}}, current: &metrics.Usages{}}
	if usage != nil && usage.Current() {
		s.current = usage
	}

	for _, pod := range pods {
		if s.counts(pod) {
			s.addPod(pod)
		}
	}

	s.addClaims(claims, pods)
	if scope.By.IsOfNodes() {
		s.groupNodes(nodes)
	}

	for _, row := range s.rows {
		s.Total.add(row.besideMachines())
	}

	return s.Table
}

func (s summer) counts(pod *kinds.PodRow) bool {
	return !pod.Ended() && (s.Within != Nodes || pod.Node == s.Name)
}

func (s summer) row(name kinds.ObjectName) *Row {
	row := s.rows[name]
	if row == nil {
		row = &Row{Line: scan.Line{Object: name, Key: name.Group + "/" + name.Kind + "/" + name.Namespace + "/" + name.Name}}
		s.rows[name] = row
	}

	return row
}

func (s summer) rowOf(pod *kinds.PodRow) *Row {
	switch s.By {
	case Namespaces:
		return s.row(kinds.ObjectName{Kind: "Namespace", Name: pod.Namespace})
	case Workloads:
		return s.row(pod.BelongsTo())
	default:
		return s.row(kinds.ObjectName{Kind: "Node", Name: pod.Node})
	}
}

func (s summer) addPod(pod *kinds.PodRow) {
	row := s.rowOf(pod)
	if pod.Node == "" {
		row.Pending++
		return
	}

	row.Requested, row.Limits = row.Requested.Add(pod.Requests), row.Limits.Add(pod.LimitSum)
	row.Requested.Pods++

	if s.By.IsOfNodes() {
		return
	}
	if used, ok := s.current.Of(pod.Namespace, pod.Name); ok {
		row.measure(used, pod.Requests)
	}
}

func (r *Row) measure(usage metrics.Usage, requested kinds.Amount) {
	used := kinds.Amount{MilliCPU: int64(usage.MilliCPU), Memory: usage.Memory}

	r.Measured++
	r.Used, r.Unused, r.Compared = r.Used.Add(used), r.Unused.Add(excess(requested, used)), r.Compared.Add(requested)
}

// addClaims counts a shared PVC once, for the first of its pods, so that the rows add up.
func (s summer) addClaims(all []*claim, pods []*kinds.PodRow) {
	type name struct{ namespace, claim, pod string }

	users := make(map[name]*kinds.PodRow, len(all))
	keyOf := func(c *claim) name {
		if c.pod != "" {
			return name{namespace: c.Namespace, pod: c.pod}
		}
		return name{namespace: c.Namespace, claim: c.Name}
	}
	use := func(key name, pod *kinds.PodRow) {
		if first, exists := users[key]; exists && !pod.Ended() && (first == nil || pod.Name < first.Name) {
			users[key] = pod
		}
	}

	for _, c := range all {
		users[keyOf(c)] = nil
	}
	for _, pod := range pods {
		use(name{namespace: pod.Namespace, pod: pod.Name}, pod)
		for claim := range strings.SplitSeq(string(pod.Claims), ",") {
			use(name{namespace: pod.Namespace, claim: claim}, pod)
		}
	}

	for _, c := range all {
		switch pod := users[keyOf(c)]; {
		case pod != nil && s.counts(pod):
			s.rowOf(pod).Storage += c.bytes
		case s.Within != "":
		case s.By == Namespaces:
			s.row(kinds.ObjectName{Kind: "Namespace", Name: c.Namespace}).Storage += c.bytes
		case s.By == Workloads:
			s.row(kinds.ObjectName{Kind: "PersistentVolumeClaim", Namespace: c.Namespace, Name: c.Name}).Storage += c.bytes
		}
	}
}

func (s summer) groupNodes(nodes []*kinds.NodeRow) {
	byNode := &Table{rows: s.rows}
	s.rows = map[kinds.ObjectName]*Row{}

	for _, node := range nodes {
		if s.Within != "" && GroupOf(s.Within, node.Name, node.Labels) != s.Name {
			continue
		}

		name := kinds.ObjectName{Kind: "Node", Name: node.Name}
		own := byNode.Of(name)
		own.offer(node)
		if used, ok := s.current.Of("", node.Name); ok {
			own.measure(used, own.Requested)
		}

		if s.By != Nodes {
			name = kinds.ObjectName{Name: GroupOf(s.By, node.Name, node.Labels)}
		}
		if s.By == Zones || s.By == Cluster {
			own = own.besideMachines()
		}
		s.row(name).add(own)
		s.row(name).Availability = own.Availability
	}

	if s.Within == "" {
		s.Total.Pending = byNode.Of(kinds.ObjectName{Kind: "Node"}).Pending
	}
}

// besideMachines returns what a row adds to a sum with machines. Pods on virtual nodes take none of their CPU and memory.
func (r *Row) besideMachines() *Row {
	if !r.IsVirtual() {
		return r
	}

	pods := kinds.Amount{Pods: r.Requested.Pods}
	return &Row{Nodes: r.Nodes, Virtual: r.Virtual, Storage: r.Storage, Requested: pods, OnVirtual: r.OnVirtual.Add(r.Requested.Sub(pods))}
}

func (r *Row) offer(node *kinds.NodeRow) {
	if node.Virtual {
		r.Nodes, r.Virtual, r.Availability = 1, 1, availabilityOf(node, r.Requested)
		return
	}

	r.Nodes, r.Allocatable, r.Free = 1, node.Allocatable, FreeOn(node, r.Requested)
	r.Largest = r.Free

	switch r.Availability = availabilityOf(node, r.Requested); r.Availability {
	case Schedulable:
		r.Schedulable = 1
	case Tainted:
		r.Tainted = excess(r.Allocatable, r.Requested).Sub(r.Free)
	}
}

func (r *Row) add(o *Row) {
	r.Nodes += o.Nodes
	r.Schedulable += o.Schedulable
	r.Virtual += o.Virtual
	r.Pending += o.Pending
	r.Measured += o.Measured
	r.Storage += o.Storage

	r.Allocatable, r.Free, r.Tainted = r.Allocatable.Add(o.Allocatable), r.Free.Add(o.Free), r.Tainted.Add(o.Tainted)
	r.Requested, r.Limits = r.Requested.Add(o.Requested), r.Limits.Add(o.Limits)
	r.Used, r.Unused, r.Compared = r.Used.Add(o.Used), r.Unused.Add(o.Unused), r.Compared.Add(o.Compared)
	r.OnVirtual = r.OnVirtual.Add(o.OnVirtual)
	r.Largest = r.Largest.Add(excess(o.Largest, r.Largest))
}
