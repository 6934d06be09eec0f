package views

import (
	"fmt"
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/cluster"
	"fathom/ui/pane"
)

// NeedsLogin reports whether the API server cannot be asked for lack of credentials.
func (e *Env) NeedsLogin() bool {
	return e.Hub != nil && e.Hub.APIHealth().Failure == cluster.LoginNeeded
}

// LogIn implements pane.Authenticator.
func (c *Catalog) LogIn() tea.Cmd { return LogInTo(c) }

// LogInTo lends the terminal to the credential plugins of the clusters that need a login, one after the other, and makes
// each read again. It returns nil if there is no such plugin.
func LogInTo(catalogs ...*Catalog) tea.Cmd {
	catalogs = slices.DeleteFunc(catalogs, func(c *Catalog) bool {
		return c.env.LogIn == nil || !c.env.NeedsLogin() || !c.env.Cluster.HasPlugin()
	})
	if len(catalogs) == 0 {
		return nil
	}

	var clusters []*cluster.Cluster
	for _, c := range catalogs {
		clusters = append(clusters, c.env.Cluster)
	}

	return func() tea.Msg {
		var outcome pane.LoggedInMsg

		for i, err := range catalogs[0].env.LogIn(clusters) {
			if err == nil {
				catalogs[i].Refresh()
			} else if outcome.Err == nil {
				outcome.Err = fmt.Errorf("context %s: %w", clusters[i].Identity().Context, err)
			}
		}
		return outcome
	}
}
