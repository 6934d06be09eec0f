package rbac

import (
	"context"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/watchers"
)

// Question is what ":can-i" and ":who-can" are asked, such as "delete pods".
type Question struct {
	cluster.Access
	namespaced bool   // the resource is
	words      string // the question with the resource's full name, and what the API server calls it if that is something else
}

// Invalid is the error for a question that makes no sense in this cluster.
type Invalid string

func (e Invalid) Error() string { return string(e) }

// onPods are commands of kubectl that people ask about like verbs, and what the API server must allow for them.
var onPods = map[string]string{
	"exec": "create pods/exec", "attach": "create pods/attach", "port-forward": "create pods/portforward", "logs": "get pods/log",
}

// Meaning returns what was typed, followed by what the API server calls it if that is something else.
func Meaning(typed string) string {
	verb, _, _ := strings.Cut(typed, " ")
	if means := onPods[verb]; means != "" {
		return typed + " (" + means + ")"
	}
	return typed
}

// Discovery returns the resources of a cluster, recent enough to look for one with the name.
type Discovery func(ctx context.Context, name string) (*cluster.Resources, error)

// Understand finds the resource that a question is about. The error is [Invalid] if there is no such resource or verb.
func Understand(ctx context.Context, h *watchers.Hub, discovered Discovery, typed string) (q Question, err error) {
	verb, resource, _ := strings.Cut(typed, " ")
	plain, sub, _ := strings.Cut(resource, "/")
	if plain == "*" {
		q = Question{cluster.Access{Verb: verb, Group: "*", Resource: "*", Subresource: sub}, true, verb + " all resources"}
		if verb == "*" {
			q.words = "do everything"
		}
		return q, checkVerb(ctx, h, verb)
	}
	known, err := discovered(ctx, plain)
	if err != nil {
		return q, err
	}
	r, ok := known.Lookup(plain)
	if !ok {
		return q, Invalid(fmt.Sprintf("this cluster has no resource %q", plain))
	}
	q = Question{cluster.Access{Verb: verb, Group: r.Group, Resource: r.Name, Subresource: sub}, r.Namespaced, verb + " " + r.Name}
	if sub != "" {
		q.words += "/" + sub
	}
	if verb == "*" {
		q.words = "do everything with " + strings.TrimPrefix(q.words, "* ")
	}
	if means := onPods[verb]; means != "" {
		if r.Name != "pods" || r.Group != "" || sub != "" {
			return q, Invalid(fmt.Sprintf("%q can only be asked about pods", verb))
		}
		q.words = Meaning(q.words)
		q.Verb, resource, _ = strings.Cut(means, " ")
		_, q.Subresource, _ = strings.Cut(resource, "/")
	}
	return q, checkVerb(ctx, h, q.Verb)
}

// knownVerbs are those that Kubernetes itself checks.
var knownVerbs = append([]string{"*", "deletecollection", "use", "bind", "escalate", "impersonate", "approve", "sign", "attest"}, Verbs...)

// IsVerb reports whether a question can begin with a word in every cluster.
func IsVerb(word string) bool { return slices.Contains(knownVerbs, word) || onPods[word] != "" }

// checkVerb returns an error if nothing suggests that a verb exists. Other programs can have verbs of their own, which some role
// then names.
func checkVerb(ctx context.Context, h *watchers.Hub, verb string) error {
	if slices.Contains(knownVerbs, verb) {
		return nil
	}
	for _, plural := range []string{"clusterroles", "roles"} {
		named := false
		err := h.Each(ctx, watchers.GVR("rbac.authorization.k8s.io", "v1", plural), metav1.NamespaceAll, func(o *unstructured.Unstructured) {
			rules, err := rulesIn(o)
			named = named || err == nil && slices.ContainsFunc(rules, func(rule rbacv1.PolicyRule) bool { return slices.Contains(rule.Verbs, verb) })
		})
		if named || err != nil { // who may not read roles can still ask
			return nil
		}
	}
	return Invalid(fmt.Sprintf("no role has a verb %q; the usual ones are %s", verb, strings.Join(Verbs, ", ")))
}

// inNamespaces reports whether a RoleBinding can allow it. Roles in a namespace also apply to the namespace itself, but to nothing
// else that is outside of namespaces.
func (q Question) inNamespaces() bool {
	return q.namespaced || q.Group == "" && q.Resource == "namespaces" && !slices.Contains([]string{"list", "watch", "create", "deletecollection"}, q.Verb)
}

// allowedBy reports whether a rule allows it, at least for some names.
func (q Question) allowedBy(rule *rbacv1.PolicyRule) bool {
	has := func(list []string, want string) bool {
		return slices.Contains(list, want) || slices.Contains(list, "*")
	}
	resource := q.Resource
	if q.Subresource != "" {
		resource += "/" + q.Subresource
	}
	if len(rule.ResourceNames) > 0 && q.Subresource == "" && (q.Verb == "create" || q.Verb == "deletecollection") {
		return false // these requests name no object
	}
	return has(rule.Verbs, q.Verb) && has(rule.APIGroups, q.Group) &&
		(has(rule.Resources, resource) || q.Subresource != "" && slices.Contains(rule.Resources, "*/"+q.Subresource))
}
