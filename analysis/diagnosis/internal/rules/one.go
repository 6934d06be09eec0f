package rules

import (
	"context"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// One is an object that is judged without watches. Its rules fill the index with lists that are as narrow as they can be.
type One struct {
	Facts *Facts
	Index *Index
	Row   feed.Row
	Pods  []*kinds.PodRow // all that were added, also the healthy ones
}

// NewOne returns an object about which nothing has been read.
func NewOne(h *watchers.Hub, index *Index, row feed.Row) *One {
	facts := NewFacts(h, row.GetNamespace())
	facts.ForOne = true

	return &One{Facts: facts, Index: index, Row: row}
}

// Add puts rows into the index.
func (o *One) Add(rows ...feed.Row) {
	for _, row := range rows {
		if pod, ok := row.(*kinds.PodRow); ok {
			o.Pods = append(o.Pods, pod)
		}
		o.Index.Insert(row)
	}
}

// Read adds the first page of a list in the object's namespace.
func (o *One) Read(ctx context.Context, q watchers.Query) []feed.Row {
	if kinds.ResourceOf(q.GVR).Namespaced {
		q.Namespace = o.Facts.Namespace
	}

	rows, _ := o.Index.ReadFirstPage(ctx, o.Facts.Hub, q)
	o.Add(rows...)

	return rows
}
