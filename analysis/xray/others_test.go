package xray

import (
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/watchers/kinds"
)

// An object that nothing owns is only kept if its kind was asked for. Otherwise the tree would say that it does not exist.
func TestObjectWithoutAnOwner(t *testing.T) {
	role := kinds.Resource{GVR: rbacv1.SchemeGroupVersion.WithResource("roles"), Kind: "Role", Namespaced: true}
	u := &unstructured.Unstructured{}
	u.SetNamespace("shop")
	u.SetName("reader")
	for _, asked := range []bool{true, false} {
		o := &others{}
		if asked {
			o.asked = role.GVR.GroupResource()
		}
		if x := o.take(role, u); x.object != nil != asked {
			t.Errorf("asked %v: %+v", asked, x)
		}
	}
}
