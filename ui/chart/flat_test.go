package chart

import (
	"math"
	"testing"
	"time"
)

func TestFlat(t *testing.T) {
	none := math.NaN()

	for name, c := range map[string]struct {
		graph Graph
		want  bool
	}{
		"empty":                {Graph{}, true},
		"never measured":       {Graph{Values: []float64{none, none}}, true},
		"zero":                 {Graph{Values: []float64{none, 0, 0}}, true},
		"level":                {Graph{Values: []float64{100, 101, 100}}, true},
		"far below its limit":  {Graph{Values: []float64{1, 2}, Marks: []Mark{{Value: 100}}}, true},
		"a spike":              {Graph{Values: []float64{0, 1, 0}}, false},
		"no longer measured":   {Graph{Values: []float64{5, 5, none}}, false},
		"level with a restart": {Graph{Values: []float64{5, 5}, Events: []Event{{}}}, false},
	} {
		c.graph.Step = time.Second
		if got := c.graph.Flat(); got != c.want {
			t.Errorf("%s: flat is %t", name, got)
		}
	}
}
