package capacity

import (
	"fmt"
	"strings"

	"fathom/analysis/capacity"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
)

// leastForTotals is the height from which the totals are drawn.
const leastForTotals = 10

// totalsOf returns the facts about a resource, the most important first.
func (p *capacityList) totalsOf(r resource, total *capacity.Row) []string {
	facts := []string{r.format(total.Requested) + " requested"}
	if p.by().IsOfNodes() {
		facts = []string{
			atMost.of(total, r.format(total.Free)) + " free",
			atLeast.of(total, r.format(total.Requested)) + " of " + r.format(total.Allocatable) + " requested",
		}
	}

	add := func(applies bool, fact string) {
		if applies {
			facts = append(facts, fact)
		}
	}

	unschedulable := total.Allocatable.Sub(total.Requested).Sub(total.Free)
	add(r.of(total.OnVirtual) > 0, atLeast.of(total, r.format(total.OnVirtual))+" on virtual nodes")
	add(r.of(unschedulable) > 0 && !total.IsPartial, r.format(unschedulable)+" unschedulable")
	add(total.Measured > 0, r.format(total.Used)+" used")
	add(total.Measured > 0 && !p.by().IsOfNodes(), r.format(total.Unused)+" unused")
	add(r.of(total.Tainted) > 0, atMost.of(total, r.format(total.Tainted))+" more with tolerations")
	add(total.Schedulable > 1, "at most "+r.format(total.Largest)+" on one node")
	add(true, "limits "+atLeast.of(total, r.format(total.Limits)))

	return facts
}

func (p *capacityList) countTotals(total *capacity.Row) []string {
	facts, all := []string{figure.Plural(int(total.Requested.Pods), "active pod") + " on nodes"}, int(total.Requested.Pods)
	add := func(applies bool, fact string) {
		if applies {
			facts = append(facts, fact)
		}
	}

	noun := "pod"
	if p.by().IsOfNodes() {
		noun, all = "node", total.Nodes-total.Virtual
		facts = []string{
			fmt.Sprintf("%s of %s schedulable", figure.Count(total.Schedulable), figure.Plural(all, "node")),
			atLeast.of(total, facts[0]) + ", " + atMost.of(total, figure.Count(int(total.Free.Pods))) + " slots free",
		}
	}

	add(total.Virtual > 0, figure.Plural(total.Virtual, "virtual node"))
	add(total.Pending > 0, atLeast.of(total, figure.Count(total.Pending))+" pending")
	add(total.Measured > 0 && total.Measured < all, "metrics for "+figure.Count(total.Measured)+" of "+figure.Plural(all, noun))
	add(total.Allocatable.GPUs > 0, atMost.of(total, gpus.format(total.Free))+" of "+figure.Plural(int(total.Allocatable.GPUs), "GPU")+" free")
	add(total.Allocatable.GPUs == 0 && total.Requested.GPUs > 0, figure.Plural(int(total.Requested.GPUs), "GPU"))
	add(total.Storage > 0 && p.by().IsOfNodes(), atLeast.of(total, figure.Memory(total.Storage))+" in mounted PVCs")
	add(total.Storage > 0 && !p.by().IsOfNodes(), figure.Memory(total.Storage)+" in PVCs")

	return facts
}

// totalsLabel warns if the totals are not those of the rows on screen.
func (p *capacityList) totalsLabel() string {
	if p.IsFiltered() {
		return "Unfiltered"
	}

	return "Total"
}

func (p *capacityList) describeTotals() string {
	total, label := &p.table.Total, p.totalsLabel()

	return fmt.Sprintf("%s: %s. CPU: %s. Memory: %s.", label, strings.Join(p.countTotals(total), ", "),
		strings.Join(p.totalsOf(cpu, total), ", "), strings.Join(p.totalsOf(memory, total), ", "))
}

// drawTotals returns how many lines it used.
func (p *capacityList) drawTotals(a draw.Area) int {
	if p.table == nil || p.Shown.Total == 0 || a.H() < leastForTotals {
		return 0
	}

	total, label := &p.table.Total, p.totalsLabel()
	x, barWidth := a.Text(2, 0, theme.Header, safe.String(label))+1, a.W()/8
	drawFacts(a, x, 0, p.countTotals(total))

	for i, r := range []resource{cpu, memory} {
		a.Text(2, 1+i, theme.Header, safe.String(r.title))

		parts, whole := p.barOf(r, total)
		if whole == 0 || total.IsPartial { // the rest of a bar would look free
			drawFacts(a, x, 1+i, p.totalsOf(r, total))
			continue
		}

		chart.StackBar(a, p.Env.Theme, x, 1+i, barWidth, barWidth, parts, float64(whole))
		drawFacts(a, x+barWidth+1, 1+i, p.totalsOf(r, total))
	}

	a.Line(0, a.W(), 3, p.Env.Theme)
	return 4
}

// barOf leaves empty what is free, or unused.
func (p *capacityList) barOf(r resource, total *capacity.Row) (parts []chart.Part, whole int64) {
	if !p.by().IsOfNodes() {
		return []chart.Part{{Value: float64(r.of(total.Compared) - r.of(total.Unused)), Style: theme.BarFill}}, r.of(total.Compared)
	}

	taken := r.of(total.Allocatable) - r.of(total.Free)
	byPods := min(taken, r.of(total.Requested))

	return []chart.Part{{Value: float64(byPods), Style: theme.BarFill}, {Value: float64(taken - byPods), Style: theme.Dim}}, r.of(total.Allocatable)
}

func drawFacts(a draw.Area, x, y int, facts []string) {
	x = a.Text(x, y, theme.Strong, safe.String(facts[0]))

	for _, fact := range facts[1:] {
		text := safe.String(" · " + fact)
		if x+text.Width() > a.W() {
			return
		}
		x = a.Text(x, y, theme.Default, text)
	}
}
