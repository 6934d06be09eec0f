package kube

import (
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"fathom/internal/run"
	"fathom/internal/testutil/testorigin"
	"fathom/internal/testutil/testviews"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
)

// walker goes through the views of a small shop as a user does.
type walker struct {
	*testing.T
	cat  *views.Catalog
	pane pane.Pane
}

func putYAML[T any, P interface {
	*T
	runtime.Object
}](t *testing.T, o *testorigin.Origin, of watchers.Resource, texts ...string) {
	t.Helper()
	var all []runtime.Object
	for _, text := range texts {
		obj := P(new(T))
		if err := yaml.UnmarshalStrict([]byte(text), obj); err != nil {
			t.Fatal(err)
		}
		all = append(all, obj)
	}
	o.Put(of, all...)
}

func newWalker(t *testing.T) *walker {
	o, typed := testorigin.New(), watchers.ResourceOf
	for _, k := range Typed() {
		o.Put(k.Resource)
	}
	putYAML[appsv1.Deployment](t, o, typed(watchers.Deployments()), `{metadata: {name: web, namespace: shop, uid: d}, spec: {selector: {matchLabels: {app: web}}},
		status: {conditions: [{type: Progressing, status: "False", message: it has timed out}]}}`)
	putYAML[appsv1.ReplicaSet](t, o, typed(watchers.ReplicaSets()),
		`{metadata: {name: web-1, namespace: shop, uid: r, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: d, controller: true}]}}`)
	const ofWeb = "namespace: shop, labels: {app: web}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: r, controller: true}]"
	putYAML[corev1.Pod](t, o, typed(watchers.Pods()), "{metadata: {name: first, uid: a, "+ofWeb+"}, status: {phase: Succeeded}}", "{metadata: {name: second, uid: b, "+ofWeb+"}, status: {phase: Succeeded}}")
	putYAML[corev1.Service](t, o, typed(watchers.Services()), "{metadata: {name: web, namespace: shop, uid: s}, spec: {selector: {app: web}}}", "{metadata: {name: manual, namespace: shop, uid: m}}")
	putYAML[discoveryv1.EndpointSlice](t, o, typed(watchers.EndpointSlices()),
		`{metadata: {name: web-x, namespace: shop, uid: x, labels: {kubernetes.io/service-name: web}}, ports: [{port: 8080}],
		endpoints: [{addresses: [10.0.0.1], targetRef: {kind: Pod, name: first}}, {addresses: [10.0.0.2], conditions: {ready: false}}]}`,
		`{metadata: {name: manual-y, namespace: shop, uid: z, labels: {kubernetes.io/service-name: manual}}, endpoints: [{addresses: [10.0.0.3], targetRef: {kind: Pod, name: second}}]}`)
	putYAML[corev1.PersistentVolumeClaim](t, o, watchers.Resource{GVR: gvr("", "v1", "persistentvolumeclaims"), Kind: "PersistentVolumeClaim", Namespaced: true},
		"{metadata: {name: data, namespace: shop, uid: c}, spec: {volumeName: disk}}")
	putYAML[corev1.PersistentVolume](t, o, watchers.Resource{GVR: gvr("", "v1", "persistentvolumes"), Kind: "PersistentVolume"},
		"{metadata: {name: disk, uid: v}, spec: {storageClassName: fast}}", "{metadata: {name: other, uid: o}}")
	o.Put(watchers.Resource{GVR: gvr("storage.k8s.io", "v1", "storageclasses"), Kind: "StorageClass"})
	w := &walker{T: t, cat: views.NewCatalog(originEnv(t, o), Views(), "shop")}
	if err := w.cat.WaitForResources(t.Context()); err != nil {
		t.Fatal(err)
	}
	return w
}

// open opens a view, and waits until it shows all of some texts. One that begins with ! must not be there.
func (w *walker) open(to pane.Ref, texts ...string) {
	w.Helper()
	p, err := w.cat.Pane(to)
	if err != nil {
		w.Fatal(err)
	}
	p.Open()
	w.Cleanup(p.Close)
	w.pane = p
	ctx, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	for _, text := range texts {
		for text, not := strings.CutPrefix(text, "!"); ; {
			if p.Sync(); strings.Contains(testviews.Frame(p, 120, 20), text) != not {
				break
			}
			if !run.Sleep(ctx, time.Millisecond, nil) {
				w.Fatalf("%s: %q is there: %v\n%s", to.View, text, not, testviews.Frame(p, 120, 20))
			}
		}
	}
}

func (w *walker) command(line string, texts ...string) {
	w.Helper()
	to, err := w.cat.Resolve(line, "shop")
	if err != nil {
		w.Fatal(err)
	}
	w.open(to, texts...)
}

// press returns the view that a key opens.
func (w *walker) press(in keymap.Intent) pane.Ref {
	w.Helper()
	msg := testviews.CarryOut(w.cat.Do(w.pane, in))
	to, ok := msg.(pane.OpenMsg)
	if !ok {
		w.Fatalf("%s opens nothing: %+v", in, msg)
	}
	return to.Ref
}

func TestEnterGoesDown(t *testing.T) {
	w := newWalker(t)
	w.command("persistentvolumeclaims", "data")
	w.open(w.press(keymap.Enter), "disk", "!other")
	w.open(w.press(keymap.Enter), "StorageClass fast does not exist.")

	w.command("svc /web", "app=web")
	w.open(w.press(keymap.Enter), "1 of 2 endpoints ready · target port 8080", "first", "second")
	w.command("svc /manual", "manual")
	w.open(w.press(keymap.Enter), "manual-y", "10.0.0.3", "!web-x")
	w.open(w.press(keymap.Enter), "second", "!first")
}

// In a list of several kinds, the keys of a row's kind work.
func TestKeysInMixedLists(t *testing.T) {
	w := newWalker(t)
	for line, shows := range map[string]string{"faults /timed": "It has timed out", "xray deploy": "second"} {
		w.command(line, shows)
		if to := w.press("object.logs"); to.View != "logs" || to.Where.Label != "deployment/web" {
			t.Errorf(":%s, l: %+v", line, to)
		}
	}
}

func TestFilterKeepsTheParentsInATree(t *testing.T) {
	w := newWalker(t)
	w.open(pane.Ref{View: "xray", Namespace: "shop", Filter: "second"}, "second", "web-1", "Deployment", "!first")
}
