// Package xray finds everything that belongs to an object: what owns it, what it owns, what its pods use, and how it is
// reached.
package xray

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Of says what to show: one object, or all objects of a kind if it has no name.
type Of struct {
	kinds.Resource
	Namespace, Name string
}

// Node is an object in the tree. All texts are untrusted.
type Node struct {
	kinds.Meta
	Of     kinds.Resource
	Row    feed.Row // of the object
	Prefix string   // the lines that lead to it: "│  └─ "
	How    string   // how it belongs to the object above it, if that does not own it: "volume config"
	State  string
	finding.Verdict
	Below []feed.Row // the nodes directly below it
	place int        // in the tree
	path  string
}

// ID implements Row. An object can be in several places.
func (n *Node) ID() string { return n.path }

// Less orders nodes as they are in the tree.
func Less(a, b *Node) int { return a.place - b.place }

// Same implements [scan.Finding].
func (n *Node) Same(o *Node) bool {
	return n.Row == o.Row && n.Prefix == o.Prefix && n.How == o.How && n.State == o.State && n.Verdict.Equal(o.Verdict) && n.place == o.place &&
		slices.EqualFunc(n.Below, o.Below, func(a, b feed.Row) bool { return a.ID() == b.ID() && a.(*Node).Same(b.(*Node)) })
}

// finder builds the tree.
type finder struct {
	*others
	verdicts *diagnosis.Subscription
	of       Of
}

// Open starts looking.
func Open(g *run.Group, service *diagnosis.Service, of Of) *scan.Asked {
	f := finder{others: newOthers(service.Hub(), of), of: of}
	f.verdicts = service.Subscribe(diagnosis.Demand{Namespace: of.Namespace, Workloads: true, Kinds: func(cluster.Resource) bool { return true }})

	question := scan.QuestionOf(f, &f.Scanner)
	question.Verdicts = f.verdicts

	return scan.Ask(g, service.Hub(), nil, question)
}

// Take implements [scan.Analyzer]. Each looks at all rows instead.
func (f finder) Take(watchers.Inputs) {}

// Keys implements [scan.Analyzer].
func (f finder) Keys() []watchers.Key {
	keys := f.verdicts.Keys()
	for _, gvr := range []schema.GroupVersionResource{kinds.CronJobs(), kinds.Services(), kinds.Ingresses()} {
		keys = append(keys, watchers.Key{GVR: gvr, Namespace: f.of.Namespace})
	}
	return keys
}

// Each implements [scan.Analyzer].
func (f finder) Each(in watchers.Inputs, put func(*Node)) {
	t := f.graph(in.AsOf())
	t.verdict = f.verdicts.Verdict
	for _, k := range f.Keys() {
		if !in.State(k).Conclusive() { // an object without a row may exist
			delete(t.Read, schema.GroupKind{Group: k.GVR.Group, Kind: kinds.ResourceOf(k.GVR).Kind})
		}
		if k.GVR != kinds.Events() {
			t.AddRows(kinds.ResourceOf(k.GVR), in.Rows(k)...)
		}
	}
	for _, n := range t.tree(f.of) {
		put(n)
	}
}
