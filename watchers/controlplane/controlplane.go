// Package controlplane collects facts about the API servers, the scheduler and the controller manager: the heartbeat, readiness,
// Leases, static pods, their flags and the ends of their logs. Package analysis/controlplane judges them.
//
// A [Collector] sends no request by itself. It reads what [Collector.FollowPods] and [Collector.Probe] ask for, while they do.
package controlplane

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Snapshot is the control plane at one time. It is immutable. What could not be read is left out.
type Snapshot struct {
	Now time.Time
	// IsSaved means a dump or a past moment, in which nothing can be seen to last.
	IsSaved bool

	HasAPIServer bool
	HasHeartbeat bool // fathom connects to that API server
	Heartbeat    watchers.Health
	IsSourceDown bool // the objects come from an API server that is down
	IsProbed     bool // somebody asks for Readiness, Version and the Leases
	Readiness    Readiness
	Version      string // the last known one

	HasPods   bool                      // somebody follows them
	IsLoading bool                      // their first list is arriving
	LacksPods bool                      // that list is not complete, or has failed, so a missing pod proves nothing
	Pods      []*kinds.PodRow           // see [IsComponent]; sorted by name
	Nodes     map[string]*kinds.NodeRow // by name; only those that may have a component
	Service

	Details   map[string]Details          // by the pod's UID
	Greetings map[string]cluster.Greeting // by node
}

// Collector keeps the facts of one hub. It is safe for concurrent use.
type Collector struct {
	hub *watchers.Hub

	taking   sync.Mutex               // held for whole lists, so nothing on the screen's goroutine waits for it
	allPods  map[string]*kinds.PodRow // by ID
	allNodes map[string]*kinds.NodeRow

	mu           sync.Mutex
	pods         []*kinds.PodRow
	nodes        map[string]*kinds.NodeRow
	hasAllPods   bool
	isLoading    bool
	lacksPods    bool
	following    *following                 // nil unless the pods are followed
	probing      *probing                   // nil unless somebody asks for that
	service      *watchers.Derived[Service] // nil until it is needed, so that tenants send no forbidden request
	hasAddresses bool                       // service also watches the Service
	version      string
	greeter      Greeter
}

// NewCollector returns one that reads nothing yet.
func NewCollector(hub *watchers.Hub) *Collector {
	return &Collector{hub: hub, allPods: map[string]*kinds.PodRow{}, allNodes: map[string]*kinds.NodeRow{}}
}

// Snapshot does not block.
func (c *Collector) Snapshot() Snapshot {
	c.mu.Lock()
	defer c.mu.Unlock()

	s := Snapshot{Now: c.hub.Now(), IsSaved: !c.hub.Saved().IsZero(), Heartbeat: c.hub.APIHealth(), Version: c.version}
	s.IsSourceDown = c.hub.Health().Down
	s.HasHeartbeat = c.hub.API() != nil
	s.HasAPIServer = s.HasHeartbeat || c.hub.Offers().Has(watchers.APIServer)

	if c.probing != nil {
		s.IsProbed = true
		s.Readiness = c.probing.readiness
	}
	if c.service != nil {
		s.Service = serviceOf(c.service.Snapshot())
	}
	if f := c.following; f != nil {
		s.HasPods = true
		s.IsLoading = c.isLoading
		s.LacksPods = c.isLoading || c.lacksPods
		s.Pods = c.pods
		s.Nodes = c.nodes
		s.Details = maps.Clone(f.details)
		s.Greetings = f.greetings
	}

	return s
}

// FollowPods includes the static pods that [Collector.Take] is given, and reads what [Collector.Want] names, until stop is called.
// Only one caller at a time may follow them.
func (c *Collector) FollowPods() (stop func()) {
	f := newFollowing()
	readers := c.hub.Group()
	readers.Go("reading static pods", func(ctx context.Context) { c.keepReading(ctx, f) })
	readers.Go("greeting API servers", func(ctx context.Context) { c.keepGreeting(ctx, f) })

	c.with(func() {
		c.following = f
		c.isLoading = true
	})

	return func() {
		readers.Stop()
		c.with(func() { c.following = nil })
	}
}

// with makes a change, and opens or closes the watches on the Leases and the Service as it requires.
func (c *Collector) with(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()

	isSaved := !c.hub.Saved().IsZero() // nothing changes there, so a watch that opens later would wait for the next second
	hasStaticPods := c.following != nil && (len(c.pods) > 0 || isSaved)

	seesWholeCluster := c.following != nil && c.hasAllPods

	switch isNeeded := c.probing != nil || hasStaticPods || seesWholeCluster; {
	case isNeeded && (c.service == nil || hasStaticPods && !c.hasAddresses):
		closed := c.service
		c.service = watchService(c.hub, hasStaticPods)
		c.hasAddresses = hasStaticPods
		if closed != nil {
			closed.Close()
		}
	case c.service != nil && c.probing == nil && c.following == nil:
		c.service.Close()
		c.service = nil
	}
}

var (
	allPods  = watchers.Key{GVR: kinds.Pods()}
	allNodes = watchers.Key{GVR: kinds.Nodes()}
)

// Take follows the changes of all pods and all nodes, which the caller watches anyway. It also keeps the nodes that are named.
func (c *Collector) Take(in watchers.Inputs, nodeNames []string) {
	c.taking.Lock()
	defer c.taking.Unlock()

	followRows(in, allPods, c.allPods, (*kinds.PodRow).ID, IsComponent)
	followRows(in, allNodes, c.allNodes, (*kinds.NodeRow).GetName, func(*kinds.NodeRow) bool { return true })

	pods := slices.SortedFunc(maps.Values(c.allPods), func(a, b *kinds.PodRow) int { return strings.Compare(a.Name, b.Name) })
	for _, pod := range pods {
		nodeNames = append(nodeNames, pod.Node)
	}
	for _, lease := range c.Snapshot().Leases {
		nodeNames = append(nodeNames, lease.IdentityHost())
	}

	nodes := map[string]*kinds.NodeRow{}
	for _, name := range nodeNames {
		if node := c.allNodes[name]; node != nil {
			nodes[name] = node
		}
	}

	state := in.State(allPods)
	c.with(func() {
		c.pods = pods
		c.nodes = nodes
		c.isLoading = state.Loading()
		c.lacksPods = !state.Conclusive()
		c.hasAllPods = state.Phase == feed.Live && !state.Partial
	})
}

func followRows[R interface {
	comparable
	feed.Row
}](in watchers.Inputs, key watchers.Key, rows map[string]R, keyOf func(R) string, keeps func(R) bool) {
	full, changes := in.Changes(key)
	if full {
		clear(rows)
	}

	for before, after := range changes {
		if row, ok := before.(R); ok && rows[keyOf(row)] == row {
			delete(rows, keyOf(row))
		}
		if row, ok := after.(R); ok && keeps(row) {
			rows[keyOf(row)] = row
		}
	}
}
