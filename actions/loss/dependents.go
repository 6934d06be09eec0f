package loss

import (
	"context"
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/actions"
	"fathom/cluster"
)

type ownedObject struct {
	kind, name string
	uid        types.UID
	owners     []types.UID
}

// ownedObjects are the objects of a namespace that have an owner.
type ownedObjects struct {
	all         []ownedObject
	unreadKinds int
}

// listOwned reads the metadata of every kind in a namespace.
func listOwned(ctx context.Context, c *cluster.Cluster, namespace string) (ownedObjects, error) {
	served, err := c.Kube().Resources(ctx)
	if err != nil {
		return ownedObjects{}, err
	}

	var kinds []actions.Target
	for _, r := range served.List {
		if r.Namespaced && r.Name != "events" && r.Group != "metrics.k8s.io" {
			kinds = append(kinds, actions.Target{Kind: r.Kind, Group: r.Group, Version: r.Version, Resource: r.Name, Namespace: namespace})
		}
	}

	found := make([][]ownedObject, len(kinds))
	errs := make([]error, len(kinds))
	actions.AtOnce(kinds, func(i int, kind actions.Target) { found[i], errs[i] = listOwnedOfKind(ctx, c, kind) })

	failures := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	return ownedObjects{all: slices.Concat(found...), unreadKinds: len(failures)}, nil
}

func listOwnedOfKind(ctx context.Context, c *cluster.Cluster, kind actions.Target) ([]ownedObject, error) {
	var owned []ownedObject

	err := eachMetadata(ctx, c, kind, func(o *metav1.PartialObjectMetadata) {
		object := ownedObject{kind: kind.Kind, name: o.Name, uid: o.UID}
		for _, ref := range o.OwnerReferences {
			object.owners = append(object.owners, ref.UID)
		}
		if len(object.owners) > 0 {
			owned = append(owned, object)
		}
	})

	return owned, err
}

func eachMetadata(ctx context.Context, c *cluster.Cluster, kind actions.Target, do func(*metav1.PartialObjectMetadata)) error {
	client := c.Kube().Typed().CoreV1().RESTClient()

	return cluster.Each(ctx, func(ctx context.Context, options metav1.ListOptions) (*metav1.PartialObjectMetadataList, error) {
		raw, err := client.Get().AbsPath(kind.Path("")...).VersionedParams(&options, scheme.ParameterCodec).
			SetHeader("Accept", "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1").Do(ctx).Raw()
		if err != nil {
			return nil, err
		}

		var list metav1.PartialObjectMetadataList
		return &list, json.Unmarshal(raw, &list)
	}, do)
}

// collectedAfter returns the objects that lose all their owners, directly or in turn, when one is deleted.
func (o ownedObjects) collectedAfter(deleted types.UID) []ownedObject {
	gone := map[types.UID]bool{deleted: true}
	remains := func(owner types.UID) bool { return !gone[owner] }

	var collected []ownedObject
	for before := 0; before != len(gone); {
		before = len(gone)

		for _, object := range o.all {
			if !gone[object.uid] && !slices.ContainsFunc(object.owners, remains) {
				gone[object.uid] = true
				collected = append(collected, object)
			}
		}
	}

	return collected
}
