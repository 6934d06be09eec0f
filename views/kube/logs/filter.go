package logs

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fathom/internal/figure"
	"fathom/internal/logline"
	"fathom/internal/safe"
	"fathom/ui/text"
	"fathom/views/filter"
	"fathom/views/list"
	"fathom/watchers/kinds"
	"fathom/watchers/podlogs"
)

// lineFilter is a filter of records: text as in lists, and conditions on fields. It is not safe for concurrent use.
//
//	timeout                       records that contain "timeout"
//	timeout !healthz              but not "healthz"
//	level>=warn user=42           records with these fields
//	took>500ms checkout           the same, and a text
type lineFilter struct {
	text   filter.Filter
	not    []filter.Filter
	fields []condition

	// The next record uses this memory again.
	parsed logline.Record
	lines  []string
	buffer []byte
}

// condition is one on a field.
type condition struct {
	key, op, value string
	same           func(string) bool // compares a text with the value
	literal        string            // key=value, as a line without fields may contain it
	level          logline.Level     // Unknown unless the condition is on the level
	quantity       logline.Quantity
	numeric        bool // the value is a quantity
}

var conditions = regexp.MustCompile(`^([\pL_@][\pL\pN_.@/-]*)(==|!=|>=|<=|=|>|<)(.+)$`)

// words are separated by blanks, except in a quoted value.
var words = regexp.MustCompile(`[^\s"]+="[^"]*"|\S+`)

// parseLineFilter reads an expression. Without conditions and exclusions, blanks are literal, as in lists.
func parseLineFilter(expr string) (f lineFilter, err error) {
	if strings.HasPrefix(expr, "-l") {
		return f, errors.New("filter: log lines have no labels; use :logs app=web to select pods by label")
	}
	var rest []string
	for i, w := range words.FindAllString(expr, -1) {
		if m := conditions.FindStringSubmatch(w); m != nil {
			c := condition{key: m[1], op: m[2], value: strings.Trim(m[3], `"`), literal: strings.ToLower(m[1] + "=" + m[3])}
			if c.same = list.Part(c.value); c.op == "==" {
				c.same = func(s string) bool { return strings.EqualFold(s, c.value) }
			}
			if logline.IsLevel(c.key) {
				c.level = logline.ParseLevel(c.value)
			}
			c.quantity, c.numeric = logline.ParseQuantity(c.value)
			if c.numeric && c.orders() && strings.Contains(c.value, ",") {
				return f, fmt.Errorf("filter %q: a number has no comma; example: took>0.5s", w)
			}
			f.fields = append(f.fields, c)
			continue
		}
		if i > 0 && len(w) > 1 && w[0] == '!' {
			not, err := filter.Parse(w[1:])
			if err != nil {
				return f, err
			}
			f.not = append(f.not, not)
			continue
		}
		rest = append(rest, w)
	}
	if len(f.fields)+len(f.not) == 0 {
		rest = []string{expr}
	}
	f.text, err = filter.Parse(strings.Join(rest, " "))
	return f, err
}

// judgeShown is the filter of a [text.LogView].
func (f *lineFilter) judgeShown(record []*text.Line) text.Verdict {
	f.lines = f.lines[:0]
	for _, line := range record {
		f.lines = append(f.lines, line.String())
	}

	return f.judge(f.lines...)
}

// newJudge returns a copy of the filter for another goroutine.
func (f lineFilter) newJudge() func([]podlogs.Line) text.Verdict {
	own := lineFilter{text: f.text, not: f.not, fields: f.fields}

	return func(record []podlogs.Line) text.Verdict {
		own.lines = appendPlain(own.lines[:0], record)
		return own.judge(own.lines...)
	}
}

// appendPlain appends the texts of lines without their colours.
func appendPlain(dst []string, lines []podlogs.Line) []string {
	for i := range lines {
		dst = append(dst, (&text.Line{Text: lines[i].Text}).String())
	}

	return dst
}

// judge looks for text in any line of a record, and for fields in its first. A record that fails only for having no level is
// undecided.
func (f *lineFilter) judge(record ...string) text.Verdict {
	if !f.passes(&f.text, record) {
		return text.Rejected
	}
	for i := range f.not {
		if f.passes(&f.not[i], record) {
			return text.Rejected
		}
	}
	if len(f.fields) == 0 {
		return text.Matched
	}

	parsed := &f.parsed
	if !parsed.Parse(record[0]) {
		parsed = nil
	}

	verdict := text.Matched
	for i := range f.fields {
		c := &f.fields[i]
		if c.level == logline.Unknown {
			if !c.match(record, parsed) {
				return text.Rejected
			}
			continue
		}

		switch level := levelOf(record, parsed); {
		case c.matchLevel(level):
		case level == logline.Unknown:
			verdict = text.Undecided
		default:
			return text.Rejected
		}
	}
	return verdict
}

func levelOf(record []string, parsed *logline.Record) logline.Level {
	if parsed != nil && parsed.Level != logline.Unknown {
		return parsed.Level
	}

	return logline.LevelOfLines(record)
}

// saidUnlevelled says how many lines a condition on the level could not judge.
func saidUnlevelled(lines int) string {
	if lines == 0 {
		return ""
	}

	return "filter skips " + figure.Plural(lines, "line") + " without a level"
}

// passes reports whether any line has a text or, if that is negated, whether none has.
func (f *lineFilter) passes(text *filter.Filter, record []string) bool {
	if text.IsEmpty() {
		return true
	}

	for _, line := range record {
		f.buffer = append(f.buffer[:0], line...)
		if text.MatchText(f.buffer, kinds.Labels("")) != text.Not {
			return !text.Not
		}
	}

	return text.Not
}

// match takes nil for parsed if the record has no structure. It then has to contain "key=value".
func (c *condition) match(record []string, parsed *logline.Record) bool {
	switch {
	case parsed != nil:
		return c.matchField(parsed.Field(c.key))
	case c.orders(), c.op == "==" && !strings.Contains(c.value, " "):
		return c.matchField(logline.FieldInText(record[0], c.key))
	}

	hasLiteral := func(line string) bool { return strings.Contains(strings.ToLower(line), c.literal) }
	return slices.ContainsFunc(record, hasLiteral) == (c.op != "!=")
}

func (c *condition) orders() bool { return c.op[0] == '<' || c.op[0] == '>' }

func (c *condition) matchLevel(level logline.Level) bool {
	if level == logline.Unknown {
		return c.op == "!="
	}

	return list.Holds(c.op, cmp.Compare(level, c.level))
}

func (c *condition) matchField(field logline.Field, exists bool) bool {
	if !exists {
		return c.op == "!="
	}
	if !c.orders() { // as text, since "7d" or "12b" may be the beginning of an ID
		return c.same(field.Value) == (c.op != "!=")
	}

	order, ok := field.Compare(c.quantity)
	return ok && c.numeric && list.Holds(c.op, order)
}

// FilterHint implements pane.FilterHinter.
func (*logsPane) FilterHint() safe.Text {
	return safe.Lit("text, regexp, !not, level>=error, user=42, took>500ms")
}
