package views

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"fathom/internal/figure"
	"fathom/theme"
	"fathom/watchers"
)

// notOK is the word that leaves only the rows with a problem.
const notOK = "!ok"

// term is a condition on a column or a label: "restarts>=5".
type term struct{ key, op, value string }

const (
	termKey = `([\pL%][\pL\pN_.@%/-]*)`
	termOp  = `(==|!=|>=|<=|=|>|<)`
)

var (
	termShape = regexp.MustCompile(`^` + termKey + termOp + `(.+)$`)
	// spacedTerm is a term with blanks around its operator. "worker <none>" is not one.
	spacedTerm = regexp.MustCompile(`(^|\s)` + termKey + `(?:\s*` + termOp + `\s+(\S)|\s+(==|=|!=)(\S)|\s+(>=|<=|>|<)(\d))`)
	// openTerm is a word at the end of a filter that means nothing yet: "!", "cpu!", "cpu>", or a number whose unit may follow.
	openTerm = regexp.MustCompile(`(?:^|\s)(?:!|` + termKey + `(?:!|\s*` + termOp + `\s*(\d*)))$`)
)

// ParseRows parses a filter of rows. Unlike that of a text, it can have several terms, which must all match:
//
//	status=crash               a column that contains this; see [Part]
//	status==Running            a column with exactly this text, except for case
//	cpu>80% age<1h restarts>=5 numbers, ages and quantities; there may be blanks around the operator
//	app=web                    a label with this value, if there is no such column; the value may be a regular expression
//	web !completed             a text that must be there, and one that must not
//	!ok                        rows with a problem
//
// Without any of these, it is the same as [ParseFilter], and blanks are literal.
func ParseRows(expr string) (Filter, error) {
	if s := strings.TrimSpace(expr); strings.HasPrefix(s, "-") || s == "" {
		return parseCells(expr)
	}
	f := Filter{expr: strings.TrimSpace(expr)}
	var rest []string
	for i, w := range strings.Fields(spacedTerm.ReplaceAllString(expr, "$1$2$3$4$5$6$7$8")) {
		m := termShape.FindStringSubmatch(w)
		switch {
		case strings.EqualFold(w, notOK):
			f.notOK = true
		case m != nil:
			f.terms = append(f.terms, term{key: m[1], op: m[2], value: m[3]})
		case i > 0 && len(w) > 1 && w[0] == '!':
			not, err := parseCells(w)
			if err != nil {
				return f, err
			}
			f.also = append(f.also, not)
		default:
			rest = append(rest, w)
		}
	}
	if !f.compound() {
		return parseCells(expr)
	}
	text, err := parseCells(strings.Join(rest, " "))
	if err != nil {
		return text, err
	}
	if !text.IsEmpty() {
		f.also = append(f.also, text)
	}
	return f, nil
}

// parseCells parses an expression for the text of a row. There, ^ and $ mean the beginning and the end of a cell.
func parseCells(expr string) (Filter, error) {
	f, err := ParseFilter(expr)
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
		f.re = re
	}
	return f, nil
}

// namedFilter is a word of a filter that stands for one of the user's own: "@broken".
var namedFilter = regexp.MustCompile(`(^|\s)@\S*`)

// filterOf replaces the names of filters in an expression by what they stand for. A filter can contain others.
func (e *Env) filterOf(expr string) (string, error) {
	const deepest = 5
	var unknown string
	for range deepest {
		if len(e.Filters) == 0 || !namedFilter.MatchString(expr) {
			break
		}
		expr = namedFilter.ReplaceAllStringFunc(expr, func(word string) string {
			before, name, _ := strings.Cut(word, "@")
			if f, ok := e.Filters[name]; ok {
				return before + f
			}
			unknown = name
			return word
		})
	}
	if unknown != "" {
		return expr, fmt.Errorf("there is no filter @%s, but @%s", unknown, strings.Join(slices.Sorted(maps.Keys(e.Filters)), ", @"))
	}
	return expr, nil
}

// compound reports whether the filter consists of several terms.
func (f *Filter) compound() bool { return len(f.terms)+len(f.also) > 0 || f.notOK }

// onlyFaults adds the condition that leaves rows with a problem to the filter, or removes it.
func (p *ListPane) onlyFaults() tea.Cmd {
	words := slices.DeleteFunc(strings.Fields(p.Expr.String()), func(w string) bool { return strings.EqualFold(w, notOK) })
	expr := strings.Join(words, " ")
	if !p.Expr.notOK {
		expr = strings.TrimSpace(expr + " " + notOK)
	}
	if strings.HasPrefix(expr, "-") && !p.Expr.notOK {
		return Toast("Z does not work together with the filter "+p.Expr.String()+"; write conditions on labels as app=web", true)
	}
	if err := p.SetFilter(expr); err != nil {
		return Toast(err.Error(), true)
	}
	return nil
}

