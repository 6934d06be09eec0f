package kube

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
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
)

// Releases are changed by the user's own helm, which knows their hooks and the order of their objects.

func helmChangeKeys() []views.Key {
	keys := []views.Key{
		views.NewKey("helm.rollback", "r", "roll back", changeRelease((*helmChange).rollBack)).Hinted().OnRow(),
		views.NewKey("helm.uninstall", "ctrl+d", "uninstall", changeRelease((*helmChange).uninstall)).Hinted().OnRow(),
	}
	for i := range keys {
		keys[i].Writes = true
	}
	return keys
}

// helmChange is a change of a release that is being prepared.
type helmChange struct {
	env     *views.Env
	row     *releaseRow // that was selected
	history []*watchers.Meta
	read    []*release // the revisions whose secrets helm may quote

	action           func(actions.Helm) actions.Action
	command          string
	args             []string // after the name of the release
	says             []string
	deleted, applied []actions.Target
}

// changeRelease returns the function of a key that finds out what a change does, and then asks.
func changeRelease(prepare func(*helmChange, context.Context) error) func(*helm) tea.Cmd {
	return func(p *helm) tea.Cmd {
		if why := p.Env.NoPrograms(); why != "" {
			return views.Toast(why, true)
		}
		return p.withRelease(func(r *releaseRow) tea.Cmd {
			return p.Env.Ask("reading a release", r.release, func(ctx context.Context) tea.Msg {
				c := &helmChange{env: p.Env, row: r}
				var err error
				if c.history, err = c.unchanged(ctx); err == nil {
					err = prepare(c, ctx)
				}
				if err != nil {
					return views.Failed(err)
				}
				return c.ask()
			})
		})
	}
}

func revisionOfSecret(m *watchers.Meta) int { _, n, _ := releaseName(m.Name); return n }

// unchanged returns the Secrets of all revisions, the newest first, if the release is still what the user saw.
func (c *helmChange) unchanged(ctx context.Context) (all []*watchers.Meta, err error) {
	err = c.env.Hub.Metas(ctx, secretResource.GVR, c.row.Namespace, "", func(m *watchers.Meta) {
		if of, _, ok := releaseName(m.Name); ok && of == c.row.release {
			all = append(all, m)
		}
	})
	slices.SortFunc(all, func(a, b *watchers.Meta) int { return revisionOfSecret(b) - revisionOfSecret(a) })
	if err == nil && (!slices.ContainsFunc(all, func(m *watchers.Meta) bool { return m.UID == c.row.UID }) || revisionOfSecret(all[0]) != c.row.newest) {
		err = fmt.Errorf("helm was not started, because somebody has changed release %s meanwhile", c.row.release)
	}
	return all, err
}

func (c *helmChange) revision(ctx context.Context, m *watchers.Meta) (*release, error) {
	r, err := readRelease(ctx, c.env.Hub, (&releaseRow{Meta: *m}).object())
	if err == nil {
		c.read = append(c.read, r)
	}
	return r, err
}

// worked reports whether a revision has ever been deployed. After a rollback, Helm also calls one superseded that had failed.
func worked(m *watchers.Meta, r *release) bool {
	status := m.Labels.Get("status")
	return status == "deployed" || status == "superseded" && !strings.Contains(r.Info.Description, " failed: ")
}

// rollBack goes back to the selected revision or, from the newest one, to the last one before it that has worked.
func (c *helmChange) rollBack(ctx context.Context) error {
	now, err := c.revision(ctx, c.history[0])
	if err != nil {
		return err
	}
	chosen := c.row.revision != c.row.newest
	for _, m := range c.history[1:] {
		if chosen && m.UID != c.row.UID {
			continue
		}
		to, err := c.revision(ctx, m)
		if err != nil {
			return err
		}
		if !chosen && !worked(m, to) {
			continue
		}
		c.action, c.command, c.args = actions.Helm.RollBack, "rollback", []string{strconv.Itoa(revisionOfSecret(m))}
		c.says = []string{fmt.Sprintf("It goes from revision %d back to %s, as a new revision.", c.row.newest, c.args[0])}
		if !worked(m, to) {
			c.says = append(c.says, "Revision "+c.args[0]+" was never deployed successfully.")
		}
		c.applied = slices.Concat(c.objects(to)) // Helm also applies those that it never deletes
		gone, _ := c.objects(now)
		c.deleted = slices.DeleteFunc(gone, func(t actions.Target) bool {
			return slices.ContainsFunc(c.applied, func(a actions.Target) bool {
				return a.Group == t.Group && a.Kind == t.Kind && a.Namespace == t.Namespace && a.Name == t.Name
			})
		})
		c.name("Deleted, because that revision does not have them: ", c.deleted)
		return nil
	}
	return fmt.Errorf("release %s has no earlier revision that was deployed", c.row.release)
}

