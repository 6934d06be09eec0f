package workloadrules

import (
	"strings"
	"testing"
)

// What a controller was told when it wanted to create pods.
func TestRefusedPods(t *testing.T) {
	for said, want := range map[string][2]string{
		`pods "web-1" is forbidden: exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2`:     {"quota", `Quota "small" is blocking new pods: 2 of 2 pods in use.`},
		`pods "web-1" is forbidden: violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false`: {"pod security", "allowPrivilegeEscalation"},
		`admission webhook "policy.example.io" denied the request: no latest tags`:                               {"admission", "is rejecting the pods"},
		`Internal error occurred: failed calling webhook "policy.example.io": connection refused`:                {"admission", "the call to admission webhook"},
		`pods "web-1" is forbidden: error looking up service account shop/web: serviceaccount "web" not found`:   {"configuration", "The ServiceAccount does not exist"},
	} {
		if f := refusal("shop", said); f.Cause != want[0] || !strings.Contains(f.Why, want[1]) {
			t.Errorf("%s: %s", f.Cause, f.Why)
		}
	}
}
