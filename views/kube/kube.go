// Package kube contains the lists of the resources of Kubernetes, and what works on every object: YAML, describe, edit, apply.
// Each package below it is one feature. They build on its kinds and columns, and it opens their views by name.
package kube

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	tea "charm.land/bubbletea/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/watchers"
)

// InWords returns " in shop", for the end of a sentence or a title, or "" for all namespaces.
func InWords(namespace string) string {
	if namespace == pane.AllNamespaces {
		return ""
	}
	return " in " + namespace
}

// JoinWith joins a and b with sep, unless one of them is empty.
func JoinWith(a, sep, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + sep + b
}

// JoinDotted joins two parts of a line with a dot, unless one of them is empty.
func JoinDotted(a, b string) string { return JoinWith(a, " · ", b) }

type deleted struct{ text string }

func (e *deleted) Error() string        { return e.text }
func (e *deleted) Is(target error) bool { return target == document.ErrDeleted }

// FetchObject reads an object and checks that it still has the same UID.
func FetchObject(ctx context.Context, h *watchers.Hub, o pane.Object) (*unstructured.Unstructured, error) {
	u, err := h.Object(ctx, o.GVR, o.Namespace, o.Name)
	if preferred := h.Preferred(o.GVR); apierrors.IsNotFound(err) && preferred != o.GVR { // its CRD may no longer serve that version
		u, err = h.Object(ctx, preferred, o.Namespace, o.Name)
	}
	if err != nil {
		text := fmt.Sprintf("reading %s %s: %s", o.Kind, document.NameOf(o), cluster.Explain(err))
		if apierrors.IsNotFound(err) {
			return nil, &deleted{text}
		}
		return nil, errors.New(text)
	}
	if o.UID != "" && string(u.GetUID()) != o.UID {
		return nil, fmt.Errorf("%s %s was deleted and recreated at %s: go back and open the new object",
			o.Kind, document.NameOf(o), u.GetCreationTimestamp().UTC().Format("2006-01-02 15:04:05Z"))
	}
	return u, nil
}

// WithFetched reads an object while the user waits. then returns the next message for the screen.
func WithFetched(env *views.Env, o pane.Object, then func(*unstructured.Unstructured) tea.Msg) tea.Cmd {
	return env.Go(views.Job{What: "reading an object", Awaited: o.Name}, func(ctx context.Context) tea.Msg {
		u, err := FetchObject(ctx, env.Hub, o)
		if err != nil {
			return views.Failed(err)
		}
		return then(u)
	})
}

var shortKinds = map[string]string{
	"PersistentVolumeClaim": "PVC", "PersistentVolume": "PV", "PodDisruptionBudget": "PDB", "HorizontalPodAutoscaler": "HPA",
	"VirtualMachine": "VM", "CustomResourceDefinition": "CRD",
}

// ShortKind abbreviates the long kinds, for a narrow column.
func ShortKind(kind string) string { return cmp.Or(shortKinds[kind], kind) }