func (c *helmChange) uninstall(ctx context.Context) error {
	now, err := c.revision(ctx, c.history[0])
	if err != nil {
		return err
	}
	c.action, c.command, c.says = actions.Helm.Uninstall, "uninstall", []string{"All of its revisions are deleted. This cannot be undone."}
	var kept []actions.Target
	c.deleted, kept = c.objects(now)
	c.name("Deleted with it: ", c.deleted)
	c.name("Kept, as the chart says: ", kept)
	return nil
}

// objects returns the objects of a revision: those that Helm deletes when they are no longer in the release, and those that it keeps.
func (c *helmChange) objects(r *release) (managed, kept []actions.Target) {
	for _, m := range r.manifests {
		fields, ok := m.(map[string]any)
		o := unstructured.Unstructured{Object: fields}
		if !ok || watchers.TextAt(fields, "metadata", "annotations", "helm.sh/hook") != "" {
			continue
		}
		t := actions.Target{Kind: o.GetKind(), Group: o.GroupVersionKind().Group, Namespace: cmp.Or(o.GetNamespace(), c.row.Namespace), Name: o.GetName()}
		if of, namespaced, known := c.env.Resource(strings.TrimSuffix(t.Kind+"."+t.Group, ".")); known {
			if t.Resource = of.GVR.Resource; !namespaced {
				t.Namespace = ""
			}
		}
		if watchers.TextAt(fields, "metadata", "annotations", "helm.sh/resource-policy") == "keep" {
			kept = append(kept, t)
		} else {
			managed = append(managed, t)
		}
	}
	return managed, kept
}

// name adds a line with some objects to the question, if there are any.
func (c *helmChange) name(begin string, objects []actions.Target) {
	const most = 8
	var names []string
	for _, t := range objects[:min(len(objects), most)] {
		if t.Namespace == c.row.Namespace {
			t.Namespace = ""
		}
		names = append(names, t.Kind+" "+joinWith(t.Namespace, "/", t.Name))
	}
	if len(objects) > most {
		names = append(names, "and "+figure.Plural(len(objects)-most, "other object"))
	}
	if len(names) > 0 {
		c.says = append(c.says, begin+strings.Join(names, ", ")+".")
	}
}

// helmRedirects are variables with which helm would use another cluster, user or storage than the context says.
var helmRedirects = []string{"HELM_KUBEAPISERVER=", "HELM_KUBEASUSER=", "HELM_KUBEASGROUPS=", "HELM_KUBETOKEN=", "HELM_KUBECAFILE=", "HELM_KUBETLS_SERVER_NAME=",
	"HELM_KUBEINSECURE_SKIP_TLS_VERIFY=", "HELM_DRIVER=secret"}

// ask returns the question, or why the user's rules do not allow the change. They apply to each object of the release.
func (c *helmChange) ask() tea.Msg {
	env, r := c.env, c.row
	program := views.Program{Env: slices.Clone(helmRedirects), Context: env.Cluster.Identity().Context, Background: true}
	program.Argv = append([]string{"helm", c.command, "--kube-context", program.Context, "--namespace", r.Namespace, "--", r.release}, c.args...)
	says := append(c.says, "If you quit before helm has ended, the release is left half changed, and Helm refuses to upgrade it.")
	var a actions.Action
	remove, _ := actions.Lookup("objects.delete")
	forbidden := func() string {
		return cmp.Or(env.Runner.Forbidden(remove, c.deleted...), env.Runner.Forbidden(a, slices.Concat(c.deleted, c.applied)...))
	}
	a = c.action(actions.Helm{Says: says, Argv: program.Argv, Run: func(ctx context.Context) error {
		if why := forbidden(); why != "" {
			return errors.New(why)
		}
		if _, err := c.unchanged(ctx); err != nil {
			return err
		}
		out, err := env.Start(ctx, program)
		return c.failure(ctx, out, err)
	}})
	if why := forbidden(); why != "" {
		return views.Toast(why, true)()
	}
	if env.Runner.MustName(remove, c.deleted...)+env.Runner.MustName(a, slices.Concat(c.deleted, c.applied)...) != "" {
		a.Risk = actions.Critical
	}
	return pane.ActMsg{Action: a, Targets: []actions.Target{{Kind: "Helm release", Resource: "releases", Namespace: r.Namespace, Name: r.release, UID: r.UID}}}
}

// failure says why helm has failed, without the secrets that it may quote. out is what it has written.
func (c *helmChange) failure(ctx context.Context, out string, err error) error {
	if err == nil || strings.TrimSpace(out) == "" {
		return err
	}
	_, said, ok := strings.Cut("\n"+out, "\nError: ")
	if !ok {
		return errors.New("helm has failed; the history of the release may say why")
	}
	c.read[0].Info.Description = said
	maskReleases(mask.Options{Err: ctx.Err}, c.read...)
	return errors.New("helm: " + c.read[0].Info.Description)
}
