package history

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/figure"
	"fathom/watchers/versions"
)

// outage is one gap row. It stands for the overlapping gaps of many watches.
type outage struct {
	since, until time.Time
	why          string           // of the gap that ended first
	firstEnd     time.Time        // when that was
	resources    sets.Set[string] // "" for all
	restore      bool
}

type outages []outage

func (all *outages) add(gap versions.Gap) {
	added := outage{
		since: gap.Since, until: gap.Until, why: gap.Why, firstEnd: gap.Until,
		resources: sets.New(gap.Resource.Name), restore: gap.Restore,
	}

	*all = slices.DeleteFunc(*all, func(other outage) bool {
		overlaps := !other.since.After(added.until) && !added.since.After(other.until)
		if overlaps {
			added.absorb(other)
		}
		return overlaps
	})
	*all = append(*all, added)
}

func (o *outage) absorb(other outage) {
	if other.restore && !o.restore || other.restore == o.restore && other.firstEnd.Before(o.firstEnd) {
		o.why, o.firstEnd = other.why, other.firstEnd
	}

	o.since = earliestKnown(o.since, other.since)
	o.until = laterOf(o.until, other.until)
	o.resources = o.resources.Union(other.resources)
	o.restore = o.restore || other.restore
}

func (all outages) restores() (times []time.Time) {
	for _, o := range all {
		if o.restore {
			times = append(times, o.firstEnd.Add(-time.Second)) // entries have whole seconds
		}
	}

	slices.SortFunc(times, time.Time.Compare)
	return times
}

func (all outages) entries() (entries []*Change) {
	for _, o := range all {
		summary := fmt.Sprintf("gap from %s: %s", figure.Clock(o.since), o.why)
		affected := "all kinds"

		if !o.resources.Has("") {
			affected = figure.Some(sets.List(o.resources), 12)
			if len(o.resources) <= 2 {
				summary += " (" + affected + ")"
			}
		}

		entry := gapEntry("since "+unixText(o.since), o.until, summary)
		entry.window = o.until.Sub(o.since)
		entry.Details = []string{"Changes in this period may be missing, or combined into one row.", "Affected: " + affected + "."}
		entries = append(entries, entry)
	}

	return entries
}
