// Package report writes an audit as a table, JSON, SARIF, Markdown, HTML or CSV. Text from the cluster stays text in each.
package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"fathom/analysis/audit"
	"fathom/internal/figure"
)

// Formats are the names of the formats, the usual one first.
var Formats = []string{"table", "json", "sarif", "markdown", "html", "csv"}

// Options say how a report is written. JSON, SARIF, HTML and CSV always have every result.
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
	case "csv":
		return writeCSV(w, r)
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

// changes says in a sentence what has changed since an earlier report.
func changes(s *audit.Since) string {
	text := fmt.Sprintf("Since %s: %d new, %d fixed", stamp(s.At), s.New, len(s.Fixed))
	if n := len(s.Unknown); n > 0 {
		text += fmt.Sprintf(", %d not rechecked", n)
	}
	if n := len(s.NewChecks); n > 0 {
		text += "; " + figure.Plural(n, "new check") + " not compared"
	}
	return text + "."
}

// few is how many lines a short report has for a check, and how many objects in a line.
const few = 5

// passesWithCaveat are the checks whose pass says what they cannot see.
var passesWithCaveat = []string{audit.HistoryCheck, audit.AdminsCheck}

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
	} else if o.Status == audit.NotApplicable || o.Status == audit.Pass && !slices.Contains(passesWithCaveat, o.ID) {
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
	return shown, "Not shown: " + strings.Join(left, " and ") + " (use --all)."
}

// detail is all that a result says besides its status, its object and its field.
func detail(r audit.Result) string {
	return joined(" ", r.Why, before("Accepted until ", joined(": ", r.Until, r.Reason)), before("Remediation: ", r.Fix))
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
