package actions

import "testing"

// The question says what a deletion leaves behind, and how long containers get to stop.
func TestDeletionChoices(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	api.set("/api", `{"kind":"APIVersions","versions":["v1"]}`)
	api.set("/apis", `{"kind":"APIGroupList","apiVersion":"v1","groups":[{"name":"apps","versions":[{"groupVersion":"apps/v1","version":"v1"}],
		"preferredVersion":{"groupVersion":"apps/v1","version":"v1"}}]}`)
	api.set("/api/v1", `{"kind":"APIResourceList","groupVersion":"v1","resources":[{"name":"pods","namespaced":true,"kind":"Pod","verbs":["list"]},
		{"name":"secrets","namespaced":true,"kind":"Secret","verbs":["list"]}]}`)
	api.set("/apis/apps/v1", `{"kind":"APIResourceList","groupVersion":"apps/v1","resources":[{"name":"replicasets","namespaced":true,"kind":"ReplicaSet","verbs":["list"]}]}`)
	api.set("/api/v1/namespaces/shop/pods", `{"kind":"PartialObjectMetadataList","items":[{"metadata":{"name":"bare"}}]}`)
	api.set("/apis/apps/v1/namespaces/shop/replicasets", `{"kind":"PartialObjectMetadataList","items":[
		{"metadata":{"name":"cart-1","ownerReferences":[{"uid":"u-Deployment"}]}},{"metadata":{"name":"other","ownerReferences":[{"uid":"u-other"}]}}]}`)
	r := newKubeRig(t, servers{api: api})
	for _, tc := range []struct {
		input  string
		target Target
		want   []string
	}{
		{"orphan", workloadTarget("Deployment"), []string{"These stay, without an owner: ReplicaSet cart-1.", "1 other kind could not be read"}},
		{"orphan", workloadTarget("StatefulSet"), []string{"It owns nothing that would stay."}},
		{"foreground", workloadTarget("Deployment"), []string{"until everything that it owns is gone"}},
		{"grace=60", podTarget(), []string{"get 60 s to stop"}},
		{"force", podTarget(), []string{"deleted at once"}},
	} {
		wantContains(t, r.preview("objects.delete", tc.input, tc.target), tc.want...)
	}
	for input, target := range map[string]Target{
		"orphan":  {Kind: "Namespace", Resource: "namespaces"},
		"force":   workloadTarget("Deployment"),
		"grace=0": podTarget(),
		"yess":    podTarget(),
	} {
		if err := r.action("objects.delete").Input.Check(target, input); err == nil {
			t.Errorf("%s: %q is accepted", target, input)
		}
	}
}

// Whatever has a scale can be scaled. For the rest, the user learns it before typing a number.
func TestScaleCustomResource(t *testing.T) {
	api := newFakeAPI(t)
	cache := api.anyTarget("Cache", "caches")
	config := api.anyTarget("ConfigMap", "configmaps")
	api.remove("/api/v1/namespaces/shop/configmaps/any/scale")
	api.set("/api/v1/namespaces/shop/caches/any/scale", `{"kind":"Scale","metadata":{"name":"any","uid":"u-any","resourceVersion":"5"},"spec":{"replicas":2}}`)
	r := newKubeRig(t, servers{api: api})
	a := r.action("objects.scale")
	if value, _, err := a.Input.Current(t.Context(), r.cluster, cache); value != "2" || err != nil {
		t.Errorf("present replicas %q, %v", value, err)
	}
	if _, _, err := a.Input.Current(t.Context(), r.cluster, config); err == nil || err.Error() != "ConfigMap shop/any cannot be scaled: objects of its kind have no replicas" {
		t.Errorf("a kind without a scale: %v", err)
	}
	if o := r.act("objects.scale", "4", cache); o.Status != Done {
		t.Fatalf("outcome %+v", o)
	}
	if got := api.mutations(); len(got) != 1 || got[0].Path != "/api/v1/namespaces/shop/caches/any/scale" {
		t.Errorf("sent %+v", got)
	}
}
