package monitoring

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/prometheus/common/model"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/prometheus"
	"fathom/watchers/scan"
)

func usageView() views.View {
	return views.View{
		Name: "graphs", Help: "CPU, memory and throttling from Prometheus: graphs [KIND/NAME] [7d]", Needs: views.Objects, Asks: true, Whole: true,
		Over: []keymap.Scope{keymap.Table}, Arg: parseUsage, Open: withPrometheus(newUsage),
		Keys:       []views.Key{views.NewKey("usage.next-range", "~", "next range", (*usageGraphs).nextRange).Hinted()},
		ObjectKeys: []views.Key{views.NewKey("object.usage", "ctrl+g", "usage graphs", views.Show("graphs")), kube.RangeKey()},
	}
}

func parseUsage(env *views.Env, r *pane.Ref, typed string) error {
	var object string
	var rest []string

	for _, word := range strings.Fields(typed) {
		switch span, err := model.ParseDuration(word); {
		case err == nil && (time.Duration(span) < time.Hour || time.Duration(span) > prometheus.EvidenceSpan):
			return errors.New("the range must be from 1h to 14d")
		case err == nil:
			r.Mode = word
		case strings.Index(word, "/") > 0:
			object = word
		default:
			rest = append(rest, word)
		}
	}

	if err := views.ParseNamespace(env, r, strings.Join(rest, " ")); err != nil || object == "" {
		return err
	}
	return parseObject(env, r, strings.Split(object, "/"))
}

// parseObject takes KIND/NAME or KIND/NAMESPACE/NAME. The object need not exist any more.
func parseObject(env *views.Env, r *pane.Ref, parts []string) error {
	for _, kind := range kube.Typed() {
		name := strings.TrimSuffix(strings.ToLower(parts[0]), "."+kind.GVR.Group)
		if name != kind.GVR.Resource && !slices.Contains(kind.Short, name) {
			continue
		}

		if r.Object = (pane.Object{GVR: kind.GVR, Kind: kind.Kind, Name: parts[len(parts)-1]}); !kind.Namespaced {
			return nil
		}
		if r.Object.Namespace = cmp.Or(r.Namespace, env.Cluster.Identity().Namespace); len(parts) > 2 {
			r.Object.Namespace = parts[1]
		}
		return nil
	}

	return errNoUsage
}

var errNoUsage = errors.New("usage graphs require a pod, a built-in workload, a node or one namespace")

// usageGraphs draws graphs. Its rows, which print and saving write, are their steps.
type usageGraphs struct {
	kube.Answered
	of   kinds.ObjectName
	span time.Duration
}

type usageStep struct {
	scan.Line
	history *prometheus.History
	bounds  []kube.Bound
}

func (s *usageStep) end() time.Time {
	return s.history.End.Add(time.Duration(s.Place+1)*s.history.Step - s.history.Span())
}

func newUsage(env *views.Env, r pane.Ref) (pane.Pane, error) {
	span, _ := model.ParseDuration(r.Mode)
	p := &usageGraphs{of: kube.NameOf(r.Object), span: cmp.Or(time.Duration(span), env.GraphSpan(), prometheus.Spans[0])}

	if p.of.Name == "" && r.Namespace != pane.AllNamespaces {
		p.of = kinds.ObjectName{Kind: "Namespace", Name: r.Namespace}
	}

	_, isWorkload := kube.WorkloadOf(r)
	if !isWorkload && !slices.Contains([]string{"", "Pod", "Node", "Namespace"}, p.of.Kind) || strings.ContainsAny(p.of.Namespace+p.of.Name, ",*") {
		return nil, errNoUsage
	}

	return p, p.ask(env, r)
}

func (p *usageGraphs) ask(env *views.Env, r pane.Ref) error {
	of, span := p.of, p.span
	read := func(ctx context.Context) (scan.Answer, error) { return readUsage(ctx, env, of, span) }

	value := func(of func(*prometheus.History) []float64) func(*usageStep) (int64, bool) {
		return func(s *usageStep) (int64, bool) {
			if values := of(s.history); values != nil && !math.IsNaN(values[s.Place]) {
				return int64(math.Round(values[s.Place])), true
			}
			return 0, false
		}
	}

	return p.AskLines(env, r, scan.Slow("querying Prometheus", max(time.Minute, span/60), read), list.Spec{Columns: []list.Column{
		list.Word("TIME", "time", func(s *usageStep) string { return s.end().UTC().Format(time.RFC3339) }),
		list.Quantity("CPU", "cpuUsedMilli", value(func(h *prometheus.History) []float64 { return h.MilliCPU }), figure.AppendCPU),
		list.Quantity("MEM", "memoryUsedBytes", value(func(h *prometheus.History) []float64 { return h.Memory }), figure.AppendMemory),
		list.Quantity("THROTTLED", "throttledPercent", value(func(h *prometheus.History) []float64 { return h.Throttled }), figure.AppendPercent),
		list.Word("EVENTS", "events", (*usageStep).events),
	}})
}

