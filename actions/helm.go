package actions

import (
	"context"
	"slices"
	"strings"

	"fathom/cluster"
)

// Helm is a change of a release that the user's own helm carries out. Rules for plugins apply to it too.
type Helm struct {
	Says []string // what will happen
	Argv []string
	Run  func(context.Context) error
}

// RollBack returns the action that runs helm rollback.
func (h Helm) RollBack() Action { return h.action("rollback", "Roll back", "create") }

// Uninstall returns the action that runs helm uninstall. Rules for deleting apply to it.
func (h Helm) Uninstall() Action {
	a := h.action("uninstall", "Uninstall", "delete")
	a.Verb = "delete"
	return a
}

// action runs a command of helm. verb is what that does with the Secrets of the release; only the chart knows what else it needs.
func (h Helm) action(command, title, verb string) Action {
	a := Program(command, title, strings.Join(h.Argv, " "), "releases", verb == "delete", func(ctx context.Context) (string, error) {
		return "helm " + command + " has succeeded", h.Run(ctx)
	})
	runs := a.Preview
	a.ID = "helm." + command
	a.Permission = func(t Target) []Permission {
		return []Permission{{Verb: verb, Resource: "secrets", Namespace: t.Namespace}}
	}
	a.Preview = func(ctx context.Context, c *cluster.Cluster, t Target, input string) ([]string, error) {
		lines, err := runs(ctx, c, t, input)
		return slices.Concat(h.Says, lines), err
	}
	return a
}
