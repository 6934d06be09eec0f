package overview

import (
	"cmp"
	"slices"
	"time"

	"fathom/backup"
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/pane"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
	"fathom/watchers/summary"
)

// overviewData is the data of the overview: immutable snapshots, each of which may be missing.
type overviewData struct {
	namespace string
	api       bool // an API server is configured
	pic       *watchers.DerivedSnapshot[summary.Overview]
	plane     *summary.ControlPlaneSnapshot
	usage     *watchers.Usages // of the nodes, or of the pods in the namespace
	faults    *feed.Snapshot
	health    watchers.Health
	etcd      *etcd.Snapshot   // nil without etcd
	noEtcd    string           // why there is none, and what to do about it
	backups   *backup.Snapshot // nil if no folder is configured
}

// overviewSection is a subject with some fixed lines, and a list that is shortened to the available height.
type overviewSection struct {
	key, title string
	head       []overviewLine
	brief      []overviewLine // replaces head in a low pane, unless nil
	list       []overviewLine
	compact    int    // number of list lines that are worth showing in a low pane
	always     int    // number of list lines that are shown in any other, however little room there is
	texts      bool   // show details on lines of their own, even if that shortens the list
	swap       bool   // list lines show their status before their name: what is wrong with pods, then which
	issue      string // the problem in a few words, for the verdict; empty if there is none
	unseen     string // why the data is missing; empty if it is not
}

// level returns the worst level of the fixed lines.
func (s *overviewSection) level() theme.Style {
	level := theme.Good
	for _, l := range s.head {
		level = worst(level, l.level)
	}
	return level
}

// worstFirst sorts the list by level, so that the worst lines are not hidden when it is shortened.
func (s *overviewSection) worstFirst() {
	slices.SortStableFunc(s.list, func(a, b overviewLine) int { return cmp.Compare(list.Severity(b.level), list.Severity(a.level)) })
}

// overviewLine is a line about one thing. Print outputs its fields, and the screen shows them in columns.
type overviewLine struct {
	id     string      // unique in the overview; identifies the line for the cursor
	level  theme.Style // the state as a style; determines the glyph
	name   string
	status string // the state as text
	detail string
	lead   string // for list lines: what precedes the name, such as an age or a count
	ref    *pane.Ref
	// For print.
	namespace, kind string
	value, total    *int64
	unit            string
	at              time.Time
	// Bars, drawn after the name instead of status and detail.
	gauge   *chart.Gauge
	gauges  []chart.Gauge // next to each other
	stack   []chart.Part
	stale   string // the age of the data, if it is stale
	repeats bool   // the detail repeats the list, and is not needed next to it
}

// worst returns the worse of two levels.
func worst(a, b theme.Style) theme.Style {
	if list.Severity(b) > list.Severity(a) {
		return b
	}
	return a
}

// worse returns the worse of two states, in the order of watchers.Derived. Missing data is visible as such, but stale data may be
// misleading.
func worse(a, b feed.State) feed.State {
	rank := [...]int{feed.Live: 0, feed.Denied: 1, feed.Unsupported: 1, feed.Connecting: 2, feed.Stale: 3}
	if rank[b.Phase] > rank[a.Phase] {
		return b
	}
	return a
}

// state returns the worst state of the existing parts.
func (d *overviewData) state() feed.State {
	var st feed.State
	switch {
	case !d.api && d.etcd == nil:
		return feed.State{Phase: feed.Unsupported, Why: "neither an API server nor etcd was found; fathom doctor says where it looked"}
	case !d.api:
		return d.etcd.State
	case d.pic == nil || d.pic.Gen == 0:
		st = feed.State{Phase: feed.Connecting, Why: d.health.Why}
	default:
		st = d.pic.State
	}
	if d.plane != nil {
		st = worse(st, d.plane.State)
	}
	if d.etcd != nil {
		st = worse(st, d.etcd.State)
	}
	return st
}

// part returns the state of some of the sources.
func (d *overviewData) part(keys ...watchers.Key) feed.State {
	if d.pic == nil || d.pic.Gen == 0 {
		return feed.State{Phase: feed.Connecting, Why: d.health.Why}
	}
	st := feed.State{Phase: feed.Live}
	for _, k := range keys {
		if s, ok := d.pic.States[k]; ok {
			st = worse(st, s)
		}
	}
	return st
}

// missing says why a part cannot be shown. ok is true if it can.
func missing(st feed.State) (level theme.Style, status, detail string, ok bool) {
	switch st.Phase {
	case feed.Connecting:
		return theme.Pending, "waiting", st.Why, false
	case feed.Denied:
		return theme.Default, "denied", "you may not " + st.Verb + " " + st.Resource, false
	case feed.Unsupported:
		return theme.Default, "not available", st.Why, false
	}
	return 0, "", "", true
}

// aged returns the age of a stale part.
func aged(st feed.State, now time.Time) string {
	if st.Phase != feed.Stale {
		return ""
	}
	if st.Since.IsZero() {
		return "stale"
	}
	return "stale " + figure.Age(now.Sub(st.Since))
}
