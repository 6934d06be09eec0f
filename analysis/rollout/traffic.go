package rollout

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis"
	"fathom/analysis/refs"
	"fathom/analysis/status"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

const (
	// sameRelease is how long before the workload another object of its release may have been written.
	sameRelease = 2 * time.Minute
	// justReleased is how long after a change the tracker may start, and still hold the change to account.
	justReleased = 15 * time.Minute
)

const notCounted = "It is not counted against the rollout."

// traffic is what a tracker remembers of Services and routes.
type traffic struct {
	atFirst sets.Set[string]                      // their obstacles; nil until they have been judged
	objects map[string]*unstructured.Unstructured // those with an obstacle, by UID and version
}

// selects accepts a nil template.
func selects(service *kinds.ServiceRow, template *corev1.PodTemplateSpec) bool {
	selector, err := labels.Parse(service.Selector)
	return template != nil && err == nil && !selector.Empty() && selector.Matches(labels.Set(template.Labels))
}

// findTrafficObstacle returns what the release has broken in front of the pods, or nil. It warns of what was broken before.
func (t *tracker) findTrafficObstacle(ctx context.Context, services []*kinds.ServiceRow, pods []*kinds.PodRow) *diagnosis.Fault {
	if !t.verdicts.Progress().Done {
		return nil
	}

	all := t.verdicts.TrafficObstacles()
	if t.traffic.atFirst == nil {
		t.traffic = traffic{atFirst: sets.New[string](), objects: map[string]*unstructured.Unstructured{}}
		for _, f := range all {
			t.traffic.atFirst.Insert(f.ID() + f.Cause)
		}
	}

	own, found := t.findServices(services, pods)
	for _, f := range all {
		switch {
		case !t.isInFront(ctx, f, own):
		case f.Severity == finding.Info: // it may be intended, whenever it began
			t.warnOf(f.ObjectName(), f.Why)
		case t.isNew(ctx, f):
			found = append(found, f)
		default:
			t.warnOf(f.ObjectName(), f.Why+" "+notCounted)
		}
	}
	if len(found) == 0 {
		return nil
	}

	return slices.MinFunc(found, func(a, b *diagnosis.Fault) int {
		return cmp.Or(cmp.Compare(b.Reason.Outlook, a.Reason.Outlook), cmp.Compare(a.ID(), b.ID()))
	})
}

// findServices returns the Services of the new pods, and the faults of those that only the previous pods have served.
func (t *tracker) findServices(services []*kinds.ServiceRow, pods []*kinds.PodRow) (own sets.Set[string], abandoned []*diagnosis.Fault) {
	own = sets.New[string]()

	for _, service := range services {
		switch {
		case selects(service, t.revision.template):
			own.Insert(service.Name)
		case selects(service, t.revision.previous) && t.isJustReleased() && len(pods) > 0:
			t.warn("Service " + service.Name + " selects the previous pods (" + service.Selector + "), but not the new ones")

			hasOtherPods := t.verdicts.Verdict(kinds.ResourceOf(kinds.Services()), service).Health == finding.Fine
			if fault := diagnosis.Abandoned(service, pods[0]); fault != nil && !hasOtherPods {
				abandoned = append(abandoned, fault)
			}
		}
	}

	return own, abandoned
}

func (t *tracker) isJustReleased() bool { return t.began.Sub(t.revision.written) < justReleased }

// isInFront leaves out a Service that only waits for the pods, which are judged themselves.
func (t *tracker) isInFront(ctx context.Context, f *diagnosis.Fault, services sets.Set[string]) bool {
	switch row := f.Row.(type) {
	case *kinds.ServiceRow:
		return f.Cause != diagnosis.NoReadyPod && (services.Has(f.Name) || slices.Contains(f.Affects, t.ObjectName()))
	case *kinds.IngressRow:
		return services.HasAny(row.Services.Split()...)
	}

	object := t.readObjectOf(ctx, f)
	return object != nil && slices.ContainsFunc(refs.ObjectOf(f.Of, object, t.Namespace).Routes, func(r kinds.Route) bool {
		return r.Namespace == t.Namespace && services.Has(r.Service)
	})
}

// isNew also judges an obstacle that was there at the first look, since the tracker mostly starts after the change.
func (t *tracker) isNew(ctx context.Context, f *diagnosis.Fault) bool {
	release := t.began.Add(-sameRelease)
	if t.isJustReleased() {
		release = t.revision.written.Add(-sameRelease)
	}

	switch {
	case !t.traffic.atFirst.Has(f.ID() + f.Cause), f.Created.After(release):
		return true
	case f.Reason.Outlook != diagnosis.Definite: // a release rewrites the labels of all its objects, which breaks none
		return false
	case f.Of.GVR == kinds.Services() && t.isJustReleased() && t.revision.changesPorts():
		return true
	}

	object := t.readObjectOf(ctx, f)
	return object != nil && status.LastChange(object).After(release)
}

// readObjectOf reads each version once. It returns nil if that has failed.
func (t *tracker) readObjectOf(ctx context.Context, f *diagnosis.Fault) *unstructured.Unstructured {
	version := f.ID() + f.ResourceVersion

	if _, isRead := t.traffic.objects[version]; !isRead {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()

		if found := t.hub.Get(ctx, f.Of.GVR, f.Namespace, f.Name); !found.Unknown() || isRefusal(found.Err) {
			t.traffic.objects[version] = found.Object
		}
	}

	return t.traffic.objects[version]
}

func (r *revision) changesPorts() bool {
	return r.previous != nil && !slices.EqualFunc(r.previous.Spec.Containers, r.template.Spec.Containers, func(a, b corev1.Container) bool {
		return slices.Equal(a.Ports, b.Ports)
	})
}
