package actions

import (
	"strings"
	"testing"
	"time"

	"fathom/cluster"
)

// An etcd that belongs to a different cluster than the context's API server is not changed under that context's name,
// not even if the caller of the runner asks for it.
func TestOtherClustersEtcd(t *testing.T) {
	api, etcd := newFakeAPI(t), newFakeKeys(t, 1)
	api.set(kubeSystem, namespace("u-staging"))
	etcd.kv.set("/registry/namespaces/kube-system", namespace("u-production"), 0)
	etcd.kv.set("/app/k11", "v", 0)
	r := newRig(t, servers{api: api, etcd: etcd})
	target, del := keyTarget("/app/k11", etcd.kv.get("/app/k11")), r.action("keys.delete")

	if o := r.act("keys.delete", "", target); o.Status != Refused || !strings.Contains(o.Message, "is not prod's") || etcd.kv.get("/app/k11") == nil {
		t.Fatalf("without an override: %+v", o)
	}
	if which := r.Recognize(t.Context(), del).OfEtcd(time.Now()); !strings.Contains(which, "which is not prod's") {
		t.Errorf("the etcd is %s", which)
	}
	no := Elsewhere(del, r.Recognize(t.Context(), del))
	if no == nil || no.Override != "another cluster" {
		t.Fatalf("the refusal: %+v", no)
	}
	conf, err := r.Confirm(del, "", target)
	must(t, err)
	conf.Override(no.Override)
	if o := r.Run(t.Context(), conf, nil)[0]; o.Status != Done || etcd.kv.get("/app/k11") != nil {
		t.Fatalf("with the override: %+v", o)
	}
	text := r.journalText()
	wantContains(t, text, `"fathom/cluster-uid":"u-staging"`, `"fathom/etcd-uid":"u-production"`, `"fathom/same-cluster":"different"`, `"fathom/override":"another cluster"`)
	if strings.Contains(text, `"fathom/cluster":"prod"`) {
		t.Errorf("the journal names the context's cluster: %s", text)
	}
}

// A confirmed action is not sent to a different cluster that has taken the place of the first, neither to its API
// server nor to its etcd.
func TestClusterChangedSinceTheQuestion(t *testing.T) {
	api, etcd := newFakeAPI(t), newFakeKeys(t, 1)
	api.seed()
	api.set(kubeSystem, namespace("u-1"))
	etcd.kv.set("/registry/namespaces/kube-system", namespace("u-1"), 0)
	etcd.kv.set("/app/k", "v", 0)
	r := newRig(t, servers{api: api, etcd: etcd})
	confirm := func(id string, target Target) *Confirmation {
		t.Helper()
		a := r.action(id)
		shown := r.Recognize(t.Context(), a)
		conf, err := r.Confirm(a, "", target)
		must(t, err)
		conf.On(shown)
		return conf
	}
	pod, key := confirm("objects.delete", podTarget()), confirm("keys.delete", keyTarget("/app/k", etcd.kv.get("/app/k")))
	api.set(kubeSystem, namespace("u-2"))
	etcd.kv.set("/registry/namespaces/kube-system", namespace("u-2"), 0)
	r.cluster.Recognize(t.Context()) // the background has seen it first
	for _, conf := range []*Confirmation{pod, key} {
		if o := r.Run(t.Context(), conf, nil)[0]; o.Status != Conflict || !strings.Contains(o.Message, "nothing was sent") {
			t.Errorf("%s: %+v", conf.Action().ID, o)
		}
	}
	pod = confirm("objects.delete", podTarget())
	api.remove(kubeSystem)
	if o := r.Run(t.Context(), pod, nil)[0]; o.Status != Conflict || !strings.Contains(o.Message, "no longer tells which cluster it is") {
		t.Errorf("with no name for it: %+v", o)
	}
	if len(api.mutations()) != 0 || etcd.kv.get("/app/k") == nil {
		t.Error("something was sent")
	}
	if o := r.Run(t.Context(), confirm("objects.delete", podTarget()), nil)[0]; o.Status != Done {
		t.Errorf("confirmed anew: %+v", o)
	}
}

