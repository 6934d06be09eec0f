package network

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/internal/xslices"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/scan"
)

// lists are the watched lists of a question or, for the search for faults, lists that were read once.
// Its methods mean what those of [scan.Lists] do.
type lists struct {
	scan.Lists
	once map[string]listing // by resource; nil if they are watched
}

type listing struct {
	rows            []feed.Row
	gap             coverage.Gap
	namespaces, ids sets.Set[string] // of the rows; namespaces also has those that were read and are empty
}

// read adds the objects of a query, as the watch of their resource would project them.
func (l lists) read(ctx context.Context, q watchers.Query) coverage.Read {
	return l.add(l.fetch(ctx, q)[0])
}

// response is what a query has returned.
type response struct {
	query watchers.Query
	rows  []feed.Row
	read  coverage.Read
}

// fetch sends queries in parallel. It does not change the lists.
func (l lists) fetch(ctx context.Context, queries ...watchers.Query) []response {
	watches := slices.Concat(ofPods, ofServices, ofRoutes, ofSystem, ofPolicies, ofMesh)
	responses := make([]response, len(queries))

	run.Each(context.Background(), run.MostAtOnce, queries, func(i int, q watchers.Query) {
		resource := q.GVR.GroupResource().String()
		watch := watches[slices.IndexFunc(watches, func(w scan.Watch) bool { return w.Resource == resource })]

		var rows []feed.Row
		read := l.Reader.List(ctx, q, watchers.AsRows(watch.As, func(row feed.Row) { rows = append(rows, row) }))
		responses[i] = response{q, rows, read}
	})

	return responses
}

// readAll is [lists.read] for queries that do not depend on each other.
func (l lists) readAll(ctx context.Context, queries ...watchers.Query) {
	for _, r := range l.fetch(ctx, queries...) {
		l.add(r)
	}
}

func (l lists) add(r response) coverage.Read {
	q, read := r.query, r.read
	resource := q.GVR.GroupResource().String()

	list := l.once[resource]
	list.namespaces = list.namespaces.Clone()

	if list.ids == nil {
		list.ids = sets.New[string]()
	}

	for _, row := range r.rows {
		if list.ids.Has(row.ID()) { // two selectors can match one pod
			continue
		}
		list.ids.Insert(row.ID())
		list.rows = append(list.rows, row)
		list.namespaces.Insert(row.GetNamespace())
	}
	if isWhole := q.Labels == "" && q.Fields == "" && read.Conclusive(); isWhole && !watchers.Several(q.Namespace) {
		list.namespaces.Insert(q.Namespace)
	}
	if read.Level() > list.gap.Level {
		list.gap = watchers.GapOf(resource, read.Err)
	}

	l.once[resource] = list
	return read
}

func (l lists) Served(resource string) bool {
	if l.once == nil {
		return l.Lists.Served(resource)
	}

	list, asked := l.once[resource]
	return asked && list.gap.Level != coverage.NotServed
}

func rowsOf[R feed.Row](l lists, resource string) []R {
	if l.once == nil {
		return scan.Rows[R](l.Lists, resource)
	}

	var rows []R
	for _, row := range l.once[resource].rows {
		rows = append(rows, row.(R))
	}

	return rows
}

func (l lists) Gap(resource string) coverage.Gap {
	if l.once == nil {
		return l.Lists.Gap(resource)
	}

	return l.once[resource].gap
}

func (l lists) Unread(resource string) bool { return l.Gap(resource).Level > coverage.NotServed }

func (l lists) WhyUnread(resources ...string) string {
	var gaps []coverage.Gap
	for _, resource := range xslices.Filter(resources, l.Unread) {
		gaps = append(gaps, l.Gap(resource))
	}

	return scan.GapSentence(gaps...)
}

func (l lists) UnreadNamespaces(resource string) func(namespace string) bool {
	if l.once == nil {
		return l.Lists.UnreadNamespaces(resource)
	}

	list := l.once[resource]
	return func(namespace string) bool {
		granted := list.gap.Level == coverage.Forbidden && list.namespaces.Has(namespace)
		return !granted && list.gap.In(namespace).Level > coverage.NotServed
	}
}
