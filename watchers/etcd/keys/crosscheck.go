package keys

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/diff/edits"
	"fathom/internal/mask"
	"fathom/watchers/etcd/codec"
)

// CrossCheck compares an object in etcd with the same object from the API server. Everything except the numbers is
// untrusted text, with secrets masked.
type CrossCheck struct {
	Key    string
	Stored KV            // without its value
	Format codec.Decoded // of the stored value
	GVR    schema.GroupVersionResource
	// ResourceVersion is that of the served object. It corresponds to the mod revision of the stored one.
	ResourceVersion string
	StoredYAML      string
	ServedYAML      string
	// Differences are the fields that differ. The stored object has no resourceVersion, and null counts as missing.
	Differences []FieldDifference
	// Verdict is the result in a sentence.
	Verdict string
	Same    bool // both are the same object at the same revision
	// Served is the version in which the API server returned the object, if that is not the stored one because it no
	// longer serves that. The object was then converted.
	Served string
	// Note says what was added to make the objects comparable.
	Note string
}

// FieldDifference is a field that differs between the stored and the served object. A value is nil if the field is
// missing. Values are as in JSON. Those of Secrets are omitted.
type FieldDifference struct {
	Path           string // "spec.containers[0].image"
	Stored, Served any
}

// crossTries is how often both are read if the object keeps changing.
const crossTries = 5

// CrossCheck reads the value of a key and the corresponding object from the API server, in the version in which it is
// stored, and compares them field by field. If their revisions differ, it reads both again, a few times. The error says
// why there is nothing to compare.
func (k *Reader) CrossCheck(ctx context.Context, kube cluster.APIServer, key string) (CrossCheck, error) {
	var c CrossCheck
	for try := range crossTries {
		var err error
		if c, err = k.crossCheck(ctx, kube, key); err != nil {
			return c, err
		}
		if c.ResourceVersion == strconv.FormatInt(c.Stored.ModRevision, 10) {
			return c, nil
		}
		if ctx.Err() != nil || try == crossTries-1 {
			break
		}
	}
	c.Same = false
	c.Verdict = fmt.Sprintf("The API server returned resourceVersion %s, but etcd has revision %d (on %s). Possible causes: a concurrent update, a lagging member or a stale API server cache.",
		c.ResourceVersion, c.Stored.ModRevision, c.Stored.Member)
	return c, nil
}

func (k *Reader) crossCheck(ctx context.Context, kube cluster.APIServer, key string) (CrossCheck, error) {
	id, err := codec.ObjectOf(k.Prefix(), key)
	if err != nil {
		return CrossCheck{}, err
	}
	kv, err := k.Get(ctx, key)
	if err != nil {
		return CrossCheck{}, err
	}
	o := codec.Options{Prefix: k.Prefix(), ManagedFields: true, Err: ctx.Err}
	c := CrossCheck{Key: key, Format: codec.Decode(key, kv.Value, o)}
	value := kv.Value
	kv.Value = nil
	c.Stored = kv
	if c.Format.Format == codec.Encrypted {
		return c, fmt.Errorf("comparing %q: %s", key, c.Format.Note)
	}
	if c.GVR, err = id.Stored(c.Format.APIVersion); err != nil {
		return c, fmt.Errorf("comparing %q: %w", key, err)
	}
	served, err := kube.Served(ctx, c.GVR, id.Namespace, id.Name)
	if apierrors.IsNotFound(err) {
		if other, ok := preferred(ctx, kube, c.GVR); ok {
			c.Served = other.Version
			served, err = kube.Served(ctx, other, id.Namespace, id.Name)
		}
	}
	if err != nil {
		return c, fmt.Errorf("reading %s as %s from the API server: %w", id, c.GVR.Version, why404(err))
	}
	c.ResourceVersion = served.GetResourceVersion()
	stored, err := codec.Tree(value)
	if err != nil {
		return c, fmt.Errorf("comparing %q: cannot decode the stored value: %w", key, err)
	}
	if c.Format.Format == codec.Protobuf && embedded(stored, served.Object) {
		c.Note = "The apiVersion and kind of embedded objects are taken from the API server: protobuf does not store them."
	}
	if c.Differences, err = Compare(stored, served.Object); err != nil {
		return c, err
	}
	if codec.IsSecretKey(key, k.Prefix()) || c.Format.Masked {
		hide(c.Differences)
	}
	served.SetResourceVersion("")
	data, err := json.Marshal(served.Object)
	if err != nil {
		return c, fmt.Errorf("encoding %s as JSON: %w", id, err)
	}
	o.ManagedFields, o.ForDiff = false, true
	c.ServedYAML = codec.Decode(key, data, o).Text
	if data, err = json.Marshal(stored); err != nil {
		return c, fmt.Errorf("encoding %s as JSON: %w", id, err)
	}
	c.StoredYAML = codec.Decode(key, data, o).Text
	switch n := len(c.Differences); {
	case c.Served != "":
		c.Verdict = fmt.Sprintf("Stored as %s, but the API server serves %s instead. %d fields differ after conversion.",
			c.GVR.Version, c.Served, n)
	case n == 0:
		c.Same = true
		c.Verdict = fmt.Sprintf("All fields match at revision %d.", kv.ModRevision)
	case n == 1:
		c.Verdict = "One field differs."
	default:
		c.Verdict = fmt.Sprintf("%d fields differ.", n)
	}
	return c, nil
}

