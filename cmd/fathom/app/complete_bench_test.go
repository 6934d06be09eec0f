package app

import (
	"fmt"
	"math"
	"testing"
	"time"

	"fathom/cluster"
)

// BenchmarkCompletion types on a cluster with 2,000 kinds, as Crossplane's providers make it. Completion runs for each key, before its
// frame, so ten times the kinds may take no more than ten times as long.
func BenchmarkCompletion(b *testing.B) {
	const line = "who-can get thi"
	typing := func(kinds int) time.Duration {
		list := make([]cluster.Resource, kinds)
		for i := range list {
			list[i] = cluster.Resource{Name: fmt.Sprint("things", i), Singular: fmt.Sprint("thing", i), Kind: fmt.Sprint("Thing", i), Group: "example.io"}
		}
		c, best := serving(b, list...), time.Duration(math.MaxInt64)
		for range 5 {
			began := time.Now()
			for i := range line {
				c.Complete(line[:i+1])
			}
			best = min(best, time.Since(began))
		}
		return best / time.Duration(len(line))
	}
	var few, many time.Duration
	for b.Loop() {
		few, many = typing(200), typing(2000)
	}
	ratio := float64(many) / float64(few)
	b.ReportMetric(float64(many.Microseconds()), "µs/key")
	b.ReportMetric(ratio, "x-of-200-kinds")
	if ratio > 15 { // ten, and room for the caches of the processor
		b.Errorf("a key takes %v with 2,000 kinds, %.0f times as long as with 200", many, ratio)
	}
}
