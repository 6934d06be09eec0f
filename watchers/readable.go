package watchers

import (
	"context"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"fathom/cluster"
	"fathom/watchers/kinds"
)

// Kubernetes cannot say which namespaces a user may read, and such a user may seldom list namespaces. So the hub tries those
// that the user has chosen before, and those that a reference leads to.

// SetRemembered sets the namespaces that are tried, after the kubeconfig's, wherever a list of all is forbidden. Open lists
// add them at once. It does no I/O.
func (h *Hub) SetRemembered(selections []string) {
	var names []string
	for _, selection := range selections {
		names = append(names, slices.DeleteFunc(Named(selection), isNoNamespace)...)
	}

	h.spaces.remembered.Store(&names)
	for _, src := range h.list() {
		for _, name := range names {
			src.extendTo(name)
		}
	}
}

// Remembered returns a copy of the names in [Hub.SetRemembered].
func (h *Hub) Remembered() []string {
	if names := h.spaces.remembered.Load(); names != nil {
		return slices.Clone(*names)
	}

	return nil
}

// Extend adds a namespace to an open watch whose list of all namespaces is forbidden. It reports whether the namespace is new
// to the watch, which is then loading. It does no I/O.
func (h *Hub) Extend(key Key, namespace string) bool {
	h.mu.Lock()
	src := h.sources[key]
	h.mu.Unlock()

	return src != nil && !isNoNamespace(namespace) && src.extendTo(namespace)
}

func (s *source) extendTo(namespace string) bool {
	const limit = 2 * maxParts // the listed namespaces may have taken maxParts
	return Selects(s.key.Namespace, namespace) && s.addParts([]string{namespace}, 0, limit)
}

func isNoNamespace(name string) bool { return len(validation.IsDNS1123Label(name)) > 0 }

// Unreadable returns the namespaces in which the user is known to be unable to list anything. It sends only self-reviews, so
// it causes no 403, and only one for a user who may list pods everywhere.
func (h *Hub) Unreadable(ctx context.Context, namespaces []string) []string {
	reviews := &refusals{reviewer: h.opt.Reviewer}
	forbidsPods := func(namespace string) bool {
		return reviews.forbids(ctx, accessTo("list", kinds.Pods(), namespace, ""), refusalsKept)
	}
	if reviews.reviewer == nil || len(namespaces) == 0 || !forbidsPods("") {
		return nil
	}

	served, err := h.Resources(ctx)
	if err != nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(namespaces), func(namespace string) bool {
		rules := reviews.rulesIn(ctx, namespace, refusalsKept)
		mayList := func(r cluster.Resource) bool {
			wanted := rbacv1.PolicyRule{Verbs: []string{"list"}, APIGroups: []string{r.Group}, Resources: []string{r.Name}}
			return r.Namespaced && rules.mayAllow([]rbacv1.PolicyRule{wanted})
		}

		return !forbidsPods(namespace) || slices.ContainsFunc(served.List, mayList)
	})
}
