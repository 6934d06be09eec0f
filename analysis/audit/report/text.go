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
	say := func(label string, indent int, text string) {
		lines := []string{text}
		if o.Wrap != nil {
			lines = o.Wrap(text, indent)
		}
		for _, l := range lines {
			fmt.Fprintf(w, "%-*s%s\n", indent, label, l)
			label = ""
		}
	}
	say("", 0, title(r)+". "+r.Summary())
	if s := r.Since; s != nil {
		say("", 0, changes(s))
		for _, c := range s.Fixed {
			say("  fixed", 10, joined("  ", c.Check, c.Object))
		}
		for _, c := range s.Unknown {
			say("  unknown", 10, joined("  ", c.Check, c.Object))
		}
	}
	for _, s := range sections(r) {
		fmt.Fprintf(w, "\n%s\n", strings.ToUpper(s.Title))
		for _, c := range s.Checks {
			status := strings.Replace(string(c.Status), string(audit.NotApplicable), "n/a", 1)
			if c.Status == audit.Fail {
				status = "FAIL " + c.Severity
			}
			say(status, 14, c.ID+": "+c.Title)
			shown, rest := listed(c, o.All)
			for _, x := range shown {
				say("", 16, joined(": ", joined(" ", bracketed(marks(c, x.Result)), joined(", ", x.objects...), parenthesized(x.Field)), detail(x.Result)))
			}
			if rest != "" {
				say("", 16, rest)
			}
			if c.Status == audit.Fail {
				say("", 16, "Fix: "+c.Fix)
			}
		}
	}
	fmt.Fprintln(w)
	for _, f := range proof(r) {
		say(f.Name, 11, f.Value)
	}
	return w.Flush()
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
			shown, rest := listed(c, all)
			if len(shown) == 0 {
				continue
			}
			fmt.Fprintf(w, "\n### %s: %s\n\n", c.ID, c.Status)
			for _, x := range shown {
				for i, name := range x.objects {
					x.objects[i] = code(name)
				}
				who := joined(" ", prose(bracketed(marks(c, x.Result))), joined(", ", x.objects...), parenthesized(code(x.Field)))
				fmt.Fprintf(w, "- %s\n", joined(" ", joined(": ", who, prose(detail(x.Result))), prose(parenthesized(before("From ", x.Source)))))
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
