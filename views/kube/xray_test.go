package kube

import (
	"strings"
	"testing"

	"fathom/analysis/xray"
	"fathom/internal/testutil/testenv"
	"fathom/ui/pane"
	"fathom/watchers"
)

// Of an object that does not exist, or was not read yet, the tree only knows the kind. The keys for it read the right
// resource nevertheless.
func TestTreeFindsTheResourceOfAKind(t *testing.T) {
	env := testenv.Picture(false)
	env.Resource = func(name string) (pane.Object, bool, bool) {
		return pane.Object{GVR: gvr("", "v1", "configmaps"), Kind: name}, true, name == "ConfigMap"
	}
	p, err := newXray(env, pane.Ref{})
	if err != nil {
		t.Fatal(err)
	}
	of, _ := p.(*mixed).of(&xray.Node{Meta: watchers.Meta{Name: "gone"}, Of: watchers.Resource{Kind: "ConfigMap"}})
	if of.GVR != gvr("", "v1", "configmaps") || !of.Namespaced {
		t.Errorf("%+v", of)
	}
}

// The namespace of an object can be given as in kubectl. Without one, the tree finds the object.
func TestXrayArguments(t *testing.T) {
	c, _ := commandCatalog(t)
	for line, want := range map[string]string{
		"xray": "Deployment /", "xray pods -n data": "Pod data/", "xray pods -A": "Pod /", "xray po web-1": "Pod /web-1", "xray po data/web-1": "Pod data/web-1",
		"xray po web-1 -n data": "Pod data/web-1", "xray po -n data web-1": "Pod data/web-1", "xray -n data po web-1": "Pod data/web-1",
		"xray po web-1 -n": "write a kind", "xray po web-1 data": "write a kind", "xray po -n Data": "not a valid namespace", "xray nodes": "only works for objects in a namespace",
	} {
		r, err := c.Resolve(line, pane.AllNamespaces)
		got := r.Object.Kind + " " + r.Object.Namespace + "/" + r.Object.Name
		if err != nil {
			got = err.Error()
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf(":%s: %s, want %s", line, got, want)
		}
	}
}
