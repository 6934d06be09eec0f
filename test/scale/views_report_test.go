//go:build scale

package scale

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
)

// ratioGoal compares the CPU time of a row with that of another, or of its peer if there is none.
type ratioGoal struct {
	row, baseline string
	goal          goal[float64]
}

var archivePods = rowName(fromArchive, printed, "pods -A")

var ratioGoals = []ratioGoal{
	{rowName(fromArchive, printed, "faults -A"), archivePods, gate(4.0)},
	{rowName(fromArchive, printed, "xray deploy -A"), archivePods, gate(3.0)},
	{rowName(fromArchive, printed, "gc -A"), archivePods, gate(2.0)},
	{rowName(fromAPI, printed, "helm -A"), "", gate(0.5)},
	{rowName(fromAPI, printed, "deployments -A"), "", gate(1.5)},
	{rowName(fromYAML, printed, "pods -A"), rowName(fromJSON, printed, "pods -A"), gate(4.0)},
	{rowName(fromLogDump, printed, threeWords), rowName(fromLogDump, printed, oneWord), gate(1.5)},
}

const growthMargin = 1.2 // of the input's growth

var idleDashboardGoal = reported(3.0) // percent of a core

func isJudged(row viewRow) bool {
	return slices.ContainsFunc(ratioGoals, func(g ratioGoal) bool { return g.row == row.name() || g.baseline == row.name() })
}

// viewsReport has the first and the last size, which may be the same.
type viewsReport struct {
	rows         []viewRow
	small, large *viewsRun
}

// gap is a row's CPU time against its peer's, or else against the pod list's from the same source. It is 0 if neither was measured.
func (v viewsReport) gap(row viewRow) (ratio float64, against string) {
	result := v.large.results[row.name()]
	if result.peer != nil {
		return result.cpu.Seconds() / result.peer.cpu.Seconds(), strings.Fields(row.peer)[0]
	}

	how := row.mode
	if how == asCommand {
		how = printed
	}
	for _, from := range on(row.source, fromAPI) {
		if pods, ok := v.large.results[rowName(from, how, "pods -A")]; ok {
			return result.cpu.Seconds() / pods.cpu.Seconds(), "pods"
		}
	}
	return 0, ""
}

// growth is 0 unless a row was measured at two sizes.
func (v viewsReport) growth(row viewRow) float64 {
	small, ok := v.small.results[row.name()]
	if !ok || v.small == v.large {
		return 0
	}
	return v.large.results[row.name()].cpu.Seconds() / max(small.cpu, userHZ).Seconds()
}

func (v viewsReport) measuredRows() []viewRow {
	return slices.DeleteFunc(slices.Clone(v.rows), func(row viewRow) bool {
		_, ok := v.large.results[row.name()]
		return !ok
	})
}

func (v viewsReport) table() string {
	rows := slices.DeleteFunc(v.measuredRows(), func(row viewRow) bool { return row.mode == atRest })
	slices.SortStableFunc(rows, func(a, b viewRow) int {
		gapA, _ := v.gap(a)
		gapB, _ := v.gap(b)
		return cmp.Compare(gapB, gapA)
	})

	var table strings.Builder
	fmt.Fprintf(&table, "\nAt %dx, worst gap first. GROWTH is that of the CPU time since %dx.\n", v.large.size, v.small.size)
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "GAP\tCPU\tTIME\tPEAK\tREQUESTS\tCHAIN\tGROWTH\tPEER'S CPU, TIME, PEAK\tROW")

	for _, row := range rows {
		result := v.large.results[row.name()]
		ratio, against := v.gap(row)

		var peer string
		if result.peer != nil {
			peer = fmt.Sprintf("%s, %s, %s", sec(result.peer.cpu), sec(result.peer.wall), mb(result.peer.peak))
		}
		fmt.Fprintf(w, "%s %s\t%s\t%s\t%s\t%d\t%d\t%s\t%s\t%s\n", knownFactor(ratio), against,
			sec(result.cpu), sec(result.wall), mb(result.peak), result.requests, result.chain, knownFactor(v.growth(row)), peer, row.name())
	}

	_ = w.Flush() // a strings.Builder does not fail
	return table.String()
}

func knownFactor(ratio float64) string {
	if ratio == 0 {
		return "-"
	}
	return factor(ratio)
}

// goals leaves out those whose rows were not selected.
func (v viewsReport) goals() []line {
	return slices.Concat(v.ratioLines(), v.growthLines(), v.idleLines())
}

func (v viewsReport) ratioLines() (lines []line) {
	for _, g := range ratioGoals {
		result, ok := v.large.results[g.row]
		if !ok {
			continue
		}

		baseline, hasBaseline := v.large.results[g.baseline]
		switch {
		case hasBaseline:
			lines = append(lines, checkRatio(g.goal, g.row, result.cpu, baseline.cpu, "of "+ms(baseline.cpu)))
		case result.peer != nil:
			lines = append(lines, checkRatio(g.goal, g.row, result.cpu, result.peer.cpu, "of "+ms(result.peer.cpu)))
		default:
			lines = append(lines, line{what: g.row, fathom: ms(result.cpu) + ", without a baseline"})
		}
	}
	return lines
}

// growthLines has the row that grows most, and all others that miss the target.
func (v viewsReport) growthLines() (lines []line) {
	rows := slices.DeleteFunc(v.measuredRows(), func(row viewRow) bool { return v.growth(row) == 0 })
	slices.SortStableFunc(rows, func(a, b viewRow) int { return cmp.Compare(v.growth(b), v.growth(a)) })

	most := gate(growthMargin * float64(v.large.size) / float64(v.small.size))
	for i, row := range rows {
		l := most.check("growth of "+row.name(), v.growth(row), factor)
		if i == 0 || l.verdict != met {
			lines = append(lines, l)
		}
	}
	return lines
}

func (v viewsReport) idleLines() (lines []line) {
	for _, r := range slices.Compact([]*viewsRun{v.small, v.large}) {
		for _, view := range idleViews {
			result, ok := r.results[rowName(fromNode, atRest, view)]
			if !ok {
				continue
			}

			what := fmt.Sprintf("idle %s at %dx, %s at its peak", view, r.size, mb(result.peak))
			share := 100 * result.cpu.Seconds() / result.wall.Seconds()
			if view == idleDashboard {
				lines = append(lines, idleDashboardGoal.check(what, share, pct))
			} else {
				lines = append(lines, line{what: what, fathom: pct(share)})
			}
		}
	}
	return lines
}
