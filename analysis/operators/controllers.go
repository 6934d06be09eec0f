package operators

import (
	"cmp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/cluster"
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

var ofControllers = []scan.Watch{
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

// controller is a workload whose account has rights.
type controller struct {
	*workload
	rules []rbacv1.PolicyRule
}

func controllers(l scan.Lists) (all []*controller) {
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
				all = append(all, &controller{w, rules})
			}
		}
	}
	return all
}

// likeliest returns the workload that most signs point to, and these. A right to everything is none: Helm and backups have that too.
func likeliest(candidates []*controller, r cluster.Resource, writer string) (best *controller, evidence string) {
	group, most := r.Group, 0
	for _, c := range candidates {
		var statuses, writes, reads, isAdmin bool
		for _, rule := range c.rules {
			changes := slices.ContainsFunc(rule.Verbs, func(v string) bool { return v == "update" || v == "patch" || v == "*" })
			isAdmin = isAdmin || changes && slices.Contains(rule.APIGroups, "*")
			if slices.Contains(rule.APIGroups, group) {
				all := slices.Contains(rule.Resources, "*")
				statuses = statuses || changes && (all || slices.Contains(rule.Resources, r.Name+"/status") || slices.Contains(rule.Resources, "*/status"))
				writes, reads = writes || changes && slices.Contains(rule.Resources, r.Name), reads || all || slices.Contains(rule.Resources, r.Name)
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

// What is known of a controller's lease.
const (
	held     = "held"
	lapsed   = "lapsed"
	checking = "checking"
)

// leases judges by seeing a lease renewed, because the clock of this machine may be wrong.
type leases struct {
	seen  map[string]*sighting
	all   []*kinds.Kept[coordinationv1.Lease]
	read  func(r schema.GroupVersionResource, namespace, name string) *unstructured.Unstructured // from the server; may return nil
	blind bool                                                                                   // the lists are of the past
}

type sighting struct {
	renewed time.Time // as the lease says
	at      time.Time // when that was first seen
	moved   bool
}

// firstLook is how long an answer waits to see a lease renewed. Most are every two seconds.
const firstLook = 5 * time.Second

func (s *leases) observe(l scan.Lists, saved bool) {
	was := s.seen
	s.seen, s.all, s.blind = map[string]*sighting{}, scan.Rows[*kinds.Kept[coordinationv1.Lease]](l, leaseList), saved || time.Since(l.Now) > firstLook
	for _, lease := range s.all {
		now := &sighting{renewed: ptr.Deref(lease.Object.Spec.RenewTime, metav1.MicroTime{}).Time, at: time.Now()}
		if before := was[lease.UID]; before != nil && before.renewed.Equal(now.renewed) {
			now = before
		} else {
			now.moved = before != nil
		}
		s.seen[lease.UID] = now
	}
}

// of says what is known of the leases that a controller's pods have taken. Leases outlive their holders, so the best counts.
func (s *leases) of(c *controller) (state string) {
	order := []string{"", lapsed, "unknown", checking, held}
	for _, lease := range s.all {
		// cert-manager keeps its lease in kube-system.
		if lease.Namespace != c.Namespace && lease.Namespace != metav1.NamespaceSystem || !isPodOf(c.name, ptr.Deref(lease.Object.Spec.HolderIdentity, "")) {
			continue
		}
		is := "unknown"
		switch seen := s.seen[lease.UID]; {
		case s.blind:
		case c.ready == 0:
			is = lapsed
		case time.Since(seen.at) > time.Duration(ptr.Deref(lease.Object.Spec.LeaseDurationSeconds, 15))*time.Second:
			pod, _, _ := strings.Cut(strings.TrimSuffix(*lease.Object.Spec.HolderIdentity, "-external-cert-manager-controller"), "_")
			// The list may be old: counting objects takes up to a minute, and a watch can hang.
			switch now := s.read(coordinationv1.SchemeGroupVersion.WithResource("leases"), lease.Namespace, lease.Name); {
			case now == nil:
			case now.GetResourceVersion() != lease.Object.ResourceVersion:
				is = held
			case seen.moved || s.read(kinds.Pods(), c.Namespace, pod) != nil: // or else it is left from a time when the controller elected a leader
				is = lapsed
			}
		case seen.moved:
			is = held
		case time.Since(seen.at) < firstLook:
			is = checking
		}
		state = order[max(slices.Index(order, state), slices.Index(order, is))]
	}
	return state
}

// isPodOf reports whether the holder of a lease begins with the name of a pod of a workload, and not with that of a longer one.
func isPodOf(w kinds.ObjectName, holder string) bool {
	rest, ok := strings.CutPrefix(holder, w.Name+"-")
	word, _, _ := strings.Cut(strings.ReplaceAll(rest, "_", "-"), "-")
	return ok && !strings.ContainsAny(word, "aeiou") // generated names have no vowels
}
