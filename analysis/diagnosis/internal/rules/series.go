package rules

import (
	"regexp"
	"slices"
	"time"

	"fathom/watchers/kinds"
)

// RepeatedWithin is how long a report counts if it is not repeated.
const RepeatedWithin = 15 * time.Minute

// retriedWithin is the longest pause between two attempts: the backoff of client-go's work queues grows to 1,000 seconds.
const retriedWithin = 20 * time.Minute

// Series is the unbroken run of one object's events with one type and reason. Rules must take its count and its start, and not
// those of an event: client-go counts an event up only while the message stays the same, and many messages have a request ID,
// a path or a generated name.
type Series struct {
	Latest *kinds.EventRow
	First  time.Time
	Count  int32
}

// SeriesOf returns the series that ends with an event. events have the latest first.
func SeriesOf(events []*kinds.EventRow, latest *kinds.EventRow) Series {
	series := Series{Latest: latest, First: latest.First}

	for _, e := range events {
		if isAlike(e, latest) && series.First.Sub(e.Last) <= retriedWithin {
			series.First = Earlier(series.First, e.First)
			series.Count += e.Count
		}
	}

	return series
}

func isAlike(a, b *kinds.EventRow) bool { return a.Type == b.Type && a.Reason == b.Reason }

// warningSeries returns the latest series of each reason. Both events and the result have the latest first.
func warningSeries(events []*kinds.EventRow) (all []Series) {
	for _, e := range events {
		isCounted := slices.ContainsFunc(all, func(s Series) bool { return isAlike(e, s.Latest) })
		if e.Type == "Warning" && !isCounted {
			all = append(all, SeriesOf(events, e))
		}
	}

	return all
}

// IsCurrent reports whether a controller keeps reporting a problem. A single event may be of a race that has passed.
func (s Series) IsCurrent(now time.Time) bool {
	return s.Latest.Type == "Warning" && s.Count > 1 && now.Sub(s.Latest.Last) <= RepeatedWithin
}

// isRetried reports whether a controller may still be in its backoff. The report of a success cannot be awaited for ever: not every
// controller has one, and client-go drops events after a burst.
func (s Series) isRetried(now time.Time) bool { return s.Count > 1 && now.Before(s.nextRetry()) }

// nextRetry relies on each pause being about as long as all before it together.
func (s Series) nextRetry() time.Time {
	last := s.Latest.Last
	return last.Add(min(last.Sub(s.First)+Patience, retriedWithin))
}

// NoteRetries has the moments at which the next attempts after an object's warnings are overdue.
func (c *Clock) NoteRetries(events []*kinds.EventRow) {
	for _, series := range warningSeries(events) {
		c.RerunAt(series.nextRetry())
	}
}

// success is how a controller reports that a step has worked.
type success struct {
	ends    []string       // the reasons with which that step fails
	isWhole bool           // the step is all that the controller does, so it also ends the warnings that no other success ends
	part    *regexp.Regexp // if set, it finds the part of the object that both events must be about
}

// successes are by the reason of their event.
var successes = map[string]success{
	// The cloud controller manager updates the list of nodes apart from the rest of the load balancer.
	"EnsuredLoadBalancer": {ends: []string{"SyncLoadBalancerFailed", "UpdateLoadBalancerFailed"}, isWhole: true},
	"UpdatedLoadBalancer": {ends: []string{"UpdateLoadBalancerFailed"}},

	// GKE's controllers of Services and of Ingresses. The latter reports only a new address.
	"SyncLoadBalancerSuccessful": {
		ends:    []string{"SyncLoadBalancerFailed", "SyncExternalLoadBalancerFailed", "SyncInstanceGroupsFailed", "ForwardingRuleUnusable"},
		isWhole: true,
	},
	"IPChanged": {ends: []string{"Sync", "Translate"}, isWhole: true},

	// The AWS Load Balancer Controller.
	"SuccessfullyReconciled": {
		ends: []string{
			"FailedBuildModel", "FailedDeployModel", "FailedLoadGroupID", "FailedUpdateStatus", "FailedCleanupStatus",
			"FailedAddFinalizer", "FailedRemoveFinalizer",
		},
		isWhole: true,
	},

	"SuccessfulAttachVolume": {ends: []string{"FailedAttachVolume"}, part: regexp.MustCompile(`for volume "([^"]+)"`)},

	// Cluster Autoscaler uses this reason before an attempt too, with the words "size to".
	"ScaledUpGroup": {ends: []string{"FailedToScaleUpGroup"}, part: regexp.MustCompile(`group (\S+)(?:: | size set to )`)},
}

// LoadBalancerFailures returns the reasons with which the controllers of load balancers give up on a change.
func LoadBalancerFailures() (reasons []string) {
	for _, s := range successes {
		if s.isWhole {
			reasons = append(reasons, s.ends...)
		}
	}

	return reasons
}

func reportsSuccess(e *kinds.EventRow) bool {
	_, isKnown := successes[e.Reason]
	return isKnown
}

func hasOwnSuccess(reason string) bool {
	for _, s := range successes {
		if slices.Contains(s.ends, reason) {
			return true
		}
	}

	return false
}

// answers reports whether a success is of the step that a warning is about.
func answers(succeeded, warning *kinds.EventRow) bool {
	s := successes[succeeded.Reason]

	switch {
	case !slices.Contains(s.ends, warning.Reason):
		return s.isWhole && !hasOwnSuccess(warning.Reason)
	case s.part == nil:
		return true
	}

	done, failed := s.part.FindStringSubmatch(succeeded.Message), s.part.FindStringSubmatch(warning.Message)
	return done != nil && failed != nil && done[1] == failed[1]
}

// Unresolved drops an object's successes, and the warnings that they have ended. Both events and the result have the latest first.
func Unresolved(events []*kinds.EventRow) (open []*kinds.EventRow) {
	if !slices.ContainsFunc(events, reportsSuccess) {
		return events
	}

	for _, e := range events {
		if reportsSuccess(e) {
			continue
		}

		i := slices.IndexFunc(events, func(other *kinds.EventRow) bool { return reportsSuccess(other) && answers(other, e) })
		switch {
		case i < 0 || events[i].Last.Before(e.First):
			open = append(open, e)
		case events[i].Last.Before(e.Last): // an error that returns is counted on its old event
			returned := *e
			returned.First = events[i].Last
			open = append(open, &returned)
		}
	}

	return open
}
