// Package report writes an audit as a table, JSON, SARIF, Markdown or HTML. Text from the cluster stays text in each.
package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"fathom/analysis/audit"
	"fathom/internal/figure"
)

// Formats are the names of the formats, the usual one first.
var Formats = []string{"table", "json", "sarif", "markdown", "html"}

// Options say how a report is written. JSON, SARIF and HTML always have every result.
type Options struct {
	All  bool                                   // a table and Markdown have every result too, also those of system components
	Wrap func(text string, indent int) []string // breaks the lines of a table; nil leaves them whole
}

// Write writes a report in one of the [Formats].
func Write(w io.Writer, r *audit.Report, format string, o Options) error {
	switch format {
	case "json":
		return writeJSON(w, r)
	case "sarif":
		return writeJSON(w, sarifOf(r))
	case "markdown":
		return writeMarkdown(w, r, o.All)
	case "html":
		return writeHTML(w, r)
	}
	return writeTable(w, r, o)
}

func writeJSON[T *audit.Report | sarifLog](w io.Writer, v T) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// section is a group of checks, the worst first.
type section struct {
	Group, Title string
	Checks       []audit.Outcome
}

func sections(r *audit.Report) (all []section) {
	for _, s := range []section{{Group: audit.Security, Title: "Security"}, {Group: audit.Production, Title: "Production grade"},
		{Group: audit.Upgrade, Title: strings.TrimSuffix("Upgrade to "+r.UpgradeTo, " to ")}} {
		s.Checks = slices.DeleteFunc(slices.Clone(r.Checks), func(o audit.Outcome) bool { return o.Group != s.Group })
		slices.SortStableFunc(s.Checks, audit.Worst)
		all = append(all, s)
	}
	return all
}

func title(r *audit.Report) string {
	of := cmp.Or(r.Cluster.Context, r.Source)
	if r.Namespaces != "" {
		of = r.Namespaces + " in " + of
	}
	return "Audit of " + of
}

// fact is a line at the end of a report.
type fact struct{ Name, Value string }

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }

func joined(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(t string) bool { return t == "" }), separator)
}

// before puts words before a text, unless that is empty.
func before(words, text string) string {
	if text == "" {
		return ""
	}
	return words + text
}

// proof says who has looked at what, what was sent, and what could not be read.
func proof(r *audit.Report) []fact {
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(r.Requests.Kinds)) {
		kinds = append(kinds, figure.Count(r.Requests.Kinds[kind])+" "+kind)
	}
	q, source := r.Requests, r.Source
	if !r.AsOf.IsZero() {
		source += ", as of " + stamp(r.AsOf)
	}
	facts := []fact{
		{"Who", joined("; ", r.Who.Account, before("to the API server: ", joined(" in ", r.Who.User, strings.Join(r.Who.Groups, ", "))), before("to etcd: ", r.Who.Etcd))},
		{"When", stamp(r.At) + ", with fathom " + r.Fathom},
		{"Cluster", joined(", ", r.Cluster.Context, r.Cluster.Server, before("Kubernetes ", r.Cluster.Version), before("kube-system has the UID ", r.Cluster.UID))},
		{"Read from", source},
		{"Requests", fmt.Sprintf("%s sent in read-only mode%s. Blocked: %d.", figure.Count(q.Sent), before(": ", strings.Join(kinds, ", ")), q.Refused)},
	}
	if q.Log != "" {
		facts = append(facts, fact{"Log", fmt.Sprintf("%s, up to record %d, with the hash %s", q.Log, q.Seq, q.Hash)})
	}
	for _, why := range r.Unread {
		facts = append(facts, fact{"Not read", why})
	}
	return append(facts, fact{"Limits", audit.NotChecked + " CIS numbers are those of the Kubernetes Benchmark " + audit.CISVersion + "."})
}

// changes says in a sentence what has changed since an earlier report.
func changes(s *audit.Since) string {
	text := fmt.Sprintf("Since %s: %d new, %d fixed", stamp(s.At), s.New, len(s.Fixed))
	if n := len(s.Unknown); n > 0 {
		text += fmt.Sprintf(", %d no longer known", n)
	}
	return text + "."
}

// few is how many lines a short report has for a check, and how many objects in a line.
const few = 5

// line is results that differ only in their objects.
type line struct {
	audit.Result
	objects []string
}

// listed returns the results of a check that a report shows, and says what it leaves out. What is new is never left out.
func listed(o audit.Outcome, all bool) (shown []line, rest string) {
	results, system := o.Split()
	if all {
		results, system = o.Results, nil
	} else if o.Status == audit.NotApplicable || o.Status == audit.Pass && o.ID != audit.HistoryCheck { // that one warns of what it cannot see
		return nil, ""
	}
	more := 0
	for _, r := range results {
		name := r.Object
		r.Object, r.Evidence = "", audit.Place{}
		alike := func(l line) bool { l.Source = r.Source; return l.Result == r }
		if i := slices.IndexFunc(shown[:min(few, len(shown))], alike); !all && i >= 0 && (r.New || len(shown[i].objects) < few) {
			shown[i].objects = append(shown[i].objects, name)
		} else if all || r.New || i < 0 && len(shown) < few {
			shown = append(shown, line{r, []string{name}})
		} else {
			more++
		}
	}
	var left []string
	if more > 0 {
		left = append(left, figure.Count(more)+" more")
	}
	if len(system) > 0 {
		left = append(left, figure.Plural(len(system), "system component"))
	}
	if left == nil {
		return shown, ""
	}
	return shown, "--all also lists " + strings.Join(left, " and ") + "."
}

// detail is all that a result says besides its status, its object and its field.
func detail(r audit.Result) string {
	return joined(" ", r.Why, before("Accepted until ", joined(": ", r.Until, r.Reason)), before("Fix: ", r.Fix))
}

// marks are what is said of a result before its object.
func marks(o audit.Outcome, r audit.Result) (words []string) {
	if r.New {
		words = append(words, "new")
	}
	if r.System {
		words = append(words, "system")
	}
	if r.Status != o.Status {
		words = append(words, string(r.Status))
	}
	return words
}
