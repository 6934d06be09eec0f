package filter

import (
	"fmt"
	"regexp"
	"strings"
)

// spellings turn the ways in which people write conditions into the one that is parsed, in this order.
var spellings = []struct {
	from *regexp.Regexp
	to   string
}{
	{regexp.MustCompile(`\x{a0}`), " "},
	{regexp.MustCompile(`[“”„]`), `"`},
	{regexp.MustCompile(`([=<>])\s*['‘]([^'’]*)['’]`), `$1"$2"`},
	{regexp.MustCompile(`(?:≥|=\s*>|>\s+=)(\s*[\d.])`), ">=$1"},
	{regexp.MustCompile(`(?:≤|=\s*<|<\s+=)(\s*[\d.])`), "<=$1"},
	{regexp.MustCompile(`≠|<>|!==|!~|=!|!\s+=`), "!="},
	{regexp.MustCompile(`===|=\s+=`), "=="},
	{regexp.MustCompile(`=~`), "="},
	{regexp.MustCompile(`(^|\s)!\s+`), "$1!"},
	{regexp.MustCompile(`((?:^|\s)!?` + termKey + `[=!]?=)\s+(!ok\b|!?` + termKey + termOp + `)`), `$1"" $3`}, // a condition is no value
	{spacedTerm, "$1$2$3$4$5$6$7$8"},
	{regexp.MustCompile(`(^|\s)(?:/|-l\s+)(` + termKey + termOp + `)`), "$1$2"},
	{regexp.MustCompile(`(?i)(^|\s)not\s+(` + termKey + termOp + `)`), "$1!$2"},
	{regexp.MustCompile(`(?i)(?:\s*(?:[,;]|&&)\s*|\s+and\s+)(!ok\b|!?` + termKey + termOp + `)`), " $1"},
}

var (
	// filterWord is a word of a filter. A value in quotes may have blanks.
	filterWord = regexp.MustCompile(`[^\s"]+="[^"]*"|\S+`)
	// selectorOption is how kubectl takes labels, besides "-l app=web".
	selectorOption = regexp.MustCompile(`^(?:-l=|--selector[= ]|-L )\s*`)
	eitherTerm     = regexp.MustCompile(`(?i)` + termOp + `\S+(?:\s*\|\|?\s*|\s+or\s+)` + termKey + termOp)
	reversedTerm   = regexp.MustCompile(`(?:^|\s)\d[\d.]*(?:[KMGT]i|[%mshd])?\s*(?:[<>]=?)\s*[\pL%][\pL/]*(?:$|[\s<>])`)
	// AlmostTerm is a word that may be meant as a condition on a column: "status:crash", "restarts>", "-l status=Running".
	AlmostTerm = regexp.MustCompile(`(?:^|[\s,])` + termKey + `(?::|` + termOp + `)`)
)

// Slip is the error of a filter that could be read, but would not give the rows that it seems to ask for.
type Slip string

func (s Slip) Error() string { return string(s) }

// filterWords returns the words of a filter of rows, with each condition as one word.
func filterWords(expr string) ([]string, error) {
	for _, s := range spellings {
		expr = s.from.ReplaceAllString(expr, s.to)
	}
	switch {
	case eitherTerm.MatchString(expr):
		return nil, Slip(`"or" is not supported; to match several values of a column, use status=crash|error`)
	case reversedTerm.MatchString(expr):
		return nil, Slip("put the column name first, as in restarts>5")
	}
	return filterWord.FindAllString(expr, -1), nil
}

// HasOption reports whether a filter begins with -l or -f, to which all the rest belongs.
func HasOption(expr string) bool {
	first, _, _ := strings.Cut(strings.TrimSpace(expr), " ")
	return first == "-l" || first == "-f" || selectorOption.MatchString(expr)
}

// NotOK is the word that leaves only the rows with a problem.
const NotOK = "!ok"

// Term is a condition on a column or a label: "restarts>=5".
type Term struct {
	Key, Op, Value string
	Not            bool // "!restarts>=5"
}

const (
	termKey = `([\pL%][\pL\pN_.@%/-]*)`
	termOp  = `(==|!=|>=|<=|=|>|<)`
)

