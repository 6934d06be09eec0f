package actions

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// The API server receives exactly these requests: method, path, and body with its preconditions.
func TestRequests(t *testing.T) {
	for _, tc := range []struct {
		name, id, input string
		target          Target
		want            sent
	}{
		{"delete a pod", "objects.delete", "", podTarget(), sent{Method: "DELETE", Path: podPath, ContentType: "application/json",
			Body: `{"apiVersion":"v1","kind":"DeleteOptions","preconditions":{"uid":"u-pod"},"propagationPolicy":"Background"}`}},
		{"delete a pod, with more time", "objects.delete", "grace=60", podTarget(), sent{Method: "DELETE", Path: podPath, ContentType: "application/json",
			Body: `{"apiVersion":"v1","gracePeriodSeconds":60,"kind":"DeleteOptions","preconditions":{"uid":"u-pod"},"propagationPolicy":"Background"}`}},
		{"kill a pod", "pods.kill", "", podTarget(), sent{Method: "DELETE", Path: podPath, ContentType: "application/json",
			Body: `{"apiVersion":"v1","gracePeriodSeconds":0,"kind":"DeleteOptions","preconditions":{"uid":"u-pod"},"propagationPolicy":"Background"}`}},
		{"delete a deployment without its pods", "objects.delete", "orphan", workloadTarget("Deployment"), sent{Method: "DELETE", Path: deploymentPath,
			ContentType: "application/json",
			Body:        `{"apiVersion":"v1","kind":"DeleteOptions","preconditions":{"uid":"u-Deployment"},"propagationPolicy":"Orphan"}`}},
		{"scale a deployment", "workloads.scale", "5", workloadTarget("Deployment"), sent{Method: "PATCH", Path: scalePath,
			ContentType: "application/merge-patch+json",
			Body:        `{"metadata":{"resourceVersion":"41","uid":"u-Deployment"},"spec":{"replicas":5}}`}},
		{"scale a stateful set to nothing", "workloads.scale", "0", workloadTarget("StatefulSet"), sent{Method: "PATCH",
			Path: "/apis/apps/v1/namespaces/shop/statefulsets/cart/scale", ContentType: "application/merge-patch+json",
			Body: `{"metadata":{"resourceVersion":"41","uid":"u-StatefulSet"},"spec":{"replicas":0}}`}},
		{"scale a replica set", "workloads.scale", "100000", workloadTarget("ReplicaSet"), sent{Method: "PATCH",
			Path: "/apis/apps/v1/namespaces/shop/replicasets/cart/scale", ContentType: "application/merge-patch+json",
			Body: `{"metadata":{"resourceVersion":"41","uid":"u-ReplicaSet"},"spec":{"replicas":100000}}`}},
		{"restart a deployment", "workloads.restart", "", workloadTarget("Deployment"), sent{Method: "PATCH", Path: deploymentPath,
			ContentType: "application/merge-patch+json",
			Body: `{"metadata":{"resourceVersion":"41","uid":"u-Deployment"},"spec":{"template":{"metadata":{"annotations":` +
				`{"kubectl.kubernetes.io/restartedAt":"TIME"}}}}}`}},
		{"restart a daemon set", "workloads.restart", "", workloadTarget("DaemonSet"), sent{Method: "PATCH",
			Path: "/apis/apps/v1/namespaces/shop/daemonsets/cart", ContentType: "application/merge-patch+json",
			Body: `{"metadata":{"resourceVersion":"41","uid":"u-DaemonSet"},"spec":{"template":{"metadata":{"annotations":` +
				`{"kubectl.kubernetes.io/restartedAt":"TIME"}}}}}`}},
		{"cordon", "nodes.cordon", "", nodeTarget(), sent{Method: "PATCH", Path: nodePath,
			ContentType: "application/merge-patch+json", Body: `{"metadata":{"resourceVersion":"9","uid":"u-node"},"spec":{"unschedulable":true}}`}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			api := newFakeAPI(t)
			api.seed()
			r := newKubeRig(t, servers{api: api})
			o := r.act(tc.id, tc.input, tc.target)
			if o.Status != Done {
				t.Fatalf("outcome %s: %s", o.Status, o.Message)
			}
			got := api.mutations()
			if len(got) != 1 {
				t.Fatalf("%d mutating requests: %+v", len(got), got)
			}
			if got[0].AuditID == "" || got[0].AuditID != o.AuditID {
				t.Errorf("Audit-ID sent %q, in the outcome %q", got[0].AuditID, o.AuditID)
			}
			if !strings.Contains(got[0].Query, "timeout=15s") {
				t.Errorf("query %q: the server is not told our deadline", got[0].Query)
			}
			got[0].AuditID, got[0].Query = "", ""
			if i := strings.Index(got[0].Body, "restartedAt"); i >= 0 {
				at := i + len(`restartedAt":"`)
				end := at + strings.IndexByte(got[0].Body[at:], '"')
				got[0].Body = got[0].Body[:at] + "TIME" + got[0].Body[end:]
			}
			if got[0] != tc.want {
				t.Errorf("sent\n%+v\nwant\n%+v", got[0], tc.want)
			}
			rep := r.journalled()
			if rep.Records != 2 || len(rep.Open) != 0 {
				t.Errorf("journal %+v, want an intent and an outcome", rep)
			}
			wantContains(t, r.journalText(), `"auditID":"`+o.AuditID+`"`, `"status":"Success"`, `"uid":"`+tc.target.UID+`"`,
				`"fathom/cluster":"prod"`, `"fathom/context":"admin@prod"`, `"fathom/action":"`+tc.id+`"`)
		})
	}
}

