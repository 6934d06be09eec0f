package kube

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/internal/config/settings"
	"fathom/internal/kube/manifests"
	"fathom/test/kit/testactions"
)

const webPath = "/apis/apps/v1/namespaces/shop/deployments/web"

// web is a Deployment of two containers with these images.
func web(app, proxy, more string) string {
	return `{"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"web","namespace":"shop","uid":"u-web","resourceVersion":"5"},
		"spec":{"replicas":2,"template":{"spec":{"containers":[{"name":"app","image":"` + app + `"` + more + `},{"name":"proxy","image":"` + proxy + `"}]}}}}`
}

func webTarget() actions.Target {
	return actions.Target{Kind: "Deployment", Group: "apps", Version: "v1", Resource: "deployments", Namespace: "shop", Name: "web", UID: "u-web"}
}

// What the question names is what is sent. Changes that others have made meanwhile stay, and if they are to the same
// field, nothing is sent.
func TestChangeIsWhatWasConfirmed(t *testing.T) { synctest.Test(t, testChangeIsWhatWasConfirmed) }
func testChangeIsWhatWasConfirmed(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	const input = "app=web:2"
	api.Set(webPath, web("web:1", "proxy:1", ""))
	testactions.WantContains(t, r.Previewed("workloads.image", input, webTarget()), "web:1 → 2", "2 pods will be replaced")

	api.Set(webPath, web("web:1", "proxy:7", ""))
	if o := r.Act("workloads.image", input, webTarget()); o.Status != actions.Done {
		t.Fatalf("outcome %+v", o)
	}
	testactions.WantContains(t, api.Objects[webPath], `"image":"web:2"`, `"image":"proxy:7"`)

	api.Set(webPath, web("web:1", "proxy:1", ""))
	r.Previewed("workloads.image", input, webTarget())
	api.Set(webPath, web("web:9", "proxy:1", ""))
	o := r.Act("workloads.image", input, webTarget())
	if o.Status != actions.Conflict || len(api.Mutations()) != 1 {
		t.Fatalf("outcome %+v after %d changes", o, len(api.Mutations()))
	}
	testactions.WantContains(t, o.Message, "Another client modified spec.template.spec.containers[app].image of Deployment shop/web")

	// The confirmation did not show a change of the second container, because it had the image that was typed.
	const both = "app=web:2 proxy=proxy:1"
	r.Previewed("workloads.image", both, webTarget())
	api.Set(webPath, web("web:9", "proxy:7", ""))
	if left, _ := actions.AskAgain(r.RunAll(r.Action("workloads.image"), both, webTarget())); len(left) != 1 || len(api.Mutations()) != 1 {
		t.Errorf("asks again about %v after %d changes", left, len(api.Mutations()))
	}
}

// If something else of the object changes between reading and writing, the API server refuses, and the change is made
// to the newer version. That applies to the dry run for the question, too.
func TestChangeOfBusyObject(t *testing.T) { synctest.Test(t, testChangeOfBusyObject) }
func testChangeOfBusyObject(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	api.Set(webPath, web("web:1", "proxy:1", ""))
	n := 0
	api.Mutate = func(w http.ResponseWriter, _ *http.Request, _ string) {
		if n++; n == 1 {
			testactions.Failure(w, http.StatusConflict, "Conflict", "the object has been modified", "")
			return
		}
		w.Write([]byte(web("web:2", "proxy:1", "")))
	}
	testactions.WantContains(t, r.Previewed("workloads.image", "app=web:2", webTarget()), "web:1 → 2")
	if n != 2 {
		t.Errorf("%d dry runs", n)
	}
	n = 0
	if o := r.Act("workloads.image", "app=web:2", webTarget()); o.Status != actions.Done || n != 2 {
		t.Errorf("outcome %+v after %d requests", o, n)
	}
}

// A controller writes the status many times in a row when a rollout advances.
func TestChangeOutlastsABurstOfStatusUpdates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := testactions.NewAPI(t)
		api.Seed()
		r := newRig(t, testactions.Servers{API: api})
		api.Set(webPath, web("web:1", "proxy:1", ""))

		burstEnd := time.Now().Add(300 * time.Millisecond)
		api.Mutate = func(w http.ResponseWriter, _ *http.Request, _ string) {
			if time.Now().Before(burstEnd) {
				testactions.Failure(w, http.StatusConflict, "Conflict", "the object has been modified", "")
				return
			}
			w.Write([]byte(web("web:2", "proxy:1", "")))
		}

		testactions.WantContains(t, r.Previewed("workloads.image", "app=web:2", webTarget()), "web:1 → 2")
	})
}

