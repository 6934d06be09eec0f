package ui

import (
	"slices"
	"strings"

	"fathom/actions"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

const (
	mostCrumbs     = 3  // views of the way back that are named
	mostCrumbScope = 16 // cells
)

// crumb names a covered pane, which is closed and has no title.
type crumb struct{ name, scope string }

// crumbOf is for a pane that has not been shown.
func crumbOf(r pane.Ref) crumb {
	return crumb{shortView(r.View), r.Namespace}
}

// shortView leaves out the API group, and has kubectl's short name for a resource that would leave no room for others.
func shortView(name string) string {
	view, _, _ := strings.Cut(name, ".")
	if len(view) <= mostCrumbScope {
		return view
	}

	if resource, ok := actions.BuiltInResource(view); ok && len(resource.ShortNames) > 0 {
		return resource.ShortNames[0]
	}
	return view
}

// noteTitle must precede the closing of the top pane.
func (s *slot) noteTitle() {
	switch top := s.top().(type) {
	case nil, *parked, *layoutPane:
	default:
		title := top.Title()
		s.crumbs[len(s.crumbs)-1] = crumb{shortView(title.Name.String()), title.Scope.Truncate(mostCrumbScope).String()}
	}
}

// nameCrumbs returns the nearest first. Views of the same name have their scopes.
func nameCrumbs(crumbs []crumb, current string) (names []string) {
	for i, c := range slices.Backward(crumbs) {
		isNamesake := func(other crumb) bool { return other.name == c.name }
		if c.name == current || slices.ContainsFunc(crumbs[:i], isNamesake) || slices.ContainsFunc(crumbs[i+1:], isNamesake) {
			c.name = strings.TrimSpace(c.name + " " + c.scope)
		}
		names = append(names, c.name)
	}

	return names
}

// wayBack names the views that Esc leads to, the nearest first, for the lower line of the focused pane's frame.
type wayBack []string

func (m *Model) wayBack() wayBack {
	if _, takesKeys := m.pane().(pane.Terminal); takesKeys || m.root.focusedSlot().top() == nil {
		return nil
	}

	title, s := m.pane().Title(), m.backSlot()
	if s == nil || !title.Filter.IsEmpty() || title.Marks > 0 { // Esc clears those first
		return nil
	}

	return nameCrumbs(s.crumbs[max(0, len(s.crumbs)-1-mostCrumbs):len(s.crumbs)-1], shortView(title.Name.String()))
}

// width is that of the nearest crumb.
func (w wayBack) width() int { return draw.SpansWidth(crumbSpans(w[:min(1, len(w))])) }

// draw gives up the farther crumbs first.
func (w wayBack) draw(a draw.Area) {
	for n := len(w); n > 0; n-- {
		if spans := crumbSpans(w[:n]); draw.SpansWidth(spans) <= a.W() {
			a.Spans(0, 0, a.W(), spans)
			return
		}
	}
}

func crumbSpans(crumbs []string) []draw.Span {
	if len(crumbs) == 0 {
		return nil
	}

	return []draw.Span{{Text: safe.Lit(" esc"), Style: theme.Key}, {Text: safe.String(" " + strings.Join(crumbs, " < ") + " "), Style: theme.Dim}}
}
