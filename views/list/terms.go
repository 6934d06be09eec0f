package list

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/filter"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// onlyFaults adds the condition that leaves rows with a problem to the filter, or removes it.
func (p *Pane) onlyFaults() tea.Cmd {
	words := slices.DeleteFunc(strings.Fields(p.Expr.String()), func(w string) bool { return strings.EqualFold(w, filter.NotOK) })
	expr := strings.Join(words, " ")
	if !p.Expr.NotOK {
		expr = strings.TrimSpace(expr + " " + filter.NotOK)
	}
	if filter.HasOption(expr) && !p.Expr.NotOK {
		return views.Toast("Z (faults only) cannot be combined with the filter "+p.Expr.String()+"; write label filters as /app=web", true)
	}
	if err := p.SetFilter(expr); err != nil {
		return views.Toast(err.Error(), true)
	}
	return nil
}

// HasStatus reports whether a column tells which rows have a problem.
func (p *Pane) HasStatus() bool {
	return slices.ContainsFunc(p.decl.Columns, func(c Column) bool { return c.rules })
}

// rowTest is a condition on a row. set are its labels.
type rowTest func(r feed.Row, set kinds.Labels) bool

// conditions are those of a compound filter on the rows of a list. All must hold.
type conditions struct {
	all    []rowTest
	wanted []*wanted
	// measured returns the number of [Column.Now] if a condition is on such a column, and at is what that was. It may be nil.
	measured func() (Column, uint64)
	at       uint64
	err      error // why they cannot be used
}

// wanted is a label or a number that a condition is about. If no row has it, that is probably a mistake.
type wanted struct {
	what  string
	has   rowTest
	found atomic.Bool // by any goroutine that filters rows
}

func (c *conditions) match(r feed.Row, set kinds.Labels) bool {
	for _, w := range c.wanted {
		if !w.found.Load() && w.has(r, set) {
			w.found.Store(true)
		}
	}
	return c.err == nil && !slices.ContainsFunc(c.all, func(test rowTest) bool { return !test(r, set) })
}

// lacking returns the first thing that is wanted and that no row has, or "".
func (c *conditions) lacking() string {
	for _, w := range c.wanted {
		if !w.found.Load() {
			return w.what
		}
	}
	return ""
}

// outdated reports whether there are newer measurements than those that the conditions look at.
func (c *conditions) outdated() bool {
	if c == nil || c.measured == nil {
		return false
	}
	_, at := c.measured()
	return at != c.at
}

// conditions returns those of a filter, as of a moment.
func (p *Pane) conditions(f filter.Filter, now time.Time) (out conditions, err error) {
	begun := f.Begun
	if f, err = filter.ParseWithUnits(f.Expr, p.takesUnit); err != nil { // the columns may have changed since it was typed
		return out, err
	}
	if f.NotOK {
		i := slices.IndexFunc(p.decl.Columns, func(c Column) bool { return c.rules })
		if i < 0 {
			return out, fmt.Errorf("/%s: %s has no status column", filter.NotOK, p.name())
		}
		status := p.decl.Columns[i]
		out.all = append(out.all, func(r feed.Row, _ kinds.Labels) bool {
			_, style := status.Cell(r, now)
			isUnready := status.Unready != nil && status.Unready(r)
			return isUnready || Severity(style) >= Severity(theme.Pending)
		})
	}
	for i, t := range f.Terms {
		var test rowTest
		if t.Value == "" {
			if test, err = p.emptyValueTest(t, now); err != nil {
				return out, err
			}
		} else if p.decl.Labels && p.columnFor(t) == nil && !t.Compares() {
			if begun && i == len(f.Terms)-1 {
				t.Value += ".*"
			}
			test = labelTest(t)
			out.wanted = append(out.wanted, &wanted{what: "column or label " + t.Key, has: func(_ feed.Row, set kinds.Labels) bool {
				_, ok := set.Lookup(t.Key)
				return ok
			}})
		} else if test, err = p.termTest(t, now, &out); err != nil {
			return out, err
		}
		out.all = append(out.all, func(r feed.Row, set kinds.Labels) bool { return test(r, set) != t.Not })
	}
	for _, part := range f.Also {
		out.all = append(out.all, p.textTest(part, now))
	}
	return out, nil
}

func (p *Pane) textTest(text filter.Filter, now time.Time) rowTest {
	lookers := newLookers(text, p.decl.Columns, now)
	return func(r feed.Row, set kinds.Labels) bool {
		l := lookers.Get().(*looker)
		defer lookers.Put(l)
		return l.match(r, set)
	}
}

// emptyValueTest returns the condition for "key=". That is a label selector, but also how one searches messages for "error=".
func (p *Pane) emptyValueTest(t filter.Term, now time.Time) (rowTest, error) {
	text, err := filter.Parse(t.Key + t.Op)
	if err != nil {
		return nil, err
	}

	inText := p.textTest(text, now)
	if !p.decl.Labels || p.columnFor(t) != nil {
		return inText, nil
	}

	onLabel := labelTest(t)
	return func(r feed.Row, set kinds.Labels) bool { return onLabel(r, set) || inText(r, set) }, nil
}

