package views

import (
	"context"
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/watchers"
)

// OfferReadable gives the keys 1 to 9 to namespaces that the user may read, instead of forbidden ones.
func (c *Catalog) OfferReadable() tea.Cmd {
	if c.env.Hub == nil {
		return nil
	}

	return c.env.Go(Job{What: "checking namespace permissions"}, func(ctx context.Context) tea.Msg {
		ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
		defer cancel()

		if hasForbidden := c.hideUnreadable(ctx, c.env.Memory.Favourites()); hasForbidden {
			c.fillFavourites(ctx)
		}

		c.env.TryChosenNamespaces()
		return nil
	})
}

// hideUnreadable reports whether one of the selections is a single namespace that the user may not read.
func (c *Catalog) hideUnreadable(ctx context.Context, selections []string) bool {
	names := slices.DeleteFunc(selections, watchers.Several)

	unreadable := c.env.Hub.Unreadable(ctx, names)
	for _, name := range names {
		c.env.Memory.SetReadable(name, !slices.Contains(unreadable, name))
	}

	return len(unreadable) > 0
}

// fillFavourites gives the free keys to the kubeconfig's namespace, and to those that can be listed and read.
func (c *Catalog) fillFavourites(ctx context.Context) {
	const keys = 9

	candidates := c.env.Hub.Namespaces(ctx)
	unreadable := c.env.Hub.Unreadable(ctx, candidates)

	for _, name := range candidates {
		taken := c.env.Memory.Favourites()
		if ctx.Err() == nil && len(taken) < keys && !slices.Contains(taken, name) && !slices.Contains(unreadable, name) {
			c.env.Memory.Favour(name)
		}
	}
}

// TryChosenNamespaces has views of all namespaces read those that the user has chosen before, where a cluster-wide list is forbidden.
func (e *Env) TryChosenNamespaces() {
	if e.Hub != nil && !e.isSaved() {
		e.Hub.SetRemembered(e.Memory.Chosen())
	}
}
