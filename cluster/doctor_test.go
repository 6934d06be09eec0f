package cluster_test

import (
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	authv1 "k8s.io/api/authorization/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/cmd/fathom/doctor"
	"fathom/test/kit/testapi"
)

// If the user works in one namespace, permissions are checked for that namespace, and the report says so.
func TestDoctorAsksAboutTheNamespace(t *testing.T) {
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
	c := cluster.OpenServer(t, api.URL)
	for namespace, want := range map[string][]string{
		"shop": {`list +pods +shop +yes`, `get +pods/log +shop +yes`, `list +nodes +- +no`, `list +leases\S* +kube-system +no`},
		"data": {`list +pods +data +no`},
		"":     {`list +pods +\(all\) +no`},
	} {
		var b strings.Builder
		if err := doctor.Examine(t.Context(), c, namespace).WriteTable(&b); err != nil {
			t.Fatal(err)
		}
		for _, w := range want {
			if !regexp.MustCompile(w).MatchString(b.String()) {
				t.Errorf("in namespace %q: no %q in\n%s", namespace, w, b.String())
			}
		}
	}
}

// TestDoctorUnreachable checks that the report contains the reasons for an expired certificate, a hanging server and a
// refused port.
func TestDoctorUnreachable(t *testing.T) {
	c := cluster.OpenUnreachable(t)
	r := doctor.Examine(t.Context(), c, c.Identity().Namespace)
	if len(r.Failures) == 0 || !strings.Contains(r.Problem, "expired on") || !strings.Contains(r.Problem, "refused") {
		t.Errorf("failures %q: %s", r.Failures, r.Problem)
	}
	status := map[string]string{}
	for _, x := range r.Certificates {
		status[x.Use] = x.Status
	}
	if status["client certificate for the API server"] != "expired" || status["client certificate for etcd"] != "expires soon" {
		t.Errorf("%+v", r.Certificates)
	}
	var b strings.Builder
	if err := r.WriteTable(&b); err != nil || !strings.Contains(b.String(), "No cluster available") {
		t.Errorf("%v\n%s", err, b.String())
	}
	j, err := json.Marshal(r)
	if err != nil || !strings.Contains(string(j), `"daysLeft":-1`) {
		t.Errorf("%v %s", err, j)
	}
}

// A rejected client certificate is "login needed", like a missing one, and says nothing about etcd's health. The user
// has named this etcd, so the check that could not be made fails.
func TestDoctorWithRejectedCertificate(t *testing.T) {
	r := doctor.Examine(t.Context(), cluster.OpenRejectedByEtcd(t), "")

	if p := r.Etcd.Endpoints[0]; !p.Denied || !strings.Contains(p.Error, "rejected the client certificate") {
		t.Errorf("%+v", p)
	}
	isNamed := len(r.Failures) == 1 && strings.Contains(r.Failures[0], "cannot be read: ")
	if !isNamed || len(r.Etcd.Findings) > 0 {
		t.Errorf("failures %q, findings %+v", r.Failures, r.Etcd.Findings)
	}
}

func TestDoctorWithNothing(t *testing.T) {
	c := cluster.OpenNothing(t)
	if c.Kube() != nil {
		t.Skip("this user has a kubeconfig")
	}

	if r := doctor.Examine(t.Context(), c, ""); len(r.Failures) == 0 || r.Problem == "" {
		t.Errorf("%+v", r)
	}
}

func TestDoctorHidesCredentialsInTheURL(t *testing.T) {
	const canary = "canary-horse-battery"
	c := cluster.OpenServer(t, "http://jane:"+canary+"@127.0.0.1:1?access_token="+canary)

	var b strings.Builder
	err := doctor.Examine(t.Context(), c, "").WriteTable(&b)
	if err != nil || strings.Contains(b.String(), canary) || !strings.Contains(b.String(), "http://127.0.0.1:1") {
		t.Errorf("doctor says, %v:\n%s", err, b.String())
	}
}
