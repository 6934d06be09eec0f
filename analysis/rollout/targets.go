package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// followed are the resources with a rollout, and kubectl's short names for them.
var followed = []struct {
	gvr   schema.GroupVersionResource
	short string
}{
	{kinds.Deployments(), "deploy"}, {kinds.StatefulSets(), "sts"}, {kinds.DaemonSets(), "ds"}, {kinds.ReplicaSets(), "rs"}, {kinds.Jobs(), "job"},
}

// ResourceNamed accepts what kubectl does, such as deploy, Deployment and deployments.v1.apps. ok is false if the resource
// cannot be followed.
func ResourceNamed(word string) (_ kinds.Resource, ok bool) {
	name, group, isQualified := strings.Cut(strings.ToLower(word), ".")

	for _, f := range followed {
		hasName := name == f.short || name == f.gvr.Resource || name+"s" == f.gvr.Resource
		if hasName && (!isQualified || strings.TrimPrefix(group, "v1.") == f.gvr.Group) {
			return kinds.ResourceOf(f.gvr), true
		}
	}

	return kinds.Resource{}, false
}

// TargetOf returns the target that a manifest describes. namespace is for one that names none.
func TargetOf(o *unstructured.Unstructured, namespace string) (_ Target, ok bool) {
	of, ok := ResourceNamed(o.GetKind() + "." + o.GroupVersionKind().Group)
	return Target{Of: of, Namespace: cmp.Or(o.GetNamespace(), namespace), Name: o.GetName(), manifest: o}, ok
}

// Select returns the objects of some resources, or of all, that have some labels. The ReplicaSets of a Deployment and the Jobs
// of a CronJob inherit theirs, and count only if their resource is named.
func Select(ctx context.Context, r watchers.Reader, namespace, selector string, only []kinds.Resource) (targets []Target, err error) {
	for _, f := range followed {
		of := kinds.ResourceOf(f.gvr)
		isNamed := slices.Contains(only, of)
		if !isNamed && (len(only) > 0 || f.gvr == kinds.ReplicaSets()) {
			continue
		}

		rows, read := watchers.ListRows[feed.Row](ctx, r, watchers.Query{GVR: f.gvr, Namespace: namespace, Labels: selector})
		if !read.Conclusive() {
			return nil, fmt.Errorf("listing %s: %s", f.gvr.Resource, watchers.Explain(read.Err))
		}

		for _, row := range rows {
			if isNamed || kinds.OwnerOf(row).Kind != "CronJob" {
				targets = append(targets, Target{Of: of, Namespace: row.GetNamespace(), Name: row.GetName()})
			}
		}
	}

	return targets, nil
}

// WorkloadsOfRelease returns the workloads and Jobs of a namespace that Helm has marked as those of a release. A ReplicaSet
// inherits the annotations of its Deployment, and is left out.
func WorkloadsOfRelease(ctx context.Context, r watchers.Reader, namespace, release string) (targets []Target, err error) {
	for _, f := range followed {
		if f.gvr == kinds.ReplicaSets() {
			continue
		}

		read := r.List(ctx, watchers.Query{GVR: f.gvr, Namespace: namespace}, watchers.AsMetadata(func(meta *unstructured.Unstructured) {
			marks := meta.GetAnnotations()
			if marks["meta.helm.sh/release-name"] == release && marks["meta.helm.sh/release-namespace"] == namespace {
				targets = append(targets, Target{Of: kinds.ResourceOf(f.gvr), Namespace: namespace, Name: meta.GetName()})
			}
		}))
		if !read.Conclusive() {
			return nil, fmt.Errorf("listing %s: %s", f.gvr.Resource, watchers.Explain(read.Err))
		}
	}

	return targets, nil
}
