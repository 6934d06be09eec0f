//go:build scale

package scale

import (
	"fmt"
	"testing"
)

// TestScaleMemory is the part of TestScale that measures how one fathom grows.
func TestScaleMemory(t *testing.T) {
	r := &scaleRun{t: t, f: figures{Nodes: *scaleNodes, Pods: *scalePods}}
	if !r.cluster() {
		return
	}

	r.open()
	defer func() { r.d.close() }()

	r.steady()
	r.keys()
	r.panes()
	r.long()

	judge(t, r.growthLines()...)
}

func (r *scaleRun) growthLines() []line {
	if *scaleOnly {
		return nil
	}

	return []line{
		kept("memory after ten kinds and back", r.f.Calm, r.f.Back),
		kept(fmt.Sprintf("memory after %v of churn", *scaleHour), r.f.Calm, r.f.Churned),
		{what: "memory at its end", fathom: mb(r.f.Churning.RSS)},
	}
}

// kept requires the resident memory to be within a tenth of what it was at first, in the same process.
func kept(what string, first, now memory) line {
	change := float64(now.RSS)/float64(first.RSS) - 1

	l := gate(0.1).check(what, change, func(v float64) string { return fmt.Sprintf("%+.1f%%", 100*v) })
	l.fathom = fmt.Sprintf("%s, %s (%s more allocated)", mb(now.RSS), l.fathom, mb(now.Anon-first.Anon))
	return l
}
