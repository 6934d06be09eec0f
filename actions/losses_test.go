package actions

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	setPath    = "/apis/apps/v1/namespaces/shop/statefulsets/cart"
	claimsPath = "/api/v1/namespaces/shop/persistentvolumeclaims"
)

func cartSet(replicas int, policy string) string {
	return fmt.Sprintf(`{"kind":"StatefulSet","apiVersion":"apps/v1","metadata":{"name":"cart","namespace":"shop","uid":"u-StatefulSet","resourceVersion":"41",
		"ownerReferences":[{"apiVersion":"example.com/v1","kind":"Cache","name":"any","uid":"u-any"}]},
		"spec":{"replicas":%d,"persistentVolumeClaimRetentionPolicy":{%s},"volumeClaimTemplates":[{"metadata":{"name":"data"}}]}}`, replicas, policy)
}

// claimedAPI has a StatefulSet with three claims, one that is left of earlier, and one of another set. meta is added to each.
func claimedAPI(t *testing.T, policy, meta string) *fakeAPI {
	api := newFakeAPI(t)
	api.seed()
	api.set(setPath, cartSet(3, policy))
	var claims []string
	for i, name := range []string{"data-cart-0", "data-cart-1", "data-cart-2", "data-cart-7", "data-cart-b-2"} {
		claims = append(claims, fmt.Sprintf(`{"metadata":{"name":%q,"namespace":"shop"%s},"spec":{"volumeName":"pv-%d"}}`, name, meta, i))
		api.set(fmt.Sprint("/api/v1/persistentvolumes/pv-", i), `{"spec":{"persistentVolumeReclaimPolicy":"`+[]string{"Recycle", "Retain", "Delete"}[i%3]+`"}}`)
	}
	api.set(claimsPath, `{"kind":"PersistentVolumeClaimList","apiVersion":"v1","items":[`+strings.Join(claims, ",")+`]}`)
	return api
}

func TestQuestionNamesTheClaimsThatGo(t *testing.T) {
	const scaled, deleted = `"whenScaled":"Delete"`, `"whenDeleted":"Delete"`
	const last = "1 claim will be deleted with all data, for good: data-cart-2."
	for _, tc := range []struct{ policy, id, input, want string }{
		{scaled, "workloads.scale", "2", last},
		{scaled, "workloads.scale", "1", last + "\n1 claim will be deleted: data-cart-1 (volume pv-1). The data is kept"},
		{scaled, "workloads.scale", "4", ""},
		{scaled, "objects.edit", `[{"path":["spec","replicas"],"was":3,"is":2}]`, last},
		{scaled, "objects.edit", `[{"path":["spec","ordinals"],"is":{"start":1}}]`, "for good: data-cart-0."},
		{scaled, "objects.label", "a=b", ""},
		{scaled, "objects.delete", "", ""},
		{deleted, "workloads.scale", "0", ""},
		{deleted, "objects.delete", "", "2 claims will be deleted with all data, for good: data-cart-0, data-cart-2."},
		{deleted, "objects.delete", "orphan", ""},
	} {
		r, set := newRig(t, servers{api: claimedAPI(t, tc.policy, "")}), workloadTarget("StatefulSet")
		got := r.preview(tc.id, tc.input, set)
		among := r.Losses(t.Context(), r.action(tc.id), tc.input, set)
		if loses := tc.want != ""; r.said[set.UID].Destroys != loses || (among != nil) != loses || !strings.Contains(got, tc.want) {
			t.Errorf("%s %s with %s: %s\namong many: %q", tc.id, tc.input, tc.policy, got, among)
		}
	}
}

func TestClaimsThatCannotBeReadCountAsLost(t *testing.T) {
	api := claimedAPI(t, `"whenScaled":"Delete"`, "")
	api.remove(claimsPath)
	wantContains(t, newRig(t, servers{api: api}).preview("workloads.scale", "2", workloadTarget("StatefulSet")), "their data may be lost")
}

func TestUndoAndApplyNameTheClaimsThatGo(t *testing.T) {
	const policy = `"whenScaled":"Delete"`
	api := claimedAPI(t, policy, "")
	r, set := newRig(t, servers{api: api}), workloadTarget("StatefulSet")
	back, err := editsOf(`[{"path":["spec","replicas"],"was":3,"is":2}]`)
	must(t, err)
	wantContains(t, strings.Join(r.Losses(t.Context(), takeBack(Undo{Subresource: "scale"}, back, nil, nil), "", set), " "), "data-cart-2")

	var before, after unstructured.Unstructured
	must(t, before.UnmarshalJSON([]byte(cartSet(3, policy))))
	must(t, after.UnmarshalJSON([]byte(cartSet(2, policy))))
	p := NewApply([]Applied{{Target: set, Object: &after}})
	p.tried[0] = trial{Effect: Effect{Before: before.Object, Stored: after.Object}}.pack()
	wantContains(t, strings.Join(r.Losses(t.Context(), p.Action(), "", p.Target("file")), " "), "StatefulSet shop/cart: 1 claim", "data-cart-2")
}

func TestPolicyThatChangesAfterTheQuestion(t *testing.T) {
	api := claimedAPI(t, "", "")
	r, set := newRig(t, servers{api: api}), workloadTarget("StatefulSet")
	r.preview("workloads.scale", "2", set)
	api.set(setPath, cartSet(3, `"whenScaled":"Delete"`))
	if o := r.act("workloads.scale", "2", set); o.Status != Conflict || len(api.mutations()) > 0 {
		t.Errorf("outcome %+v", o)
	}
}

// The garbage collector follows owners through any number of objects, and keeps what has another owner.
func TestDeletingAnOwnerOfClaims(t *testing.T) {
	const set = `{"apiVersion":"apps/v1","kind":"StatefulSet","name":"cart","uid":"u-StatefulSet"}`
	for owners, lost := range map[string]bool{set: true, set + `,{"apiVersion":"apps/v1","kind":"Deployment","name":"cart","uid":"u-Deployment"}`: false} {
		api := claimedAPI(t, "", `,"ownerReferences":[`+owners+`]`)
		api.set("/api", `{"kind":"APIVersions","versions":[]}`)
		api.set("/apis", `{"kind":"APIGroupList","apiVersion":"v1","groups":[{"name":"apps","versions":[{"groupVersion":"apps/v1","version":"v1"}],
			"preferredVersion":{"groupVersion":"apps/v1","version":"v1"}}]}`)
		api.set("/apis/apps/v1", `{"kind":"APIResourceList","groupVersion":"apps/v1","resources":[
			{"name":"statefulsets","namespaced":true,"kind":"StatefulSet","verbs":["list"]},{"name":"deployments","namespaced":true,"kind":"Deployment","verbs":["list"]}]}`)
		if got := newRig(t, servers{api: api}).preview("objects.delete", "", api.anyTarget("Cache", "caches")); strings.Contains(got, "data-cart-7") != lost {
			t.Errorf("owners %s: %s", owners, got)
		}
	}
}

func TestTaintThatEndsAPodForGood(t *testing.T) {
	api := newFakeAPI(t)
	api.seed() // its pods have no controller
	r := newRig(t, servers{api: api})
	for input, want := range map[string]bool{"db:NoExecute": true, "db:NoSchedule": false} {
		if got := r.preview("nodes.taint", input, nodeTarget()); r.said["u-node"].Destroys != want {
			t.Errorf("%s: %s", input, got)
		}
	}
}
