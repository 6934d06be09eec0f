package report

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"strings"

	"fathom/analysis/audit"
)

var backticks = regexp.MustCompile("`+")

// code returns untrusted text as a code span, in which nothing is a link, a mention or markup.
func code(text string) string {
	if text == "" {
		return ""
	}
	fence := "`"
	for _, run := range backticks.FindAllString(text, -1) {
		fence = max(fence, run+"`")
	}
	return fence + " " + text + " " + fence
}

// A backslash alone does not keep GitHub from making links and mentions, so these characters are followed by a word joiner.
var (
	markup = regexp.MustCompile("[\\\\`*_\\[\\]<>|~&$!]")
	linked = strings.NewReplacer("://", ":&#8288;//", "www.", "www&#8288;.", "@", "@&#8288;", "#", "#&#8288;")
)

// prose returns untrusted text for the middle of a line.
func prose(text string) string { return linked.Replace(markup.ReplaceAllString(text, `\$0`)) }

func writeMarkdown(to io.Writer, r *audit.Report, all bool) error {
	w := bufio.NewWriter(to)
	doc := outlineOf(r)

	writeMarkdownFirstPage(w, doc)

	if s := r.Since; s != nil {
		fmt.Fprintf(w, "\n## Changes\n\n%s\n\n", changes(s))
		for _, c := range s.Fixed {
			fmt.Fprintf(w, "- Fixed: %s\n", joined(" ", code(c.Check), code(c.Object)))
		}
		for _, c := range s.Unknown {
			fmt.Fprintf(w, "- Not rechecked: %s\n", joined(" ", code(c.Check), code(c.Object)))
		}
		for _, id := range s.NewChecks {
			fmt.Fprintf(w, "- New check: %s\n", code(id))
		}
	}

	for _, s := range doc.Sections {
		fmt.Fprintf(w, "\n## %s\n\n", s.Title)
		for _, c := range s.Checks {
			writeMarkdownCheck(w, c, all)
		}
	}

	writeMarkdownFacts(w, "Audit trail", doc.Trail)
	return w.Flush()
}

func writeMarkdownFirstPage(w io.Writer, doc outline) {
	fmt.Fprintf(w, "# %s\n\n%s\n\n", prose(doc.Title), doc.Summary)

	fmt.Fprintf(w, "| Checks | %s |\n|---|%s\n", strings.Join(doc.TallyTitles, " | "), strings.Repeat("--:|", len(doc.TallyTitles)))
	for _, t := range doc.Tallies {
		fmt.Fprintf(w, "| %s |", t.Group)
		for _, n := range t.Counts {
			fmt.Fprintf(w, " %d |", n)
		}
		fmt.Fprintln(w)
	}

	writeMarkdownFacts(w, "Scope", doc.Scope)

	fmt.Fprintf(w, "\n## Critical findings\n\n%s\n\n", doc.CriticalSummary)
	for _, c := range doc.Critical {
		fmt.Fprintf(w, "%d. %s\n", c.Number, joined(": ", "**"+prose(c.Problem)+"**", prose(c.Affected())))
	}

	fmt.Fprint(w, "\n## Not checked\n\n")
	for _, o := range doc.NotChecked {
		fmt.Fprintf(w, "- %s\n", prose(o.String()))
	}
}

func writeMarkdownFacts(w io.Writer, heading string, facts []fact) {
	fmt.Fprintf(w, "\n## %s\n\n", heading)
	for _, f := range facts {
		fmt.Fprintf(w, "- **%s:** %s\n", f.Name, prose(f.Value))
	}
}

func writeMarkdownCheck(w io.Writer, c *entry, all bool) {
	labels := fmt.Sprintf("`%s`, %s, %s", c.ID, c.Severity, c.Category)

	switch c.Status {
	case audit.Fail:
		fmt.Fprintf(w, "### %d. %s\n\n%s\n\n**Evidence**\n\n", c.Number, prose(c.Heading()), labels)
		writeMarkdownEvidence(w, c, "", all)
		fmt.Fprintf(w, "\n**Remediation:** %s\n\n", prose(c.Fix))
	default:
		fmt.Fprintf(w, "- %s (%s)\n", prose(c.Heading()), labels)
		writeMarkdownEvidence(w, c, "  ", all)
	}
}

func writeMarkdownEvidence(w io.Writer, c *entry, indent string, all bool) {
	shown, rest := listed(c.Outcome, all)

	for _, x := range shown {
		for i, name := range x.objects {
			x.objects[i] = code(name)
		}

		who := joined(" ", prose(bracketed(marks(c.Outcome, x.Result))), joined(", ", x.objects...), parenthesized(code(x.Field)))
		source := prose(parenthesized(before("Source: ", x.Source)))
		fmt.Fprintf(w, "%s- %s\n", indent, joined(" ", joined(": ", who, prose(detail(x.Result))), source))
	}

	if rest != "" {
		fmt.Fprintf(w, "%s- %s\n", indent, rest)
	}
}