func (s *usageStep) events() (text string) {
	isInStep := func(at time.Time) bool { return !at.After(s.end()) && s.end().Sub(at) < s.history.Step }

	if slices.ContainsFunc(s.history.Rollouts, isInStep) {
		text = "rollout"
	}
	if slices.ContainsFunc(s.history.OOMKills, isInStep) {
		text = kube.JoinWith(text, ", ", "OOM kill")
	}

	return text
}

func readUsage(ctx context.Context, env *views.Env, of kinds.ObjectName, span time.Duration) (answer scan.Answer, err error) {
	history, err := env.UsageHistory(ctx, of, span)
	if err != nil {
		return answer, err
	}
	if history.Memory == nil && history.MilliCPU == nil {
		return answer, fmt.Errorf("%s has no usage of %s within %s", env.PrometheusAddress(), describe(of), chart.SpanText(span))
	}

	if !history.KnowsOOMKills {
		answer.Caveat = coverage.Caveat{Mark: "OOM kills unknown", Text: "OOM kills require kube-state-metrics, and are not read for whole nodes."}
	}

	bounds := readBounds(ctx, env.Hub, of)
	for i := range history.Steps {
		answer.Rows = append(answer.Rows, &usageStep{scan.Line{Place: i, Object: of}, &history, bounds})
	}

	return answer, nil
}

func readBounds(ctx context.Context, reader watchers.Reader, of kinds.ObjectName) []kube.Bound {
	ctx, _ = coverage.Track(ctx) // the usage is complete without them

	if of.Kind == "" || of.Kind == "Node" {
		allocatable := kube.Bound{Name: "allocatable", Hard: true}
		nodes, read := watchers.ListRows[*kinds.NodeRow](ctx, reader, watchers.Query{GVR: kinds.Nodes(), From: watchers.FromOpenWatch})

		for _, node := range nodes {
			if read.Conclusive() && !node.Virtual && cmp.Or(of.Name, node.Name) == node.Name {
				allocatable.Amount = allocatable.Add(node.Allocatable)
			}
		}
		return []kube.Bound{allocatable}
	}

	query := watchers.Query{GVR: kinds.Pods(), Namespace: cmp.Or(of.Namespace, of.Name), From: watchers.FromOpenWatch}
	if pods, read := watchers.ListRows[*kinds.PodRow](ctx, reader, query); read.Conclusive() {
		return kube.BoundsOf(of, pods)
	}

	return nil
}

func describe(of kinds.ObjectName) string {
	return cmp.Or(kube.JoinWith(strings.ToLower(of.Kind), "/", of.Name)+kube.InWords(of.Namespace), "all nodes")
}

func (p *usageGraphs) nextRange() tea.Cmd {
	p.span = prometheus.Spans[max(0, slices.IndexFunc(prometheus.Spans, func(span time.Duration) bool { return span > p.span }))]

	env, ref := p.Env, p.Opened
	ref.Mode, ref.Filter = chart.SpanText(p.span), ""

	p.Close()
	p.Answered = kube.Answered{}
	_ = p.ask(env, ref) // only a filter can fail
	p.Open()

	return nil
}

// Title implements pane.Pane.
func (p *usageGraphs) Title() pane.Title {
	return pane.Title{Name: safe.Lit("graphs"), Scope: safe.String(describe(p.of)), Count: chart.SpanText(p.span), Caveat: p.Answer.Caveat}
}

// Draw implements pane.Pane.
func (p *usageGraphs) Draw(a draw.Area, _ bool) {
	a = document.Padded(a)

	switch {
	case p.Answer.Err != nil:
		list.Sentence(a, 0, a.H(), theme.Warn, p.Answer.Err.Error()+". Ctrl-R queries again.")
	case len(p.Answer.Rows) == 0:
		a.Text(0, 0, theme.Dim, safe.Lit("loading…"))
	default:
		step := p.Answer.Rows[0].(*usageStep)
		chart.Stack(a, p.Env.Theme, kube.HistoryGraphs(p.Env, *step.history, step.bounds...))
	}
}