// HasStatus reports whether a column tells which rows have a problem.
func (p *ListPane) HasStatus() bool {
	return slices.ContainsFunc(p.decl.Columns, func(c Column) bool { return c.rules })
}

// rowTest is a condition on a row. set are its labels.
type rowTest func(r watchers.Row, set watchers.Labels) bool

// conditions are those of a compound filter on the rows of a list. All must hold.
type conditions struct {
	all    []rowTest
	labels []*wantedLabel
}

// wantedLabel is a label that a condition names. If no row has it, that is probably a mistake.
type wantedLabel struct {
	key   string
	found atomic.Bool // by any goroutine that filters rows
}

func (c *conditions) match(r watchers.Row, set watchers.Labels) bool {
	for _, l := range c.labels {
		if !l.found.Load() {
			if _, ok := set.Lookup(l.key); ok {
				l.found.Store(true)
			}
		}
	}
	return !slices.ContainsFunc(c.all, func(test rowTest) bool { return !test(r, set) })
}

// unknown returns the first label that no row has, or "".
func (c *conditions) unknown() string {
	for _, l := range c.labels {
		if !l.found.Load() {
			return l.key
		}
	}
	return ""
}

// conditions returns those of a filter, as of a moment.
func (p *ListPane) conditions(f Filter, now time.Time) (out conditions, err error) {
	if f.notOK {
		i := slices.IndexFunc(p.decl.Columns, func(c Column) bool { return c.rules })
		if i < 0 {
			return out, fmt.Errorf("/%s: the rows of %s have no status", notOK, p.name())
		}
		status := p.decl.Columns[i]
		out.all = append(out.all, func(r watchers.Row, _ watchers.Labels) bool {
			_, style := status.Cell(r, now)
			return Severity(style) >= Severity(theme.Pending)
		})
	}
	for i, t := range f.terms {
		if p.decl.Labels && p.columnFor(t) == nil && !t.compares() {
			if f.begun && i == len(f.terms)-1 {
				t.value += ".*"
			}
			out.all, out.labels = append(out.all, t.ofLabel()), append(out.labels, &wantedLabel{key: t.key})
			continue
		}
		test, err := p.termTest(t, now)
		if err != nil {
			return out, err
		}
		out.all = append(out.all, test)
	}
	for _, part := range f.also {
		lookers := newLookers(part, p.decl.Columns, now)
		out.all = append(out.all, func(r watchers.Row, set watchers.Labels) bool {
			l := lookers.Get().(*looker)
			defer lookers.Put(l)
			return l.match(r, set)
		})
	}
	return out, nil
}

// compares reports whether the term is about more and less.
func (t *term) compares() bool { return t.op[0] == '<' || t.op[0] == '>' }

// ofLabel returns the condition on a label. As for kubectl, a part of the value is not enough.
func (t *term) ofLabel() rowTest {
	same := matcher(t.value)
	return func(_ watchers.Row, set watchers.Labels) bool {
		v, ok := set.Lookup(t.key)
		return (ok && same(v)) == (t.op != "!=")
	}
}

func (p *ListPane) termTest(t term, now time.Time) (rowTest, error) {
	c := p.columnFor(t)
	if c == nil {
		return nil, fmt.Errorf("no column %s. Columns: %s", t.key, strings.Join(p.columnNames(), ", "))
	}
	if c.Now != nil {
		at, _ := c.Now()
		c = &at
	}
	if !t.compares() {
		return c.is(t, now), nil
	}
	want, ok := amount(t.value, c.ages)
	if !ok {
		example := "5, 80% or 1.5Gi"
		if c.ages {
			example = "90s, 15m, 2h or 3d"
		}
		return nil, fmt.Errorf("/%s%s%s: %q is no number; write for example %s", t.key, t.op, t.value, t.value, example)
	}
	return func(r watchers.Row, _ watchers.Labels) bool {
		got, ok := c.number(r, now)
		return ok && Holds(t.op, cmp.Compare(got, want))
	}, nil
}

// columnFor finds the column that a term means: by its title, its name in JSON or, for percentages, by the beginning of its title.
func (p *ListPane) columnFor(t term) *Column {
	match := func(is func(c *Column) bool) *Column {
		for i := range p.decl.Columns {
			if c := &p.decl.Columns[i]; is(c) && !c.isHidden() {
				return c
			}
		}
		return nil
	}
	if strings.HasSuffix(t.value, "%") && !strings.Contains(t.key, "%") {
		if c := match(func(c *Column) bool { return strings.HasPrefix(strings.ToLower(c.Title), "%"+strings.ToLower(t.key)) }); c != nil {
			return c
		}
	}
	for _, is := range []func(c *Column) bool{
		func(c *Column) bool { return strings.EqualFold(strings.ReplaceAll(c.Title, " ", "-"), t.key) },
		func(c *Column) bool { return strings.EqualFold(c.Key, t.key) },
	} {
		if c := match(is); c != nil {
			return c
		}
	}
	return nil
}

