package incomplete

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cmd/fathom/app"
	"fathom/views"
	"fathom/watchers"
)

// tenantOrigin forbids all that is outside one namespace.
type tenantOrigin struct {
	watchers.Origin
	home string
}

func (o tenantOrigin) check(gvr schema.GroupVersionResource, namespace string) error {
	if namespace == o.home {
		return nil
	}

	return apierrors.NewForbidden(gvr.GroupResource(), "", errors.New("outside the tenant's namespace"))
}

func (o tenantOrigin) Get(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) ([]byte, error) {
	if err := o.check(gvr, namespace); err != nil {
		return nil, err
	}

	return o.Origin.Get(ctx, gvr, namespace, name)
}

func (o tenantOrigin) List(ctx context.Context, options watchers.ListOptions) (watchers.Page, error) {
	if err := o.check(options.GVR, options.Namespace); err != nil {
		return watchers.Page{}, err
	}

	return o.Origin.List(ctx, options)
}

func (o tenantOrigin) Follow(ctx context.Context, key watchers.Key, to *watchers.Sink) error {
	if err := o.check(key.GVR, key.Namespace); err != nil {
		return err
	}

	return o.Origin.Follow(ctx, key, to)
}

func TestTenantIsNotWarnedInTheirNamespace(t *testing.T) {
	for _, view := range []string{"pods", "statefulsets", "services", "persistentvolumeclaims", "apps", "faults", "overview"} {
		inWorld(t, "", "", func(ctx context.Context, t *testing.T, env *views.Env) {
			env.Hub = watchers.NewHubOf(env.Group, tenantOrigin{world.objects.Clone(), "data"}, watchers.Options{})

			p := viewCase{Command: view + " -n data"}.open(ctx, t, env)
			must(t, views.Print(ctx, p, views.TableFormat, io.Discard))

			if state := p.State(); state.Partial {
				t.Errorf("%s: got the warning %q, want none", view, state.Why)
			}
		})
	}
}

func TestTenantGetsTheFaultsOfTheirNamespaceAmongAll(t *testing.T) {
	for home, want := range map[string]string{"data": "cold-archive", "store": "wrong selector"} {
		inWorld(t, "", "", func(ctx context.Context, t *testing.T, env *views.Env) {
			env.Hub = watchers.NewHubOf(env.Group, tenantOrigin{world.objects.Clone(), home}, watchers.Options{FallbackNamespaces: []string{home}})

			var out strings.Builder
			p := viewCase{Command: "faults -A"}.open(ctx, t, env)
			must(t, views.Print(ctx, p, views.TableFormat, &out))

			if !strings.Contains(out.String(), want) || !p.State().Partial {
				t.Errorf("got %+v with\n%swant a partial list with %q", p.State(), &out, want)
			}
		})
	}
}

// Rows of one namespace must not pass for those of two.
func TestEveryViewFailsIfANamedNamespaceIsForbidden(t *testing.T) {
	for _, view := range app.Views() {
		isOfNamespaces := view.Needs&views.Objects != 0 && !view.Object && !view.Rest && withoutCase[view.Name] == ""
		if !isOfNamespaces {
			continue
		}

		inWorld(t, "", "", func(ctx context.Context, t *testing.T, env *views.Env) {
			c := readYAML[viewCase](t, "testdata/views/"+view.Name+".yaml")
			command, _, _ := strings.Cut(strings.TrimSuffix(c.Command, " -A"), " -n ")

			switch {
			case slices.Contains([]string{"mesh", "reach", "timeline"}, view.Name):
				command = view.Name
			case command == c.Command: // it takes no namespace
				return
			}

			for _, selection := range []string{"data,shop", "shop"} {
				env.Hub = watchers.NewHubOf(env.Group, tenantOrigin{world.objects.Clone(), "data"}, watchers.Options{})

				catalog := views.NewCatalog(env, app.Views(), "")
				must(t, catalog.WaitForResources(ctx))
				ref, err := catalog.Resolve(command, selection)
				must(t, err)

				p := viewCase{Ref: &ref}.open(ctx, t, env)
				if err := views.Print(ctx, p, views.TableFormat, io.Discard); err == nil && p.Ref().Namespace == selection {
					t.Errorf("%s -n %s succeeds with %+v", command, selection, p.State())
				}
			}
		})
	}
}