func TestUncordonSendsNull(t *testing.T) {
	api := newFakeAPI(t)
	api.set(nodePath, `{"kind":"Node","apiVersion":"v1","metadata":{"name":"node-1","uid":"u-node","resourceVersion":"9"},"spec":{"unschedulable":true}}`)
	r := newKubeRig(t, servers{api: api})
	if o := r.act("nodes.uncordon", "", nodeTarget()); o.Status != Done {
		t.Fatalf("outcome %+v", o)
	}
	if got := api.mutations(); len(got) != 1 || got[0].Body != `{"metadata":{"resourceVersion":"9","uid":"u-node"},"spec":{"unschedulable":null}}` {
		t.Fatalf("sent %+v", got)
	}
	api.set(nodePath, `{"kind":"Node","apiVersion":"v1","metadata":{"name":"node-1","uid":"u-node","resourceVersion":"9"},"spec":{"unschedulable":true}}`)
	if o := r.act("nodes.cordon", "", nodeTarget()); o.Status != Done || !strings.Contains(o.Message, "nothing was sent") {
		t.Fatalf("cordoning a cordoned node: %+v", o)
	}
	if n := len(api.mutations()); n != 1 {
		t.Fatalf("a no-op sent something: %d requests", n)
	}
}

func TestPreviews(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newKubeRig(t, servers{api: api})
	for _, tc := range []struct {
		id, input string
		target    Target
		want      []string
	}{
		{"objects.delete", "", podTarget(), []string{"Pod shop/cart-0 will be deleted",
			"StatefulSet cart will create it again under the same name", "30 s", "cart-pdb allows 0 disruptions"}},
		{"objects.delete", "", workloadTarget("Deployment"), []string{"All its pods (3) will be deleted with it"}},
		{"workloads.scale", "5", workloadTarget("Deployment"), []string{"Deployment shop/cart will change: replicas 3 → 5", "2 pods will be created", "cart-hpa"}},
		{"workloads.scale", "2", workloadTarget("StatefulSet"), []string{"3 → 2", "1 pod will be deleted"}},
		{"workloads.scale", "0", workloadTarget("ReplicaSet"), []string{"All its pods (3) will be deleted"}},
		{"workloads.restart", "", workloadTarget("Deployment"), []string{"3 pods will be replaced"}},
		{"workloads.restart", "", workloadTarget("DaemonSet"), []string{"4 pods will be replaced"}},
		{"nodes.cordon", "", nodeTarget(), []string{"Node node-1 will be cordoned", "2 pods run on it and stay"}},
	} {
		wantContains(t, r.preview(tc.id, tc.input, tc.target), tc.want...)
	}
	for id, target := range map[string]Target{"workloads.scale": workloadTarget("Deployment"), "nodes.uncordon": nodeTarget()} {
		var refused *Refusal
		if _, err := r.Preview(t.Context(), r.action(id), target, "3"); !errors.As(err, &refused) || !strings.Contains(refused.Reason, "already: nothing will be sent") {
			t.Errorf("%s, which would change nothing: %v", id, err)
		}
	}
	if strings.Contains(r.preview("objects.delete", "", podTarget()), "other-pdb") {
		t.Error("a PodDisruptionBudget of other pods is named")
	}
	if m := api.mutations(); len(m) != 0 {
		t.Fatalf("a preview sent %+v", m)
	}
}

