package helm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	execactions "fathom/actions/exec"
	"fathom/actions/loss"
	"fathom/actions/registry"
	"fathom/analysis/helm"
	"fathom/internal/impact"
	"fathom/internal/memo"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/kinds"
)

// Releases are changed by the user's own helm, which knows their hooks and the order of their objects.

func helmChangeKeys() []views.Key {
	return []views.Key{
		views.NewKey("helm.rollback", "r", "roll back", changeRelease((*helmChange).rollBack)).Hinted().OnRow().Writing(),
		views.NewKey("helm.uninstall", "ctrl+d", "uninstall", changeRelease((*helmChange).uninstall)).Hinted().OnRow().Writing(),
	}
}

// helmChange is a change of a release that is being prepared.
type helmChange struct {
	env     *views.Env
	row     *releaseRow // that was selected
	history []*kinds.Meta
	read    []*helm.Release // the revisions whose secrets helm may quote

	action           func(execactions.Helm) actions.Action
	command          string
	args             []string // after the name of the release
	flags            []string
	says             impact.Notes
	loss             loss.Helm
	deleted, applied []actions.Target
	isServerSide     bool
	reads            memo.Map[string, *unstructured.Unstructured] // by path
	changes          []loss.Change
	writes           []objectWrite
}

// changeRelease returns the function of a key that finds out what a change does, and then asks.
func changeRelease(prepare func(*helmChange, context.Context) error) func(*releaseList) tea.Cmd {
	return func(p *releaseList) tea.Cmd {
		if why := p.Env.NoPrograms(); why != "" {
			return views.Toast(why, true)
		}
		return list.WithOne(p.Pane, func(r *releaseRow) tea.Cmd {
			return p.Env.Go(views.Job{What: "reading a release", Awaited: r.release}, func(ctx context.Context) tea.Msg {
				c := &helmChange{env: p.Env, row: r}
				var err error
				if c.history, err = c.unchanged(ctx); err == nil {
					err = prepare(c, ctx)
				}
				if err != nil {
					return views.Failed(err)
				}
				return c.ask(ctx)
			})
		})
	}
}

// unchanged returns the Secrets of all revisions, the newest first, if the release is still what the user saw.
func (c *helmChange) unchanged(ctx context.Context) (all []*kinds.Meta, err error) {
	all, err = helm.History(ctx, c.env.Hub, c.row.in, c.row.Namespace, c.row.release)
	if err == nil && (!slices.ContainsFunc(all, func(m *kinds.Meta) bool { return m.UID == c.row.UID }) || helm.Revision(all[0]) != c.row.newest) {
		err = fmt.Errorf("release %s has changed since you selected it, so helm was not run", c.row.release)
	}
	return all, err
}

func (c *helmChange) revision(ctx context.Context, m *kinds.Meta) (*helm.Release, error) {
	r, err := readRelease(ctx, c.env.Hub, (&releaseRow{Meta: *m, in: c.row.in}).object())
	if err == nil {
		c.read = append(c.read, r)
	}
	return r, err
}

// rollBack goes back to the selected revision or, from the newest one, to the last one before it that has worked. A release
// without a current revision, as after an uninstall, gets its newest one back.
func (c *helmChange) rollBack(ctx context.Context) error {
	now, err := c.revision(ctx, c.history[0])
	if err != nil {
		return err
	}
	chosen := c.row.revision != c.row.newest
	candidates := c.history[1:]
	reapplies := !chosen && slices.Contains([]string{"uninstalled", "uninstalling", "superseded"}, c.history[0].Labels.Get("status"))
	if reapplies {
		chosen, candidates = true, c.history
	}
	for _, m := range candidates {
		if chosen && m.UID != c.row.UID {
			continue
		}
		to, err := c.revision(ctx, m)
		if err != nil {
			return err
		}
		if !chosen && !helm.Worked(m, to) {
			continue
		}
		c.action, c.command, c.args = execactions.Helm.RollBack, "rollback", []string{strconv.Itoa(helm.Revision(m))}
		c.says = impact.Plan.Each(fmt.Sprintf("Rolls back from revision %d to %s, creating a new revision.", c.row.newest, c.args[0]))
		if reapplies {
			c.says[0].Text = "Applies revision " + c.args[0] + " again, creating a new revision."
		} else if !helm.Worked(m, to) {
			c.says = append(c.says, impact.Warning.Says("Revision "+c.args[0]+" was never deployed successfully."))
		}
		c.flags = []string{"--history-max", "0"} // or Helm deletes all but ten revisions
		if c.isServerSide = to.ApplyMethod == "ssa"; c.isServerSide {
			c.flags = append(c.flags, forceConflicts)
		}
		c.replace(ctx, c.objects(now.Manifest), c.objects(to.Manifest))
		c.hooks(ctx, to, "rollback")
		return nil
	}
	return fmt.Errorf("release %s has no earlier deployed revision: uninstall it, or select a revision in its history", c.row.release)
}

