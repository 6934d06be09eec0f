// Package filter parses what users type after "/", and matches it against text: words, regular expressions, label selectors
// and fuzzy letters. For rows it also parses conditions such as restarts>5, which a list evaluates on its columns.
package filter

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"fathom/ui/text"
)

// Filter is a parsed filter expression. The zero Filter matches everything.
//
//	web           rows that contain "web", ignoring case; spaces are literal
//	^web-\d+      a regular expression (RE2), ignoring case
//	!web          rows that do not match
//	-l app=web    a label selector
//	-f wb         fuzzy: the letters in this order
type Filter struct {
	Expr     string
	Not      bool
	Substr   string
	needle   []byte // the text to find
	apart    []byte // needle with a space instead of its only "/", for namespace/name; nil if it does not have exactly one
	re       *regexp.Regexp
	words    words // what re matches; nil unless that is a few fixed texts
	selector labels.Selector
	fuzzy    [][]byte // the letters to find

	// The following are only in filters of rows; see [ParseRows]. All must match.
	Terms []Term
	Also  []Filter
	NotOK bool
	Begun bool // the last word is being typed, and may become a condition
}

// Parse parses an expression. An invalid filter is an error that says how to correct it, and never shows everything.
func Parse(expr string) (Filter, error) {
	f := Filter{Expr: strings.TrimSpace(expr)}
	s := f.Expr
	switch {
	case s == "":
		return Filter{}, nil
	case s == "-l" || strings.HasPrefix(s, "-l "):
		sel, err := labels.Parse(strings.TrimSpace(s[2:]))
		if err != nil {
			return Filter{}, fmt.Errorf("filter %q is not a label selector: %v; example: -l app=web,tier!=db", expr, err)
		}
		f.selector = sel
		return f, nil
	case s == "-f" || strings.HasPrefix(s, "-f "):
		f.fuzzy = bytes.Split([]byte(strings.ToLower(strings.ReplaceAll(s[2:], " ", ""))), nil)
		return f, nil
	case strings.HasPrefix(s, "!"):
		f.Not = true
		s = s[1:]
		if s == "" {
			return Filter{}, errors.New(`filter "!": missing pattern to exclude; example: !web`)
		}
	}
	if regexp.QuoteMeta(s) == s {
		f.Substr = strings.ToLower(s)
		f.needle = []byte(f.Substr)
		if strings.Count(f.Substr, "/") == 1 {
			f.apart = bytes.ReplaceAll(f.needle, []byte("/"), []byte(" "))
		}
		return f, nil
	}
	re, err := regexp.Compile("(?i)" + s)
	if err != nil {
		msg := strings.TrimPrefix(err.Error(), "error parsing regexp: ")
		return Filter{}, fmt.Errorf("filter %q is not a regular expression: %s; escape special characters with \\", expr, msg)
	}
	f.setRegexp(re)
	return f, nil
}

func (f *Filter) setRegexp(re *regexp.Regexp) {
	f.re = re
	f.words = wordsOf(re.String())
}

// IsEmpty reports whether the filter matches everything.
func (f Filter) IsEmpty() bool { return f.Expr == "" }

// String returns the expression as it was typed.
func (f Filter) String() string { return f.Expr }

// Match reports whether a row passes. text consists of the row's cells, joined by spaces (see NeedsText), and set of its labels.
func (f Filter) Match(text string, set labels.Labels) bool { return f.MatchText([]byte(text), set) }

// MatchText is like Match, but may overwrite the text.
func (f Filter) MatchText(text []byte, set labels.Labels) bool {
	switch {
	case f.Expr == "":
		return true
	case f.selector != nil:
		return f.selector.Matches(set)
	case f.words != nil:
		return f.words.match(text) != f.Not
	case f.re != nil:
		return f.re.Match(text) != f.Not
	}
	if !lowerASCII(text) {
		text = bytes.ToLower(text)
	}
	if f.Substr != "" {
		return (bytes.Contains(text, f.needle) || f.apart != nil && bytes.Contains(text, f.apart)) != f.Not
	}
	for _, letter := range f.fuzzy {
		var found bool
		if _, text, found = bytes.Cut(text, letter); !found {
			return false
		}
	}
	return true
}

// lowerASCII converts text to lower case, or returns false if it is not ASCII. It processes eight bytes at a time, because it runs for
// every row of a list whenever a filter changes.
func lowerASCII(text []byte) bool {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	i := 0
	for ; i+8 <= len(text); i += 8 {
		x := binary.LittleEndian.Uint64(text[i:])
		if x&tops != 0 {
			return false
		}
		upper := ((x + (0x80-'A')*ones) ^ (x + (0x7f-'Z')*ones)) & tops // the top bit of every byte from A to Z
		binary.LittleEndian.PutUint64(text[i:], x|upper>>2)
	}
	for ; i < len(text); i++ {
		if text[i] >= 0x80 {
			return false
		}
		if 'A' <= text[i] && text[i] <= 'Z' {
			text[i] += 'a' - 'A'
		}
	}
	return true
}

// Narrows reports whether every row that passes f also passes before.
func (f Filter) Narrows(before Filter) bool {
	return !f.Compound() && !before.Compound() && before.Substr != "" && f.Substr != "" && !before.Not && !f.Not && strings.Contains(f.Substr, before.Substr)
}

// InOneCell reports whether the filter looks for a word without spaces, which can only match within a single cell.
func (f Filter) InOneCell() bool {
	return f.Substr != "" && f.apart == nil && !strings.Contains(f.Substr, " ")
}

// NeedsText reports whether Match needs the row's text, and not only its labels.
func (f Filter) NeedsText() bool { return f.Expr != "" && f.selector == nil }

// Timed reports whether the result may change although no row does.
func (f Filter) Timed() bool { return len(f.Terms) > 0 || f.NotOK }

// Places returns a function that finds the matches of the filter in a line, or nil if matches have no position.
func (f Filter) Places() text.MatchFunc {
	if f.Not || f.fuzzy != nil {
		return nil
	}
	find, _ := Search(f.Expr) // it was parsed before, so there is no error
	return find
}

// Search converts an expression to a search: a regular expression, or else plain text.
func Search(expr string) (text.MatchFunc, error) {
	if expr == "" {
		return nil, nil
	}
	f, err := Parse(expr)
	if err != nil {
		return nil, err
	}
	re := f.re
	if re == nil {
		re = regexp.MustCompile("(?i)" + regexp.QuoteMeta(expr))
	}
	return func(line string) [][2]int {
		var out [][2]int
		for _, m := range re.FindAllStringIndex(line, 64) {
			out = append(out, [2]int{m[0], m[1]})
		}
		return out
	}, nil
}
