package images

import (
	"testing"

	"fathom/keymap"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
)

const pods = `
apiVersion: v1
kind: Pod
metadata: {namespace: shop, name: with-init}
spec: {initContainers: [{name: init, image: busybox}], containers: [{name: app, image: "web:1"}]}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata: {namespace: shop, name: other-tag}
spec: {containers: [{name: app, image: "busybox:2"}]}
status: {phase: Running}
`

func TestEnterOpensThePodsOfAnImage(t *testing.T) {
	env := testenv.OfOrigin(t, testorigin.New().PutYAML(t, pods))
	w := testenv.Walker{T: t, Catalog: views.NewCatalog(env, append(kube.ResourceViews(), View()), "")}

	w.Open(pane.Ref{View: View().Name, Namespace: "shop"}, "busybox:2", "web:1")
	w.Open(w.Press(keymap.Enter), "with-init", "!other-tag")
}

func TestFilterFindsAnImpliedLatest(t *testing.T) {
	const others = `---
apiVersion: v1
kind: Pod
metadata: {namespace: shop, name: others}
spec: {containers: [{name: a, image: "registry:5000/cart"}, {name: b, image: "pinned@sha256:abc"}, {name: c, image: "both:3@sha256:abc"}]}
status: {phase: Running}
`
	env := testenv.OfOrigin(t, testorigin.New().PutYAML(t, pods+others))
	w := testenv.Walker{T: t, Catalog: views.NewCatalog(env, append(kube.ResourceViews(), View()), "")}

	w.Open(pane.Ref{View: View().Name, Namespace: "shop", Filter: "latest"}, "busybox", "registry:5000/cart", "!busybox:2", "!pinned", "!both")
}