func (c *helmChange) uninstall(ctx context.Context) error {
	now, err := c.revision(ctx, c.history[0])
	if err != nil {
		return err
	}
	c.action, c.command, c.says = execactions.Helm.Uninstall, "uninstall", impact.Loss.Each("The release history will be deleted. This cannot be undone.")
	if c.history[0].Labels.Get("status") == "uninstalled" {
		c.says = append(c.says, impact.Info.Says("The release is already uninstalled, so no objects will be deleted."))
		return nil
	}
	all := c.objects(now.Manifest)
	c.noteReconcilers(ctx, all)
	c.remove(ctx, "Also deletes: ", slices.DeleteFunc(slices.Clone(all), func(o chartObject) bool { return o.Kept }))
	c.name(impact.Info, "Kept (helm.sh/resource-policy): ", slices.DeleteFunc(all, func(o chartObject) bool {
		return !o.Kept || slices.ContainsFunc(c.deleted, func(t actions.Target) bool { return t.Kind == "Namespace" && t.Name == o.Namespace })
	}))
	c.hooks(ctx, now, "delete")
	return nil
}

// forceConflicts makes Helm 4 overwrite fields that somebody else has changed, as Helm 3 always does. Without it, it fails.
const forceConflicts = "--force-conflicts"

// ask returns the question, or why the user's rules do not allow the change. They apply to each object of the release.
func (c *helmChange) ask(ctx context.Context) tea.Msg {
	env, r := c.env, c.row
	program := views.Program{Env: []string{"HELM_DRIVER=" + strings.ToLower(r.in.Kind)}, Context: env.Cluster.Identity().Context, Background: true, MustFinish: true}
	program.Argv = slices.Concat([]string{"helm", c.command}, c.flags, []string{"--kube-context", program.Context, "--namespace", r.Namespace, "--", r.release}, c.args)
	c.loss.Check(ctx, env.Cluster, c.changes...)
	c.deleted = append(c.deleted, c.loss.Claims()...)
	checked := c.loss.Impact(ctx)
	says := slices.Concat(checked.Notes, c.says, impact.Routine.Each("helm keeps running if you quit fathom or lose the terminal."))
	var a actions.Action
	remove, _ := registry.Lookup("objects.delete")
	forbidden := func() string {
		return cmp.Or(env.Runner.Forbidden(remove, c.deleted...), env.Runner.Forbidden(a, slices.Concat(c.deleted, c.applied)...))
	}
	a = c.action(execactions.Helm{Storage: r.in.GVR.Resource, Says: says, Destroys: c.loss.MustName(), Argv: program.Argv, Run: func(ctx context.Context) error {
		if why := forbidden(); why != "" {
			return errors.New(why)
		}
		if _, err := c.unchanged(ctx); err != nil {
			return err
		}
		if err := c.recheck(ctx); err != nil {
			return err
		}
		out, err := env.Start(ctx, program)
		if err != nil && strings.Contains(out, "unknown flag: "+forceConflicts) { // Helm 3, which has done nothing yet
			program.Argv = slices.DeleteFunc(slices.Clone(program.Argv), func(s string) bool { return s == forceConflicts })
			out, err = env.Start(ctx, program)
		}
		if _, isRunning := errors.AsType[*actions.StillRunningError](err); isRunning {
			return fmt.Errorf("%w. Check the result with: helm history --namespace %s %s", err, r.Namespace, r.release)
		}
		return helm.Failure(ctx, out, err, c.read...)
	}})
	if why := forbidden(); why != "" {
		return views.Toast(why, true)()
	}
	if env.Runner.MustName(remove, c.deleted...)+env.Runner.MustName(a, slices.Concat(c.deleted, c.applied)...) != "" {
		a.Risk = actions.Critical
	}
	follow := func(string, actions.Outcome) tea.Cmd {
		return env.FollowRollouts(slices.DeleteFunc(slices.Clone(c.applied), func(t actions.Target) bool { return !t.IsWorkload() })...)
	}
	return pane.ActMsg{Action: a, Targets: []actions.Target{c.release()}, Then: follow, Versions: c.loss.Versions, Workloads: checked.Workloads,
		Detail: func(ctx context.Context, _ string) [][]draw.Span { return c.diff(ctx) }}
}

func (c *helmChange) release() actions.Target {
	return actions.Target{Kind: "Helm release", Resource: "releases", Namespace: c.row.Namespace, Name: c.row.release, UID: c.row.UID}
}

// recheck stops a rollback that would by now destroy data that its confirmation did not name.
func (c *helmChange) recheck(ctx context.Context) error {
	if c.command != "rollback" {
		return nil
	}

	again := &helmChange{env: c.env, row: c.row, history: c.history}
	if err := again.rollBack(ctx); err != nil {
		return err
	}

	again.loss.Check(ctx, c.env.Cluster, again.changes...)
	unnamed := slices.DeleteFunc(again.loss.Lines, func(line string) bool { return slices.Contains(c.loss.Lines, line) })
	if len(unnamed) == 0 {
		return nil
	}
	return &actions.ConflictError{Reason: "The effect has changed since the confirmation, so nothing was sent. " + strings.Join(unnamed, " ")}
}
