package diagnosis

import (
	"context"
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/internal/run"
	"fathom/watchers/feed"
)

// Scope says which faults a view shows.
type Scope struct {
	Namespace string               // a selection; unless it is empty, nodes are not judged, and of the control plane only outages
	Only      schema.GroupResource // if it is not empty, just the kinds are read that are needed to judge this resource
}

// Incidents is one view's use of a search. Views of the same scope share that, and it keeps its rows for a while after the last has closed.
type Incidents struct {
	// Since is when the rows that it begins with were last kept current. It is zero for a new or running search.
	Since time.Time

	service *Service
	group   *run.Group
	search  *search
	request *Request
}

// Incidents starts or joins a search. request is nil unless the user has asked for the faults, and only then are logs read.
func (e *Service) Incidents(g *run.Group, scope Scope, request *Request) *Incidents {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.forgetOld()
	view := &Incidents{service: e, group: g, search: e.searches[scope], request: request}

	if view.search == nil {
		view.search = e.startSearch(g, scope, request)
		e.searches[scope] = view.search
	} else {
		view.Since = view.search.join(request)
	}

	if view.search.views++; request != nil {
		view.search.requests++
	}

	return view
}

// forgetOld also drops the results of another source.
func (e *Service) forgetOld() {
	maps.DeleteFunc(e.searches, func(_ Scope, s *search) bool {
		return s.views == 0 && (time.Since(s.closedAt) >= keptFor || s.turn != e.Hub().Turn())
	})
}

func (e *Service) forgetLater(ctx context.Context) {
	if run.Sleep(ctx, keptFor, nil) {
		e.mu.Lock()
		defer e.mu.Unlock()

		e.forgetOld()
	}
}

// join returns when the search was closed, if it was.
func (s *search) join(request *Request) (closedAt time.Time) {
	readsMore := request != nil && s.requests == 0
	if s.views > 0 && !readsMore {
		return closedAt
	}

	if s.views == 0 {
		closedAt = s.closedAt
		s.stopExpiry()
	} else {
		s.asked.Close() // so that the list is incomplete until the rest has been read
	}

	if readsMore {
		s.request.Store(request)
	}

	s.asked.Continue()

	return closedAt
}

// Close ends the view. Call it once.
func (v *Incidents) Close() {
	v.service.mu.Lock()
	defer v.service.mu.Unlock()

	s := v.search
	if v.request != nil {
		if s.requests--; s.requests == 0 {
			s.request.Store(nil)
		}
	}

	if s.views--; s.views == 0 {
		s.asked.Close()
		s.closedAt, s.turn = time.Now(), s.cluster.Hub.Turn()
		s.stopExpiry = v.group.Start("keeping the faults", v.service.forgetLater)
	}
}

// Feed opens a list of the open faults that match a query. Each is an *Entry.
func (v *Incidents) Feed(q feed.Query) *feed.Feed {
	match := q.Match
	q.Match = func(r feed.Row) bool { return r.(*Entry).IsOpen() && (match == nil || match(r)) }

	return v.FeedWithEnded(q)
}

// FeedWithEnded is [Incidents.Feed] with the rows of [Incidents.Starting] and [Incidents.Ended].
func (v *Incidents) FeedWithEnded(q feed.Query) *feed.Feed { return v.search.asked.Feed(q) }

// Ended returns a row for each incident of the last 30 minutes that is no longer open. They are few, and must not be modified.
func (v *Incidents) Ended() []*Entry { return ptr.Deref(v.search.ended.Load(), nil) }

// Starting returns a row for each workload whose pods run but are not ready, and for each component of the control plane that
// may be restarting. They must not be modified.
func (v *Incidents) Starting() []*Entry { return ptr.Deref(v.search.starting.Load(), nil) }

// Afresh has everything read again that is not watched, logs as far as their limit allows.
func (v *Incidents) Afresh() {
	v.service.examiner.outdate()
	v.search.asked.Afresh()
}

// Reread has a kind read again soon, because one of its objects was changed.
func (v *Incidents) Reread(resource schema.GroupResource) { v.search.asked.Reread(resource) }

// UnreadLogs returns of how many failing pods the log has not been read, or could not be.
func (v *Incidents) UnreadLogs() int { return int(v.search.unreadLogs.Load()) }

// Unmeasured returns what the search has left out.
func (v *Incidents) Unmeasured() Unmeasured {
	unmeasured := v.search.Unmeasured()
	unmeasured.Etcd = v.search.plane.lacksEtcd()

	return unmeasured
}

// VolumeDoubt is [Kubelets.Doubt].
func (v *Incidents) VolumeDoubt() string {
	if kubelets := v.search.requested().Kubelets; kubelets != nil {
		return kubelets.Doubt()
	}

	return ""
}
