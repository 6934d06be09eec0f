package kube

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
)

// appliedFirst are the resources that the API server looks up before it accepts other objects.
var appliedFirst = []string{"namespaces", "customresourcedefinitions", "priorityclasses", "runtimeclasses", "serviceaccounts", "clusterroles", "roles"}

// inOrder returns the objects in the order in which they are applied. Of one that is there twice only the last stays,
// because that is what kubectl leaves after it has applied both.
func inOrder(all []Applied) (once []Applied) {
	at := map[[4]string]int{}
	for _, o := range all {
		key := [4]string{o.Target.Group, o.Target.Resource, o.Target.Namespace, o.Target.Name}
		if i, ok := at[key]; ok {
			o.repeated = true
			once[i] = o
			continue
		}
		at[key], once = len(once), append(once, o)
	}
	slices.SortStableFunc(once, func(a, b Applied) int { return cmp.Compare(rank(a), rank(b)) })
	return once
}

// rank orders objects. An autoscaler follows a StatefulSet that keeps its PVCs, and precedes one that deletes them: so no
// PVC is at risk between the two steps, or if the second fails.
func rank(o Applied) int {
	if i := slices.Index(appliedFirst, o.Target.Resource); i >= 0 {
		return i
	}

	whenScaled, _, _ := unstructured.NestedString(o.Object.Object, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled")

	switch {
	case whenScaled == "Delete":
		return len(appliedFirst) + 2
	case o.Target.Resource == "horizontalpodautoscalers", o.Target.Resource == "scaledobjects":
		return len(appliedFirst) + 1
	default:
		return len(appliedFirst)
	}
}

// needs names what may be the reason for which the dry run of the object at i was refused, if that is among the objects
// before it and will change. tried are their trials.
func (p *Apply) needs(i int, tried []packed, err error) string {
	if _, refused := errors.AsType[*apierrors.StatusError](err); !refused {
		return ""
	}
	if _, ok := p.newKind(i, tried); ok {
		return "its CRD"
	}
	t, forbidden := p.all[i].Target, apierrors.IsForbidden(err)
	if !forbidden && !apierrors.IsNotFound(err) && !strings.Contains(err.Error(), "denied") { // by a webhook or a policy
		return ""
	}
	said := strings.ToLower(err.Error())
	words := strings.FieldsFunc(said, func(r rune) bool { return strings.ContainsRune(" \"'/,", r) })
	for j, o := range p.all[:i] {
		switch other := o.Target; {
		case tried[j].stored == nil:
		case other.Resource == "namespaces":
			if other.Name == t.Namespace { // it is new, or its labels may admit the object
				return "its namespace"
			}
		case other.Namespace != "" && other.Namespace != t.Namespace:
		case forbidden && (other.Resource == "resourcequotas" || other.Resource == "limitranges") && strings.Contains(said, "quota"),
			forbidden && other.Resource == "limitranges" && strings.Contains(said, " per "),
			other.Kind != t.Kind && slices.Contains(words, other.Name) && strings.Contains(said, strings.ToLower(other.Kind)):
			return other.String()
		}
	}
	return ""
}

// admitWithin is how long an API server may take to notice what an object needs: admission reads from caches, and a new
// namespace gets its service account from a controller.
const admitWithin = 5 * time.Second

// awaitAdmission waits until a dry run of an object passes. If it never does, applying it will say why.
func awaitAdmission(ctx context.Context, c *cluster.Cluster, o Applied) {
	ctx, cancel := context.WithTimeout(ctx, admitWithin)
	defer cancel()
	_, _, _ = actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
		_, err := tryApply(ctx, c, o.Target, o.Object)
		return actions.Done, "", err
	})
}
