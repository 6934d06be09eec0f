// Package revisions reads the pod templates that a workload's controller keeps, and the rollouts between them.
package revisions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/diff/changes"
	"fathom/internal/mask"
	"fathom/watchers"
)

// Object identifies an object.
type Object struct {
	GVR                        schema.GroupVersionResource
	Kind, Namespace, Name, UID string
}

// Revision is a pod template that a workload has had.
type Revision struct {
	Number      int64
	Created     time.Time
	Renumbered  time.Time // when a ControllerRevision got its number, if managedFields say so
	Template    map[string]any
	Annotations map[string]string
	Pods        int64  // its pods that are not terminating; only known for Deployments
	Ready       int64  // those of them that are ready
	In          Object // the ReplicaSet or ControllerRevision that keeps it

	secrets *mask.Masker // of that object if it has a cause; from [Read], of all revisions
}

// Cause returns why the revision was made, if somebody has said so. It is masked: kubectl --record stores a command line.
func (r Revision) Cause() string { return r.secrets.Text(r.Annotations[changes.Cause]) }

// KeptIn returns the kind of object in which a controller keeps earlier pod templates.
func KeptIn(workload *unstructured.Unstructured) string {
	if workload.GetKind() == "Deployment" {
		return "ReplicaSet"
	}
	return "ControllerRevision"
}

// Read reads the revisions of a workload, with the present one, the oldest first.
func Read(ctx context.Context, reader watchers.Reader, workload *unstructured.Unstructured) (all []Revision, err error) {
	in := Object{Kind: KeptIn(workload), Namespace: workload.GetNamespace()}
	in.GVR = watchers.BuiltInGVR(appsv1.GroupName, in.Kind)
	own, _, _ := unstructured.NestedStringMap(workload.Object, "spec", "selector", "matchLabels") // there may be none; the owner decides
	query := watchers.Query{GVR: in.GVR, Namespace: in.Namespace, Labels: labels.Set(own).String()}

	var objects []*unstructured.Unstructured
	err = reader.List(ctx, query, watchers.AsObjects(func(o *unstructured.Unstructured) {
		if r := RevisionIn(in.Kind, o); r.Template != nil && metav1.IsControlledBy(o, workload) {
			mask.Learn(ctx, o.Object) // a log may repeat an earlier password
			objects = append(objects, o)
			all = append(all, r)
		}
	}).WithoutFieldSets()).Err
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", in.GVR.Resource, err)
	}
	shareSecrets(all, objects)
	slices.SortFunc(all, byNumber)
	return all, nil
}

// shareSecrets masks each cause with the secrets of all revisions. One inherits the cause of the one before, which may have
// had another password.
func shareSecrets(all []Revision, objects []*unstructured.Unstructured) {
	if !slices.ContainsFunc(all, func(r Revision) bool { return r.Annotations[changes.Cause] != "" }) {
		return
	}

	secrets := &mask.Masker{}
	for i, o := range objects {
		secrets.Learn(o.Object)
		all[i].secrets = secrets
	}
}

// RevisionIn returns the revision that a ReplicaSet or a ControllerRevision keeps. Its Template is nil if there is none.
func RevisionIn(kind string, o *unstructured.Unstructured) Revision {
	in := Object{
		GVR:       watchers.BuiltInGVR(appsv1.GroupName, kind),
		Kind:      kind,
		Namespace: o.GetNamespace(),
		Name:      o.GetName(),
		UID:       string(o.GetUID()),
	}
	r := Revision{Created: o.GetCreationTimestamp().Time, Annotations: o.GetAnnotations(), In: in}
	if r.Annotations[changes.Cause] != "" {
		r.secrets = mask.Knowing(o.Object)
	}

	if kind == "ReplicaSet" {
		r.Number, _ = strconv.ParseInt(r.Annotations["deployment.kubernetes.io/revision"], 10, 64)
		r.Pods, _, _ = unstructured.NestedInt64(o.Object, "status", "replicas")
		r.Ready, _, _ = unstructured.NestedInt64(o.Object, "status", "readyReplicas")
		r.Template = PodTemplate(o.Object)
		unstructured.RemoveNestedField(r.Template, "metadata", "labels", appsv1.DefaultDeploymentUniqueLabelKey)

		return r
	}

	r.Number, _, _ = unstructured.NestedInt64(o.Object, "revision")
	data, _ := o.Object["data"].(map[string]any)
	r.Template = PodTemplate(data)
	delete(r.Template, "$patch")
	r.Renumbered = lastWrite(o, func(e changes.Entry) bool { return e.Manager == "kube-controller-manager" || e.Manager == "k3s" })

	return r
}

// lastWrite returns the time of the newest matching entry in managedFields, or zero.
func lastWrite(o *unstructured.Unstructured, match func(changes.Entry) bool) (at time.Time) {
	for _, entry := range changes.Entries(o.Object) {
		if match(entry) && entry.At.After(at) {
			at = entry.At
		}
	}

	return at
}

func byNumber(a, b Revision) int { return cmp.Compare(a.Number, b.Number) }

// everyUse returns a revision for each number that a ReplicaSet has had. After a rollback there are several.
func everyUse(revisions []Revision) (all []Revision) {
	for _, r := range revisions {
		if r.Number > 0 {
			all = append(all, r)
		}
		for s := range strings.SplitSeq(r.Annotations["deployment.kubernetes.io/revision-history"], ",") {
			if r.Number, _ = strconv.ParseInt(s, 10, 64); r.Number > 0 {
				all = append(all, r)
			}
		}
	}
	slices.SortFunc(all, byNumber)
	return all
}

// Rollout is the step of a workload to a revision.
type Rollout struct {
	Revision
	From    *Revision // nil if the one before is no longer kept
	At      time.Time
	Back    bool // to an older template. Its time is not recorded
	Undated bool // At is only a lower bound
}

// OwnCause is [Revision.Cause], or empty if that is only inherited from the revision before. Their masks may differ even then.
func (r Rollout) OwnCause() string {
	if r.From != nil && r.From.Annotations[changes.Cause] == r.Annotations[changes.Cause] {
		return ""
	}
	return r.Cause()
}

// rollouts returns the steps to revisions, which are in order.
func rollouts(all []Revision) (out []Rollout) {
	var at time.Time
	for i, to := range all {
		r := Rollout{Revision: to, Back: to.Created.Before(at)}
		if at = at.Add(1); !r.Back {
			at = to.Created.UTC()
		}
		if r.At = at; i > 0 && all[i-1].Number == to.Number-1 { // a rollback renumbers a ControllerRevision
			r.From = &all[i-1]
		}
		out = append(out, r)
	}
	return out
}

// PodTemplate returns a copy of the pod template of a workload.
func PodTemplate(workload map[string]any) map[string]any {
	t, _, _ := unstructured.NestedMap(workload, "spec", "template")
	return t
}

// WithTemplate returns an object with nothing but a pod template.
func WithTemplate(kind string, template map[string]any) map[string]any {
	return map[string]any{"kind": kind, "spec": map[string]any{"template": template}}
}
