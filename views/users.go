package views

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/watchers/kinds"
)

// usersTimeout limits the search for what refers to an object that is about to be deleted. There may be many pods.
const usersTimeout = 4 * time.Second

// users says what refers to an object that is about to be deleted.
func (c *Catalog) users(ctx context.Context, t actions.Target) []string {
	if c.env.Hub == nil || !slices.Contains(refs.ReferredTo, schema.GroupResource{Group: t.Group, Resource: t.Resource}.String()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, usersTimeout)
	defer cancel()
	used := kinds.ObjectName{Group: t.Group, Kind: t.Kind, Namespace: t.Namespace, Name: t.Name}
	list := refs.OpenReferrers(c.env.Group, c.env.Hub, used)
	defer list.Close()
	users, complete := list.Wait(ctx)
	switch {
	case len(users) > 0:
		u := users[0]
		who, refer := u.Of.Kind+" "+u.Name, "refers"
		if n := len(users) - 1; n > 0 {
			who, refer = fmt.Sprintf("%s and %s", who, figure.Plural(n, "other")), "refer"
		}
		return []string{fmt.Sprintf("%s still %s to it (%s). New pods may not start without it.", who, refer, u.How(used))}
	case !complete:
		return []string{"fathom could not find out whether something still uses it."}
	}
	return []string{"No workload, pod or ingress refers to it. Volumes, custom resources and programs may still use it."}
}