// A user who may not read kube-system can still make changes, and so can one who repairs etcd without an API server.
func TestNotRecognized(t *testing.T) {
	api, etcd := newFakeAPI(t), newFakeKeys(t, 1)
	api.seed()
	api.remove(kubeSystem)
	etcd.kv.set("/app/k", "v", 0)
	r := newRig(t, servers{api: api, etcd: etcd})
	if o := r.act("objects.delete", "", podTarget()); o.Status != Done {
		t.Errorf("not verified: %+v", o)
	}
	wantContains(t, r.Recognize(t.Context(), r.action("objects.delete")).Cluster(), "cluster prod, ID unknown")

	api.server.CloseClientConnections()
	api.server.Close()
	r = newRig(t, servers{api: api, etcd: etcd})
	target := keyTarget("/app/k", etcd.kv.get("/app/k"))
	if which := r.Recognize(t.Context(), r.action("keys.delete")); which.Verdict() != cluster.Unknown || strings.Contains(which.OfEtcd(time.Now()), "prod") {
		t.Errorf("verdict %s: %s, of a cluster that nobody has seen", which.Verdict(), which.OfEtcd(time.Now()))
	}
	if o := r.act("keys.delete", "", target); o.Status != Done {
		t.Errorf("with a dead API server: %+v", o)
	}
}

// If the API server does not say which cluster it is, the answer from before the question does not count: the address may
// lead to another cluster by now.
func TestNothingIsSentWithoutAnAnswer(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newRig(t, servers{api: api})
	a := r.action("objects.delete")
	shown := r.Recognize(t.Context(), a)
	conf, err := r.Confirm(a, "", podTarget())
	must(t, err)
	conf.On(shown)
	api.set(kubeSystem, "<html>502 Bad Gateway</html>")
	if o := r.Run(t.Context(), conf, nil)[0]; o.Status != Failed || !strings.HasPrefix(o.Message, "Nothing was sent: the API server did not say whether it is still the same cluster") {
		t.Errorf("%+v", o)
	}
	if all := api.mutations(); len(all) != 0 {
		t.Errorf("sent: %+v", all)
	}
}

// A user who may not read kube-system is protected by a namespace that they may read: what was confirmed for one cluster is
// not created in another, and neither is what was deleted in the first.
func TestAnotherNamespaceTellsTheCluster(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	api.remove(kubeSystem)
	const shop = "/api/v1/namespaces/shop"
	api.set(shop, namespace("u-shop"))
	r := newRig(t, servers{api: api})
	target := Target{Kind: "ConfigMap", Version: "v1", Resource: "configmaps", Namespace: "shop", Name: "c", UID: "u-c"}
	api.set(shop+"/configmaps/c", `{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"c","namespace":"shop","uid":"u-c"}}`)
	api.set(shop+"/configmaps", "{}")
	// confirm answers a question; meanwhile is what happens before.
	confirm := func(a Action, input string, target Target, meanwhile func()) Outcome {
		t.Helper()
		shown := r.Recognize(t.Context(), a, target)
		if why := Unbound(a, shown); why != "" {
			t.Errorf("the question says: %s", why)
		}
		conf, err := r.Confirm(a, input, target)
		must(t, err)
		conf.On(shown)
		meanwhile()
		return r.Run(t.Context(), conf, nil)[0]
	}
	if o := confirm(r.action("objects.delete"), "", target, func() {}); o.Status != Done {
		t.Fatalf("delete: %+v", o)
	}
	past, err := r.Past(t.Context(), 1)
	must(t, err)
	u, err := r.Undo(past[0])
	must(t, err)
	back, old, manifest, err := Back(u, nil)
	must(t, err)
	sent := len(api.mutations())

	switched := func() { api.set(shop, namespace("u-shop-of-another-cluster")) }
	fresh := target
	fresh.UID = ""
	for what, o := range map[string]Outcome{
		"create":                     confirm(CreateObject(), manifest, fresh, switched),
		"undo, asked in the new one": confirm(back, manifest, old, func() {}),
	} {
		if o.Status != Conflict || !strings.Contains(o.Message, "leads to another cluster than") {
			t.Errorf("%s: %+v", what, o)
		}
	}
	if all := api.mutations(); len(all) != sent {
		t.Errorf("sent: %+v", all[sent:])
	}
	api.set(shop, namespace("u-shop"))
	if o := confirm(back, manifest, old, func() {}); o.Status != Done {
		t.Errorf("undo in the same cluster: %+v", o)
	}
	api.remove(shop)
	if why := Unbound(back, r.Recognize(t.Context(), back, old)); why == "" {
		t.Error("the question does not say that nothing can be compared")
	}
}
