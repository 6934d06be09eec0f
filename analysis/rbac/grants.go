package rbac

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// RulesOfAccount returns what a service account may do, by itself and as a member of the groups that every service account belongs to.
func RulesOfAccount(ctx context.Context, h *watchers.Hub, namespace, name string) (out []feed.Row, err error) {
	groups := []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + namespace}
	means := func(s rbacv1.Subject) bool {
		switch s.Kind {
		case "ServiceAccount":
			return s.Namespace == namespace && s.Name == name
		case "Group":
			return slices.Contains(groups, s.Name)
		}
		return s.Name == "system:serviceaccount:"+namespace+":"+name
	}
	type bound struct {
		role      rbacv1.RoleRef
		namespace string
	}
	var roles []bound
	for _, plural := range []string{"clusterrolebindings", "rolebindings"} {
		err = h.Each(ctx, watchers.GVR("rbac.authorization.k8s.io", "v1", plural), metav1.NamespaceAll, func(o *unstructured.Unstructured) {
			var b rbacv1.ClusterRoleBinding // a RoleBinding has the same fields
			if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &b) != nil || !slices.ContainsFunc(b.Subjects, means) {
				return
			}
			to := bound{b.RoleRef, b.Namespace}
			if !slices.Contains(roles, to) {
				roles = append(roles, to)
			}
		})
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", plural, err)
		}
	}
	places := map[string][]rbacv1.PolicyRule{}
	for _, b := range roles {
		rules, gone, err := boundRules(ctx, h, b.role, b.namespace)
		if err != nil && !gone { // a binding to a role that does not exist allows nothing
			return nil, err
		}
		places[b.namespace] = append(places[b.namespace], rules...)
	}
	for namespace, rules := range places {
		out = append(out, matrix(rules, cmp.Or(namespace, "everywhere"))...)
	}
	return out, nil
}

// RulesOf returns what a role or a binding allows.
func RulesOf(ctx context.Context, h *watchers.Hub, o *unstructured.Unstructured) ([]feed.Row, error) {
	if kind := watchers.TextAt(o.Object, "roleRef", "kind"); kind != "" {
		rules, _, err := boundRules(ctx, h, rbacv1.RoleRef{Kind: kind, Name: watchers.TextAt(o.Object, "roleRef", "name")}, o.GetNamespace())
		return matrix(rules, ""), err
	}
	rules, err := rulesIn(o)
	return matrix(rules, ""), err
}

// boundRules returns what a binding to a role allows. The namespace of a ClusterRoleBinding is empty.
func boundRules(ctx context.Context, h *watchers.Hub, role rbacv1.RoleRef, namespace string) (rules []rbacv1.PolicyRule, gone bool, err error) {
	plural, in := "roles", namespace
	if role.Kind == "ClusterRole" {
		plural, in = "clusterroles", ""
	}
	o, err := h.Object(ctx, rbacv1.SchemeGroupVersion.WithResource(plural), in, role.Name)
	if err != nil {
		name := strings.TrimPrefix(in+"/"+role.Name, "/")
		return nil, apierrors.IsNotFound(err), fmt.Errorf("reading %s %s: %s", role.Kind, name, cluster.Explain(err))
	}
	if rules, err = rulesIn(o); namespace != "" {
		rules = boundInNamespace(ctx, h, rules)
	}
	return rules, false, err
}

func rulesIn(role *unstructured.Unstructured) ([]rbacv1.PolicyRule, error) {
	var r rbacv1.ClusterRole // a Role has the same rules
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(role.Object, &r)
	return r.Rules, err
}
