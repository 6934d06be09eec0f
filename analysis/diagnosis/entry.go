package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/history"
	"fathom/analysis/network"
	"fathom/internal/finding"
	"fathom/internal/logline"
	"fathom/internal/mask"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Entry is a fault, and its place in an incident. It is immutable once it is in a feed. All texts are untrusted.
type Entry struct {
	*Fault
	Diagnosis

	incident *identity // shared by its entries
	was      []*Entry  // its incident as it last was, unless that is open
}

// Diagnosis is what is known of a fault besides its verdict.
type Diagnosis struct {
	Summary  string // for its row, the fact first
	Setting  string // what its error has been traced to
	Step     string // what to do; empty for a victim
	Log      string // the error line
	Excerpt  string // the log around it, in whole lines; see [Entry.QuoteExcerpt]
	Suspect  string // a sentence on the changes before it began
	Examined time.Time
	Ending   Ending
	// NeedsChange means that Setting is in the pod template, and that nothing else can end the error.
	NeedsChange bool

	// Suspected is the last of those changes; for a victim, that before its cause. It may be nil.
	Suspected *history.Change
	// TracedTo is the object that has to be changed, or that is missing. It may be zero.
	TracedTo kinds.ObjectName

	// CausedBy is the object with the fault behind this one, or the dependency that the incident's members share.
	CausedBy kinds.ObjectName
	Because  string // that, in a sentence

	Depth    int // 0 for the entry that stands for the incident
	Victims  int // the entries beneath it
	Affected int // workloads, with those of its victims
	// Worst is the highest severity among it and its victims.
	Worst finding.Severity
	// Order puts the control plane first, then the worst and newest incident, and each victim after its cause. It holds across clusters.
	Order feed.SortKey

	maskedWhy string // replaces the fault's Why; empty until it is described
}

// Same implements [scan.Row].
func (e *Entry) Same(other *Entry) bool {
	return e.Diagnosis == other.Diagnosis && *e.incident == *other.incident && e.Fault.Same(other.Fault)
}

// Impact is the verdict that decides its colour: a harmless-looking policy may have taken workloads down.
func (e *Entry) Impact() finding.Verdict {
	if e.IsWorking() {
		return e.Verdict
	}
	if !e.IsOpen() {
		return finding.Is(finding.Resting, e.Ending.State)
	}

	return finding.Faulty(finding.Finding{Severity: e.Worst})
}

// Reason returns the verdict's reason, and for a victim its cause.
func (e *Entry) Reason() string { return sentences(e.why(), e.Because) }

func (e *Entry) why() string { return cmp.Or(e.maskedWhy, e.Why) }

// Evidence returns the setting, the next step and the error line.
func (e *Entry) Evidence() string { return sentences(e.Setting, e.Step, e.quoteLog()) }

// Facts returns in sentences what Summary is made from.
func (e *Entry) Facts() string { return sentences(e.why(), e.Setting, e.quoteLog()) }

func (e *Entry) quoteLog() string {
	if e.Log == "" {
		return ""
	}

	return "Log: " + e.Log
}

// QuoteExcerpt returns the log around the error. It masks the lines before it shortens them.
func (e *Entry) QuoteExcerpt(masker *mask.Exporter) (lines []string) {
	if e.Excerpt == "" {
		return nil
	}

	for _, line := range masker.Log(strings.Split(e.Excerpt, "\n")) {
		lines = append(lines, shorten(line))
	}

	return lines
}

// InvolvedNames returns its pods, nodes and hosts, for filters.
func (e *Entry) InvolvedNames() string {
	if e.PodRow == nil {
		return e.Involves
	}

	return sentences(e.PodRow.Name, e.PodRow.Node, e.Involves)
}

// Sentences returns all that is known.
func (e *Entry) Sentences() string { return sentences(e.Reason(), e.Suspect, e.Evidence()) }

func sentences(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), " ")
}

// Describe returns "StatefulSet shop/db", or "" for the zero name.
func Describe(name kinds.ObjectName) string {
	return strings.TrimSpace(name.Kind + " " + network.Full(name))
}

// longestLine is how much of an error line is quoted, in runes.
const longestLine = 240

func shorten(masked string) string { return mask.Shorten(masked, longestLine) }

// describe fills in what the examination has found. Texts are only joined here and in the methods above.
func (m *member) describe() {
	found := m.found
	m.maskedWhy = found.masked(m.Why)
	m.Summary = abbreviate(found.masked(m.Short), m.Short == strings.TrimSuffix(m.Why, "."))
	m.Step, m.Suspect, m.Examined = found.masked(cmp.Or(found.Next, m.Next)), found.masked(found.suspect), found.at

	m.NeedsChange = found.NeedsChange
	m.Excerpt, m.Suspected, m.TracedTo = found.excerpt, found.suspected, cmp.Or(m.Culprit, found.Culprit)

	if !m.Names(found.Culprit) {
		m.Setting = found.masked(cmp.Or(found.Why, found.former))
	}
	m.Setting = cmp.Or(m.Setting, m.Warning.Sentence(), m.Plane.Evidence)
	if m.cause == nil {
		m.Setting = sentences(m.Setting, found.masked(found.lead.Why))
	}
	if found.IsLogged && !found.repeatsStatus {
		m.Log = sentences(found.quote(found.Wrapper), found.quote(found.Error.Line))
	}

	switch {
	case isOfControlPlane(m.Fault): // already written for a row
		m.Summary = m.Short
	case found.Short != "" && m.cause == nil:
		m.Summary = found.masked(found.Short)
	case found.lead.Short != "" && m.cause == nil:
		m.Summary, m.TracedTo = abbreviate(found.masked(found.lead.Short), false), cmp.Or(found.lead.Root, m.TracedTo)
	case len(m.Warning.Message) > len(m.Short) && !m.Warning.IsOfOwner: // the status only says that something has failed
		m.Summary = abbreviate(m.Warning.Message, false)
	case found.state == "" && found.Error.Class == logline.NoSuchFile && found.Why == "": // a web server logs each 404
	case m.Log != "" && found.Error.IsError:
		m.Summary = cmp.Or(found.state, m.Cause) + ": " + strings.Replace(found.gist, "panic: runtime error:", "panic:", 1)
	case m.Log != "":
		m.Summary += "; last line: " + found.gist
	}
}
