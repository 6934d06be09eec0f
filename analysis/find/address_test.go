package find

import (
	"os"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

func TestWhatAnAddressIsToAnObject(t *testing.T) {
	data, err := os.ReadFile("testdata/addresses.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var cases []struct {
		Resource string
		Object   *unstructured.Unstructured
		Roles    map[string]string
	}
	if err := yaml.UnmarshalStrict(data, &cases); err != nil {
		t.Fatal(err)
	}

	for _, c := range cases {
		for typed, want := range c.Roles {
			address := ParseAddress(typed)
			got := address.roleIn(c.Resource, c.Object)

			if c.Resource == "pods" {
				var pod corev1.Pod
				if err := runtime.DefaultUnstructuredConverter.FromUnstructured(c.Object.Object, &pod); err != nil {
					t.Fatal(err)
				}
				got = address.roleInPod(&pod)
			}

			if !address.IsValid() || got != want {
				t.Errorf("%s in %s %s: got %q, want %q (%+v)", typed, c.Resource, c.Object.GetName(), got, want, address)
			}
		}
	}
}

func TestNamesAndSelectorsAreNoAddresses(t *testing.T) {
	for _, typed := range []string{"", "web", "web.", "system:node", "-l app.kubernetes.io/name=web", "web.*", "!a.b", "10.0.0.0/8", "deploy/web", "app=web:80", "system:controller:job"} {
		if address := ParseAddress(typed); address.IsValid() {
			t.Errorf("%q is taken for %+v", typed, address)
		}
	}
}
