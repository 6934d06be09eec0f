package kube

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"fathom/actions"
	"fathom/internal/testutil/testactions"
)

// acceptCreate answers creations and updates. It refuses objects that are named "bad".
func acceptCreate(t *testing.T, f *testactions.API) {
	f.Mutate = func(w http.ResponseWriter, r *http.Request, body string) {
		o, err := manifest(body)
		testactions.Must(t, err)
		path := r.URL.Path
		if r.Method == http.MethodPost {
			path += "/" + o.GetName()
		}
		f.Mu.Lock()
		_, exists := f.Objects[path]
		f.Mu.Unlock()
		switch {
		case o.GetName() == "bad":
			testactions.Failure(w, http.StatusUnprocessableEntity, "Invalid", "it is invalid", "")
			return
		case exists && r.Method == http.MethodPost:
			testactions.Failure(w, http.StatusConflict, "AlreadyExists", "it exists", "")
			return
		}
		o.SetUID("new")
		text, _ := o.MarshalJSON()
		if r.URL.Query().Get("dryRun") == "" {
			f.Set(path, string(text))
		}
		w.Write(text)
	}
}

// saved takes a kind of the core group, a name, and the rest of the object from within its metadata.
func saved(t *testing.T, kind, name, rest string) Saved {
	o, err := manifest(`{"apiVersion":"v1","kind":"` + kind + `","metadata":{"uid":"old","name":"` + name + `"` + rest + `}`)
	testactions.Must(t, err)
	if kind != "PersistentVolume" {
		o.SetNamespace("shop")
	}
	return Saved{Object: o, Target: actions.Target{Kind: kind, Version: "v1", Resource: strings.ToLower(kind) + "s", Namespace: o.GetNamespace(), Name: name}}
}

// restores returns the question, lets others change something, and puts the objects back.
func restores(t *testing.T, api *testactions.API, meanwhile func(), all ...Saved) string {
	acceptCreate(t, api)
	r, p := newRig(t, testactions.Servers{API: api}), NewRestore("backup.db", all)
	about, err := r.Preview(t.Context(), p.Action(), p.Target("all", "all"), "")
	testactions.Must(t, err)
	meanwhile()
	if o := r.RunAll(p.Action(), "", p.Target("all", "all"))[0]; o.Status != actions.Done {
		t.Errorf("%+v", o)
	}
	return strings.Join(about.Lines, "\n")
}

func TestRestorePromisesOnlyDataThatIsThere(t *testing.T) {
	for _, c := range []struct {
		volume, policy, says string
		bound                bool
	}{
		{"pv", "Retain", "with its data", true},
		{"pv", "Delete", "its data is GONE if", true},
		{"bad", "Retain", "WITHOUT its data", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			api := testactions.NewAPI(t)
			testactions.WantContains(t, restores(t, api, func() {},
				saved(t, "PersistentVolumeClaim", "data", `},"spec":{"volumeName":"`+c.volume+`"}`),
				saved(t, "PersistentVolume", c.volume, `},"spec":{"persistentVolumeReclaimPolicy":"`+c.policy+`"}`)), c.says)
			if claim := api.Objects["/api/v1/namespaces/shop/persistentvolumeclaims/data"]; strings.Contains(claim, "volumeName") != c.bound {
				t.Errorf("%+v: the claim is %s", c, claim)
			}
		})
	}
}

func TestRestoreGivesOwnersOnlyToItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const configMaps, theirs = "/api/v1/namespaces/shop/configmaps/", `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"taken","uid":"theirs"}}`
		ownedBy := func(kind string) string {
			return `,"ownerReferences":[{"apiVersion":"v1","kind":"` + kind + `","name":"web","uid":"old"}]}`
		}
		api := testactions.NewAPI(t)
		question := restores(t, api, func() { api.Set(configMaps+"taken", theirs) }, saved(t, "Service", "web", "}"),
			saved(t, "ConfigMap", "ours", ownedBy("Service")), saved(t, "ConfigMap", "taken", ownedBy("Service")), saved(t, "ConfigMap", "alone", ownedBy("Pod")))
		testactions.WantContains(t, question, "alone no longer belongs to Pod web")
		testactions.WantContains(t, api.Objects[configMaps+"ours"], `"name":"web","uid":"new"`)
		if api.Objects[configMaps+"taken"] != theirs || strings.Contains(api.Objects[configMaps+"alone"], "owner") {
			t.Errorf("the cluster has %v", api.Objects)
		}
	})
}

func TestRestoreLeavesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := testactions.NewAPI(t)
		api.Set("/api/v1/namespaces/shop/persistentvolumeclaims/data", `{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"data"},"spec":{"volumeName":"empty"}}`)
		api.Set("/api/v1/namespaces/shop/secrets/release", `{"apiVersion":"v1","kind":"Secret","metadata":{"name":"release","labels":{"status":"superseded"}},"type":"helm.sh/release.v1"}`)
		testactions.WantContains(t, restores(t, api, func() {}, saved(t, "ConfigMap", "ui", "}"),
			saved(t, "PersistentVolumeClaim", "data", `},"spec":{"volumeName":"full"}`),
			saved(t, "PersistentVolumeClaim", "db-0-tmp", `,"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"db-0","controller":true}]}`),
			saved(t, "Secret", "ci", `,"annotations":{"kubernetes.io/service-account.name":"ci"}},"type":"kubernetes.io/service-account-token"`),
			saved(t, "Secret", "release", `,"labels":{"status":"deployed"}},"type":"helm.sh/release.v1"`),
			saved(t, "Workflow", "nightly", `},"status":{"finishedAt":"2026-03-01T12:00:00Z"}`)),
			"its data was on full", "make new ones: PersistentVolumeClaim shop/db-0-tmp", "its account ci is gone", "roll the release back", "not run again: Workflow")
		if sent := api.Mutations(); len(sent) != 1 {
			t.Errorf("sent: %+v", sent)
		}
	})
}
