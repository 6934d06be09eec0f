// Package overlay is an origin that shows a cluster with some objects added, replaced or removed. It never writes to the cluster.
package overlay

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/kinds"
)

// Origin implements [watchers.Origin]. Reads see each change at once, but a list that is being followed does not.
// It is safe for concurrent use.
type Origin struct {
	base *Base

	mu      sync.RWMutex
	own     map[schema.GroupResource]map[types.NamespacedName][]byte // nil for an object that is removed
	hidden  sets.Set[schema.GroupResource]
	emptied sets.Set[string] // namespaces
}

// New returns an origin that shows the base as it is.
func New(base *Base) *Origin {
	return &Origin{
		base: base, own: map[schema.GroupResource]map[types.NamespacedName][]byte{},
		hidden: sets.New[schema.GroupResource](), emptied: sets.New[string](),
	}
}

// Put adds or replaces an object, and sets its kind. The object is listed as it is in every version of its resource.
func (o *Origin) Put(of kinds.Resource, object watchers.Object) {
	object.GetObjectKind().SetGroupVersionKind(of.GVR.GroupVersion().WithKind(of.Kind))

	data, _ := json.Marshal(object) // API objects have no value that JSON lacks
	o.set(of.GVR, object.GetNamespace(), object.GetName(), data)
}

// Remove removes an object.
func (o *Origin) Remove(gvr schema.GroupVersionResource, namespace, name string) {
	o.set(gvr, namespace, name, nil)
}

func (o *Origin) set(gvr schema.GroupVersionResource, namespace, name string, data []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()

	resource := gvr.GroupResource()
	if o.own[resource] == nil {
		o.own[resource] = map[types.NamespacedName][]byte{}
	}
	o.own[resource][types.NamespacedName{Namespace: namespace, Name: name}] = data
}

// HideResource removes all objects that the base has of a resource.
func (o *Origin) HideResource(gvr schema.GroupVersionResource) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.hidden.Insert(gvr.GroupResource())
}

// HideNamespace removes all objects that the base has in a namespace.
func (o *Origin) HideNamespace(name string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.emptied.Insert(name)
}

// lookUp reports whether the base has no say about an object or, without a name, about a list.
func (o *Origin) lookUp(gvr schema.GroupVersionResource, id types.NamespacedName) (data []byte, isCovered bool) {
	o.mu.RLock()
	defer o.mu.RUnlock()

	data, isOwn := o.own[gvr.GroupResource()][id]
	return data, isOwn || o.hidden.Has(gvr.GroupResource()) || o.emptied.Has(id.Namespace)
}

// Offers implements [watchers.Origin].
func (o *Origin) Offers() watchers.Capabilities { return watchers.Objects }

// Below returns the hub that the objects come from.
func (o *Origin) Below() *watchers.Hub { return o.base.hub }

// Resources implements [watchers.Origin].
func (o *Origin) Resources(context.Context) (*cluster.Resources, error) { return o.base.resources() }

// Get implements [watchers.Origin].
func (o *Origin) Get(_ context.Context, gvr schema.GroupVersionResource, namespace, name string) ([]byte, error) {
	switch data, isCovered := o.lookUp(gvr, types.NamespacedName{Namespace: namespace, Name: name}); {
	case !isCovered:
		return o.base.get(objectKey{gvr, namespace, name})
	case data == nil:
		return nil, apierrors.NewNotFound(gvr.GroupResource(), name)
	default:
		return data, nil
	}
}

// toBase is the continue token of the base's first page.
const toBase = "overlay"

// List implements [watchers.Origin]. Its own objects are the first page, so that they arrive even if the base cannot be read.
func (o *Origin) List(_ context.Context, opt watchers.ListOptions) (watchers.Page, error) {
	_, isCovered := o.lookUp(opt.GVR, types.NamespacedName{Namespace: opt.Namespace})

	switch opt.Continue {
	case toBase:
		opt.Continue = ""
	case "":
		page, err := o.listOwn(opt)
		if err != nil || isCovered {
			return page, err
		}
		if page.Continue = toBase; len(page.Items) > 0 {
			return page, nil
		}
	}

	page, err := o.base.list(opt)
	page.Items = o.withoutCovered(opt.GVR, page.Items)

	return page, err
}

func (o *Origin) listOwn(opt watchers.ListOptions) (page watchers.Page, err error) {
	matches, err := opt.Filter()
	if err != nil {
		return page, err
	}

	o.mu.RLock()
	defer o.mu.RUnlock()

	own := o.own[opt.GVR.GroupResource()]
	byName := func(a, b types.NamespacedName) int { return strings.Compare(a.String(), b.String()) }

	// A forecast asks for each of thousands of objects by its name.
	candidates := maps.Keys(own)
	byFields, _ := fields.ParseSelector(opt.Fields) // as Filter has
	if name, isNamed := byFields.RequiresExactMatch("metadata.name"); isNamed && opt.Namespace != "" {
		candidates = slices.Values([]types.NamespacedName{{Namespace: opt.Namespace, Name: name}})
	}

	var present []types.NamespacedName
	for id := range candidates {
		if own[id] != nil && watchers.Selects(opt.Namespace, id.Namespace) {
			present = append(present, id)
		}
	}
	slices.SortFunc(present, byName)

	for _, id := range present {
		if isSelected, err := matches(own[id]); err != nil {
			return page, err
		} else if isSelected {
			page.Items = append(page.Items, own[id])
		}
	}

	return page, nil
}

func (o *Origin) withoutCovered(gvr schema.GroupVersionResource, items [][]byte) [][]byte {
	o.mu.RLock()
	defer o.mu.RUnlock()

	own := o.own[gvr.GroupResource()]
	if len(own)+len(o.emptied) == 0 {
		return items
	}

	return slices.DeleteFunc(slices.Clone(items), func(item []byte) bool {
		id := nameOf(item)
		_, isOwn := own[id]
		return isOwn || o.emptied.Has(id.Namespace)
	})
}

var onlyName = encoded.Only(1, 3) // the name and the namespace

func nameOf(item []byte) types.NamespacedName {
	meta, _ := onlyName.DecodeMetadata(item) // the reader reports what cannot be decoded
	return types.NamespacedName{Namespace: meta.Namespace, Name: meta.Name}
}

// Follow implements [watchers.Origin].
func (o *Origin) Follow(ctx context.Context, key watchers.Key, to *watchers.Sink) error {
	opt := watchers.ListOptions{GVR: key.GVR, Namespace: key.Namespace, Form: watchers.Compact, Limit: pageSize}
	if key.Name != "" {
		opt.Fields = "metadata.name=" + key.Name
	}

	to.List()
	for hasMore := true; hasMore; hasMore = opt.Continue != "" {
		page, err := o.List(ctx, opt)
		if coverage.LevelOf(err) == coverage.NotCollected {
			to.Lacks(err)
		} else if err != nil {
			return err
		}

		for _, item := range page.Items {
			if err := to.Put(item); err != nil {
				return err
			}
		}
		opt.Continue = page.Continue
	}
	to.Listed()

	<-ctx.Done()
	return ctx.Err()
}
