package kube

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	"fathom/cluster"
)

// The garbage collector deletes an object whose owners have other UIDs than it says. So objects are created without owners, and get them
// back by name at the end.

// findOwners notes which objects will get owners, and which of these are gone.
func (p *Restore) findOwners(ctx context.Context, c *cluster.Cluster, plan []planItem) {
	for i := range plan {
		x := &plan[i]
		if !x.fate.comes() && !x.lacksOwners() {
			continue
		}
		for _, ref := range x.Object.GetOwnerReferences() {
			var err error
			if !slices.ContainsFunc(plan, func(o planItem) bool { return o.fate.comes() && isOwner(o.Target, ref, x.Target) }) {
				_, err = p.owner(ctx, c, ref, x.Target)
			}
			switch {
			case err == nil:
				x.adopts = true
			case errors.Is(err, errOwnerGone):
				x.orphan = append(x.orphan, fmt.Sprintf("%s %s, which is gone", ref.Kind, ref.Name))
			default:
				x.orphan = append(x.orphan, fmt.Sprintf("%s %s, which cannot be read (%s)", ref.Kind, ref.Name, cluster.Explain(err)))
			}
		}
	}
}

// lacksOwners reports whether it has been created again, but without owners, as after a run that stopped halfway.
func (x planItem) lacksOwners() bool {
	return (x.fate == unchanged || x.fate == overwritten) && !x.Needed && x.live.GetUID() != x.Object.GetUID() && x.live.GetOwnerReferences() == nil
}

var errOwnerGone = errors.New("the owner is gone")

func isOwner(t actions.Target, ref metav1.OwnerReference, of actions.Target) bool {
	return t.Kind == ref.Kind && t.Name == ref.Name && t.Group == schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).Group && (t.Namespace == "" || t.Namespace == of.Namespace)
}

// owner returns a reference to the object that has the name of an owner now.
func (p *Restore) owner(ctx context.Context, c *cluster.Cluster, ref metav1.OwnerReference, of actions.Target) (metav1.OwnerReference, error) {
	t, err := p.ownerTarget(ctx, c, ref, of)
	if err != nil {
		return ref, err
	}
	switch o, err := actions.GetObject(ctx, c, t, ""); {
	case apierrors.IsNotFound(err) || err == nil && o.GetDeletionTimestamp() != nil:
		return ref, errOwnerGone
	case err != nil:
		return ref, err
	default:
		ref.UID = o.GetUID()
		return ref, nil
	}
}

func (p *Restore) ownerTarget(ctx context.Context, c *cluster.Cluster, ref metav1.OwnerReference, of actions.Target) (actions.Target, error) {
	if i := slices.IndexFunc(p.all, func(s Saved) bool { return isOwner(s.Target, ref, of) }); i >= 0 { // its kind may be too new for discovery
		return p.all[i].Target, nil
	}
	known, err := c.Kube().Resources(ctx)
	if err != nil {
		return actions.Target{}, err
	}
	for _, r := range known.List {
		t := actions.Target{Kind: r.Kind, Group: r.Group, Version: r.Version, Resource: r.Name, Name: ref.Name}
		if r.Namespaced {
			t.Namespace = of.Namespace
		}
		if isOwner(t, ref, of) {
			return t, nil
		}
	}
	return actions.Target{}, errOwnerGone
}

func (p *Restore) adopt(ctx context.Context, c *cluster.Cluster, r actions.Request, x planItem) (string, error) {
	var owners []metav1.OwnerReference
	for _, ref := range x.Object.GetOwnerReferences() {
		if ref, err := p.owner(ctx, c, ref, x.Target); err == nil {
			owners = append(owners, ref)
		} else if !errors.Is(err, errOwnerGone) {
			return "", actions.Unsent(err)
		}
	}
	for left := attempts; ; left-- {
		o, err := actions.GetObject(ctx, c, x.Target, "")
		switch {
		case err != nil:
			return "", actions.Unsent(err)
		case owners == nil:
			return x.Target.String() + " stays without an owner, because that is gone", nil
		case o.GetOwnerReferences() != nil:
			return x.Target.String() + " has been adopted already", nil
		}
		o.SetOwnerReferences(owners)
		if _, err = put(ctx, c, r, o); !apierrors.IsConflict(err) || left == 1 {
			return x.Target.String() + " has its owner", err
		}
	}
}