// undo takes back what an outcome has done, as :journal does.
func undo(r *testactions.Rig, o actions.Outcome) (actions.Outcome, error) {
	u, err := r.Kept(o)
	if err != nil {
		return actions.Outcome{}, err
	}
	a, target, input, err := Back(u, r.Secrets)
	if err != nil {
		return actions.Outcome{}, err
	}
	return r.RunAll(a, input, target)[0], nil
}

// Undoing what was created says whose changes go with it, and rules about undoing and about deleting apply.
func TestUndoOfCreation(t *testing.T) { synctest.Test(t, testUndoOfCreation) }
func testUndoOfCreation(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	u := &actions.Undo{Action: "objects.apply", Created: true, Target: actions.Target{Kind: "ConfigMap", Version: "v1", Resource: "configmaps", Namespace: "shop", Name: "ui", UID: "u-ui"}}
	api.Set("/api/v1/namespaces/shop/configmaps/ui", `{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"ui","namespace":"shop","uid":"u-ui","resourceVersion":"5","managedFields":[
		{"manager":"fathom","operation":"Apply","time":"2026-01-02T03:04:05Z"},{"manager":"kubectl-edit","operation":"Update","time":"2026-01-02T03:05:05Z"}]}}`)
	a, target, input, err := Back(u, nil)
	testactions.Must(t, err)
	about, err := r.Preview(t.Context(), a, target, input)
	testactions.Must(t, err)
	testactions.WantContains(t, strings.Join(testactions.Lines(about), "\n"), "will be deleted", "Later changes by kubectl-edit")
	if !about.Destroys {
		t.Error("y is enough")
	}
	for _, does := range []string{"undo", "delete"} {
		r.Restrict(actions.Restrictions{Rules: []settings.Rule{{For: []settings.Text{{Value: does}}, Deny: true, Because: settings.Text{Value: "no"}}}})
		if r.Forbidden(a, target) == "" {
			t.Errorf("a rule for %s does not apply", does)
		}
	}
}

func TestUndo(t *testing.T) { synctest.Test(t, testUndo) }
func testUndo(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	api.Set(webPath, web("web:1", "proxy:1", ""))
	o := r.Act("workloads.image", "app=web:2", webTarget())
	back, err := undo(r, o)
	testactions.Must(t, err)
	if back.Status != actions.Done {
		t.Errorf("outcome %+v", back)
	}
	testactions.WantContains(t, api.Objects[webPath], `"image":"web:1"`)
	if _, err = undo(r, o); err == nil || !strings.Contains(err.Error(), "already undone") {
		t.Errorf("a second time: %v", err)
	}
	if back, err = undo(r, back); err != nil || back.Status != actions.Done {
		t.Errorf("the undo is undone: %+v, %v", back, err)
	}
	if back, err = undo(r, o); err != nil || back.Status != actions.Done {
		t.Errorf("and it is undone again: %+v, %v", back, err)
	}
	if o = r.Act("workloads.restart", "", webTarget()); o.Status != actions.Done {
		t.Fatalf("outcome %+v", o)
	}
	if _, err = undo(r, o); err == nil || !strings.Contains(err.Error(), "cannot be undone") {
		t.Errorf("a restart can be undone: %v", err)
	}
}

// What was deleted can be created again, unless it held secrets, which are not kept.
func TestUndelete(t *testing.T) { synctest.Test(t, testUndelete) }
func testUndelete(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	api.Set(webPath, web("web:1", "proxy:1", ""))
	api.Set(strings.TrimSuffix(webPath, "/web"), "{}")
	back, err := undo(r, r.Act("objects.delete", "", webTarget()))
	testactions.Must(t, err)
	all := api.Mutations()
	if last := all[len(all)-1]; back.Status != actions.Done || last.Method != http.MethodPost || last.Path != strings.TrimSuffix(webPath, "/web") || strings.Contains(last.Body, "u-web") {
		t.Errorf("outcome %+v after %+v", back, last)
	}

	const secret = "h7Gq2LpX9vTz4Wkd"
	api.Set(webPath, web("web:1", "proxy:1", `,"env":[{"name":"DB_PASSWORD","value":"`+secret+`"}]`))
	o := r.Act("objects.delete", "", webTarget())
	kept, err := r.Journal.Kept(o.AuditID)
	testactions.Must(t, err)
	if strings.Contains(string(kept), secret) {
		t.Errorf("the secret is kept: %s", kept)
	}
	var refused *actions.Refusal
	if _, err := undo(r, o); !errors.As(err, &refused) || !strings.Contains(refused.Reason, "env[DB_PASSWORD].value") {
		t.Errorf("created without its password: %v", err)
	}
	r.Secrets = map[string]string{"spec.template.spec.containers[app].env[DB_PASSWORD].value": secret}
	if back, err := undo(r, o); err != nil || back.Status != actions.Done || !strings.Contains(api.Mutations()[len(api.Mutations())-1].Body, secret) {
		t.Errorf("with its password: %+v, %v", back, err)
	}
	if strings.Contains(r.JournalText(), secret) {
		t.Error("the password is in the journal")
	}
}

