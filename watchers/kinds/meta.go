package kinds

import (
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/feed"
)

// Meta is the metadata that every row of a Kubernetes object keeps. Annotations and managedFields are never kept, so a
// Secret's last-applied-configuration is not either.
type Meta struct {
	UID             string
	Namespace       string // empty for cluster-scoped objects
	Name            string
	ResourceVersion string
	Created         time.Time
	Labels          Labels
	own             *fieldTexts // nil in most lists
}

// ID returns the object's UID, or namespace/name if the server sent none.
func (m *Meta) ID() string {
	if m.UID != "" {
		return m.UID
	}
	return m.Namespace + "/" + m.Name
}

// Base returns the metadata; see [MetaOf].
func (m *Meta) Base() *Meta { return m }

// MetaOf returns the metadata of a row of a Kubernetes object, or nil for any other row.
func MetaOf(r feed.Row) *Meta {
	if b, ok := r.(interface{ Base() *Meta }); ok {
		return b.Base()
	}
	return nil
}

// SameVersion reports whether two rows were made from the same version of an object, and keep the same fields. Either may be nil.
func (m *Meta) SameVersion(o *Meta) bool {
	return m != nil && o != nil && m.ResourceVersion != "" && m.ResourceVersion == o.ResourceVersion && m.own.fields() == o.own.fields()
}

// MetaFrom returns the metadata of an object that was read on its own.
func MetaFrom(o metav1.Object) Meta {
	return Meta{
		UID: string(o.GetUID()), Namespace: o.GetNamespace(), Name: o.GetName(), ResourceVersion: o.GetResourceVersion(),
		Created: o.GetCreationTimestamp().Time, Labels: Labels(appendLabels(nil, o.GetLabels())),
	}
}

// GetNamespace returns the namespace, or "" for cluster-scoped objects.
func (m *Meta) GetNamespace() string { return m.Namespace }

// GetName returns the object's name.
func (m *Meta) GetName() string { return m.Name }

// Labels is a label set as one string, "k=v,k2=v2" sorted by key, so that rows with equal labels can share it. It
// implements labels.Labels, so selectors can match it without building a map.
type Labels string

var _ labels.Labels = Labels("")

// Lookup returns the value of a label and whether it exists.
func (l Labels) Lookup(key string) (string, bool) {
	for s := string(l); s != ""; {
		var kv string
		kv, s, _ = strings.Cut(s, ",")
		if k, v, _ := strings.Cut(kv, "="); k == key {
			return v, true
		}
	}
	return "", false
}

// Has reports whether a label exists.
func (l Labels) Has(key string) bool { _, ok := l.Lookup(key); return ok }

// Get returns the value of a label, or "" if it does not exist.
func (l Labels) Get(key string) string { v, _ := l.Lookup(key); return v }

// ObjectName names an object of any kind, as owner references and events do.
type ObjectName struct{ Group, Kind, Namespace, Name string }

// GroupKind returns the kind of the object.
func (n ObjectName) GroupKind() schema.GroupKind {
	return schema.GroupKind{Group: n.Group, Kind: n.Kind}
}

// NameIn returns the name of an object to which one in a namespace refers, such as its owner.
func NameIn(namespace, apiVersion, kind, name string) ObjectName {
	group, _, grouped := strings.Cut(apiVersion, "/")
	if !grouped { // "v1"
		group = ""
	}
	if group == "" && kind == "Node" { // owns static pods, but is in no namespace
		namespace = ""
	}
	return ObjectName{group, kind, namespace, name}
}

// NameOf returns the name of an object of the resource, or of its row.
func (r Resource) NameOf(o interface {
	GetNamespace() string
	GetName() string
}) ObjectName {
	return ObjectName{r.GVR.Group, r.Kind, o.GetNamespace(), o.GetName()}
}

// Names is a list of names as one comma-separated string, so that rows with equal lists can share it.
type Names string

// Split returns the names.
func (n Names) Split() []string {
	if n == "" {
		return nil
	}
	return strings.Split(string(n), ",")
}

// Len returns the number of names.
func (n Names) Len() int {
	if n == "" {
		return 0
	}
	return strings.Count(string(n), ",") + 1
}
