package list

import (
	"regexp"
	"strings"
)

// Part returns a function that reports whether a text matches the value of a condition such as "status=crash". As in a filter without
// conditions, a part of the text is enough, case does not matter, and the value may be a regular expression. But a number has to be whole, so
// that 1 does not match 12, and Ready does not match NotReady. A "-" matches only the cells that have nothing else.
func Part(value string) func(text string) bool {
	value = strings.Trim(value, `"`)
	if value == "" || value == "-" {
		return func(s string) bool { return s == value }
	}
	var re *regexp.Regexp
	if regexp.QuoteMeta(value) != value {
		re, _ = regexp.Compile("(?i)" + value) // if it is invalid, the value is only a text
	}
	literal, number := strings.ToLower(value), isDigit(value[0])
	means := func(s string, from, to int) bool {
		if number && from < to && (from > 0 && isDigit(s[from-1]) || to < len(s) && isDigit(s[to]) && isDigit(s[to-1])) {
			return false
		}
		return from == 0 || !negation.MatchString(s[:from])
	}
	return func(s string) bool {
		s = strings.ToLower(s)
		for from := 0; ; from++ {
			i := strings.Index(s[from:], literal)
			if i < 0 {
				break
			}
			if from += i; means(s, from, from+len(literal)) {
				return true
			}
		}
		if re == nil {
			return false
		}
		for _, at := range re.FindAllStringIndex(s, -1) {
			if means(s, at[0], at[1]) {
				return true
			}
		}
		return false
	}
}

// negation is a beginning that turns the rest of the word into its opposite, as in NotReady, Unhealthy and inactive.
var negation = regexp.MustCompile(`(?:not[ -]?|\bun|\bin)$`)

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
