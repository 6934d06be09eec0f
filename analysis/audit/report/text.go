package report

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"strings"

	"fathom/analysis/audit"
)

func writeTable(to io.Writer, r *audit.Report, o Options) error {
	w := bufio.NewWriter(to)
	line := func(label string, indent int, text string) {
		lines := []string{text}
		if o.Wrap != nil {
			lines = o.Wrap(text, indent)
		}
		for _, l := range lines {
			fmt.Fprintf(w, "%-*s%s\n", indent, label, l)
			label = ""
		}
	}
	line("", 0, title(r)+". "+r.Summary())
	if s := r.Since; s != nil {
		line("", 0, changes(s))
		for _, c := range s.Fixed {
			line("  fixed", 10, joined("  ", c.Check, c.Object))
		}
		for _, c := range s.Unknown {
			line("  unknown", 10, joined("  ", c.Check, c.Object))
		}
	}
	for _, s := range sections(r) {
		fmt.Fprintf(w, "\n%s\n", strings.ToUpper(s.Title))
		for _, c := range s.Checks {
			status := strings.Replace(string(c.Status), string(audit.NotApplicable), "n/a", 1)
			if c.Status == audit.Fail {
				status = "FAIL " + c.Severity
			}
			line(status, 14, c.ID+": "+c.Title)
			shown, rest := listed(c, o.All)
			if c.Status == audit.Pass && !o.All && !warns(c) {
				continue
			}
			for _, x := range shown {
				line("", 16, joined(": ", joined(" ", bracketed(marks(c, x)), x.Object, parenthesized(x.Field)), detail(x)))
			}
			if rest != "" {
				line("", 16, rest)
			}
			if c.Status == audit.Fail {
				line("", 16, "Fix: "+c.Fix)
			}
		}
	}
	fmt.Fprintln(w)
	for _, f := range proof(r) {
		line(f.Name, 11, f.Value)
	}
	return w.Flush()
}

// warns reports whether a check has more to say than that it has passed.
func warns(c audit.Outcome) bool { return len(c.Results) > 1 || c.ID == "history-in-clear" }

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
	markup = regexp.MustCompile(`[\\` + "`" + `*_\[\]<>|~&$!]`)
	linked = strings.NewReplacer("://", ":&#8288;//", "www.", "www&#8288;.", "@", "@&#8288;", "#", "#&#8288;")
)

// prose returns untrusted text for the middle of a line.
func prose(text string) string { return linked.Replace(markup.ReplaceAllString(text, `\$0`)) }

func writeMarkdown(to io.Writer, r *audit.Report, all bool) error {
	w := bufio.NewWriter(to)
	fmt.Fprintf(w, "# %s\n\n%s\n", prose(title(r)), r.Summary())
	if s := r.Since; s != nil {
		fmt.Fprintf(w, "\n%s\n\n", changes(s))
		for _, c := range s.Fixed {
			fmt.Fprintf(w, "- Fixed: %s\n", joined(" ", code(c.Check), code(c.Object)))
		}
		for _, c := range s.Unknown {
			fmt.Fprintf(w, "- No longer known: %s\n", joined(" ", code(c.Check), code(c.Object)))
		}
	}
	for _, s := range sections(r) {
		fmt.Fprintf(w, "\n## %s\n\n| Result | Severity | Check | ID | CIS |\n|---|---|---|---|---|\n", s.Title)
		for _, c := range s.Checks {
			fmt.Fprintf(w, "| %s | %s | %s | `%s` | %s |\n", c.Status, c.Severity, c.Title, c.ID, c.CIS)
		}
		for _, c := range s.Checks {
			if c.Status == audit.Pass && !all && !warns(c) {
				continue
			}
			fmt.Fprintf(w, "\n### %s: %s\n\n", c.ID, c.Status)
			shown, rest := listed(c, all)
			for _, x := range shown {
				who := joined(" ", prose(bracketed(marks(c, x))), code(x.Object), code(x.Field))
				fmt.Fprintf(w, "- %s\n", joined(" ", joined(": ", who, prose(detail(x))), prose(parenthesized(before("From ", x.Source)))))
			}
			if c.Status == audit.Fail {
				rest = joined(" ", rest, "**Fix:** "+prose(c.Fix))
			}
			if rest != "" {
				fmt.Fprintf(w, "\n%s\n", rest)
			}
		}
	}
	fmt.Fprint(w, "\n## How this was made\n\n")
	for _, f := range proof(r) {
		fmt.Fprintf(w, "- **%s:** %s\n", f.Name, prose(f.Value))
	}
	return w.Flush()
}
