package members

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/list"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
)

// findings lists the problems of etcd that the watcher has found and the advice for its versions, each with its meaning, the next step
// and the source, and at the end what could not be checked.
type findings struct{ polled }

// findingRow is one finding.
type findingRow struct {
	feed.NamedRow
	etcd.Finding
	members string // names; empty if it concerns the whole cluster
	more    []string
	place   int // position in the list, worst first
}

// The kinds of rows that are not findings of the watcher.
const (
	versionKind = "version/" // followed by the ID of the advisor's rule
	unknownKind = "not-known"
)

func FindingsView() views.View {
	return views.View{
		Name: "findings", Aliases: []string{"finding", "advisor", "wrong"}, Help: "etcd problems, known bugs and remediation",
		Keys: []views.Key{views.NewKey("findings.member", "o", "go to member", (*findings).goToMember).Hinted()},
		Over: []keymap.Scope{keymap.Table}, Needs: views.Etcd, FromPods: true, Open: newFindings,
	}
}

func newFindings(env *views.Env, r pane.Ref) (pane.Pane, error) {
	p := &findings{}
	var err error
	p.polled, err = newPolled(env, r, list.Spec{
		One: "finding", Columns: findingColumns(env.Theme), Order: func(a, b feed.Row) int { return cmp.Compare(a.(*findingRow).place, b.(*findingRow).place) },
		Empty: func(st feed.State) string {
			if p.etcd.Polled {
				return "no problems found"
			}
			return noAnswer(st)
		},
	}, p.rows)
	return p, err
}

func findingColumns(th *theme.Theme) []list.Column {
	type F = *findingRow
	severity := list.Styled("SEVERITY", "severity", func(r F) (string, theme.Style) {
		style := views.FindingLevel(r.Severity)
		return string(th.StateGlyph(style)) + " " + r.Severity.String(), style
	}).WithWidth(10).WithPriority(0).Judged().JSON(func(r feed.Row) any { return r.(F).Severity.String() })
	severity.Compare = func(a, b feed.Row) int { return cmp.Compare(a.(F).place, b.(F).place) }
	kind := list.Data("kind", func(r F) any { return r.Cause })
	kind.Unsearched, kind.Text = false, func(b []byte, r feed.Row) []byte { return append(b, r.(F).Cause...) }
	return []list.Column{
		kind,
		severity,
		list.SinceColumn().Styled(theme.Dim),
		list.Word("MEMBER", "members", func(r F) string { return cmp.Or(r.members, "cluster") }).WithPriority(1).
			WithMax(20).JSON(func(r feed.Row) any { return r.(F).members }),
		list.Styled("FINDING", "text", func(r F) (string, theme.Style) {
			if r.Severity == finding.Info {
				return r.Why, theme.Default
			}
			return r.Why, views.FindingLevel(r.Severity)
		}).WithPriority(0).Flex().WithMin(20),
		list.Word("DO", "next", func(r F) string { return r.Next }).Beside(),
		list.Word("MEANS", "meaning", func(r F) string { return cmp.Or(r.Meaning, strings.Join(r.more, "; ")) }).OnlyWide().JSON(func(r feed.Row) any { return r.(F).Meaning }),
		list.Word("SOURCE", "source", func(r F) string { return r.Source }).OnlyWide(),
		list.Data("unknown", func(r F) any { return append([]string{}, r.more...) }),
	}
}

// rows returns the findings and the advice, worst first, and what could not be checked.
func (p *findings) rows() []feed.Row {
	s := p.etcd
	if s.Gen == 0 || s.Kine {
		return nil
	}
	names := func(ids ...string) string {
		var out []string
		for _, id := range ids {
			if i, ok := s.Find(id); ok {
				id = s.Members[i].GetName()
			}
			if id != "" {
				out = append(out, id)
			}
		}
		return strings.Join(out, ", ")
	}
	var out []*findingRow
	used := map[string]int{}
	add := func(f etcd.Finding, members string) *findingRow {
		id := f.Cause + "/" + f.Member
		if used[id]++; used[id] > 1 {
			id = fmt.Sprintf("%s#%d", id, used[id])
		}
		r := &findingRow{NamedRow: feed.NamedRow{UID: id, Name: f.Cause}, Finding: f, members: members}
		out = append(out, r)
		return r
	}
	for _, f := range s.Findings {
		add(f, names(f.Member))
	}
	for _, x := range p.advice.Advice {
		who := names(x.Members...)
		if len(x.Members) == len(s.Members) && len(x.Members) > 1 {
			who = "all"
		}
		x.Cause = versionKind + x.Cause
		add(etcd.Finding{Finding: x.Finding}, who)
	}
	slices.SortStableFunc(out, finding.WorstFirst)
	if n := len(p.advice.Unknown); n > 0 && s.Polled {
		add(etcd.Finding{Finding: finding.Finding{Cause: unknownKind, Why: figure.Plural(n, "check") + " could not be run"}}, "").more = p.advice.Unknown
	}
	for i, r := range out {
		r.place = i
	}
	return feed.AsRows(out)
}

func (p *findings) goToMember() tea.Cmd {
	r := list.Selected[*findingRow](p.Pane)
	if r == nil || r.Member == "" {
		return views.Toast("this finding is not about a single member", true)
	}
	return views.Open(pane.Ref{View: "members", Object: pane.Object{UID: r.Member}})
}

// Draw implements Pane. Below the findings, it shows the selected one in full.
func (p *findings) Draw(a draw.Area, focused bool) {
	r := list.Selected[*findingRow](p.Pane)
	if r != nil && p.zoomed {
		p.drawDetail(a, r)
		return
	}
	const least = 5 // lines for the selected finding
	most := max(a.H()/2, a.H()-14, 4)
	if r == nil || a.H()-min(p.Shown.Len()+1, most)-1 < least {
		p.DrawTable(a, draw.Rect{W: a.W(), H: a.H()}, focused)
		return
	}
	p.DrawTable(a, draw.Rect{W: a.W(), H: min(most, a.H()-1-least)}, focused)
	rows := p.Table.Lines()
	p.drawDetail(a.Sub(draw.Rect{Y: rows + 1, W: a.W(), H: a.H() - rows - 1}), r)
}

func (p *findings) drawDetail(a draw.Area, r *findingRow) {
	f := &detail.Facts{Width: min(a.W(), 120), Label: 9}
	f.Text("finding", views.FindingLevel(r.Severity), r.Why)
	f.Text("impact", theme.Default, r.Meaning)
	f.Text("fix", theme.Strong, r.Next)
	f.Text("unknown", theme.Default, r.more...)
	f.Text("source", theme.Dim, r.Source)
	p.drawFacts(a, safe.String(r.Cause), f)
}