// DraftFilter implements Drafter. Rows do not come and go while a condition is typed whose value, or its unit, is not complete.
func (p *ListPane) DraftFilter(expr string) error {
	if strings.HasPrefix(strings.TrimSpace(expr), "-") {
		return p.SetFilter(expr)
	}
	if m := openTerm.FindStringSubmatch(expr); m != nil && (m[3] == "" || p.needsUnit(term{key: m[1], value: m[3]})) {
		return p.SetFilter(strings.TrimSuffix(expr, m[0]))
	}
	return p.setFilter(expr, true)
}

// mayGoOn reports whether the last word of a filter that is being typed may be the beginning of a condition.
func (p *ListPane) mayGoOn(f Filter) bool {
	if n := len(f.terms); n > 0 && strings.HasSuffix(f.expr, f.terms[n-1].value) {
		return true
	}
	last := strings.ToLower(f.expr[strings.LastIndexByte(f.expr, ' ')+1:])
	return last != "" && slices.ContainsFunc(p.columnNames(), func(name string) bool { return strings.HasPrefix(name, last) })
}

// needsUnit reports whether a number means something else with what may follow it: in "cpu>50%" or "age<2h".
func (p *ListPane) needsUnit(t term) bool {
	c := p.columnFor(t)
	t.value += "%"
	return c != nil && c.ages || p.columnFor(t) != c
}

func (p *ListPane) columnNames() (names []string) {
	for i := range p.decl.Columns {
		if c := &p.decl.Columns[i]; c.Title != "" && !c.isHidden() {
			names = append(names, strings.ToLower(strings.ReplaceAll(c.Title, " ", "-")))
		}
	}
	return names
}

// word is the text of a cell, in the form that scripts get if there are two.
func (c *Column) word(r watchers.Row, now time.Time) string {
	s, _ := c.Cell(r, now)
	return s
}

// is returns the condition that a cell has a value, or does not have it.
func (c *Column) is(t term, now time.Time) rowTest {
	same := Part(t.value)
	if t.op == "==" {
		same = func(s string) bool { return strings.EqualFold(s, strings.Trim(t.value, `"`)) }
	}
	want, number := amount(t.value, c.ages)
	return func(r watchers.Row, _ watchers.Labels) bool {
		text := c.word(r, now)
		if got, ok := c.value(r); ok && number {
			return (got == want || strings.EqualFold(text, t.value)) == (t.op != "!=")
		}
		return same(text) == (t.op != "!=")
	}
}

// number is the value of a cell: a number, the seconds of an age, the base unit of a quantity.
func (c *Column) number(r watchers.Row, now time.Time) (float64, bool) {
	if n, ok := c.value(r); ok {
		return n, true
	}
	return amount(c.word(r, now), c.ages)
}

// value returns what the cell shows, if that is a number.
func (c *Column) value(r watchers.Row) (n float64, ok bool) {
	if c.Value == nil {
		return 0, false
	}
	switch v := c.Value(r).(type) {
	case int64:
		return float64(v) / c.unit(), true
	case int32:
		return float64(v) / c.unit(), true
	case float64:
		return v / c.unit(), true
	}
	return 0, false
}

// amount reads the beginning of a text as a number. age means that m is minutes and not thousandths.
func amount(s string, age bool) (float64, bool) {
	s, _, _ = strings.Cut(strings.TrimSpace(s), " (")
	if age {
		d, ok := figure.ParseAge(strings.ReplaceAll(s, " ", ""))
		return d.Seconds(), ok
	}
	s = strings.TrimSuffix(strings.TrimSuffix(strings.ReplaceAll(s, " ", ""), "%"), "B")
	s, _, _ = strings.Cut(s, "/") // "1/2"
	if strings.Trim(s, "-") == "" {
		return 0, false
	}
	if n, err := strconv.ParseFloat(s, 64); err == nil {
		return n, true
	}
	q, err := apiresource.ParseQuantity(s)
	return q.AsApproximateFloat64(), err == nil
}

// matcher compares whole texts with a value, which may be a regular expression, ignoring case.
func matcher(value string) func(string) bool {
	value = strings.Trim(value, `"`)
	if regexp.QuoteMeta(value) != value {
		if re, err := regexp.Compile("(?i)^(?:" + value + ")$"); err == nil {
			return func(s string) bool { return re.MatchString(s) || strings.EqualFold(s, value) }
		}
	}
	return func(s string) bool { return strings.EqualFold(s, value) }
}

// Holds reports whether an operator of a filter holds for the result of a comparison.
func Holds(op string, c int) bool {
	switch op {
	case "=", "==":
		return c == 0
	case "!=":
		return c != 0
	case ">":
		return c > 0
	case ">=":
		return c >= 0
	case "<":
		return c < 0
	}
	return c <= 0
}
