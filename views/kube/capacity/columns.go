package capacity

import (
	"slices"
	"time"

	"fathom/analysis/capacity"
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

type resource struct {
	title, key, unit string
	of               func(kinds.Amount) int64
	show             func([]byte, int64) []byte
}

var (
	cpu    = resource{"CPU", "cpu", "Milli", func(a kinds.Amount) int64 { return a.MilliCPU }, figure.AppendCPU}
	memory = resource{"MEM", "memory", "Bytes", func(a kinds.Amount) int64 { return a.Memory }, figure.AppendMemory}
	pods   = resource{"PODS", "pods", "", func(a kinds.Amount) int64 { return a.Pods }, figure.AppendCount}
	gpus   = resource{"GPU", "gpu", "", func(a kinds.Amount) int64 { return a.GPUs }, figure.AppendCount}
)

func (r resource) field(name string) string { return r.key + name + r.unit }

func (r resource) format(a kinds.Amount) string { return string(r.show(nil, r.of(a))) }

// sum is one of a row's amounts.
type sum struct {
	suffix, name string
	bound        bound
	of           func(*capacity.Row) (amount kinds.Amount, known bool)
}

var (
	allocatable = sum{"/A", "Allocatable", exact, func(r *capacity.Row) (kinds.Amount, bool) { return r.Allocatable, !r.IsVirtual() }}
	requested   = sum{"/R", "Requested", atLeast, func(r *capacity.Row) (kinds.Amount, bool) { return r.Requested, true }}
	limits      = sum{"/L", "Limit", atLeast, func(r *capacity.Row) (kinds.Amount, bool) { return r.Limits, true }}
	free        = sum{"-FREE", "Free", atMost, func(r *capacity.Row) (kinds.Amount, bool) { return r.Free, !r.IsVirtual() }}
	used        = sum{"-USED", "Used", exact, func(r *capacity.Row) (kinds.Amount, bool) { return r.Used, r.Measured > 0 }}
	unused      = sum{"-UNUSED", "Unused", exact, func(r *capacity.Row) (kinds.Amount, bool) { return r.Unused, r.Measured > 0 }}
)

func (r resource) column(s sum, priority int) list.Column {
	return s.bound.mark(list.Quantity(r.title+s.suffix, r.field(s.name), func(row *capacity.Row) (int64, bool) {
		amount, known := s.of(row)
		return r.of(amount), known
	}, r.show)).WithPriority(priority)
}

// loadColumn has the requests, coloured by their share of the allocatable amount.
func (r resource) loadColumn() list.Column {
	column := r.column(requested, 1)
	plain := column.Cell

	column.Cell = func(row feed.Row, now time.Time) (string, theme.Style) {
		text, style := plain(row, now)
		sums := row.(*capacity.Row)

		if load := chart.LoadStyle(float64(r.of(sums.Requested)) / float64(max(1, r.of(sums.Allocatable)))); load != theme.Good && !sums.IsVirtual() {
			style = load
		}
		return text, style
	}

	return column
}

func (r resource) shareColumn() list.Column {
	return list.Quantity("%"+r.title+"/R", r.key+"OfRequestPercent", func(row *capacity.Row) (int64, bool) {
		return r.of(row.Used) * 100 / max(1, r.of(row.Compared)), r.of(row.Compared) > 0
	}, figure.AppendPercent).WithPriority(6)
}

func countColumn(title, key string, count func(*capacity.Row) int) list.Column {
	return list.Quantity(title, key, func(r *capacity.Row) (int64, bool) { return int64(count(r)), true }, figure.AppendCount)
}

// optionalColumns says which columns have anything to show.
type optionalColumns struct{ usage, gpus, storage bool }

func (p *capacityList) optionalColumns() optionalColumns {
	if p.table == nil {
		return optionalColumns{}
	}

	total := &p.table.Total
	return optionalColumns{total.Measured > 0, total.Allocatable.GPUs+total.Requested.GPUs > 0, total.Storage > 0}
}

func hiddenUnless(isShown func() bool, columns ...list.Column) []list.Column {
	for i := range columns {
		columns[i].Hidden = func() bool { return !isShown() }
	}

	return columns
}

func (p *capacityList) columns() []list.Column {
	hasUsage := func() bool { return p.optionalColumns().usage }
	hasGPUs := func() bool { return p.optionalColumns().gpus }

	podCount := atLeast.mark(countColumn("PODS", "pods", func(r *capacity.Row) int { return int(r.Requested.Pods) }))
	columns := p.nameColumns()

	if p.by().IsOfNodes() {
		for _, r := range []resource{cpu, memory} {
			columns = append(columns, r.column(free, 0), r.loadColumn(), r.column(allocatable, 2), r.column(limits, 6))
			columns = append(columns, hiddenUnless(hasUsage, r.column(used, 4))...)
		}

		columns = append(columns, podCount, pods.column(allocatable, 8), pods.column(free, 8).OnlyWide())
		columns = append(columns, hiddenUnless(hasGPUs, gpus.column(free, 5), gpus.column(requested, 7), gpus.column(allocatable, 7))...)
	} else {
		columns = append(columns, podCount, countColumn("PENDING", "podsPending", func(r *capacity.Row) int { return r.Pending }).WithPriority(8))
		for _, r := range []resource{cpu, memory} {
			measured := hiddenUnless(hasUsage, r.column(used, 4), r.column(unused, 1), r.shareColumn())
			columns = slices.Concat(columns, []list.Column{r.column(requested, 0)}, measured, []list.Column{r.column(limits, 7)})
		}

		columns = append(columns, hiddenUnless(hasGPUs, gpus.column(requested, 5))...)
	}

	storage := list.Quantity("PVC", "storageBytes", func(r *capacity.Row) (int64, bool) {
		table := p.source.Table.Load()
		return r.Storage, table != nil && table.HasStorage
	}, figure.AppendMemory)

	return append(columns, hiddenUnless(func() bool { return p.optionalColumns().storage }, atLeast.mark(storage).WithPriority(5))...)
}

func (p *capacityList) nameColumns() []list.Column {
	name := list.NameColumn().WithMin(14).WithWidth(20).WithMax(44)

	switch p.by() {
	case capacity.Nodes:
		status := list.Styled("STATUS", "status", describeAvailability).WithWidth(11)
		status.Value = func(r feed.Row) any { return string(r.(*capacity.Row).Availability) }

		return []list.Column{name, status}
	case capacity.Namespaces:
		return []list.Column{name}
	case capacity.Workloads:
		kind := list.Word("KIND", "kind", func(r *capacity.Row) string { return r.Object.Kind }).WithPriority(4).WithMax(14)
		kind.Drawn = list.Of(func(r *capacity.Row) string { return kube.ShortKind(r.Object.Kind) })

		return []list.Column{kube.NamespaceColumn(), kind, name}
	default:
		return []list.Column{
			name, countColumn("NODES", "nodes", func(r *capacity.Row) int { return r.Nodes }).WithPriority(1),
			countColumn("SCHEDULABLE", "nodesSchedulable", func(r *capacity.Row) int { return r.Schedulable }),
		}
	}
}

func describeAvailability(r *capacity.Row) (string, theme.Style) {
	if isOpen := r.Availability != capacity.NotReady && r.Availability != capacity.Cordoned; r.IsVirtual() && isOpen {
		return "virtual", theme.Dim
	}

	return string(r.Availability), map[capacity.Availability]theme.Style{
		capacity.Schedulable: theme.Good, capacity.NotReady: theme.Bad, capacity.MaxPods: theme.Warn,
		capacity.Cordoned: theme.Dim, capacity.Tainted: theme.Dim,
	}[r.Availability]
}
