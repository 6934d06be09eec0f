package pane

import (
	"cmp"
	"strings"

	"fathom/internal/figure"
	"fathom/internal/safe"
)

// TitleOf returns a pane's title as it is shown. If only some of its namespaces could be read, the scope names those.
func TitleOf(p Pane) Title {
	title, read := p.Title(), p.State().ReadIn.Names()
	if len(read) == 0 {
		return title
	}

	const mostNamed = 3
	selection := cmp.Or(p.Ref().Namespace, "all namespaces")
	isSeveral := p.Ref().Namespace == AllNamespaces || strings.ContainsAny(selection, ",*")
	if before, found := strings.CutSuffix(title.Scope.String(), selection); found && isSeveral {
		title.Scope = safe.String(before + figure.Some(read, mostNamed))
	}

	return title
}