var (
	termShape = regexp.MustCompile(`^(!?)` + termKey + termOp + `(.+)$`)
	// emptyTerm asks for a label with an empty value, such as a node role.
	emptyTerm = regexp.MustCompile(`^(!?)` + termKey + `(==|!=|=)$`)
	// spacedTerm is a term with blanks around its operator. "worker <none>" is not one.
	spacedTerm = regexp.MustCompile(`(^|\s)` + termKey + `(?:\s*` + termOp + `\s+(\S)|\s+(==|=|!=)(\S)|\s+(>=|<=|>|<)([\d.]))`)
	// OpenTerm is a word at the end of a filter that means nothing yet: "!", "cpu!", "cpu>", or a number whose unit may follow.
	OpenTerm = regexp.MustCompile(`(?:^|\s)(?:!|` + termKey + `(?:!|\s*` + termOp + `[<>=]?\s*([\d.]*)\s*))$`)
)

// ParseRows parses a filter of rows. Unlike that of a text, it can have several terms, which must all match:
//
//	status=crash               a column that contains this
//	status==Running            a column with exactly this text, except for case
//	cpu>80% age<1h restarts>=5 numbers, ages and quantities; there may be blanks around the operator
//	app=web                    a label with this value, if there is no such column; the value may be a regular expression
//	gpu=                       a label with an empty value, or this text
//	web !completed             a text that must be there, and one that must not
//	!ok                        rows with a problem
//
// Without any of these, it is the same as [Parse], and blanks are literal.
func ParseRows(expr string) (Filter, error) {
	return ParseWithUnits(expr, func(Term, string) bool { return false })
}

// ParseWithUnits is ParseRows for a list, which knows whether the word after a term is its unit.
func ParseWithUnits(expr string, takesUnit func(t Term, word string) bool) (Filter, error) {
	if expr = strings.TrimSpace(expr); HasOption(expr) || expr == "" {
		return parseCells(selectorOption.ReplaceAllString(expr, "-l "))
	}
	words, err := filterWords(expr)
	if err != nil {
		return Filter{}, fmt.Errorf("/%s: %w", expr, err)
	}
	f := Filter{Expr: expr}
	var rest []string
	for i := 0; i < len(words); i++ {
		w := words[i]
		m := termShape.FindStringSubmatch(w)
		switch {
		case strings.EqualFold(w, NotOK):
			f.NotOK = true
		case emptyTerm.MatchString(w):
			m = emptyTerm.FindStringSubmatch(w)
			f.Terms = append(f.Terms, Term{Key: m[2], Op: m[3], Not: m[1] != ""})
		case m != nil && !strings.HasSuffix(w, m[2]+m[3]+"="): // "a>=" has no value
			t := Term{Key: m[2], Op: m[3], Value: m[4], Not: m[1] != ""}
			for ; i+1 < len(words) && takesUnit(t, words[i+1]); i++ {
				t.Value += words[i+1]
			}
			f.Terms = append(f.Terms, t)
		case i > 0 && len(w) > 1 && w[0] == '!':
			not, err := parseCells(w)
			if err != nil {
				return f, err
			}
			f.Also = append(f.Also, not)
		default:
			rest = append(rest, w)
		}
	}
	if !f.Compound() {
		if strings.HasPrefix(expr, "! ") {
			expr = "!" + strings.TrimSpace(expr[1:])
		}
		return parseCells(expr)
	}
	text, err := parseCells(strings.Join(rest, " "))
	if err != nil {
		return text, err
	}
	if !text.IsEmpty() {
		f.Also = append(f.Also, text)
	}
	return f, nil
}

// parseCells parses an expression for the text of a row. There, ^ and $ mean the beginning and the end of a cell.
func parseCells(expr string) (Filter, error) {
	f, err := Parse(expr)
	if f.re == nil {
		return f, err
	}
	s := f.re.String()
	for _, anchor := range []struct{ at, begin string }{{"(?i)^", "(?i)(?:^| )"}, {"|^", "|(?:^| )"}, {"(^", "((?:^| )"}} {
		s = strings.ReplaceAll(s, anchor.at, anchor.begin)
	}
	if strings.HasSuffix(s, "$") && !strings.HasSuffix(s, `\$`) {
		s = strings.TrimSuffix(s, "$") + "(?: |$)"
	}
	if re, err := regexp.Compile(s); err == nil {
		f.setRegexp(re)
	}
	return f, nil
}

// Compound reports whether the filter consists of several terms.
func (f *Filter) Compound() bool { return len(f.Terms)+len(f.Also) > 0 || f.NotOK }

// Compares reports whether the term is about more and less.
func (t *Term) Compares() bool { return t.Op[0] == '<' || t.Op[0] == '>' }