// A row of a revision knows a whole pod template. Only the fields that change are kept, and no secrets.
func TestUndoKeepsNoSecrets(t *testing.T) { synctest.Test(t, testUndoKeepsNoSecrets) }
func testUndoKeepsNoSecrets(t *testing.T) {
	const old, secret = "h7Gq2LpX9vTz4Wkd", "Qz8mB3nR6yKc1Jfs"
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	api.Set(webPath, web("web:1", "proxy:1", `,"env":[{"name":"DB_PASSWORD","value":"`+old+`"}]`))
	target := webTarget()
	target.Detail = map[string]string{DetailRevision: "3", DetailTemplate: `{"spec":{"containers":[
		{"name":"app","image":"web:0","env":[{"name":"DB_PASSWORD","value":"` + secret + `"}]},{"name":"proxy","image":"proxy:1"}]}}`}
	o := r.Act("workloads.rollback", "", target)
	if o.Status != actions.Done || !strings.Contains(api.Objects[webPath], secret) {
		t.Fatalf("outcome %+v, object %s", o, api.Objects[webPath])
	}
	kept, err := r.Journal.Kept(o.AuditID)
	testactions.Must(t, err)
	if strings.Contains(string(kept), secret) || strings.Contains(string(kept), old) {
		t.Errorf("a password is kept: %s", kept)
	}
	back, err := undo(r, o) // what can come back does
	testactions.Must(t, err)
	testactions.WantContains(t, api.Objects[webPath], `"image":"web:1"`, secret)
	if back.Status != actions.Done {
		t.Errorf("outcome %+v", back)
	}

	r.Secrets = map[string]string{"spec.template.spec.containers[app].env[DB_PASSWORD].value": old}
	stored := api.Objects[webPath]
	api.Set(webPath, strings.Replace(stored, secret, "somebody-elses-longer-password-9", 1))
	if back, err = undo(r, o); err != nil || back.Status != actions.Conflict {
		t.Errorf("after somebody else has changed it: %+v, %v", back, err)
	}
	api.Set(webPath, stored)
	back, err = undo(r, o)
	testactions.Must(t, err)
	if back.Status != actions.Done || !strings.Contains(api.Objects[webPath], old) || strings.Contains(r.JournalText(), old) {
		t.Errorf("with the old password: %+v", back)
	}
}

// The data of a Secret is written in clear text, and stored in base64.
func TestUndeleteSecret(t *testing.T) { synctest.Test(t, testUndeleteSecret) }
func testUndeleteSecret(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	target := actions.Target{Kind: "Secret", Version: "v1", Resource: "secrets", Namespace: "shop", Name: "db", UID: "u-db"}
	api.Set("/api/v1/namespaces/shop/secrets", "{}")
	api.Set("/api/v1/namespaces/shop/secrets/db", `{"kind":"Secret","apiVersion":"v1","metadata":{"name":"db","namespace":"shop","uid":"u-db"},"data":{"tls.key":"aHVzaC1odXNo"}}`)
	testactions.WantContains(t, r.Previewed("objects.delete", "", target), "Undo cannot restore these secret values, which fathom does not store: data.tls.key.")
	o := r.Act("objects.delete", "", target)
	r.Secrets = map[string]string{"data.tls.key": "hush-hush"}
	back, err := undo(r, o)
	testactions.Must(t, err)
	all := api.Mutations()
	if last := all[len(all)-1]; back.Status != actions.Done || !strings.Contains(last.Body, `"tls.key":"aHVzaC1odXNo"`) {
		t.Errorf("%+v after %+v", back, last)
	}
}