// termTest returns the condition on a column, and notes in all what it depends on.
func (p *Pane) termTest(t filter.Term, now time.Time, all *conditions) (rowTest, error) {
	c := p.columnFor(t)
	if c == nil {
		return nil, fmt.Errorf("no column %s. Columns: %s", t.Key, strings.Join(p.columnNames(), ", "))
	}
	if c.Now != nil {
		all.measured = c.Now
		c = new(Column)
		*c, all.at = all.measured()
	}
	want, err := c.limit(t.Value)
	if err != nil && (t.Compares() || c.Align == draw.Right && commaNumber.MatchString(t.Value)) {
		return nil, fmt.Errorf("/%s%s%s: %w", t.Key, t.Op, t.Value, err)
	}
	if !t.Compares() {
		return c.is(t, want, now), nil
	}
	all.wanted = append(all.wanted, &wanted{what: "numeric values in column " + t.Key, has: func(r feed.Row, _ kinds.Labels) bool {
		_, ok := c.against(r, want, now)
		return ok
	}})
	return func(r feed.Row, _ kinds.Labels) bool {
		order, ok := c.against(r, want, now)
		return ok && Holds(t.Op, order)
	}, nil
}

// columnFor finds the column that a term means: by its title, its name in JSON or, for percentages, by the beginning of its title.
func (p *Pane) columnFor(t filter.Term) *Column {
	match := func(is func(c *Column) bool) *Column {
		for i := range p.decl.Columns {
			if c := &p.decl.Columns[i]; is(c) && !c.isHidden() {
				return c
			}
		}
		return nil
	}
	if strings.HasSuffix(t.Value, "%") && !strings.Contains(t.Key, "%") {
		if c := match(func(c *Column) bool { return strings.HasPrefix(strings.ToLower(c.Title), "%"+strings.ToLower(t.Key)) }); c != nil {
			return c
		}
	}
	if c := match(func(c *Column) bool { return strings.EqualFold(strings.ReplaceAll(c.Title, " ", "-"), t.Key) }); c != nil {
		return c
	}
	return match(func(c *Column) bool { return strings.EqualFold(c.Key, t.Key) || p.wasFilteredAs(c, t.Key) })
}

// filteredColumns returns the keys of the columns that the filter has conditions on.
func (p *Pane) filteredColumns() []string {
	f, err := filter.ParseWithUnits(p.Expr.Expr, p.takesUnit)
	if err != nil { // shown instead of the rows
		return nil
	}

	var keys []string
	for _, term := range f.Terms {
		if c := p.columnFor(term); c != nil {
			keys = append(keys, c.Key)
		}
	}

	if i := slices.IndexFunc(p.decl.Columns, func(c Column) bool { return c.rules }); f.NotOK && i >= 0 {
		keys = append(keys, p.decl.Columns[i].Key)
	}

	return keys
}

// DraftFilter implements Drafter. Rows do not come and go while a condition is typed whose value, or its unit, is not complete.
func (p *Pane) DraftFilter(expr string) error {
	if !p.drafting {
		p.draftedFrom, _ = p.Table.Cursor()
	}

	p.drafting = true
	if filter.HasOption(expr) {
		return p.setFilter(expr, false)
	}
	if m := filter.OpenTerm.FindStringSubmatch(expr); m != nil && (m[3] == "" || p.needsUnit(filter.Term{Key: m[1], Value: m[3]})) {
		return p.setFilter(strings.TrimSuffix(expr, m[0]), false)
	}
	return p.setFilter(expr, true)
}

// mayGoOn reports whether the last word of a filter that is being typed may be the beginning of a condition.
func (p *Pane) mayGoOn(f filter.Filter) bool {
	if n := len(f.Terms); n > 0 && strings.HasSuffix(f.Expr, f.Terms[n-1].Value) {
		return true
	}
	last := strings.ToLower(f.Expr[strings.LastIndexByte(f.Expr, ' ')+1:])
	return last != "" && slices.ContainsFunc(p.columnNames(), func(name string) bool { return strings.HasPrefix(name, last) })
}

// needsUnit reports whether a number means something else with what may follow it: in "cpu>50%" or "age<2h".
func (p *Pane) needsUnit(t filter.Term) bool {
	c := p.columnFor(t)
	if c != nil {
		if _, err := c.limit(t.Value); err != nil {
			return true
		}
	}
	t.Value += "%"
	return p.columnFor(t) != c
}

func (p *Pane) columnNames() (names []string) {
	for i := range p.decl.Columns {
		if c := &p.decl.Columns[i]; c.Title != "" && !c.isHidden() {
			names = append(names, strings.ToLower(strings.ReplaceAll(c.Title, " ", "-")))
		}
	}
	return names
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

// labelTest returns the condition on a label. As for kubectl, a part of the value is not enough.
func labelTest(t filter.Term) rowTest {
	same := matcher(t.Value)
	return func(_ feed.Row, set kinds.Labels) bool {
		v, ok := set.Lookup(t.Key)
		return (ok && same(v)) == (t.Op != "!=")
	}
}
