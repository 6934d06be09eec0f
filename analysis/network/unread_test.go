package network

import (
	"strings"
	"testing"

	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

func TestCachedCertificateReportsItsGap(t *testing.T) {
	o := origin(t)
	o.Deny(kinds.Resource{GVR: watchers.GVR("", "v1", "secrets"), Kind: "Secret", Namespaced: true})

	lists := scan.Lists{Reader: o.Hub(t)}
	certificates := &Certificates{Secrets: true}

	for answer := range 2 {
		ctx, ledger := coverage.Track(t.Context())
		secret := certificates.of(ctx, lists, kinds.ObjectName{Namespace: "shop", Name: "tls"})

		if gaps := ledger.Gaps(); secret.Absent || len(gaps) != 1 || gaps[0].Level != coverage.Forbidden {
			t.Errorf("answer %d: absent is %v with gaps %v, want forbidden", answer, secret.Absent, gaps)
		}

		lists.Reader = nil // the second answer must not read
	}
}

func TestReachWithoutClusterWidePolicies(t *testing.T) {
	o := origin(t, networkPolicy("data/p", "podSelector: {}"))
	gvr := watchers.GVR("policy.networking.k8s.io", "v1alpha1", "adminnetworkpolicies")
	o.Deny(kinds.Resource{GVR: gvr, Kind: "AdminNetworkPolicy"})

	answer := o.Answer(t, Reach("shop/web", "shop"))
	mustSay(t, answer, "Allowed connections for Pod shop/web cannot be determined", "adminnetworkpolicies.policy.networking.k8s.io (forbidden)")

	for _, row := range answer.Rows {
		if peer := row.(*Peer); peer.State != Unknown {
			t.Errorf("%s %s, want unknown", peer.Who, peer.State)
		}
	}
}

func TestARouteIsNotReadyWhileItsEntryIsUnread(t *testing.T) {
	for says, c := range map[string]struct {
		unread  kinds.Resource
		objects []string
	}{
		"No Host is known to accept the Mapping": {
			kinds.Resource{GVR: watchers.GVR("getambassador.io", "v3alpha1", "hosts"), Kind: "Host", Namespaced: true},
			[]string{mappingOf("m", "prefix: /, service: api")},
		},
		"The endpoints of the controller's Service shop/edge are unknown": {
			kinds.Resource{GVR: kinds.EndpointSlices(), Kind: "EndpointSlice", Namespaced: true},
			[]string{
				mappingOf("m", "prefix: /, service: 'https://www.example.org'"), // has no endpoints of its own
				object("v1", "Service", "shop/edge", "spec: {selector: {app.kubernetes.io/name: emissary-ingress}, ports: [{port: 80}]}"),
			},
		},
	} {
		o := origin(t, c.objects...)
		o.Deny(c.unread)

		route := o.Answer(t, Routes(func(kinds.ObjectName) bool { return true })).Rows[0].(*Route)
		if route.Cause != "unknown" || !strings.Contains(route.Why, says) {
			t.Errorf("%s is forbidden: got %s %q, want unknown %q", c.unread.Kind, route.Cause, route.Why, says)
		}
	}
}

func TestRoutesNameAControllerThatWasNotChecked(t *testing.T) {
	const unchecked = "No Service of ingress-nginx was found, so its pods were not checked."
	all := Routes(func(kinds.ObjectName) bool { return true })
	o := origin(t, ingress("i", "nginx", rootOf("a.test", "api")), ingressClasses[0])

	if note := o.Answer(t, all).Note; note != unchecked {
		t.Errorf("without a Service: got %q, want %q", note, unchecked)
	}

	o.PutYAML(t, object("v1", "Service", "shop/edge", "spec: {selector: {app.kubernetes.io/name: ingress-nginx}}"))
	if note := o.Answer(t, all).Note; note != "" {
		t.Errorf("with a Service: got %q, want no note", note)
	}
}
