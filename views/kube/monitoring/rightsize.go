package monitoring

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/analysis/rightsize"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/prometheus"
	"fathom/watchers/scan"
)

func rightsizeView() views.View {
	return views.View{
		Name: "rightsize", Help: "recommended requests, from Prometheus: rightsize NAMESPACE", Title: "Right-sizing",
		Needs: views.Objects | views.APIServer, Over: []keymap.Scope{keymap.Table}, Expensive: true, Open: withPrometheus(newRightsizing),
		Keys: []views.Key{
			views.NewKey("rightsize.copy", "c", "copy patch", (*rightsizing).copyPatch).Hinted().OnRow(),
			views.NewKey("workloads.rightsize", "a", "apply", (*rightsizing).apply).Hinted().OnRow().Writing(),
		},
	}
}

type recommendation = *rightsize.Recommendation

// rightsizing queries Prometheus once, and again on request. The workloads are also read again after an action.
type rightsizing struct {
	kube.Answered
	evidence atomic.Pointer[namespaceEvidence]
}

type namespaceEvidence struct {
	containers []*prometheus.Evidence
	at         time.Time
}

func newRightsizing(env *views.Env, r pane.Ref) (pane.Pane, error) {
	p := &rightsizing{}
	spec := list.Spec{
		One: "container", None: "No Deployments, StatefulSets or DaemonSets" + kube.InWords(r.Namespace) + ".", Columns: recommendationColumns(),
		Enter: func(row feed.Row) tea.Cmd {
			return views.Open(pane.Ref{View: "graphs", Mode: "14d", Namespace: r.Namespace, Object: workloadOf(row.(recommendation))})
		},
	}
	if watchers.Several(r.Namespace) {
		spec.Usage = "right-sizing reads one namespace at a time: type :rightsize NAMESPACE, or press R in :capacity namespaces"
	}

	read := func(ctx context.Context) (scan.Answer, error) { return p.read(ctx, env, r.Namespace) }
	return p, p.AskLines(env, r, scan.Slow("querying Prometheus", 0, read), spec)
}

func (p *rightsizing) read(ctx context.Context, env *views.Env, namespace string) (scan.Answer, error) {
	workloads, unsupported, err := rightsize.ReadWorkloads(ctx, env.Hub, namespace)
	if err == nil && len(workloads) == 0 && len(unsupported) > 0 {
		return scan.Answer{Says: sumUp(nil, unsupported), Health: finding.Progressing}, nil
	}
	if err != nil || len(workloads) == 0 {
		optional, _ := coverage.Track(ctx)
		return scan.Answer{}, cmp.Or(err, kube.CheckNamespaces(optional, env, namespace))
	}

	evidence := p.evidence.Load()
	if evidence == nil {
		source, err := env.Prometheus(ctx)
		if err != nil {
			return scan.Answer{}, err
		}

		evidence = &namespaceEvidence{at: env.Hub.Now()}
		if evidence.containers, err = source.Evidence(ctx, namespace, evidence.at); err != nil {
			return scan.Answer{}, err
		}
		p.evidence.Store(evidence)
	}

	all := rightsize.Recommend(workloads, evidence.containers)
	return scan.Answer{Rows: feed.AsRows(all), Says: sumUp(all, unsupported), Health: finding.Progressing, ReadAt: evidence.at, Caveat: coverage.Caveat{
		Mark: "from past usage",
		Text: "Lowered requests are 15% above the busiest hour, p95 and current CPU, and the memory peak. Samples can miss a startup, and monthly load.",
	}}, nil
}

func sumUp(all []recommendation, unsupported rightsize.Unsupported) string {
	counts := map[rightsize.Advice]int{}
	for _, r := range all {
		counts[r.Advice]++
	}

	total, kept, skipped := len(all)+len(unsupported), counts[rightsize.Keep], counts[rightsize.Skip]+len(unsupported)
	text := fmt.Sprintf("%s: %d to change, %d to keep, %d skipped", figure.Plural(total, "container"), total-kept-skipped, kept, skipped)
	if len(unsupported) > 0 {
		text += fmt.Sprintf(" (%d of unsupported kinds: %s)", len(unsupported), strings.Join(unsupported.Kinds(), ", "))
	}

	freed, added := rightsize.Totals(all)
	return text + "." + describeAmount("frees", freed) + describeAmount("adds", added)
}

func describeAmount(verb string, amount kinds.Amount) string {
	var parts []string
	if amount.MilliCPU > 0 {
		parts = append(parts, figure.CPU(amount.MilliCPU)+" CPU")
	}
	if amount.Memory > 0 {
		parts = append(parts, figure.Memory(amount.Memory)+" of memory")
	}

	if parts == nil {
		return ""
	}
	return " That " + verb + " " + strings.Join(parts, " and ") + "."
}

