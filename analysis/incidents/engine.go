package incidents

import (
	"context"
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/faults"
	"fathom/internal/run"
	"fathom/watchers/feed"
)

// Engine is the diagnosis of one cluster. Views of the same scope share a search, which keeps its result for a while after
// the last of them has closed. Nothing is read while none is open. The zero value is ready, and safe for concurrent use.
type Engine struct {
	examiner examiner

	mu       sync.Mutex
	searches map[Scope]*search
	muted    Muted
}

// Scope says which faults a view shows; see [faults.Options].
type Scope struct {
	Namespace string
	Only      schema.GroupResource
}

// View is one view's use of a search.
type View struct {
	// Since is when the rows that it begins with were last kept current. It is zero for a new or running search.
	Since time.Time

	engine  *Engine
	group   *run.Group
	search  *search
	request *faults.Request
}

// Open starts or joins a search. request is nil unless the user has asked for the faults, and only then are logs read.
func (e *Engine) Open(g *run.Group, c Cluster, scope Scope, request *faults.Request) *View {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.forgetOld(c)
	view := &View{engine: e, group: g, search: e.searches[scope], request: request}

	if view.search == nil {
		view.search = startSearch(g, c, &e.examiner, scope, request)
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
func (e *Engine) forgetOld(c Cluster) {
	if e.searches == nil {
		e.searches = map[Scope]*search{}
	}

	maps.DeleteFunc(e.searches, func(_ Scope, s *search) bool {
		return s.views == 0 && (time.Since(s.closedAt) >= keptFor || s.cluster.Hub != c.Hub || s.turn != c.Hub.Turn())
	})
}

func (e *Engine) forgetLater(ctx context.Context, c Cluster) {
	if run.Sleep(ctx, keptFor, nil) {
		e.mu.Lock()
		defer e.mu.Unlock()

		e.forgetOld(c)
	}
}

// join returns when the search was closed, if it was.
func (s *search) join(request *faults.Request) (closedAt time.Time) {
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
		s.finder.Revisit()
	}

	s.loaded.Store(false)
	s.asked.Continue()

	return closedAt
}

// Close ends the view. Call it once.
func (v *View) Close() {
	v.engine.mu.Lock()
	defer v.engine.mu.Unlock()

	s := v.search
	if v.request != nil {
		if s.requests--; s.requests == 0 {
			s.request.Store(nil)
		}
	}

	if s.views--; s.views == 0 {
		s.asked.Close()
		s.closedAt, s.turn = time.Now(), s.cluster.Hub.Turn()
		s.stopExpiry = v.group.Start("keeping the faults", func(ctx context.Context) { v.engine.forgetLater(ctx, s.cluster) })
	}
}

// Feed opens a list of the rows that match a query. Each is an *Entry.
func (v *View) Feed(q feed.Query) *feed.Feed { return v.search.asked.Feed(q) }

// Afresh has everything read again that is not watched, logs as far as their limit allows.
func (v *View) Afresh() {
	v.engine.examiner.outdate()
	v.search.asked.Afresh()
}

// Reread has a kind read again soon, because one of its objects was changed.
func (v *View) Reread(resource schema.GroupResource) { v.search.asked.Reread(resource) }

// UnreadLogs returns of how many failing pods the log has not been read, or could not be.
func (v *View) UnreadLogs() int { return int(v.search.unreadLogs.Load()) }

// VolumeDoubt is [faults.Kubelets.Doubt].
func (v *View) VolumeDoubt() string {
	if kubelets := v.search.requested().Kubelets; kubelets != nil {
		return kubelets.Doubt()
	}

	return ""
}
