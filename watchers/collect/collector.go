// Package collect fills the history of a cluster from its API server. It watches the kinds that matter most, polls the
// others, and tells the stores about every period in which it could have missed a change.
package collect

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/versions"
)

// API is what a collector needs of an API server; see [watchers.RawAPI].
type API interface {
	Resources(context.Context) (*cluster.Resources, error)
	Get(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) ([]byte, error)
	List(context.Context, watchers.ListOptions) (watchers.Page, error)
	Watch(ctx context.Context, opt watchers.ListOptions, version string, take func(watch.EventType, []byte) error) error
	LastHeard() time.Time
	IsSilent() bool
}

// ClusterScoped selects the objects that are in no namespace. No namespace can have this name.
const ClusterScoped = "-"

// Options configure a [Collector].
type Options struct {
	API API // nil without an API server
	// Memory bounds the history in memory. With a size of 0, there is none.
	Memory versions.Limits
	// Fallback are the namespaces to collect if all of them together are forbidden.
	Fallback []string
	// Remembered returns more of those, which may change. It may be nil.
	Remembered func() []string
	// Import passes on the changes that etcd's history has in some namespaces. It may be nil.
	Import func(ctx context.Context, selection string, add func(versions.Write))
}

// Collector owns the history of one connected cluster. It sends nothing before the first call of Collect. Its methods
// do not block, and are safe for concurrent use.
type Collector struct {
	group   *run.Group
	options Options
	running sync.Mutex // a new run waits for the end of the last

	memory    atomic.Pointer[versions.Store]
	recording atomic.Pointer[recording]

	mu      sync.Mutex
	current *scheduler           // nil unless it collects
	addedAt map[string]time.Time // when each scope was first asked for; replaced, never modified
}

// New returns a collector that ends with a group.
func New(group *run.Group, options Options) *Collector {
	return &Collector{group: group, options: options, addedAt: map[string]time.Time{}}
}

// Collect adds a selection of namespaces, or [ClusterScoped], to what is collected. started means that nothing was before.
func (c *Collector) Collect(selection string) (started bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.options.Memory.Size > 0 && c.memory.Load() == nil {
		c.memory.Store(versions.NewStore(c.options.Memory))
	}

	if started = c.current == nil; started {
		c.current = newScheduler(c)
		defer c.current.group.Go("collecting the history", c.current.run)
	}

	if added := c.current.add(scopesOf(selection)); len(added) > 0 && c.options.Import != nil {
		c.current.group.Go("importing etcd's history", func(ctx context.Context) {
			c.options.Import(ctx, strings.Join(added, ","), func(change versions.Write) { c.memory.Load().Import(change, time.Now()) })
		})
	}

	return started
}

// scopesOf returns where to list. A pattern needs all namespaces, because new ones may match it.
func scopesOf(selection string) []string {
	if selection == "" || strings.Contains(selection, "*") {
		return []string{""}
	}

	return watchers.Named(selection)
}

// Stop ends the collection and the recording. What they have can still be read.
func (c *Collector) Stop() {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.current != nil {
		c.current.group.Cancel()
		c.current = nil
	}
}

// Stores returns what has the history, the most detailed first. The collector may be nil.
func (c *Collector) Stores() []*versions.Store {
	if c == nil {
		return nil
	}

	stores := []*versions.Store{c.memory.Load()}
	if r := c.recording.Load(); r != nil {
		stores = append(stores, r.store.Load())
	}

	return slices.DeleteFunc(stores, func(store *versions.Store) bool { return store == nil })
}

// Status says what is collected now. It returns nil if nothing is. The collector may be nil.
func (c *Collector) Status() *Status {
	if c == nil {
		return nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.current == nil {
		return nil
	}

	status := *cmp.Or(c.current.status.Load(), &Status{})
	status.Began = c.current.began
	status.Starting = status.Starting || !slices.Equal(status.Scopes, c.current.scopes)
	status.Scopes = c.current.scopes
	status.addedAt = c.addedAt

	if status.Err == nil && c.options.API != nil && c.options.API.IsSilent() {
		status.Err = context.DeadlineExceeded
	}

	return &status
}

// Status is the state of a collection. It is immutable.
type Status struct {
	Began    time.Time
	Scopes   []string // namespaces, "" for all, and [ClusterScoped]
	Starting bool     // some kinds have not been tried yet
	Streams  []StreamStatus
	Err      error // why nothing is collected now

	missing []string // the scopes that are no namespace yet
	addedAt map[string]time.Time
}

// AddedAt returns when the last part of a selection was first asked for.
func (s *Status) AddedAt(selection string) (last time.Time) {
	for _, scope := range scopesOf(selection) {
		own, all := s.addedAt[scope], s.addedAt[""]
		if first := earlier(cmp.Or(own, all), cmp.Or(all, own)); first.After(last) {
			last = first
		}
	}

	return last
}

// StreamStatus is the state of one kind in one scope.
type StreamStatus struct {
	versions.Stream
	Watched bool      // otherwise it is polled, or has an error
	Since   time.Time // of its first list; zero if there was none
	Err     error
	Lost    time.Time // with an error: when it was last known, if ever
}

// Describe names the scopes in a sentence.
func (s *Status) Describe() string {
	names := slices.Clone(s.Scopes)
	if slices.Contains(names, "") {
		return "all namespaces"
	}

	for i, name := range names {
		if name == ClusterScoped {
			names[i] = "cluster-scoped objects"
		} else if slices.Contains(s.missing, name) {
			names[i] += " (not found)"
		}
	}

	return strings.Join(names, ", ")
}

// CollectedSince returns since when all objects of a resource in some namespaces are collected, or zero if they are not
// now. The status may be nil.
func (s *Status) CollectedSince(resource, selection string) (since time.Time) {
	if s == nil {
		return since
	}

	for _, namespace := range scopesOf(selection) {
		i := slices.IndexFunc(s.Streams, func(stream StreamStatus) bool {
			covers := stream.Namespace == "" || stream.Namespace == namespace
			return covers && stream.Err == nil && !stream.Since.IsZero() && stream.Resource.FullName() == resource
		})
		if i < 0 {
			return time.Time{}
		}

		if s.Streams[i].Since.After(since) {
			since = s.Streams[i].Since
		}
	}

	return since
}
