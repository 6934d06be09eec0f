package kube

import (
	"strings"
	"testing"
	"testing/synctest"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/actions"
	"fathom/actions/loss"
	"fathom/internal/testutil/testactions"
)

func manifestOf(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	testactions.Must(t, yaml.Unmarshal([]byte(text), &o.Object))
	return o
}

// Helm changes only the fields that one of the two revisions has. The cluster has 3 replicas and whenScaled: Delete.
func TestHelmScalesOnlyByItsManifests(t *testing.T) {
	synctest.Test(t, testHelmScalesOnlyByItsManifests)
}
func testHelmScalesOnlyByItsManifests(t *testing.T) {
	const policy = `"whenScaled":"Delete"`
	for _, tc := range []struct {
		from, to string
		claims   int
	}{
		{"replicas: 3", "replicas: 2", 1},
		{"replicas: 3", "", 2},
		{"", "", 0},
		{"replicas: 3", "replicas: 3, ordinals: {start: 2}", 2},
		{"replicas: 3, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}", "replicas: 1", 0},
	} {
		r := newRig(t, testactions.Servers{API: claimedAPI(t, policy, "")})
		var loss loss.Helm
		loss.Apply(t.Context(), r.Cluster(), testactions.WorkloadTarget("StatefulSet"), manifestOf(t, cartSet(3, policy)), manifestOf(t, "spec: {"+tc.from+"}"), manifestOf(t, "spec: {"+tc.to+"}"))
		if len(loss.Claims()) != tc.claims || (loss.Lines != nil) != (tc.claims > 0) {
			t.Errorf("from {%s} to {%s}: %v go: %q", tc.from, tc.to, loss.Claims(), loss.Lines)
		}
	}
}

func TestHelmNamesTheClaimsOfAnOperator(t *testing.T) {
	synctest.Test(t, testHelmNamesTheClaimsOfAnOperator)
}
func testHelmNamesTheClaimsOfAnOperator(t *testing.T) {
	r := newRig(t, testactions.Servers{API: claimedAPI(t, "", `,"ownerReferences":[{"apiVersion":"example.com/v1","kind":"Cache","name":"db","uid":"u-db"}]`)})
	var helm loss.Helm
	db := actions.Target{Kind: "Cache", Group: "example.com", Version: "v1", Resource: "caches", Namespace: "shop", Name: "db"}
	helm.Delete(t.Context(), r.Cluster(), loss.Change{Target: db, Before: manifestOf(t, "metadata: {name: db, uid: u-db}")})
	testactions.WantContains(t, strings.Join(helm.Lines, " "), "Cache shop/db: ", "data-cart-0")
}