// An object that was replaced under the same name, or changed since the dialog opened, is not changed.
func TestReplacedObjects(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newKubeRig(t, servers{api: api})
	for _, tc := range []struct {
		id, input string
		target    Target
	}{
		{"workloads.scale", "5", workloadTarget("Deployment")},
		{"workloads.restart", "", workloadTarget("Deployment")},
		{"nodes.cordon", "", nodeTarget()},
	} {
		tc.target.UID = "an-older-one"
		if o := r.act(tc.id, tc.input, tc.target); o.Status != Conflict {
			t.Errorf("%s: %+v, want a conflict", tc.id, o)
		}
		var conflict *ConflictError
		if _, err := r.Preview(t.Context(), r.action(tc.id), tc.target, tc.input); !errors.As(err, &conflict) {
			t.Errorf("preview of %s: %v, want a conflict", tc.id, err)
		}
	}
	stale := workloadTarget("Deployment")
	stale.Detail = map[string]string{"replicas": "7"}
	if o := r.act("workloads.scale", "5", stale); o.Status != Conflict || !strings.Contains(o.Message, "to 3 replicas (it had 7)") {
		t.Errorf("scaled by somebody else: %+v", o)
	}
	if m := api.mutations(); len(m) != 0 {
		t.Fatalf("sent %+v", m)
	}
}

func TestPausedDeploymentIsRefused(t *testing.T) {
	api := newFakeAPI(t)
	api.set(deploymentPath, `{"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"cart","uid":"u-Deployment"},"spec":{"paused":true}}`)
	r := newKubeRig(t, servers{api: api})
	if o := r.act("workloads.restart", "", workloadTarget("Deployment")); o.Status != Refused {
		t.Fatalf("outcome %+v", o)
	}
	if m := api.mutations(); len(m) != 0 {
		t.Fatalf("sent %+v", m)
	}
}

// Every answer of the API server leads to the right outcome, and no request is repeated.
func TestAnswers(t *testing.T) {
	for _, tc := range []struct {
		name           string
		code           int
		reason, field  string
		message        string
		want           Status
		wantInMessages string
	}{
		{"conflict", 409, "Conflict", "", "the UID in the precondition does not match", Conflict, "confirm again"},
		{"precondition failed", 412, "", "", "no", Conflict, "confirm again"},
		{"another UID", 422, "Invalid", "metadata.uid", "field is immutable", Conflict, "replaced"},
		{"invalid", 422, "Invalid", "spec.replicas", "too much", Failed, "too much"},
		{"forbidden", 403, "Forbidden", "", "cannot delete", Denied, "does not allow"},
		{"unauthorized", 401, "Unauthorized", "", "token expired", Denied, "credentials"},
		{"gone", 404, "NotFound", "", "not found", Conflict, "Already deleted."},
		{"too many requests", 429, "TooManyRequests", "", "later", Failed, "later"},
		{"a webhook that is away", 500, "InternalError", "", "failed calling webhook", Failed, "webhook"},
		{"gateway timeout", 504, "Timeout", "", "the server was slow", Unknown, "not marked for deletion"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			api := newFakeAPI(t)
			api.seed()
			api.mutate = func(w http.ResponseWriter, _ *http.Request, _ string) {
				w.Header().Set("Retry-After", "0")
				failure(w, tc.code, tc.reason, tc.message, tc.field)
			}
			r := newKubeRig(t, servers{api: api})
			if tc.want == Unknown { // it takes all of the time, and must have read once in it
				r.VerifyFor = time.Second
			}
			o := r.act("objects.delete", "", podTarget())
			if o.Status != tc.want {
				t.Fatalf("outcome %s (%s), want %s", o.Status, o.Message, tc.want)
			}
			wantContains(t, o.Message, tc.wantInMessages)
			if n := len(api.mutations()); n != 1 {
				t.Errorf("%d mutating requests, want 1: nothing is repeated", n)
			}
			wantContains(t, r.journalText(), `"fathom/outcome":"`+tc.want.String()+`"`)
		})
	}
}

// lose closes the connection after the request has arrived and taken effect.
func lose(t *testing.T, effect func()) func(http.ResponseWriter, *http.Request, string) {
	return func(w http.ResponseWriter, _ *http.Request, _ string) {
		effect()
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		conn.Close()
	}
}

