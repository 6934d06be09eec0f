package xray

import (
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/faults"
	"fathom/watchers/kinds"
)

// An object that nothing owns is only kept if its kind was asked for. Otherwise the tree would say that it does not exist.
func TestObjectWithoutAnOwner(t *testing.T) {
	role := kinds.Resource{GVR: rbacv1.SchemeGroupVersion.WithResource("roles"), Kind: "Role", Namespaced: true}
	u := &unstructured.Unstructured{}
	u.SetNamespace("shop")
	u.SetName("reader")
	for _, asked := range []bool{true, false} {
		r := &reading{asked: asked, objects: map[id]*object{}, faults: map[id]*faults.Fault{}}
		if r.take(u, role); len(r.objects) == 1 != asked {
			t.Errorf("asked %v: %d objects", asked, len(r.objects))
		}
	}
}
