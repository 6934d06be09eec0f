package operators

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/testutil/testorigin"
	"fathom/watchers/kinds"
)

func TestOperators(t *testing.T) {
	workload := func(name, role string, ready int) string {
		return fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: ops}, spec: {template: {spec: {serviceAccountName: %[1]s}}}, status: {readyReplicas: %[3]d}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: %[1]s}, roleRef: {kind: ClusterRole, name: %[2]s}, subjects: [{kind: ServiceAccount, name: %[1]s, namespace: ops}]}`, name, role, ready)
	}
	custom := func(group, kind, plural, manager, status string) string {
		return fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[3]s.%[1]s}}
---
{apiVersion: %[1]s/v1, kind: %[2]s, metadata: {name: x, generation: 2, managedFields: [{manager: %[4]s, fieldsV1: {"f:status": {}}}]}, status: {%[5]s}}`, group, kind, plural, manager, status)
	}
	role := func(name, groups string) string {
		return fmt.Sprintf(`{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: %s}, rules: [{apiGroups: [%s], resources: ["*"], verbs: ["*"]}]}`, name, groups)
	}
	// Flux's controllers share one role.
	o := testorigin.New().PutYAML(t, role("flux", "helm.fluxcd.io, source.fluxcd.io"), role("admin", `"*"`),
		workload("helm-controller", "flux", 0), workload("source-controller", "flux", 1), workload("backup-controller", "admin", 1),
		custom("helm.fluxcd.io", "Release", "releases", "helm-controller", "observedGeneration: 1"),
		custom("source.fluxcd.io", "Bucket", "buckets", "source-controller", `conditions: [{type: Ready, status: "False", observedGeneration: 2}]`),
		// Who creates an Application owns the empty fields of its status.
		role("argo", "argoproj.io"), workload("application-controller", "argo", 0), workload("applicationset-controller", "argo", 1),
		custom("argoproj.io", "Application", "applications", `application-controller, fieldsV1: {"f:status": {"f:resources": {}}}}, {manager: applicationset-controller`, "observedGeneration: -1"),
		role("cni", "vpc.k8s.aws"), strings.NewReplacer("Deployment", "DaemonSet", "readyReplicas", "numberReady").Replace(workload("aws-node", "cni", 0)),
		custom("vpc.k8s.aws", "CNINode", "cninodes", "controller", ""),
		custom("plain.example.io", "Note", "notes", "kubectl", ""))
	var got []string
	for _, r := range o.Answer(t, Of(o.Hub(t), "")).Rows {
		r := r.(*Row)
		got = append(got, fmt.Sprint(r.Name, ": ", r.Cause, ", ", r.Object.Name, r.Counts))
	}
	if want := "[argoproj.io: down, application-controller{1 0 1} helm.fluxcd.io: down, helm-controller{1 0 1} " +
		"source.fluxcd.io: failing, source-controller{1 1 0} plain.example.io: unknown, {1 0 0} vpc.k8s.aws: unknown, {1 0 0}]"; fmt.Sprint(got) != want {
		t.Errorf("%v\nwant %s", got, want)
	}
}

func TestIsPodOf(t *testing.T) {
	for holder, want := range map[string]bool{"cert-manager-5c9d8879fd-x2x7q_1b2c": true, "cert-manager-0": true, "cert-manager-cainjector-6cc9b5f678-l5n2w_1b2c": false, "node-1_1b2c": false} {
		if isPodOf(kinds.ObjectName{Name: "cert-manager"}, holder) != want {
			t.Error(holder)
		}
	}
}

func TestLeases(t *testing.T) {
	const pod = "cert-manager-5c9d8-x2x7q"
	c := &controller{workload: &workload{Meta: kinds.Meta{Namespace: "ops"}, name: kinds.ObjectName{Name: "cert-manager"}, ready: 1}}
	for namespace, holder := range map[string]string{"ops": pod + "_1b", "kube-system": pod + "-external-cert-manager-controller"} {
		lease := &kinds.Kept[coordinationv1.Lease]{Meta: kinds.Meta{Namespace: namespace, Name: "lock"}, Object: &coordinationv1.Lease{Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder}}}
		same, renewed := &unstructured.Unstructured{}, &unstructured.Unstructured{}
		renewed.SetResourceVersion("2")
		type server = map[string]*unstructured.Unstructured
		for _, x := range []struct {
			ago   time.Duration
			moved bool
			has   server
			want  string
		}{
			{0, true, nil, held}, {0, false, nil, checking}, {time.Minute, true, server{"lock": same}, lapsed}, {time.Minute, false, server{"lock": same, pod: same}, lapsed},
			{time.Minute, false, server{"lock": same}, "unknown"}, {time.Minute, true, server{"lock": renewed}, held}, {time.Minute, true, nil, "unknown"},
		} {
			synctest.Test(t, func(t *testing.T) {
				s := leases{all: []*kinds.Kept[coordinationv1.Lease]{lease}, seen: map[string]*sighting{"": {at: time.Now().Add(-x.ago), moved: x.moved}},
					read: func(_ schema.GroupVersionResource, _, name string) *unstructured.Unstructured { return x.has[name] }}
				if got := s.of(c); got != x.want {
					t.Errorf("%s, %+v: %s", namespace, x, got)
				}
			})
		}
	}
}
