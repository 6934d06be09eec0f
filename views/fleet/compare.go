package fleet

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
)

// compare diffs the selected row against a namesake: the marked one, or else the first that differs.
func (p *mergedList) compare() tea.Cmd {
	here, why := p.partFor(false)
	if here == nil {
		return views.Toast(why, true)
	}

	row := list.Selected[*list.MergedRow](p.Pane)
	namesakes := p.Namesakes(row)
	if len(namesakes) == 0 {
		return views.Toast(row.GetName()+" was found only in "+here.Name+"; searched "+p.summary.Count(), true)
	}

	marked := list.Marked[*list.MergedRow](p.Pane)
	i := slices.IndexFunc(namesakes, func(namesake *list.MergedRow) bool {
		return slices.ContainsFunc(marked, func(m *list.MergedRow) bool { return m.Part == namesake.Part && m.Row.ID() == row.Row.ID() })
	})
	if i < 0 {
		i = slices.IndexFunc(namesakes, func(namesake *list.MergedRow) bool { return p.Differ(row, namesake) })
	}

	other := namesakes[max(i, 0)]
	diff := here.pane.(views.Comparer).Diff(row.Row, other.Row)
	diff.Object.Key, diff.Object.OtherKey = p.parts[other.Part].Name, here.Name

	return pane.InMember(here.Source, views.Open(diff))
}
