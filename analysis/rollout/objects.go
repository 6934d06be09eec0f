package rollout

import (
	"cmp"
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/analysis/helm"
	"fathom/analysis/status"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

const inspectEvery = 3 * time.Second

const noTimeLeft = "the timeout has ended"

// object is one of the manifests that no tracker follows.
type object struct {
	Target
	isServed bool
}

// servedKinds is empty if discovery fails.
func servedKinds(ctx context.Context, r watchers.Reader) map[schema.GroupKind]kinds.Resource {
	served := map[schema.GroupKind]kinds.Resource{}

	if known, err := r.Resources(ctx); err == nil {
		for _, resource := range known.List {
			served[resource.GVK().GroupKind()] = kinds.Discovered(resource)
		}
	}

	return served
}

// locate returns the objects of some manifests. It asks anew which kinds are served, because the change may have brought CRDs.
func (b Batch) locate(ctx context.Context, r watchers.Reader, manifests ...*unstructured.Unstructured) (all []object) {
	if len(manifests) == 0 {
		return nil
	}

	served := servedKinds(ctx, r)

	for _, m := range manifests {
		of, isServed := served[m.GroupVersionKind().GroupKind()]
		o := object{Target{Of: of, Name: m.GetName(), Masker: b.Masker, manifest: m, release: b.Release}, isServed}

		o.Of.Kind = m.GetKind()
		if of.Namespaced || !isServed {
			o.Namespace = cmp.Or(m.GetNamespace(), b.Namespace)
		}
		all = append(all, o)
	}

	return all
}

// judgement is what the diagnosis says of an object now.
type judgement struct {
	finding.Verdict
	fault *diagnosis.Fault
	live  *unstructured.Unstructured // nil without a verdict
	// unread says why the object was not found. gap has a level unless it is absent.
	unread   string
	gap      coverage.Gap
	isAbsent bool
}

// judge only looks for an object of a kind on which the diagnosis has no verdict.
func judge(ctx context.Context, service *diagnosis.Service, o object) (j judgement) {
	if !o.isServed {
		return judgement{unread: "discovery does not list its kind"}
	}

	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	hub := service.Hub()
	switch found := lookUp(ctx, hub, o); {
	case found.Absent():
		return judgement{unread: "not found", isAbsent: true}
	case found.Unknown():
		gap := watchers.GapOf(o.Of.GVR.GroupResource().String(), found.Err)
		return judgement{unread: "cannot be read: " + gap.Why, gap: gap}
	case !diagnosis.Judged(o.Of), o.Of.GVR == helm.Secrets.GVR, o.Of.GVR == helm.ConfigMaps.GVR:
		return judgement{}
	default:
		j.live = found.Object
	}

	row, _ := kinds.RowOf(j.live.DeepCopy(), o.Of)
	events, _ := hub.EventsAbout(ctx, o.Of.Kind, o.Namespace, o.Name, string(j.live.GetUID())) // without them, it says less
	j.Verdict, j.fault = service.Inspect(ctx, diagnosis.Object{Of: o.Of, Row: row, Whole: j.live, Known: feed.AsRows(events)}, hub.Now())

	return j
}

// lookUp reads only the metadata of a Secret.
func lookUp(ctx context.Context, r watchers.Reader, o object) watchers.Lookup {
	if o.Of.GVR != helm.Secrets.GVR {
		return r.Get(ctx, o.Of.GVR, o.Namespace, o.Name)
	}

	found := watchers.Lookup{Err: apierrors.NewNotFound(o.Of.GVR.GroupResource(), o.Name)}
	query := watchers.Query{GVR: o.Of.GVR, Namespace: o.Namespace, Fields: fields.OneTermEqualSelector("metadata.name", o.Name).String()}

	read := r.List(ctx, query, watchers.AsMetadata(func(meta *unstructured.Unstructured) {
		if meta.GetName() == o.Name {
			found = watchers.Lookup{Object: meta}
		}
	}))
	if read.Err != nil {
		return watchers.Lookup{Err: read.Err}
	}
	return found
}

// describeUnread ends an object that was not found, unless the role view, which most pipelines have, may not read its kind.
func (o object) describeUnread(j judgement) Step {
	if j.gap.Level != coverage.Forbidden || !coverage.IsWithheldFromView(o.Of.GVR.GroupResource()) {
		return o.end(Unknown, j.unread)
	}

	step := o.step(Warning, j.unread)
	step.gaps = []coverage.Gap{j.gap}

	return step
}

// isOlderFault reports whether the object was not written lately, or has had its fault since before that.
func (j judgement) isOlderFault() bool {
	written := status.LastChange(j.live)
	beganEarlier := !j.Since.IsZero() && j.Since.Before(written.Add(-sameRelease))

	return beganEarlier || time.Since(written) >= justReleased
}

// hasLasted reports whether a fault is known to have been there for some time since the object was written.
func (j judgement) hasLasted(d time.Duration) bool {
	return !j.Since.IsZero() && time.Since(j.Since) >= d && time.Since(status.LastChange(j.live)) >= d
}
