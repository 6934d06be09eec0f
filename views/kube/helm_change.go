package kube

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
)

// Releases are changed by the user's own helm, which knows their hooks and the order of their objects.

func helmChangeKeys() []views.Key {
	keys := []views.Key{
		views.NewKey("helm.rollback", "r", "roll back", (*helm).rollBack).Hinted().OnRow(),
		views.NewKey("helm.uninstall", "ctrl+d", "uninstall", (*helm).uninstall).Hinted().OnRow(),
	}
	for i := range keys {
		keys[i].Writes = true
	}
	return keys
}

// rollBack goes back to the selected revision or, from the newest one, to the last one before it that was deployed.
func (p *helm) rollBack() tea.Cmd {
	return p.withRelease(func(r *releaseRow) tea.Cmd {
		to := r.revision
		if r.revision == r.newest {
			to = r.lastGood
		}
		if to == 0 {
			return views.Toast("release "+r.release+" has no earlier revision that was deployed", true)
		}
		return p.run(r, actions.Helm.RollBack, fmt.Sprintf("It goes from revision %d back to %d, as a new revision.", r.newest, to), "rollback", strconv.Itoa(to))
	})
}

func (p *helm) uninstall() tea.Cmd {
	return p.withRelease(func(r *releaseRow) tea.Cmd {
		return p.run(r, actions.Helm.Uninstall, "Its objects and all of its revisions are deleted. This cannot be undone.", "uninstall")
	})
}

// helmRedirects are variables with which helm would use another cluster, user or storage than the context says.
var helmRedirects = []string{"HELM_KUBEAPISERVER=", "HELM_KUBEASUSER=", "HELM_KUBEASGROUPS=", "HELM_KUBETOKEN=", "HELM_KUBECAFILE=", "HELM_KUBETLS_SERVER_NAME=", "HELM_DRIVER=secret"}

// run asks, and then runs helm on a release unless that has changed meanwhile.
func (p *helm) run(r *releaseRow, action func(actions.Helm) actions.Action, says, command string, args ...string) tea.Cmd {
	env := p.Env
	if why := env.NoPrograms(); why != "" {
		return views.Toast(why, true)
	}
	program := views.Program{Env: slices.Clone(helmRedirects), Context: env.Cluster.Identity().Context, Background: true}
	program.Argv = append([]string{"helm", command, "--kube-context", program.Context, "--namespace", r.Namespace, "--", r.release}, args...)
	a := action(actions.Helm{Says: says, Argv: program.Argv, Run: func(ctx context.Context) error {
		if _, err := fetchObject(ctx, env.Hub, r.object()); err != nil {
			return err
		}
		switch newest, err := newestRevision(ctx, env.Hub, r.Namespace, r.release); {
		case err != nil:
			return err
		case newest != r.newest:
			return fmt.Errorf("helm was not started, because the release is now at revision %d", newest)
		}
		_, err := env.Start(ctx, program)
		return err
	}})
	t := actions.Target{Kind: "Helm release", Resource: "releases", Namespace: r.Namespace, Name: r.release, UID: r.UID}
	return func() tea.Msg { return pane.ActMsg{Action: a, Targets: []actions.Target{t}} }
}

// newestRevision returns the newest revision of a release, or 0 if it has none.
func newestRevision(ctx context.Context, h *watchers.Hub, namespace, name string) (newest int, err error) {
	err = h.Metas(ctx, secretResource.GVR, namespace, "", func(m *watchers.Meta) {
		if of, revision, ok := releaseName(m.Name); ok && of == name {
			newest = max(newest, revision)
		}
	})
	return newest, err
}
