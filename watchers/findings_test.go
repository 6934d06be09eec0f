package watchers

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/feed"
)

// named is a finding that is the same as long as its name is.
type named struct{ *PodRow }

func (n named) Same(o named) bool { return n.Name == o.Name }

// podFinder finds all pods.
type podFinder struct {
	more     []Key // that it watches
	pods     map[string]*PodRow
	searches atomic.Int32
}

func (f *podFinder) Keys() []Key { return append(f.more, podsKey()) }

func (f *podFinder) Take(in Inputs) {
	full, changes := in.Changes(podsKey())
	if full {
		f.pods = map[string]*PodRow{}
	}
	for before, after := range changes {
		if before != nil {
			delete(f.pods, before.ID())
		}
		if after != nil {
			f.pods[after.ID()] = after.(*PodRow)
		}
	}
}

func (f *podFinder) Each(_ Inputs, put func(named)) {
	f.searches.Add(1)
	for _, p := range f.pods {
		put(named{p})
	}
}

// However fast pods change, a search takes place only now and then. The last one has everything, and what looks the same stays the same row.
func TestFindings(t *testing.T) {
	a := newAPI(t)
	events := make(chan string, 1000)
	a.handle("/api/v1/pods", func(w http.ResponseWriter, r *http.Request) { stream(w, r, events) })
	events <- event("ADDED", pod("first", "1"))
	events <- event("BOOKMARK", listEnd("2"))
	h, g := a.hub(calm(Options{})), run.NewGroup(t.Context(), nil)
	defer g.Stop()
	rules := &podFinder{}
	f := Find(g, h, rules, nil)
	defer f.Close()
	feed := f.Feed(feed.Query{})
	defer feed.Close()
	first := eventually(t, feed, "the first pod", live(1)).Row(0)
	began, before := time.Now(), rules.searches.Load()
	for i := range 400 {
		events <- event("ADDED", pod(fmt.Sprint("p", i), fmt.Sprint(10+i)))
		<-time.After(time.Millisecond)
	}
	events <- event("MODIFIED", pod("first", "1000"))
	eventually(t, feed, "all pods", live(401))
	if searches, most := rules.searches.Load()-before, 2+int32(time.Since(began)/findPause); searches > most {
		t.Errorf("%d searches in %v", searches, time.Since(began))
	}
	for _, r := range feed.Snapshot().All() {
		if r.GetName() == "first" && r != first {
			t.Error("a finding that looks the same has become another row")
		}
	}
}

// A kind that may not be read hides nothing of what was found elsewhere, and the list says that it is missing.
func TestFindingsWithoutAKind(t *testing.T) {
	a := newAPI(t)
	events := make(chan string, 10)
	a.handle("/api/v1/pods", func(w http.ResponseWriter, r *http.Request) { stream(w, r, events) })
	a.handle("/apis/batch/v1/jobs", func(w http.ResponseWriter, _ *http.Request) {
		fail(w, 403, metav1.StatusReasonForbidden, "no jobs for you")
	})
	events <- event("ADDED", pod("first", "1"))
	events <- event("BOOKMARK", listEnd("2"))
	h, g := a.hub(calm(Options{})), run.NewGroup(t.Context(), nil)
	defer g.Stop()
	f := Find(g, h, &podFinder{more: []Key{{GVR: Jobs()}}}, nil)
	defer f.Close()
	fd := f.Feed(feed.Query{})
	defer fd.Close()
	eventually(t, fd, "the pod, without the jobs", func(s *feed.Snapshot) bool {
		return s.Total == 1 && s.State.Phase == feed.Live && s.State.Partial && s.State.Why == "could not read all jobs.batch"
	})
}

// Who comes back to a list finds its rows still there, and kinds that were just read are not read again.
func TestFindingsContinue(t *testing.T) {
	a := newAPI(t)
	events := make(chan string, 10)
	a.handle("/api/v1/pods", func(w http.ResponseWriter, r *http.Request) { stream(w, r, events) })
	events <- event("ADDED", pod("first", "1"))
	events <- event("BOOKMARK", listEnd("2"))
	g := run.NewGroup(t.Context(), nil)
	defer g.Stop()
	var looks atomic.Int32
	turns := &Turns{Hub: &Hub{origin: kindsOnly{kinds: []cluster.Resource{{Name: "widgets", Kind: "Widget"}}}}, Forget: func(string) {},
		Look: func(context.Context, cluster.Resource) (bool, error) { looks.Add(1); return false, nil }}
	f := Find(g, a.hub(calm(Options{Grace: time.Hour})), &podFinder{}, turns)
	fd := f.Feed(feed.Query{})
	defer fd.Close()
	complete := func(n int) func(*feed.Snapshot) bool {
		return func(s *feed.Snapshot) bool { return s.State.Phase == feed.Live && s.State.Doing == "" && s.Len() == n }
	}
	eventually(t, fd, "the first pod", complete(1))
	f.Close()
	if s := fd.Snapshot(); s.Len() != 1 {
		t.Errorf("%d rows while it is closed", s.Len())
	}
	events <- event("ADDED", pod("second", "3"))
	f.Continue()
	defer f.Close()
	eventually(t, fd, "both pods", complete(2))
	if looks.Load() != 1 {
		t.Errorf("the kind was read %d times", looks.Load())
	}
}
