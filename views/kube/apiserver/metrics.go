package apiserver

import (
	"fmt"
	"math"
	"strings"
	"time"

	"fathom/analysis/apiload"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/watchers/apimetrics"
	"fathom/watchers/feed"
)

type metricRow struct {
	apimetrics.Key
	recent, total *apimetrics.Counts
	load          *apimetrics.Load
	isBottleneck  bool
}

func idOf(key apimetrics.Key) string { return key.Verb + " " + key.Name }

func (r *metricRow) ID() string           { return idOf(r.Key) }
func (r *metricRow) GetNamespace() string { return "" }
func (r *metricRow) GetName() string      { return r.Name }

func rowsOf(load *apimetrics.Load, table apimetrics.Table, bottleneck apimetrics.Key) (rows []feed.Row) {
	for key, recent := range load.Recent {
		if key.Table == table {
			rows = append(rows, &metricRow{Key: key, recent: recent, total: load.Rows[key], load: load, isBottleneck: key == bottleneck})
		}
	}

	return rows
}

func pageOf(load *apimetrics.Load, table apimetrics.Table) *page {
	found := apiload.FindBottleneck(load)
	p := &page{headline: found.Why, style: theme.Warn | theme.Bold, bottleneck: found.Key, facts: describeLoad(load)}

	if found.Why == "" {
		text, isClear := apiload.DescribeMeasured(load)
		if p.headline, p.style = text, theme.Default; isClear {
			p.style = theme.Good | theme.Bold
		}
	}

	for _, line := range tables[table].graphs {
		p.graphs = append(p.graphs, line.graph(load, table))
	}
	return p
}

func describeLoad(load *apimetrics.Load) string {
	period := "Last " + figure.Age(load.Period.Round(time.Second))
	if load.Period == 0 {
		period = "Since the start"
	}

	server := " of one server"
	if load.Servers > 1 {
		server = fmt.Sprintf(" of one of %d server processes", load.Servers)
	}
	if !load.Started.IsZero() {
		server += ", up " + figure.Age(max(0, load.At.Sub(load.Started)))
	}

	facts := []string{figure.Plural(int(load.Sums[apimetrics.Requests].Counters[apimetrics.Total]), "request")}
	if load.DatabaseSize > 0 {
		facts = append(facts, "etcd database "+figure.Bytes(load.DatabaseSize))
	}
	if memory, known := load.Process().Gauge(apimetrics.Size); known && load.Period > 0 {
		cores := load.Process().Counters[apimetrics.Seconds] / load.Period.Seconds()
		facts = append(facts, "CPU "+figure.CPU(int64(1000*cores)), "memory "+figure.Bytes(memory))
	}

	return period + server + ": " + strings.Join(facts, ", ") + "."
}

// line declares a graph.
type line struct {
	title  string
	value  func(sum *apimetrics.Counts, p apimetrics.Point) float64 // NaN if unknown
	format func(float64) string
}

func (l line) graph(load *apimetrics.Load, table apimetrics.Table) chart.Graph {
	g := chart.Graph{Title: []draw.Span{{Text: safe.String(l.title + " "), Style: theme.Header}}, Step: time.Second, Format: l.format}
	if len(load.Points) == 0 {
		return g
	}

	secondOf := func(at time.Time) int { return int(at.Sub(load.Points[0].From) / time.Second) }
	fill := func(until time.Time, value float64) {
		for len(g.Values) < secondOf(until) {
			g.Values = append(g.Values, value)
		}
	}

	for _, p := range load.Points {
		fill(p.From, math.NaN())
		fill(p.To, l.value(p.Sums[table], p))
	}
	fill(load.At, math.NaN())

	if n := len(g.Values); n > 0 && !math.IsNaN(g.Values[n-1]) {
		g.Title = append(g.Title, draw.Span{Text: safe.String(l.format(g.Values[n-1])), Style: theme.Strong})
	}
	return g
}

func orNaN(value float64, known bool) float64 {
	if !known {
		return math.NaN()
	}

	return value
}

func rateLine(title string, counters ...apimetrics.Counter) line {
	return line{title, func(sum *apimetrics.Counts, p apimetrics.Point) (rate float64) {
		for _, counter := range counters {
			rate += sum.Counters[counter] / p.To.Sub(p.From).Seconds()
		}
		return rate
	}, formatRate}
}

func latencyLine(title string) line {
	return line{title, func(sum *apimetrics.Counts, _ apimetrics.Point) float64 {
		p99, known := sum.P99()
		return orNaN(float64(p99), known)
	}, func(value float64) string { return figure.RTT(time.Duration(value)) }}
}

func gaugeLine(title string, gauge apimetrics.Gauge) line {
	return line{title, func(sum *apimetrics.Counts, _ apimetrics.Point) float64 {
		value, known := sum.Gauge(gauge)
		return orNaN(float64(value), known)
	}, formatRate}
}

var databaseLine = line{
	"Database",
	func(_ *apimetrics.Counts, p apimetrics.Point) float64 {
		return orNaN(float64(p.DatabaseSize), p.DatabaseSize > 0)
	},
	func(size float64) string { return figure.Bytes(int64(size)) },
}

func formatRate(rate float64) string {
	switch {
	case rate >= 10 || rate == math.Trunc(rate):
		return figure.Count(int(math.Round(rate)))
	case rate >= 0.1:
		return fmt.Sprintf("%.1f", rate)
	default:
		return "<0.1"
	}
}
