package scan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// The pace of [Turns]. It keeps the load on the API server low, however many kinds there are.
const (
	turnFirst  = 50 * time.Millisecond  // between two kinds the first time, while somebody waits
	turnPause  = 200 * time.Millisecond // and later
	turnAgain  = time.Minute            // a kind is not read again sooner than that
	turnShare  = 50                     // and not before this many times as long as reading it took
	turnSeldom = 30 * time.Minute       // how often kinds are read that have nothing to tell, in case that changes
)

// Order says which kinds are read, and in which order. All names are full names of resources.
type Order struct {
	First []string                    // read first, in this order
	Last  []string                    // read last
	Never []string                    // not read
	Only  func(cluster.Resource) bool // if it is not nil, only these are read
}

// Kinds returns the kinds to read in some namespaces or, if the selection is empty, in the whole cluster. hidden are the API groups
// whose kinds are not known, because their server does not answer. Metrics are no objects, so they are left out of both.
func (o Order) Kinds(known *cluster.Resources, selection string) (kinds []cluster.Resource, hidden []string) {
	isMetrics := func(group string) bool {
		return group == "metrics.k8s.io" || strings.HasSuffix(group, ".metrics.k8s.io")
	}
	kinds = slices.DeleteFunc(slices.Clone(known.List), func(r cluster.Resource) bool {
		return o.Only != nil && !o.Only(r) || slices.Contains(o.Never, r.FullName()) || isMetrics(r.Group) || selection != "" && !r.Namespaced
	})
	rank := func(r cluster.Resource) int {
		if i := slices.Index(o.First, r.FullName()); i >= 0 {
			return i - len(o.First)
		}
		return slices.Index(o.Last, r.FullName()) + 1
	}
	slices.SortStableFunc(kinds, func(a, b cluster.Resource) int { return cmp.Compare(rank(a), rank(b)) })
	for _, g := range known.Partial {
		if group, _, _ := strings.Cut(g.GroupVersion, "/"); !isMetrics(group) {
			hidden = append(hidden, g.GroupVersion)
		}
	}
	return kinds, hidden
}

// Scanner reads all kinds of objects that nobody watches, one after the other, again and again.
type Scanner struct {
	Hub       *watchers.Hub
	Namespace string // empty: all, and cluster-scoped objects too
	Order
	// Scan reads the objects of a kind. seldom means that there is nothing to tell about them.
	Scan func(context.Context, cluster.Resource) (seldom bool, err error)
	// Forget drops what is known of a kind that no longer exists, by its full name.
	Forget func(string)
	// After is called when all kinds have had their turn. It may be nil.
	After func(context.Context)

	running sync.Mutex // held by Run; guards the next two fields
	known   *cluster.Resources
	asked   time.Time

	mu     sync.Mutex
	due    map[string]time.Time // by the full name of the resource
	soon   map[string]bool      // those that have changed since their last reading began
	failed map[string]bool      // those that could not be read
	hidden []string             // groups whose kinds are not known, because their server does not answer
	began  time.Time            // when Run was last started
	all    int
	done   bool
}

// resume notes that Run begins again. The list is incomplete until the kinds that are overdue have been read.
func (t *Scanner) resume() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began = time.Now()
	t.done = t.done && t.fresh() == t.all
}

// fresh returns how many kinds have been read, and were not overdue when Run began. The caller holds the lock.
func (t *Scanner) fresh() (n int) {
	for _, due := range t.due {
		if due.After(t.began) {
			n++
		}
	}
	return min(n, t.all)
}

