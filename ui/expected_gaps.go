package ui

import (
	"strings"

	"fathom/internal/coverage"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// isTenantsGap reports whether live rows only lack what is forbidden to a user who works in some namespaces. That never
// changes, so a warning would only teach the user to ignore warnings. A forbidden namespace that the user has named is one.
func isTenantsGap(state feed.State, selection string) bool {
	if state.Phase != feed.Live || !state.Partial || state.Lacks != coverage.Forbidden {
		return false
	}
	if selection != pane.AllNamespaces {
		return !state.SomeNamespaces
	}

	return state.SomeNamespaces || state.ReadIn != ""
}

// hasTenantsGap is [isTenantsGap] for a pane. Merged clusters may lack more than the state says.
func hasTenantsGap(p pane.Pane, source *pane.Source) bool {
	state := p.State()
	selection := p.Ref().Namespace
	if state.SomeNamespaces && state.ReadIn == "" { // the rows are namespaces, and in none
		selection = pane.AllNamespaces
	}

	return len(source.Members) == 0 && isTenantsGap(state, selection)
}

// describeCaveats returns what the help says about the limits of a pane.
func describeCaveats(p pane.Pane, source *pane.Source) string {
	text := p.Title().Caveat.Text
	if hasTenantsGap(p, source) {
		text = strings.TrimSpace("Partly forbidden: " + p.State().Why + ". " + text)
	}

	return text
}

// calm takes the warning out of a pane's state, and keeps its words.
func calm(spans []draw.Span, state feed.State, th *theme.Theme) {
	glyph := th.Glyphs().Good
	if state.Doing != "" {
		glyph = th.Glyphs().Pending
	}

	for i := range spans {
		if spans[i].Text.String() == string(th.Glyphs().Warn)+" " {
			spans[i].Text = safe.String(string(glyph) + " ")
		}
		spans[i].Style = theme.Dim
	}
}
