package network

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"fathom/internal/figure"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Way is a path in one row.
type Way struct {
	scan.Line
	From, To string // as [Path] takes them
	Worst    *Hop
}

// ID implements feed.Row.
func (w *Way) ID() string { return w.From + " " + w.To }

// Ways asks for the paths from a workload to all services or, if from is [All], from all workloads to a target. The rows are each a *Way.
func Ways(from, target, namespace string) scan.Question {
	return ask(func(ctx context.Context, c *cluster) (a scan.Answer) {
		counts := map[State]int{}
		add := func(w *workload, typed string, of kinds.ObjectName) {
			to, err := ParseTarget(typed)
			var hops []*Hop
			if err == nil {
				hops, err = c.fromWorkload(w, func(t *tracer) error { return t.connect(to, namespace) })
			}
			if a.Err = cmp.Or(a.Err, err); err == nil {
				way := &Way{scan.Line{Place: len(a.Rows), Object: of}, w.spelled(), typed, worst(hops)}
				a.Rows = append(a.Rows, way)
				counts[way.Worst.State]++
			}
		}
		what := "paths to " + target
		if from == All {
			for _, w := range c.allWorkloads() {
				if w.pods[0].IP != "" {
					add(w, target, w.ObjectName)
				}
			}
		} else if w, err := c.findClient(ctx, from, namespace); err != nil {
			return scan.Answer{Err: err}
		} else {
			what = "paths from " + called(w.ObjectName) + " to Services"
			for _, s := range slices.SortedFunc(maps.Values(c.services), func(a, b *service) int {
				return cmp.Or(before(a.Namespace == w.Namespace, b.Namespace == w.Namespace), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
			}) {
				for _, p := range s.Ports {
					add(w, s.Name+"."+s.Namespace+":"+portOf(p).String(), s.name())
				}
			}
			a.Err = nil // of one service
		}
		if a.Err != nil {
			return scan.Answer{Err: a.Err}
		}
		a.Says, a.Caveat = fmt.Sprintf("Of %s %s, %s blocked", figure.Count(len(a.Rows)), what, isAre(counts[Blocks]+counts[BlocksSome])), Judged
		if n := counts[Unknown] + counts[Suspect]; n > 0 {
			a.Says += ", and " + isAre(n) + " unknown"
		}
		a.Says += "."
		return a
	}, ofPods, ofServices, ofSystem, ofPolicies, ofMesh)
}

// spelled returns the name by which a workload is found again.
func (w *workload) spelled() string {
	if w.Kind == "Deployment" {
		return Full(w.ObjectName)
	}
	return w.Namespace + "/" + strings.ToLower(w.Kind) + "/" + w.Name
}

func isAre(n int) string { return figure.Count(n) + either(n == 1, " is", " are") }