// Run reads kinds until ctx ends. It calls changed when there may be something new. It can be called again, and then goes on where it was.
func (t *Scanner) Run(ctx context.Context, changed func()) {
	t.running.Lock() // the call before may not have returned yet
	defer t.running.Unlock()
	for pause := turnFirst; ; pause = turnPause {
		kinds, err := t.kinds(ctx)
		if err != nil {
			if !run.Sleep(ctx, time.Second, nil) {
				return
			}
			continue
		}
		for _, r := range kinds {
			if !t.isDue(r.FullName()) {
				continue
			}
			t.begin(r.FullName())
			began, wait := time.Now(), turnSeldom
			seldom, err := t.Scan(ctx, r)
			if ctx.Err() != nil {
				return // it is still due
			}
			if !seldom {
				wait = max(turnAgain, turnShare*time.Since(began))
			}
			t.end(r.FullName(), time.Now().Add(wait), err)
			changed()
			if !run.Sleep(ctx, pause, nil) {
				return
			}
		}
		if t.After != nil {
			t.After(ctx)
		}
		if first := t.finish(ctx.Err() == nil); first {
			changed()
		}
		if !run.Sleep(ctx, time.Second, nil) {
			return
		}
	}
}

// finish notes that all kinds have been read, and reports whether that was the first time.
func (t *Scanner) finish(all bool) (first bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	first = all && !t.done
	t.done = t.done || all
	return first
}

// kinds returns the kinds to read. It asks the API server for them now and then.
func (t *Scanner) kinds(ctx context.Context) (kinds []cluster.Resource, err error) {
	if t.known == nil || time.Since(t.asked) > turnAgain {
		known, err := t.Hub.Resources(ctx)
		if err == nil {
			t.known = known
		}
		if t.known == nil {
			return nil, err
		}
		t.asked = time.Now()
	}
	kinds, hidden := t.Kinds(t.known, t.Namespace)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all, t.hidden = len(kinds), hidden
	for name := range t.due {
		if t.all > 0 && !slices.ContainsFunc(kinds, func(r cluster.Resource) bool { return r.FullName() == name }) {
			delete(t.due, name)
			delete(t.failed, name)
			t.Forget(name)
		}
	}
	return kinds, nil
}

func (t *Scanner) isDue(name string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !time.Now().Before(t.due[name])
}

func (t *Scanner) begin(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.soon, name)
}

// end notes when a kind has to be read again. That is at once if it has changed meanwhile.
func (t *Scanner) end(name string, again time.Time, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.due == nil {
		t.due, t.failed = map[string]time.Time{}, map[string]bool{}
	}
	if t.due[name] = again; t.soon[name] {
		t.due[name] = time.Time{}
	}
	t.failed[name] = err != nil && !apierrors.IsNotFound(err) && !apierrors.IsMethodNotSupported(err)
}

// Soon makes a kind due at once, because it has changed.
func (t *Scanner) Soon(r schema.GroupResource) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.soon == nil {
		t.soon = map[string]bool{}
	}
	t.soon[r.String()] = true
	if _, known := t.due[r.String()]; known {
		t.due[r.String()] = time.Time{}
	}
}

// Read reports whether a kind has been read, or tried, or does not have to be.
func (t *Scanner) Read(name string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, read := t.due[name]
	return read || t.done
}

// Progress adds to the state of a list that it is not complete until every kind was read once, and which could not be read. unread are others that
// could not.
func (t *Scanner) Progress(st feed.State, unread ...string) feed.State {
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, failed := range t.failed {
		if failed {
			unread = append(unread, name)
		}
	}
	switch {
	case st.Phase != feed.Live:
	case !t.done:
		st.Doing = fmt.Sprintf("%d/%d kinds", t.fresh(), t.all)
		if t.all == 0 {
			st.Doing = "loading"
		}
	case st.Partial: // only some namespaces may be read, which explains the rest
	case len(unread)+len(t.hidden) > 0:
		unread = append(unread, t.hidden...)
		slices.Sort(unread)
		st.Partial, st.Why = true, "could not read all "+KindNames(slices.Compact(unread))
	}
	return st
}

// KindNames returns the first names, and how many there are beyond them.
func KindNames(names []string) string {
	const most = 4
	if n := len(names) - most; n > 1 {
		return fmt.Sprintf("%s and %d other kinds", strings.Join(names[:most], ", "), n)
	}
	return strings.Join(names, ", ")
}
