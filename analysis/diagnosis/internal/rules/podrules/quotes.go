package podrules

import (
	"regexp"
	"strings"

	"fathom/analysis/diagnosis/internal/rules"
)

// Masking knows a credential by its name or its shape. One in an argument or in a signed URL may have neither.
var (
	urlQuery          = regexp.MustCompile(`(https?://[^\s"?]+)\?(?:<masked, [^>]*>|[^\s":]|:\S)*`)
	commandWithSpaces = regexp.MustCompile(`(?s)exec: \\*"([^\s"\\]+)(?:\s|\\n).*`)
)

func withoutQueries(text string) string { return urlQuery.ReplaceAllString(text, "$1") }

// withoutArguments rewords the runtime's error about a whole command line that was given as the executable.
func withoutArguments(text string) string {
	m := commandWithSpaces.FindStringSubmatch(text)
	if m == nil || !rules.ContainsAny(m[0], "not found", "no such file") && !strings.HasSuffix(text, "…") {
		return text
	}

	return `executable "` + m[1] + ` …" not found: command[0] contains spaces, but each argument must be a separate list item`
}