// The journal shows what is under way, and which later change of the same field has to be undone first.
func TestPastIsComplete(t *testing.T) { synctest.Test(t, testPastIsComplete) }
func testPastIsComplete(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	api.Set(webPath, web("web:1", "proxy:1", ""))
	r.Act("workloads.image", "app=web:2", webTarget())
	r.Act("workloads.image", "app=web:3", webTarget())
	all, err := r.Past(t.Context(), 10)
	testactions.Must(t, err)
	for i, want := range map[int]string{0: "", 1: "app=web:3"} {
		u, err := r.Undo(all[i])
		testactions.Must(t, err)
		again, err := r.Again(t.Context(), all[i], u)
		testactions.Must(t, err)
		if got := again; (got == nil) != (want == "") || got != nil && got.Input != want {
			t.Errorf("after %s came %+v, want %q", all[i].Input, got, want)
		}
	}
	r.RunUnasked(t.Context(), setImage(), webTarget(), nil, func(ctx context.Context, _ actions.Request) actions.Outcome {
		all, err = r.Past(ctx, 10)
		return actions.Outcome{Status: actions.Done}
	})
	testactions.Must(t, err)
	if len(all) != 3 || all[0].Status != actions.UnderWay {
		t.Errorf("while it runs: %+v", all)
	}
	all, err = r.Past(t.Context(), 10)
	testactions.Must(t, err)
	if len(all) != 3 || all[0].Status != actions.Done.String() {
		t.Errorf("afterwards: %+v", all)
	}
}

// The journal is one for all clusters. A change is only taken back where it was made.
func TestUndoInAnotherCluster(t *testing.T) { synctest.Test(t, testUndoInAnotherCluster) }
func testUndoInAnotherCluster(t *testing.T) {
	api := testactions.NewAPI(t)
	api.Seed()
	r := newRig(t, testactions.Servers{API: api})
	api.Set(webPath, web("web:1", "proxy:1", ""))
	if o := r.Act("workloads.image", "app=web:2", webTarget()); o.Status != actions.Done {
		t.Fatalf("outcome %+v", o)
	}
	all, err := r.Past(t.Context(), 10)
	testactions.Must(t, err)
	if len(all) != 1 || !all[0].Undoable || all[0].Action != "Set image" || all[0].Input != "app=web:2" {
		t.Fatalf("past %+v", all)
	}
	if _, err := r.Undo(all[0]); err != nil {
		t.Errorf("in the same cluster: %v", err)
	}
	for _, uid := range []string{"u-other", ""} {
		elsewhere := all[0]
		elsewhere.UID, elsewhere.Cluster = uid, "admin@other"
		var refused *actions.Refusal
		if _, err := r.Undo(elsewhere); !errors.As(err, &refused) || !strings.Contains(refused.Reason, "admin@other") {
			t.Errorf("what was done in cluster %q: %v", uid, err)
		}
	}
	api.Server.CloseClientConnections()
	api.Server.Close()
	if _, err := newRig(t, testactions.Servers{API: api}).Undo(all[0]); err == nil || !strings.Contains(err.Error(), "is not responding") {
		t.Errorf("while the API server is down: %v", err)
	}
}

// What the API server and the controllers generate is not sent again.
func TestStrip(t *testing.T) {
	for name, o := range map[string]string{
		"Service":               `{"apiVersion":"v1","kind":"Service","metadata":{"uid":"generated"},"spec":{"type":"ClusterIP","clusterIP":"generated","clusterIPs":["generated"]}}`,
		"Pod":                   `{"apiVersion":"v1","kind":"Pod","metadata":{"resourceVersion":"generated"},"spec":{"nodeName":"generated","type":"ClusterIP"},"status":{"phase":"generated"}}`,
		"PersistentVolumeClaim": `{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"annotations":{"pv.kubernetes.io/bind-completed":"generated"}},"spec":{"volumeName":"generated","type":"ClusterIP"}}`,
		"Job": `{"apiVersion":"batch/v1","kind":"Job","metadata":{"labels":{"controller-uid":"generated"}},"spec":{"type":"ClusterIP","selector":{"matchLabels":{"x":"generated"}},
			"template":{"metadata":{"labels":{"batch.kubernetes.io/controller-uid":"generated"}}}}}`,
	} {
		u := &unstructured.Unstructured{}
		testactions.Must(t, u.UnmarshalJSON([]byte(o)))
		manifests.Strip(u)
		raw, err := u.MarshalJSON()
		testactions.Must(t, err)
		if strings.Contains(string(raw), "generated") || !strings.Contains(string(raw), `"type":"ClusterIP"`) {
			t.Errorf("%s: %s", name, raw)
		}
	}
}
