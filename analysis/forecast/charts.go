package forecast

import (
	"iter"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/manifests"
	"fathom/watchers/kinds"
)

// eachRendering yields the documents of a release's manifest, each after the name of its template. That is "" if the record has none.
func eachRendering(manifest string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for i, text := range strings.Split("\n"+manifest, "\n---\n# Source: ") {
			var template string
			if i > 0 {
				template, text, _ = strings.Cut(text, "\n")
			}
			if !yield(template, text) {
				return
			}
		}
	}
}

// isWholeChart tells all that helm template renders from one of its files, or from what --show-only selects. Helm marks neither, and
// a chart that has lost a template looks like a selection of the others. So this goes by the deployed revision: an upgrade keeps most
// of its templates, and a selection is one template, or a few in any order.
func (p *Proposer) isWholeChart(files []manifests.Manifest) bool {
	shown := sets.New[string]()
	for _, m := range files {
		if !m.IsRendered() {
			return false
		}
		shown.Insert(m.Template)
	}

	inInput := sets.New[kinds.ObjectName]()
	for _, one := range p.all {
		inInput.Insert(one.name)
	}

	recorded, kept := sets.New[string](), sets.New[string]()
	positions := map[kinds.ObjectName]int{}

	for i, m := range p.release.manifests {
		old, err := p.locate(m)
		if err != nil {
			continue
		}

		positions[old.name] = i
		recorded.Insert(m.Template)
		if shown.Has(m.Template) || inInput.Has(old.name) { // the second is a renamed template
			kept.Insert(m.Template)
		}
	}

	lost := recorded.Difference(kept).UnsortedList()
	if len(lost) == 0 {
		return true
	}

	lost = slices.DeleteFunc(lost, func(template string) bool { return isOfDisabledSubchart(template, kept) })
	return len(shown) > 1 && len(kept) > len(lost) && p.isInInstallOrder(positions)
}

// isOfDisabledSubchart is for the many templates that go with one value, such as postgresql.enabled.
func isOfDisabledSubchart(template string, kept sets.Set[string]) bool {
	chart, _, _ := strings.Cut(template, "/templates/")
	isOfChart := func(other string) bool { return strings.HasPrefix(other, chart+"/") }

	return strings.Contains(chart, "/charts/") && !slices.ContainsFunc(kept.UnsortedList(), isOfChart)
}

// isInInstallOrder reports whether no workload precedes a kind that the record has before it. Helm sorts a whole chart by kind,
// and --show-only keeps the order of its flags. Only the place of workloads is the same in all versions of Helm.
func (p *Proposer) isInInstallOrder(positions map[kinds.ObjectName]int) bool {
	recorded := slices.DeleteFunc(slices.Clone(p.all), func(one *proposal) bool {
		_, has := positions[one.name]
		return !has
	})

	for i := 1; i < len(recorded); i++ {
		first, next := recorded[i-1], recorded[i]
		followsWorkload := first.name.Group == appsv1.GroupName && first.name.Kind != next.name.Kind && first.From.File == next.From.File

		if followsWorkload && positions[next.name] < positions[first.name] {
			return false
		}
	}

	return true
}
