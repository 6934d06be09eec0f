package stored

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// The cells are those of formatEndpoints in Kubernetes 1.38.
func TestEndpointsCell(t *testing.T) {
	for subsets, want := range map[string]string{
		`[]`: "<none>",
		`[{addresses: [{ip: 10.0.0.1}], ports: [{port: 80}]}]`:         "10.0.0.1:80",
		`[{notReadyAddresses: [{ip: 10.0.0.1}], ports: [{port: 80}]}]`: "",
		`[{addresses: [{ip: 10.0.0.1}, {ip: 10.0.0.2}]}]`:              "10.0.0.1,10.0.0.2",
	} {
		var u unstructured.Unstructured
		if err := yaml.Unmarshal([]byte("{apiVersion: v1, kind: Endpoints, subsets: "+subsets+"}"), &u); err != nil {
			t.Fatal(err)
		}

		if got := endpoints(&u); got != want {
			t.Errorf("%s: got %q, want %q", subsets, got, want)
		}
	}
}
