package network

import (
	"fmt"
	"testing"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// replicas returns the pods of StatefulSet shop/db, each on its own node. The last pod has the role primary.
func replicas(count int) (objects []string) {
	const owner = "ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: u, controller: true}]"

	for i := range count {
		role := either(i == count-1, "primary", "replica")
		name := fmt.Sprintf("shop/db-%02d labels: {app: db, index: i%d, role: %s}, %s", i, i, role, owner)
		objects = append(objects, running(name, fmt.Sprint("node", i), fmt.Sprint("10.2.0.", i+1), ""))
	}
	return objects
}

func proxyOn(node string) string {
	return running("kube-system/kube-proxy-"+node+" labels: {k8s-app: kube-proxy}", node, "192.0.2.9", "hostNetwork: true")
}

func TestEveryPodOfAClientCounts(t *testing.T) {
	const count = 30

	var proxies []string
	for i := range count {
		proxies = append(proxies, proxyOn(fmt.Sprint("node", i)))
	}
	isolation := networkPolicy("shop/p", "podSelector: {matchLabels: {role: primary}}, policyTypes: [Egress]")

	for name, c := range map[string]struct {
		objects []string
		want    State
	}{
		"all are alike":                  {proxies, Passes},
		"a policy isolates the last pod": {append(proxies[:count:count], isolation), BlocksSome},
		"the last node lacks kube-proxy": {proxies[:count-1], Suspect},
	} {
		o := origin(t, append(replicas(count), c.objects...)...)

		path := follow(t, o, "shop/sts/db", "10.96.0.2:80")
		if path.Health != c.want.Health() {
			t.Errorf("%s: %s", name, path.Says)
		}
		if c.want != Passes {
			mustSay(t, path, "", "Affects 1 of 30 pods")
		}

		states := map[string]State{}
		for _, row := range o.Answer(t, Ways(All, "10.96.0.2:80", "shop")).Rows {
			states[row.(*Way).From] = row.(*Way).Worst.State
		}
		if got, listed := states["shop/statefulset/db"]; !listed || got != c.want {
			t.Errorf("%s: the list has %v, want %s", name, states, c.want)
		}
	}
}

func TestReachHasThePortsOfEveryPod(t *testing.T) {
	o := origin(t, append(replicas(3),
		networkPolicy("shop/replicas", "podSelector: {matchLabels: {app: db}}, ingress: [{ports: [{port: 9187}]}]"),
		networkPolicy("shop/primary", "podSelector: {matchLabels: {role: primary}}, ingress: [{ports: [{port: 5432}]}]"),
		networkPolicy("data/backup", "podSelector: {}, ingress: [{from: [{namespaceSelector: {}, podSelector: {matchLabels: {index: i1}}}]}]"))...)

	got := map[string]string{}
	for _, row := range o.Answer(t, Reach("shop/db", "")).Rows {
		peer := row.(*Peer)
		got[either(peer.Incoming, "from ", "to ")+peer.Who] = peer.Ports
	}
	for _, row := range o.Answer(t, Matrix("shop")).Rows {
		got["matrix "+row.(*Client).Who] = row.(*Client).To[0].Ports
	}

	for peer, want := range map[string]string{
		"from shop/web": "5432, 9187", "from outside the cluster": "5432, 9187", "to data/api-1": "all", "matrix web": "5432, 9187",
	} {
		if got[peer] != want {
			t.Errorf("%s: got %q, want %q", peer, got[peer], want)
		}
	}
}

func TestARouteIsHiddenFromOutsideTheSelection(t *testing.T) {
	of := kinds.Resource{GVR: watchers.GVR("networking.k8s.io", "v1", "ingresses"), Kind: "Ingress", Namespaced: true}
	spec := "spec: {ingressClassName: nginx, rules: [" + rule("shop.example.com", "Prefix", "/", "api") + "]}"

	o := origin(t, ingressClasses...).PutYAML(t,
		object("networking.k8s.io/v1", "Ingress", "shop/old creationTimestamp: '2020-01-01T00:00:00Z'", spec),
		object("networking.k8s.io/v1", "Ingress", "data/new creationTimestamp: '2021-01-01T00:00:00Z'", spec))

	for _, selection := range []string{"", "data"} {
		d := Diagnose(t.Context(), o.Hub(t), of, selection)[kinds.ObjectName{Group: of.GVR.Group, Kind: of.Kind, Namespace: "data", Name: "new"}]
		if len(d.Problems) != 1 || d.Problems[0].Cause != "hidden" {
			t.Errorf("in %q: %+v", selection, d)
		}
	}
}
