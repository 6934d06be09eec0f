package exec

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/impact"
)

// Helm is a change of a release that the user's own helm carries out. Rules for plugins apply to it too.
type Helm struct {
	Storage  string       // the resource that has the revisions; empty: secrets
	Says     impact.Notes // what will happen
	Destroys bool         // data are lost that no revision has
	Argv     []string
	Run      func(context.Context) error
}

// RollBack returns the action that runs helm rollback.
func (h Helm) RollBack() actions.Action { return h.action("rollback", "Roll back", "create") }

// Uninstall returns the action that runs helm uninstall. Rules for deleting apply to it.
func (h Helm) Uninstall() actions.Action {
	a := h.action("uninstall", "Uninstall", "delete")
	a.Verb = "delete"
	return a
}

// action runs a command of helm. verb is what that does with the revisions of the release; only the chart knows what else it needs.
func (h Helm) action(command, title, verb string) actions.Action {
	line := strings.Join(h.Argv, " ")
	a := Program(command, title, line, "releases", verb == "delete" || h.Destroys, func(ctx context.Context) (string, error) {
		return "helm " + command + " succeeded", h.Run(ctx)
	})
	a.ID = "helm." + command
	a.Permission = func(t actions.Target) []actions.Permission {
		return []actions.Permission{{Verb: verb, Resource: cmp.Or(h.Storage, "secrets"), Namespace: t.Namespace}}
	}
	a.Preview = func(context.Context, *cluster.Cluster, actions.Target, string) (impact.Notes, error) {
		return append(slices.Clone(h.Says), impact.Routine.Says(runsLocally+line)), nil
	}
	return a
}

const runsLocally = "This command runs on your machine: "

// Program returns the action that starts a program of the user's for an object. line is what it runs, as untrusted text.
// run runs it and says what came of it.
func Program(name, title, line, resource string, dangerous bool, run func(context.Context) (string, error)) actions.Action {
	a := actions.Action{
		ID: "plugin." + name, Title: title, Verb: "plugin", Resources: []string{resource}, Timeout: longestProgram,
		Preview: func(_ context.Context, c *cluster.Cluster, _ actions.Target, _ string) (impact.Notes, error) {
			return impact.Notes{impact.Plan.Says(runsLocally + line)}, nil
		},
		Do: func(ctx context.Context, c *cluster.Cluster, _ actions.Request) (string, error) {
			if c.ReadOnly() {
				return "", cluster.ErrReadOnly
			}
			message, err := run(ctx)
			if err != nil {
				return "", actions.Settled(err)
			}
			return message, nil
		},
		Verify: notStarted,
	}
	if dangerous {
		a.Risk = actions.Critical
	}
	return a
}

// longestProgram is long enough for somebody who looks at the output over lunch.
const longestProgram = 24 * time.Hour
