package auditlog

import (
	"maps"
	"slices"
	"strings"
	"time"

	"fathom/internal/figure"
)

// Coverage is what a read has seen.
type Coverage struct {
	Node     string
	Since    time.Time // as asked for
	From, To time.Time // zero without an event
	// Servers are named by their identity Leases, whose renewals only they log. A policy may omit those.
	Servers        []string
	Torn, Overlong int // skipped lines
	Problems       []error

	spans    []span                 // by their beginning
	renewals map[string][]time.Time // of each server's Lease, sorted
	repeats  bool                   // one file has some lines twice
}

// span is the period of one file.
type span struct {
	from, to       time.Time
	torn, overlong int
	skippedAt      []time.Time // of the events before skipped lines, one for each second
}

const mostServers = 100

func (s *span) add(e *Event) {
	if s.from.IsZero() || e.At.Before(s.from) {
		s.from = e.At
	}
	if e.At.After(s.to) {
		s.to = e.At
	}
}

func (c *Coverage) addRenewal(e *Event) {
	o := &e.Object
	isRenewal := o.Resource == "leases" && e.User == "system:apiserver" && e.Verb == "update" && strings.HasPrefix(o.Name, "apiserver-")

	if isRenewal && (len(c.renewals) < mostServers || c.renewals[o.Name] != nil) {
		c.renewals[strings.Clone(o.Name)] = append(c.renewals[o.Name], e.At)
	}
}

func (s *span) skip(count *int) {
	*count++

	if n := len(s.skippedAt); n == 0 || s.to.Sub(s.skippedAt[n-1]) > time.Second {
		s.skippedAt = append(s.skippedAt, s.to)
	}
}

func (c *Coverage) finish(readAt time.Time) {
	slices.SortFunc(c.spans, func(a, b span) int { return a.from.Compare(b.from) })

	for server, times := range c.renewals {
		slices.SortFunc(times, time.Time.Compare)
		c.renewals[server] = slices.CompactFunc(times, time.Time.Equal)
		c.repeats = c.repeats || len(c.renewals[server]) < len(times)
	}

	for _, s := range c.spans {
		c.Torn, c.Overlong = c.Torn+s.torn, c.Overlong+s.overlong

		if s.to.After(c.To) {
			c.To = s.to
		}
	}
	c.Servers = slices.Sorted(maps.Keys(c.renewals))

	if len(c.spans) == 0 {
		return
	}

	if c.From = c.spans[0].from; c.Since.After(c.From) && c.Since.Before(c.To) {
		c.From = c.Since
	}
	if c.Node != "" && len(c.Problems) == 0 { // silence since its last line means that nothing was logged
		c.spans[len(c.spans)-1].to = readAt
	}
}

// longestPause between two files or two renewals still counts as continuous. Leases are renewed every ten seconds.
const longestPause = 15 * time.Second

// Covers reports whether a server's log has every line of a period, as far as its files and its renewals tell.
func (c *Coverage) Covers(server string, from, to time.Time) bool {
	return c.hasFiles(from, to) && (len(c.renewals) == 0 || c.hasRenewals(server, from, to))
}

func (c *Coverage) hasRenewals(server string, from, to time.Time) bool {
	times := c.renewals[server]
	if len(times) == 0 {
		return false
	}

	// With one server, the files tell where its log begins and ends.
	var margin time.Duration
	if len(c.renewals) == 1 {
		margin = longestPause
	}

	first, _ := slices.BinarySearchFunc(times, from, time.Time.Compare)
	for i := max(first, 1); i < len(times) && times[i-1].Before(to); i++ {
		if times[i].Sub(times[i-1]) > longestPause {
			return false
		}
	}

	return times[0].Sub(from) <= margin && to.Sub(times[len(times)-1]) <= margin
}

func (c *Coverage) hasFiles(from, to time.Time) bool {
	reached, isWhole := from, false

	for _, s := range c.spans {
		if s.to.Before(from) || s.from.After(reached) {
			continue
		}

		i, _ := slices.BinarySearchFunc(s.skippedAt, from.Add(-time.Second), time.Time.Compare)
		if i < len(s.skippedAt) && s.skippedAt[i].Before(to) {
			return false
		}
		if end := s.to.Add(longestPause); end.After(reached) {
			reached, isWhole = end, !s.to.Before(to)
		}
	}

	return isWhole
}

// EndsBeforeSince reports whether all events are older than the period that was asked for.
func (c *Coverage) EndsBeforeSince() bool { return !c.To.IsZero() && c.To.Before(c.Since) }

// Describe says which period and server the log covers, and what was skipped. It is untrusted.
func (c *Coverage) Describe() string {
	text := "Audit log of "
	switch {
	case c.Node != "":
		text += "the API server on " + c.Node
	case len(c.Servers) > 0:
		text += figure.Some(c.Servers, 2)
	default:
		text += "an unidentified server"
	}

	switch {
	case c.From.IsZero() && !c.Since.IsZero():
		return text + ": no events since " + figure.Clock(c.Since) + "."
	case c.From.IsZero():
		return text + ": no events."
	}

	text += ", " + figure.Clock(c.From) + " to " + figure.Clock(c.To) + ", " + figure.Plural(len(c.spans), "file") + "."
	if c.EndsBeforeSince() {
		text += " It has no events since " + figure.Clock(c.Since) + "; use an earlier --since."
	}
	if c.Torn+c.Overlong > 0 {
		text += " Skipped " + figure.Count(c.Torn) + " torn and " + figure.Plural(c.Overlong, "overlong line") + "."
	}
	if c.repeats {
		text += " A file repeats its own lines, so some requests are counted twice."
	}
	if len(c.Problems) > 0 {
		text += " Problems in " + figure.Plural(len(c.Problems), "file") + ": " + c.Problems[0].Error()
	}

	return text
}
