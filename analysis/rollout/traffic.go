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
	"fathom/analysis/forecast"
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

// traffic is what a tracker remembers of Services and routes.
type traffic struct {
	atFirst sets.Set[string]                      // their obstacles; nil until they have been judged
	objects map[string]*unstructured.Unstructured // those with an obstacle, by UID and version
}

// namesOfSelecting returns the Services that select the pods of a template.
func namesOfSelecting(services []*kinds.ServiceRow, template *corev1.PodTemplateSpec) sets.Set[string] {
	names := sets.New[string]()

	for _, service := range services {
		selector, err := labels.Parse(service.Selector)
		if err == nil && !selector.Empty() && selector.Matches(labels.Set(template.Labels)) {
			names.Insert(service.Name)
		}
	}

	return names
}

// findTrafficObstacle returns what the release has broken in front of the pods, or nil. It warns of what was broken before.
// Until all pods are updated, old ones hide the first, so it only takes note of what it sees.
func (t *tracker) findTrafficObstacle(ctx context.Context, w *kinds.WorkloadRow, services []*kinds.ServiceRow) *diagnosis.Fault {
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
	if !isUpdated(w) {
		return nil
	}

	own, cutOff := namesOfSelecting(services, t.revision.template), t.findCutOff(ctx, services)
	var found []*diagnosis.Fault

	for _, f := range all {
		isCutOff := slices.ContainsFunc(cutOff, func(other *diagnosis.Fault) bool { return other.ID() == f.ID() })

		switch {
		case !t.isInFront(ctx, f, own):
		case !isCutOff && !t.isNew(ctx, f, services):
			t.warn(concernOf(f, Older))
		case !isCutOff && f.Severity == finding.Info:
			t.warn(concernOf(f, Caused))
		default:
			found = append(found, f)
		}
	}

	found = append(found, cutOff...)
	if len(found) == 0 {
		return nil
	}
	return slices.MinFunc(found, func(a, b *diagnosis.Fault) int {
		return cmp.Or(cmp.Compare(b.Reason.Outlook, a.Reason.Outlook), cmp.Compare(a.ID(), b.ID()))
	})
}

// findCutOff returns the certain findings of the comparison, until their Services are changed or have pods again.
func (t *tracker) findCutOff(ctx context.Context, services []*kinds.ServiceRow) []*diagnosis.Fault {
	c := &t.revision.comparison
	if !c.hasCheckedTraffic {
		c.hasCheckedTraffic = true
		t.compare(ctx, forecast.ReviewTraffic) // the rest waits for the last comparison
	}

	return slices.DeleteFunc(slices.Clone(c.cutOff), func(f *diagnosis.Fault) bool {
		i := slices.IndexFunc(services, func(s *kinds.ServiceRow) bool { return s.ID() == f.ID() })
		return i < 0 || services[i].ResourceVersion != f.ResourceVersion || t.verdicts.Verdict(f.Of, services[i]).Health == finding.Fine
	})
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

	object := t.readObject(ctx, f.Of, &f.Meta)
	return object != nil && slices.ContainsFunc(refs.ObjectOf(f.Of, object, t.Namespace).Routes, func(r kinds.Route) bool {
		return r.Namespace == t.Namespace && services.Has(r.Service)
	})
}

// isNew also judges an obstacle that was there at the first look, since the tracker mostly starts after the change.
func (t *tracker) isNew(ctx context.Context, f *diagnosis.Fault, services []*kinds.ServiceRow) bool {
	release := t.began.Add(-sameRelease)
	if t.isJustReleased() {
		release = t.revision.written.Add(-sameRelease)
	}

	// The first look misses an old fault if a read has failed then, or was still on its way.
	beganBefore := !f.Since.IsZero() && f.Since.Before(release) && f.Reason.Outlook != diagnosis.Definite
	hasAppeared := !t.traffic.atFirst.Has(f.ID()+f.Cause) && !beganBefore

	switch {
	case t.IsAlone:
		return hasAppeared
	case hasAppeared, f.Created.After(release) && !t.release.keeps(f.ObjectName()):
		return true
	case f.Reason.Outlook != diagnosis.Definite: // a release rewrites the labels of all its objects, which breaks none
		return false
	}

	isWritten := func(of kinds.Resource, meta *kinds.Meta) bool {
		object := t.readObject(ctx, of, meta)
		return object != nil && status.LastChange(object).After(release) && !t.release.keeps(of.NameOf(meta))
	}
	if isWritten(f.Of, &f.Meta) {
		return true
	}

	// A route also loses its port if only the Service is changed.
	return f.Reason.MissingPort != "" && slices.ContainsFunc(services, func(s *kinds.ServiceRow) bool {
		return t.isInFront(ctx, f, sets.New(s.Name)) && isWritten(kinds.ResourceOf(kinds.Services()), &s.Meta)
	})
}

// readObject reads each version once. It returns nil if that has failed.
func (t *tracker) readObject(ctx context.Context, of kinds.Resource, meta *kinds.Meta) *unstructured.Unstructured {
	version := meta.ID() + meta.ResourceVersion

	if _, isRead := t.traffic.objects[version]; !isRead {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()

		if found := t.hub.Get(ctx, of.GVR, meta.Namespace, meta.Name); !found.Unknown() || isRefusal(found.Err) {
			t.traffic.objects[version] = found.Object
		}
	}

	return t.traffic.objects[version]
}
