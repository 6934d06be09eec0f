// Package controllers infers which workload serves a custom resource, and tells whether it works.
package controllers

import (
	"cmp"
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

const (
	deployments     = "deployments.apps"
	statefulSets    = "statefulsets.apps"
	daemonSets      = "daemonsets.apps"
	leaseList       = "leases.coordination.k8s.io"
	roles           = "roles." + rbacv1.GroupName
	clusterRoles    = "clusterroles." + rbacv1.GroupName
	bindings        = "rolebindings." + rbacv1.GroupName
	clusterBindings = "clusterrolebindings." + rbacv1.GroupName
)

type workload struct {
	kinds.Meta
	name           kinds.ObjectName
	account        string
	desired, ready int32
}

func workloadOf(p *kinds.Projector, kind string, m *metav1.ObjectMeta, t *corev1.PodTemplateSpec, desired, ready int32) *workload {
	return &workload{p.Meta(m), kinds.ObjectName{Group: appsv1.GroupName, Kind: kind, Namespace: m.Namespace, Name: m.Name}, cmp.Or(t.Spec.ServiceAccountName, "default"), desired, ready}
}

// Watches are the lists that a [Finder] needs.
var Watches = []scan.Watch{
	{Resource: deployments, As: kinds.As(true, nil, func(p *kinds.Projector, o *appsv1.Deployment) *workload {
		return workloadOf(p, "Deployment", &o.ObjectMeta, &o.Spec.Template, ptr.Deref(o.Spec.Replicas, 1), o.Status.ReadyReplicas)
	})},
	{Resource: statefulSets, As: kinds.As(true, nil, func(p *kinds.Projector, o *appsv1.StatefulSet) *workload {
		return workloadOf(p, "StatefulSet", &o.ObjectMeta, &o.Spec.Template, ptr.Deref(o.Spec.Replicas, 1), o.Status.ReadyReplicas)
	})},
	{Resource: daemonSets, As: kinds.As(true, nil, func(p *kinds.Projector, o *appsv1.DaemonSet) *workload {
		return workloadOf(p, "DaemonSet", &o.ObjectMeta, &o.Spec.Template, o.Status.DesiredNumberScheduled, o.Status.NumberReady)
	})},
	{Resource: leaseList, Fields: "metadata.namespace!=" + corev1.NamespaceNodeLease, As: kinds.Keep[coordinationv1.Lease](true)},
	{Resource: roles, As: kinds.Keep[rbacv1.Role](true)}, {Resource: clusterRoles, As: kinds.Keep[rbacv1.ClusterRole](false)},
	{Resource: bindings, As: kinds.Keep[rbacv1.RoleBinding](true)}, {Resource: clusterBindings, As: kinds.Keep[rbacv1.ClusterRoleBinding](false)},
}

// Definitions is the resource that says which others are custom resources.
const Definitions = "customresourcedefinitions.apiextensions.k8s.io"

// Controller is the workload that seems to serve a resource.
type Controller struct {
	Object         kinds.ObjectName
	Evidence       string // from what it was inferred
	Desired, Ready int32
	Lease          string // empty if it has none
}

// Down says why it does nothing, or returns "".
func (c *Controller) Down() string {
	switch called := c.Object.Kind + " " + c.Object.Name; {
	case c.Desired == 0:
		return called + " is scaled to 0"
	case c.Ready == 0:
		return called + " has no ready pod"
	case c.Lease == lapsed:
		return called + " has a ready pod, but does not renew its lease"
	}
	return ""
}

// Finder finds controllers. It keeps what it has seen of their leases, so one that lapses shows at a later look.
type Finder struct{ leases leases }

// Look returns a function that finds the controller of a resource in the lists of [Watches], or nil. The function may read, until done is called.
func (f *Finder) Look(ctx context.Context, h *watchers.Hub, l scan.Lists) (of func(r cluster.Resource, writer string) *Controller, done func()) {
	ctx, done = context.WithTimeout(ctx, firstLook)
	// Without an API server, nobody can renew a lease.
	f.leases.observe(l, !h.Saved().IsZero() || h.APIHealth().Down)
	read := map[string]*unstructured.Unstructured{} // a controller may serve hundreds of kinds
	f.leases.read = func(r schema.GroupVersionResource, namespace, name string) *unstructured.Unstructured {
		key := r.Resource + "/" + namespace + "/" + name
		if _, done := read[key]; !done {
			read[key], _ = h.Object(ctx, r, namespace, name) // nil after an error
		}
		return read[key]
	}
	all := candidates(l)
	return func(r cluster.Resource, writer string) *Controller {
		c, evidence := likeliest(all, r, writer)
		if c == nil {
			return nil
		}
		return &Controller{c.name, evidence, c.desired, c.ready, f.leases.of(c)}
	}, done
}

// Incomplete reports whether lists are missing without which controllers are not found.
func Incomplete(l scan.Lists) bool { return l.Unread(clusterBindings) || l.Unread(deployments) }

// candidate is a workload whose account has rights.
type candidate struct {
	*workload
	rules []rbacv1.PolicyRule
}

func candidates(l scan.Lists) (all []*candidate) {
	ofRole, ofAccount := map[[2]string][]rbacv1.PolicyRule{}, map[[2]string][]rbacv1.PolicyRule{} // by namespace and name
	for _, r := range scan.Rows[*kinds.Kept[rbacv1.Role]](l, roles) {
		ofRole[[2]string{r.Namespace, r.Name}] = r.Object.Rules
	}
	for _, r := range scan.Rows[*kinds.Kept[rbacv1.ClusterRole]](l, clusterRoles) {
		ofRole[[2]string{"", r.Name}] = r.Object.Rules
	}
	bind := func(namespace string, role rbacv1.RoleRef, subjects []rbacv1.Subject) {
		key := [2]string{namespace, role.Name}
		if role.Kind == "ClusterRole" {
			key[0] = ""
		}
		for _, s := range subjects {
			if account := [2]string{cmp.Or(s.Namespace, namespace), s.Name}; s.Kind == rbacv1.ServiceAccountKind {
				ofAccount[account] = append(ofAccount[account], ofRole[key]...)
			}
		}
	}
	for _, b := range scan.Rows[*kinds.Kept[rbacv1.RoleBinding]](l, bindings) {
		bind(b.Namespace, b.Object.RoleRef, b.Object.Subjects)
	}
	for _, b := range scan.Rows[*kinds.Kept[rbacv1.ClusterRoleBinding]](l, clusterBindings) {
		bind("", b.Object.RoleRef, b.Object.Subjects)
	}
	for _, resource := range []string{deployments, statefulSets, daemonSets} {
		for _, w := range scan.ByName(scan.Rows[*workload](l, resource)) {
			// A DaemonSet that fits no node is not needed, such as aws-node on EKS with another network plugin.
			if rules := ofAccount[[2]string{w.Namespace, w.account}]; rules != nil && (resource != daemonSets || w.desired > 0) {
				all = append(all, &candidate{w, rules})
			}
		}
	}
	return all
}

// likeliest returns the workload that most signs point to, and these. A right to everything is none: Helm and backups have that too.
func likeliest(all []*candidate, r cluster.Resource, writer string) (best *candidate, evidence string) {
	group, most := r.Group, 0
	for _, c := range all {
		var statuses, writes, reads, isAdmin bool
		for _, rule := range c.rules {
			changes := slices.ContainsFunc(rule.Verbs, func(v string) bool { return v == "update" || v == "patch" || v == "*" })
			isAdmin = isAdmin || changes && slices.Contains(rule.APIGroups, "*")
			if slices.Contains(rule.APIGroups, group) {
				every := slices.Contains(rule.Resources, "*")
				statuses = statuses || changes && (every || slices.Contains(rule.Resources, r.Name+"/status") || slices.Contains(rule.Resources, "*/status"))
				writes, reads = writes || changes && slices.Contains(rule.Resources, r.Name), reads || every || slices.Contains(rule.Resources, r.Name)
			}
		}
		if !statuses && !reads && !isAdmin {
			continue
		}
		score := 0
		var signs []string
		sign := func(holds bool, weight int, text string) {
			if holds {
				score, signs = score+weight, append(signs, text)
			}
		}
		wrote := len(writer) > len("controller") && strings.Contains(c.Name, writer)
		akin := slices.ContainsFunc(strings.Split(group, "."), func(word string) bool {
			return len(word) > 3 && (strings.Contains(c.Name, word) || strings.Contains(c.Namespace, word))
		})
		sign(wrote, 8, "its name is on statuses")
		sign(statuses, 6, "it may write statuses")
		sign(writes && !statuses, 4, "it may change the objects")
		sign(reads && !writes && !statuses, 2, "it may read the objects")
		sign(akin, 2, "its name fits")
		if strings.HasSuffix(c.Name, "controller") || strings.HasSuffix(c.Name, "operator") || strings.HasSuffix(c.Name, "manager") {
			score++
		}
		if score >= 4 && (score > most || score == most && c.ready > 0 && best.ready == 0) {
			best, most, evidence = c, score, strings.Join(signs, ", ")
		}
	}
	return best, evidence
}