// After a lost answer, the object is read again, and nothing is sent twice.
func TestLostAnswers(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newKubeRig(t, servers{api: api})
	for _, tc := range []struct {
		name, id, input string
		target          Target
		effect          func()
		want            Status
		text            string
	}{
		{"deleted", "objects.delete", "", podTarget(), func() { api.remove(podPath) }, Done, "is gone"},
		{"replaced", "objects.delete", "", podTarget(), func() {
			api.set(podPath, `{"kind":"Pod","apiVersion":"v1","metadata":{"name":"cart-0","namespace":"shop","uid":"u-new"}}`)
		}, Done, "another one of the same name"},
		{"not deleted", "objects.delete", "", podTarget(), func() {}, Unknown, "may still take effect"},
		{"scaled", "workloads.scale", "5", workloadTarget("Deployment"), func() {
			api.set(scalePath, `{"kind":"Scale","apiVersion":"autoscaling/v1","metadata":{"name":"cart","uid":"u-Deployment"},"spec":{"replicas":5}}`)
		}, Done, "at 5 replicas"},
		{"not scaled", "workloads.scale", "5", workloadTarget("Deployment"), func() {}, Unknown, "was not changed by this"},
		{"not restarted", "workloads.restart", "", workloadTarget("Deployment"), func() {}, Unknown, "was not changed by this"},
		{"cordoned", "nodes.cordon", "", nodeTarget(), func() {
			api.set(nodePath, `{"kind":"Node","apiVersion":"v1","metadata":{"name":"node-1","uid":"u-node"},"spec":{"unschedulable":true}}`)
		}, Done, "is cordoned"},
		{"node gone", "nodes.cordon", "", nodeTarget(), func() { api.remove(nodePath) }, Failed, "is gone"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			api.seed()
			before := len(api.mutations())
			api.mu.Lock()
			api.mutate = lose(t, tc.effect)
			api.mu.Unlock()
			r.VerifyFor = 20 * time.Second // it ends with the first clear finding
			if tc.want == Unknown {
				r.VerifyFor = time.Second // and without one it takes all of it
			}
			o := r.act(tc.id, tc.input, tc.target)
			if o.Status != tc.want {
				t.Fatalf("outcome %s: %s; want %s", o.Status, o.Message, tc.want)
			}
			wantContains(t, o.Message, "The API server stopped answering; fathom did not retry", tc.text)
			if n := len(api.mutations()) - before; n != 1 {
				t.Errorf("%d mutating requests, want 1", n)
			}
		})
	}
}

// If the deadline passes while the server is busy, Verify reads with its own deadline.
func TestDeadline(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	api.mutate = func(_ http.ResponseWriter, r *http.Request, _ string) {
		api.remove(podPath)
		<-r.Context().Done()
	}
	r := newKubeRig(t, servers{api: api})
	a := r.action("objects.delete")
	a.Timeout = 500 * time.Millisecond // in which a busy machine brings the request to the server
	o := r.runAll(a, "", podTarget())[0]
	if o.Status != Done || strings.Contains(o.Message, "deadline exceeded") || !strings.Contains(r.journalText(), "deadline exceeded") || !strings.Contains(o.Message, "is gone") {
		t.Fatalf("outcome %+v", o)
	}
}

// If the server stops responding completely, the outcome is unknown.
func TestNothingToReadAgain(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	api.mutate = func(_ http.ResponseWriter, r *http.Request, _ string) {
		api.mu.Lock()
		api.hang = true
		api.mu.Unlock()
		<-r.Context().Done()
	}
	r := newKubeRig(t, servers{api: api})
	a := r.action("objects.delete")
	a.Timeout = 500 * time.Millisecond // in which a busy machine brings the request to the server
	outs := r.runAll(a, "", podTarget(), podTarget())
	if outs[0].Status != Unknown || !strings.Contains(outs[0].Message, "The API server stopped answering. The pod may or may not be deleted; fathom did not retry.") {
		t.Fatalf("outcome %+v", outs[0])
	}
	if outs[1].Status != Refused || len(api.mutations()) != 1 {
		t.Fatalf("after an unknown outcome the next target was touched: %+v", outs[1])
	}
}

// If a request was never sent, the outcome is failed rather than unknown.
func TestNeverSent(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newKubeRig(t, servers{api: api})
	api.server.CloseClientConnections()
	api.server.Close()
	for _, o := range []Outcome{r.act("objects.delete", "", podTarget()), r.act("nodes.cordon", "", nodeTarget())} {
		if o.Status != Failed || !strings.Contains(o.Message, "refused") {
			t.Errorf("outcome %+v", o)
		}
	}
}

// If the user quits during a request, its outcome is still determined and journalled, and the remaining targets are not
// touched.
func TestQuitDuringRequest(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	api.mutate = func(w http.ResponseWriter, r *http.Request, _ string) {
		api.remove(podPath)
		cancel()
		<-r.Context().Done()
		io.WriteString(w, "{}")
	}
	r := newKubeRig(t, servers{api: api})
	c, err := r.Confirm(r.action("objects.delete"), "", podTarget(), podTarget())
	must(t, err)
	var seen int
	outs := r.Run(ctx, c, func(Outcome) { seen++ })
	if outs[0].Status != Done || outs[1].Status != Failed || seen != 2 {
		t.Fatalf("outcomes %+v", outs)
	}
	if rep := r.journalled(); rep.Records != 2 || len(rep.Open) != 0 {
		t.Fatalf("journal %+v", rep)
	}
}
