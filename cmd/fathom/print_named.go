package main

import (
	"context"
	"fmt"
	"slices"

	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
)

// viewsOfThePast also know namespaces that have been deleted.
var viewsOfThePast = []string{"apiserver", "deleted", "diff", "history", "journal", "timeline"}

// checkNamedExist is for a pane that has been printed: no rows of a misspelled namespace must not pass for an all-clear.
func checkNamedExist(ctx context.Context, env *views.Env, p pane.Pane) error {
	ref := p.Ref()
	_, checksIfEmpty := p.(views.EmptyPrinter) // so rows prove a single namespace, without a request
	isProved := checksIfEmpty && !watchers.Several(ref.Namespace)

	if isProved || env.Lacks(views.Objects) != nil || slices.Contains(viewsOfThePast, ref.View) {
		return nil
	}
	if err := kube.CheckNamespaces(ctx, env, ref.Namespace); err != nil {
		return fmt.Errorf("printing %s: %w", ref.View, err)
	}

	return nil
}
