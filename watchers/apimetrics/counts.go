package apimetrics

import (
	"slices"
	"time"

	"fathom/internal/buckets"
)

// Counter is a number that only grows while a server runs.
type Counter int

// The counters.
const (
	Total    Counter = iota
	Errors           // HTTP 5xx, or failed calls
	Rejected         // HTTP 429, or denied by a webhook
	Seconds          // spent; in a priority level, waited
	Timed            // the requests that Seconds has
	Bytes            // of responses
	timeouts         // that the server has answered with 504; Errors includes them
	counterCount
)

// Gauge is a number at one moment.
type Gauge int

// The gauges.
const (
	Open Gauge = iota // watches, or seats in use
	Queued
	Limit // of seats
	Objects
	Size // in bytes
	gaugeCount
)

// Counts are the numbers of one row.
type Counts struct {
	Counters [counterCount]float64
	gauges   [gaugeCount]float64
	known    [gaugeCount]bool

	bounds, buckets []float64 // of the histogram: ascending, and cumulative
}

// Gauge returns a gauge's value, and whether the server reports it.
func (c *Counts) Gauge(g Gauge) (int64, bool) { return int64(c.gauges[g]), c.known[g] }

func (c *Counts) addToBucket(bound, count float64) {
	i, found := slices.BinarySearch(c.bounds, bound)
	if !found {
		c.bounds, c.buckets = slices.Insert(c.bounds, i, bound), slices.Insert(c.buckets, i, 0)
	}

	c.buckets[i] += count
}

func (c *Counts) addCounters(other *Counts, sign float64) {
	for i, value := range other.Counters {
		c.Counters[i] += sign * value
	}
	for i, count := range other.buckets {
		c.addToBucket(other.bounds[i], sign*count)
	}
}

// Mean returns the mean duration, if there was a request.
func (c *Counts) Mean() (time.Duration, bool) {
	return durationOf(c.Counters[Seconds] / max(c.Counters[Timed], 1)), c.Counters[Timed] > 0
}

// P99 estimates the 99th percentile. Buckets are wide, but no request took longer than all together.
func (c *Counts) P99() (time.Duration, bool) {
	estimate, observed := buckets.Quantile(0.99, c.bounds, c.buckets)
	return durationOf(min(estimate, c.Counters[Seconds])), observed
}

func durationOf(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

func sumOf(rows map[Key]*Counts, table Table) *Counts {
	sum := &Counts{}

	for key, c := range rows {
		if key.Table != table {
			continue
		}

		sum.addCounters(c, 1)
		for g, value := range c.gauges {
			sum.gauges[g], sum.known[g] = sum.gauges[g]+value, sum.known[g] || c.known[g]
		}
	}

	return sum
}

// subtract returns what was counted between two samples, with the newer gauges. It is not ok unless they are of one
// process. A series is absent until its first event.
func subtract(newer, older *Sample) (rows map[Key]*Counts, ok bool) {
	if newer.Started.IsZero() || !newer.Started.Equal(older.Started) {
		return nil, false
	}

	rows = make(map[Key]*Counts, len(newer.Rows))
	for key, c := range newer.Rows {
		difference := *c
		difference.bounds, difference.buckets = slices.Clone(c.bounds), slices.Clone(c.buckets)

		if before := older.Rows[key]; before != nil {
			difference.addCounters(before, -1)
		}
		if difference.Counters[Total] < 0 {
			return nil, false
		}
		rows[key] = &difference
	}

	return rows, true
}
