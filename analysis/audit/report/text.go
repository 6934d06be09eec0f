package report

import (
	"bufio"
	"fmt"
	"io"
	"strings"

	"fathom/analysis/audit"
)

// labelWidth is the width of the left column of a text report.
const labelWidth = 14

type textWriter struct {
	*bufio.Writer
	Options
}

func writeTable(to io.Writer, r *audit.Report, o Options) error {
	w := textWriter{bufio.NewWriter(to), o}
	doc := outlineOf(r)

	w.writeFirstPage(doc)

	if s := r.Since; s != nil {
		w.writeHeading("Changes")
		w.writeLine("", 0, changes(s))
		for _, c := range s.Fixed {
			w.writeLine("  fixed", 10, joined("  ", c.Check, c.Object))
		}
		for _, c := range s.Unknown {
			w.writeLine("  unknown", 10, joined("  ", c.Check, c.Object))
		}
		for _, id := range s.NewChecks {
			w.writeLine("  added", 10, id+"  (new check)")
		}
	}

	for _, s := range doc.Sections {
		w.writeHeading(s.Title)
		for _, c := range s.Checks {
			w.writeCheck(c)
		}
	}

	w.writeFacts("Audit trail", doc.Trail)
	return w.Flush()
}

func (w textWriter) writeFirstPage(doc outline) {
	w.writeLine("", 0, doc.Title+". "+doc.Summary)
	w.writeFacts("Scope", doc.Scope)

	w.writeHeading("Critical findings")
	w.writeLine("", 0, doc.CriticalSummary)
	for _, c := range doc.Critical {
		w.writeLine("-", 2, joined(": ", c.Problem, c.Affected()))
	}

	w.writeHeading("Not checked")
	for _, o := range doc.NotChecked {
		w.writeLine("-", 2, o.String())
	}
}

func (w textWriter) writeCheck(c *entry) {
	if c.Status != audit.Fail {
		status := strings.Replace(string(c.Status), string(audit.NotApplicable), "n/a", 1)
		w.writeLine(status, labelWidth, c.ID+": "+c.Heading())
		w.writeEvidence("", c)
		return
	}

	if c.Number > 1 {
		fmt.Fprintln(w)
	}

	w.writeLine("FAIL "+c.Severity, labelWidth, c.ID+": "+c.Heading())
	w.writeLine("  Category:", labelWidth+2, c.Category)
	w.writeEvidence("  Evidence:", c)
	w.writeLine("  Remediation:", labelWidth+2, c.Fix)
}

func (w textWriter) writeEvidence(label string, c *entry) {
	shown, rest := listed(c.Outcome, w.All)

	for _, x := range shown {
		who := joined(" ", bracketed(marks(c.Outcome, x.Result)), joined(", ", x.objects...), parenthesized(x.Field))
		w.writeLine(label, labelWidth+2, joined(": ", who, detail(x.Result)))
		label = ""
	}

	if rest != "" {
		w.writeLine("", labelWidth+2, rest)
	}
}

func (w textWriter) writeFacts(heading string, facts []fact) {
	w.writeHeading(heading)
	for _, f := range facts {
		w.writeLine(f.Name, labelWidth, f.Value)
	}
}

func (w textWriter) writeHeading(text string) { fmt.Fprintf(w, "\n%s\n", strings.ToUpper(text)) }

func (w textWriter) writeLine(label string, indent int, text string) {
	lines := []string{text}
	if w.Wrap != nil {
		lines = w.Wrap(text, indent)
	}

	for _, l := range lines {
		fmt.Fprintf(w, "%-*s%s\n", indent, label, l)
		label = ""
	}
}

func bracketed(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return "[" + strings.Join(words, ", ") + "]"
}

func parenthesized(text string) string {
	if text == "" {
		return ""
	}
	return "(" + text + ")"
}
