package rules

import (
	"context"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/schedule"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// capacity is what a judge knows of the room on nodes.
type capacity struct {
	nodes    map[string]*kinds.NodeRow
	allNodes bool
	watched  NodeRequests // of the judge's own pods
	allPods  bool
	Scanned  NodeRequests // of all namespaces, for the judge of some; nil if unknown

	// These are derived on demand.
	candidates []schedule.Candidate
	explained  map[pendingKey]schedule.Explanation
}

type pendingKey struct{ spec, message string }

// NodeRequests is what the pods on each node request.
type NodeRequests map[string]kinds.Amount

func (r NodeRequests) add(p *kinds.PodRow) {
	if p.HoldsNode() {
		r[p.Node] = r[p.Node].Add(p.Requests)
	}
}

func (r NodeRequests) remove(p *kinds.PodRow) {
	if !p.HoldsNode() {
		return
	}

	r[p.Node] = r[p.Node].Sub(p.Requests)
	if r[p.Node] == (kinds.Amount{}) {
		delete(r, p.Node)
	}
}

func newCapacity() capacity {
	return capacity{nodes: map[string]*kinds.NodeRow{}, watched: NodeRequests{}, explained: map[pendingKey]schedule.Explanation{}}
}

func (c *capacity) Invalidate() {
	c.candidates = nil
	clear(c.explained)
}

// candidates returns all nodes, or none if some are unknown.
func (j *Index) candidates(message string) []schedule.Candidate {
	c := &j.Capacity
	if !c.allNodes && !schedule.CountsNodes(message, len(c.nodes)) {
		return nil
	}
	if c.candidates != nil {
		return c.candidates
	}

	requests := c.Scanned
	if c.allPods {
		requests = c.watched
	}

	for _, name := range slices.Sorted(maps.Keys(c.nodes)) {
		candidate := schedule.Candidate{Node: schedule.NodeOfRow(c.nodes[name])}
		if requests != nil {
			candidate.Requested = schedule.ResourceList(requests[name])
		}
		c.candidates = append(c.candidates, candidate)
	}

	return c.candidates
}

func lacksRoom(row feed.Row) bool {
	return strings.Contains(row.(*kinds.PodRow).Unscheduled, "Insufficient ")
}

// readRequests returns nil unless all pods are watched anyway, or fit on one page. One figure is not worth a list of all.
func readRequests(ctx context.Context, r watchers.Reader) NodeRequests {
	ctx, _ = coverage.Track(ctx) // without them the fault names what is allocatable, so nothing is missing

	requests := NodeRequests{}
	query := watchers.Query{GVR: kinds.Pods(), From: watchers.FromOpenWatch, FirstPage: true}
	if read := r.List(ctx, query, watchers.AsRows(nil, requests.add)); !read.Conclusive() {
		return nil
	}

	return requests
}

// ScanRequests is for a sweep of some namespaces, whose pods share their nodes with others.
func (s *Facts) ScanRequests(ctx context.Context) (Scanned, error) {
	ctx, _ = coverage.Track(ctx) // the judge reports its pods

	if pods, _ := s.WatchedPods(ctx); !slices.ContainsFunc(pods, lacksRoom) {
		return Scanned{}, nil
	}

	return Scanned{Requests: readRequests(ctx, s.Hub)}, nil
}

// ReadCapacity is for a judge that watches nothing.
func (j *Index) ReadCapacity(ctx context.Context, r watchers.Reader, pending *kinds.PodRow) {
	ctx, _ = coverage.Track(ctx)

	query := watchers.Query{GVR: kinds.Nodes(), From: watchers.FromOpenWatch, FirstPage: true}
	j.Capacity.allNodes = r.List(ctx, query, watchers.AsRows(nil, j.Insert)).Conclusive()

	if j.Capacity.allNodes && lacksRoom(pending) {
		j.Capacity.Scanned = readRequests(ctx, r)
	}
	j.Capacity.Invalidate()
}

// ExplainRejections says why no node fits a Pending pod.
func (j *Index) ExplainRejections(p *kinds.PodRow) schedule.Explanation {
	key := pendingKey{spec: p.SpecID(), message: p.Unscheduled}
	why, known := j.Capacity.explained[key]
	if !known {
		why = schedule.Explain(&corev1.Pod{Spec: *p.Spec()}, p.Unscheduled, j.candidates(p.Unscheduled))
		j.Capacity.explained[key] = why
	}

	return why
}
