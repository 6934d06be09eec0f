package placement

import (
	"strconv"
	"strings"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/watchers/kinds"
)

// resourceGauge is one of the three quantities that limit where pods can run.
type resourceGauge struct {
	name  string
	gauge chart.Gauge
}

func (p *placement) gauges(have, of kinds.Amount) [3]resourceGauge {
	g := func(name string, v, t int64, label string) resourceGauge {
		if p.isLowerBound() {
			label = ">=" + strings.Replace(label, "<0.1", "0", 1)
		}
		return resourceGauge{name, chart.Gauge{Value: float64(v), Total: float64(t), WarnAt: 0.8, BadAt: 0.95, Label: safe.String(label)}}
	}
	return [3]resourceGauge{
		g("cpu", have.MilliCPU, of.MilliCPU, short(have.MilliCPU, of.MilliCPU, 1000, "")),
		g("mem", have.Memory, of.Memory, shortBytes(have.Memory, of.Memory)),
		g("pods", have.Pods, of.Pods, short(have.Pods*1000, of.Pods*1000, 1000, "")),
	}
}

// short returns "0.8/3.9" or "10/64Gi": both numbers in the unit of the second one, with a decimal only if it matters.
func short(have, total int64, unit float64, name string) string {
	f := func(n int64) string {
		v := float64(n) / unit
		switch {
		case n > 0 && v < 0.05:
			return "<0.1"
		case v >= 9.95:
			return strconv.FormatFloat(v, 'f', 0, 64)
		}
		return strings.TrimSuffix(strconv.FormatFloat(v, 'f', 1, 64), ".0")
	}
	if total == 0 { // the node is unknown
		return f(have) + name
	}
	return f(have) + "/" + f(total) + name
}

func shortBytes(have, total int64) string {
	switch most := max(have, total); {
	case most >= 10<<40:
		return short(have, total, 1<<40, "Ti")
	case most >= 1<<30:
		return short(have, total, 1<<30, "Gi")
	}
	return short(have, total, 1<<20, "Mi")
}

// isLowerBound reports whether the requests of some pods on the nodes are unknown.
func (p *placement) isLowerBound() bool {
	switch q := p.pic.query; {
	case q.usage != nil || q.cluster != nil:
		return false
	default:
		return p.Opened.Namespace != "" || p.podsState().Partial || p.lacksPods()
	}
}

func (g resourceGauge) style() theme.Style {
	switch g.gauge.Level() {
	case chart.Warn:
		return theme.Warn
	case chart.Bad:
		return theme.Bad
	default:
		return theme.Default
	}
}

func (p *placement) percent(g resourceGauge) safe.Text {
	if g.gauge.Total <= 0 {
		return safe.Lit("?")
	}

	text := strconv.Itoa(int(100*g.gauge.Value/g.gauge.Total)) + "%"
	if p.isLowerBound() {
		text = ">" + text
	}

	return safe.String(text)
}

// describeLoad says what the bars stand for.
func (p *placement) describeLoad(isBrief bool) string {
	resources := "cpu, mem "
	if isBrief {
		resources = ""
	}

	switch usage := p.pic.query.usage; {
	case usage == nil:
		return resources + "requested"
	case usage.Current():
		return resources + "used"
	case usage.Gen == 0:
		return "reading usage"
	default:
		return "usage unavailable"
	}
}
