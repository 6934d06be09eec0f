package change_test

import (
	"strings"
	"testing"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/actions"
	"fathom/analysis/change"
	"fathom/test/kit/testapi"
	"fathom/test/kit/testviews"
)

// These changes need no other object. test/cluster has those that do.
func TestCheckOfOneObject(t *testing.T) {
	const (
		job    = "{apiVersion: batch/v1, kind: Job, spec: {parallelism: 3}, status: {active: 2}}"
		daemon = "{apiVersion: apps/v1, kind: DaemonSet, spec: {template: {spec: {nodeSelector: {disk: ssd}}}}}"
		config = "{apiVersion: v1, kind: ConfigMap, metadata: {name: conf, namespace: shop, "
		held   = "metadata: {name: x, deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: [hold]"

		bootstrap = "{apiVersion: v1, kind: Secret, metadata: {namespace: kube-system}, type: bootstrap.kubernetes.io/token}"
	)

	source := actions.NewSource(testviews.OpenAPI(t, testapi.Start(t), true))

	for _, c := range []struct{ object, patch, want string }{
		{job, "{spec: {suspend: true}}", "2 active pods of the Job will be deleted"},
		{job, "{spec: {parallelism: 1}}", "1 active pod of"},
		{job, "{spec: {parallelism: 2}}", ""},
		{daemon, "{spec: {template: {spec: {nodeSelector: {disk: hdd}}}}}", "no longer selects"},
		{config + "labels: {addonmanager.kubernetes.io/mode: Reconcile}}}", "{}", "the addon manager"},
		{config + "labels: {addonmanager.kubernetes.io/mode: EnsureExists}}}", "{}", ""},
		{config + "labels: {kustomize.toolkit.fluxcd.io/name: a}}}", "{metadata: {annotations: {kustomize.toolkit.fluxcd.io/reconcile: disabled}}}", ""},
		{config + "annotations: {argocd.argoproj.io/tracking-id: 'a:apps/Deployment:shop/conf'}}}", "{}", ""},
		{"{apiVersion: v1, kind: Namespace, " + held + "}, spec: {finalizers: [kubernetes]}}", "{metadata: {finalizers: null}}", "once it is empty"},
		{"{apiVersion: v1, kind: Pod, " + held + ", deletionGracePeriodSeconds: 30}}", "{metadata: {finalizers: null}}", "containers have stopped"},
		{bootstrap, "{stringData: {expiration: soon}}", "DELETED by the token cleaner"},
		{bootstrap, "{stringData: {expiration: '2999-01-01T00:00:00Z'}}", "at its expiration"},
		{
			"{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token}",
			"{metadata: {labels: {kubernetes.io/legacy-token-invalid-since: '2020-01-01'}}}", "legacy token cleaner",
		},
		{"{apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule}", "{spec: {taint: {effect: NoExecute}}}", "Pods that use the selected devices"},
		{"{apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule}", "{spec: {taint: {effect: NoSchedule}}}", ""},
		{"{apiVersion: resource.k8s.io/v1, kind: ResourceSlice}", "{spec: {devices: [{name: gpu-0, taints: [{effect: NoExecute}]}]}}", "the device gpu-0"},
		{
			"{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice}",
			"{metadata: {labels: {endpointslice.kubernetes.io/managed-by: endpointslice-controller.k8s.io}}}", "may overwrite or delete",
		},
		{
			"{apiVersion: v1, kind: Secret, metadata: {namespace: shop}, type: kubernetes.io/service-account-token}",
			"{metadata: {annotations: {kubernetes.io/service-account.name: gone}}}", "ServiceAccount gone does not exist",
		},
	} {
		result := change.Assess(t.Context(), source, []change.Change{patchOf(t, c.object, c.patch)}, change.Options{}).Outcomes[0]
		err := result.Err

		got := strings.Join(append(result.Lost, result.Notes.Lines()...), "\n")
		if err != nil || !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s with %s: got %q, %v; want %q", c.object, c.patch, got, err, c.want)
		}
	}
}

func patchOf(t *testing.T, object, patch string) change.Change {
	must := func(text []byte, err error) []byte {
		if err != nil {
			t.Fatal(err)
		}
		return text
	}

	before := must(yaml.YAMLToJSON([]byte(object)))
	after := must(jsonpatch.MergePatch(before, must(yaml.YAMLToJSON([]byte(patch)))))

	c := change.Change{Before: &unstructured.Unstructured{}, After: &unstructured.Unstructured{}}
	must(nil, c.Before.UnmarshalJSON(before))
	must(nil, c.After.UnmarshalJSON(after))

	of, _ := meta.UnsafeGuessKindToResource(c.Before.GroupVersionKind())
	c.Of.GVR = of

	return c
}