func recommendationColumns() []list.Column {
	styles := map[rightsize.Advice]theme.Style{
		rightsize.Lower: theme.Good, rightsize.Raise: theme.Warn, rightsize.Adjust: theme.Warn, rightsize.Skip: theme.Dim,
	}
	span := func(b []byte, hours int64) []byte { return append(b, rightsize.Span(int(hours))...) }
	peak := func(r recommendation) (int64, bool) { return int64(r.Load.Peak), r.Hours > 0 }
	busiestHour := func(r recommendation) (int64, bool) { return int64(r.Load.BusiestHour), r.Hours > 0 }

	return slices.Concat(
		[]list.Column{
			kube.NamespaceColumn(), list.Word("KIND", "kind", func(r recommendation) string { return r.Object.Kind }).WithPriority(7),
			list.NameColumn().WithMin(12).WithWidth(18).WithMax(32),
			list.Word("CONTAINER", "container", func(r recommendation) string { return r.Container }).WithMax(20).WithPriority(0),
			list.Styled("ADVICE", "advice", func(r recommendation) (string, theme.Style) { return string(r.Advice), styles[r.Advice] }).WithWidth(6),
			list.Number("REPLICAS", "replicas", func(r recommendation) int64 { return r.Workload.Replicas }).WithPriority(7),
			list.Quantity("CPU-PEAK", "cpuPeakMilli", peak, figure.AppendCPU).WithPriority(1),
			list.Quantity("CPU-HOUR", "cpuBusiestHourMilli", busiestHour, figure.AppendCPU).WithPriority(6),
		},
		sizeColumns("CPU", "cpu%sMilli", "P95", func(r recommendation) rightsize.Size { return r.CPU }, figure.AppendCPU),
		sizeColumns("MEM", "memory%sBytes", "Peak", func(r recommendation) rightsize.Size { return r.Memory }, figure.AppendMemory),
		[]list.Column{
			list.Quantity("DATA", "dataHours", func(r recommendation) (int64, bool) { return int64(r.Hours), true }, span).WithPriority(2),
			list.Word("EVIDENCE", "why", func(r recommendation) string { return r.Why }).WithPriority(6).Flex().WithMin(24).Long(),
		})
}

func sizeColumns(title, key, measure string, of func(recommendation) rightsize.Size, show func([]byte, int64) []byte) []list.Column {
	column := func(suffix, name string, get func(recommendation) (int64, bool)) list.Column {
		return list.Quantity(title+strings.ToUpper(suffix), fmt.Sprintf(key, name), get, show)
	}

	usagePriority := 4
	if title == "CPU" { // which also has a column for its peak
		usagePriority++
	}

	return []list.Column{
		column("-"+measure, measure, func(r recommendation) (int64, bool) { return of(r).Usage, r.Hours > 0 }).WithPriority(usagePriority),
		column("/R", "Request", func(r recommendation) (int64, bool) { return of(r).Request, true }).WithPriority(0),
		column("-NEW", "NewRequest", func(r recommendation) (int64, bool) { return of(r).NewRequest, r.Advice != rightsize.Skip }).WithPriority(0),
		column("-FREED", "Freed", func(r recommendation) (int64, bool) { return of(r).Freed, r.Advice != rightsize.Skip }),
		column("/L", "Limit", func(r recommendation) (int64, bool) { return of(r).Limit, of(r).Limit > 0 }).OnlyWide(),
		column("/L-NEW", "NewLimit", func(r recommendation) (int64, bool) { return of(r).NewLimit, of(r).Limit > 0 }).OnlyWide(),
	}
}

func workloadOf(r recommendation) pane.Object {
	return pane.Object{GVR: r.Workload.Resource.GVR, Kind: r.Object.Kind, Namespace: r.Object.Namespace, Name: r.Object.Name, UID: r.Workload.UID}
}

func (p *rightsizing) withChange(do func(recommendation) tea.Cmd) tea.Cmd {
	return list.WithOne(p.Pane, func(r recommendation) tea.Cmd {
		if !r.Changes() {
			return views.Toast("no change is recommended: "+r.Why, false)
		}
		return do(r)
	})
}

func (p *rightsizing) apply() tea.Cmd {
	return p.withChange(func(r recommendation) tea.Cmd {
		return views.Send(pane.ActMsg{Action: kubeactions.RightSize(), Targets: []actions.Target{views.TargetOf(workloadOf(r))}, Input: new(r.Input())})
	})
}

func (p *rightsizing) copyPatch() tea.Cmd {
	return p.withChange(func(r recommendation) tea.Cmd {
		patch, err := r.Patch()
		if err != nil {
			return views.Toast(err.Error(), true)
		}
		return p.Env.CopyText(string(patch))
	})
}

// Refresh implements pane.Refresher.
func (p *rightsizing) Refresh() tea.Cmd {
	p.evidence.Store(nil)
	return p.Answered.Refresh()
}

// Acted implements pane.Acted.
func (p *rightsizing) Acted([]actions.Outcome) tea.Cmd { return p.Answered.Refresh() }

// Start implements pane.Starter. A change may have been undone while the pane was covered.
func (p *rightsizing) Start() tea.Cmd {
	if p.evidence.Load() == nil {
		return nil
	}

	return p.Answered.Refresh()
}
