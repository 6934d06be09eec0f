package cluster

import (
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	authv1 "k8s.io/api/authorization/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/internal/testutil/testapi"
)

// If the user works in one namespace, permissions are checked for that namespace, and the report says so.
func TestDoctorAsksAboutTheNamespace(t *testing.T) {
	cleanEnv(t)
	api := testapi.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/selfsubjectaccessreviews") {
			return false
		}
		body, _ := io.ReadAll(r.Body)
		var review authv1.SelfSubjectAccessReview
		if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, &review); err != nil {
			t.Errorf("%v: %s", err, body)
		}
		review.APIVersion, review.Kind = "authorization.k8s.io/v1", "SelfSubjectAccessReview"
		review.Status.Allowed = review.Spec.ResourceAttributes.Namespace == "shop"
		w.WriteHeader(http.StatusCreated)
		_ = json.NewEncoder(w).Encode(review)
		return true
	})
	c := openAs(t, "staging", api.URL, nil)
	for namespace, want := range map[string][]string{
		"shop": {`list +pods +shop +yes`, `get +pods/log +shop +yes`, `list +nodes +- +no`, `get +leases\S* +kube-system +no`},
		"data": {`list +pods +data +no`},
		"":     {`list +pods +\(all\) +no`},
	} {
		var b strings.Builder
		if err := Doctor(t.Context(), c, namespace).WriteTable(&b); err != nil {
			t.Fatal(err)
		}
		for _, w := range want {
			if !regexp.MustCompile(w).MatchString(b.String()) {
				t.Errorf("in namespace %q: no %q in\n%s", namespace, w, b.String())
			}
		}
	}
}