// preferred returns a resource in the API server's preferred version, if that is a different one.
func preferred(ctx context.Context, kube cluster.APIServer, r schema.GroupVersionResource) (schema.GroupVersionResource, bool) {
	rs, err := kube.ResourcesNow(ctx)
	if err != nil {
		return r, false
	}
	for _, x := range rs.List {
		if x.Group == r.Group && x.Name == r.Resource {
			return x.GVR(), x.Version != r.Version
		}
	}
	return r, false
}

// embedded sets apiVersion and kind of the objects inside a stored one (the claim templates of a StatefulSet) as they
// are served, because protobuf omits them. It reports whether there were any.
func embedded(stored, served any) (found bool) {
	switch a := stored.(type) {
	case map[string]any:
		b, _ := served.(map[string]any)
		if a["apiVersion"] == nil && a["kind"] == nil && a["metadata"] != nil && b["apiVersion"] != nil && b["kind"] != nil {
			a["apiVersion"], a["kind"], found = b["apiVersion"], b["kind"], true
		}
		for k := range a {
			found = embedded(a[k], b[k]) || found
		}
	case []any:
		b, _ := served.([]any)
		for i := range min(len(a), len(b)) {
			found = embedded(a[i], b[i]) || found
		}
	}
	return found
}

func why404(err error) error {
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("%w. The object was found in etcd: either it was just deleted, or the API server does not serve this version", err)
	}
	return err
}

// Compare compares a stored object with a served one, both as in JSON. It ignores metadata.resourceVersion, which is
// not stored. A null counts as missing, because Kubernetes versions differ in whether they write it.
func Compare(stored, served map[string]any) ([]FieldDifference, error) {
	a, err := plainJSON(stored)
	if err != nil {
		return nil, err
	}
	b, err := plainJSON(served)
	if err != nil {
		return nil, err
	}
	for _, m := range []map[string]any{a, b} {
		if meta, ok := m["metadata"].(map[string]any); ok {
			delete(meta, "resourceVersion")
		}
	}
	var out []FieldDifference
	byIndex := func(i int, _ any) (string, bool) { return strconv.Itoa(i), true }
	edits.Walk(a, b, func(path []string, a, b any) (x, y map[string]any, order []string) {
		x, isX := a.(map[string]any)
		y, isY := b.(map[string]any)
		if isX && isY {
			return x, y, nil
		}
		listA, isA := a.([]any)
		listB, isB := b.([]any)
		if isA && isB { // those that only the stored one has come last
			x, inA := edits.Elements(listA, byIndex)
			y, inB := edits.Elements(listB, byIndex)
			return x, y, append(inB, inA[min(len(inA), len(inB)):]...)
		}
		out = append(out, FieldDifference{Path: edits.Edit{Path: path}.Field(), Stored: a, Served: b})
		return nil, nil, nil
	})
	return out, nil
}

// plainJSON returns a copy that contains only the types that [codec.ParseObject] produces.
func plainJSON(m map[string]any) (map[string]any, error) {
	data, err := json.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encoding the object as JSON: %w", err)
	}
	return codec.ParseObject(data)
}

// hide removes the values from differences.
func hide(ds []FieldDifference) {
	for i := range ds {
		for _, v := range []*any{&ds[i].Stored, &ds[i].Served} {
			if *v != nil {
				data, _ := json.Marshal(*v) // it came from JSON
				*v = (&mask.Options{}).Mark(string(data))
			}
		}
	}
}
