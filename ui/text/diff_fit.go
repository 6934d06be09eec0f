package text

import (
	"slices"
	"strings"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// continuation stands in the column of the signs, so that a wrapped row is not taken for an unchanged line.
const continuation = "↳"

// SetDiff is like [View.SetLines] for the result of [PaintDiff], and turns wrapping on. While that is on and there is no
// search, unchanged text gives way, so that every difference is visible at any width.
func (v *View) SetDiff(lines [][]draw.Span) {
	v.isDiff = true
	v.pager.SetWrap(true)
	v.SetLines(lines)
}

// DiffRows returns the rows that a [View] of this width draws for a line of a diff.
func DiffRows(line []draw.Span, width int) (rows [][]draw.Span) {
	line = fitDiffLine(line, width)
	starts := wrap(nil, line, width)

	for i, from := range starts {
		to := pos{span: len(line)}
		if i+1 < len(starts) {
			to = trimmed(line, from, starts[i+1])
		}

		var row []draw.Span
		if cells := indent(line, width); i > 0 && cells > 0 {
			row = []draw.Span{{Text: safe.String(continuation + strings.Repeat(" ", cells-1)), Style: theme.Dim}}
		}
		rows = append(rows, cut(row, line, from, to, nil))
	}

	return rows
}

// fitDiffLine shortens what is unchanged in a line that is about to be wrapped.
func fitDiffLine(line []draw.Span, width int) []draw.Span {
	const wholeRows = 2 // a line of so many rows is easier to read without gaps

	switch cells := draw.SpansWidth(line); {
	case cells <= width:
		return line
	case strings.HasPrefix(line[0].Text.String(), " "):
		return truncate(line, width)
	case cells > wholeRows*width && slices.ContainsFunc(line, isChanged):
		return elideUnchanged(line, width)
	default:
		return line
	}
}

func isChanged(span draw.Span) bool { return span.Style&changed != 0 }

func truncate(line []draw.Span, width int) []draw.Span {
	end, past := skip(line, max(0, width-1))
	if past > 0 { // within a wide character
		end, _ = skip(line, width-2)
	}

	return append(cut(nil, line, pos{}, end, nil), draw.Span{Text: safe.Lit("…")})
}

// elideUnchanged keeps the beginning of a line, which names the field, and some text around each change.
func elideUnchanged(line []draw.Span, width int) []draw.Span {
	before, after := max(20, width/4), max(6, width/12) // a name precedes its value
	line = slices.Clone(line)

	for i, span := range line {
		switch text := span.Text.String(); {
		case isChanged(span):
		case i == 1:
			indentation := len(text) - len(strings.TrimLeft(text, " "))
			line[i].Text = elide(span.Text, indentation+before, before)
		case i == len(line)-1:
			line[i].Text = elide(span.Text, after, 0)
		default:
			line[i].Text = elide(span.Text, after, before)
		}
	}

	return line
}

// MaxLineCells limits the length of a line, because a value of a megabyte can be a single one.
const MaxLineCells = 16 << 10

// limitLength takes the middle out of the long spans of a huge line, rather than its end, where the change may be.
func limitLength(line []draw.Span) []draw.Span {
	const leastKept = 40 // cells at each end of a span

	if draw.SpansWidth(line) > MaxLineCells {
		kept := max(leastKept, MaxLineCells/2/(len(line)-1))
		for i := range line {
			line[i].Text = elide(line[i].Text, kept, kept)
		}
	}

	return line
}

// elide keeps so many cells at the two ends of a text.
func elide(text safe.Text, head, tail int) safe.Text {
	const leastGain = 4

	cells := text.Width()
	if cells < head+tail+leastGain {
		return text
	}

	line := []draw.Span{{Text: text}}
	from, _ := skip(line, head)
	to, _ := skip(line, cells-tail)

	return safe.Concat(text.Part(0, from.abs), safe.Lit("…"), text.Part(to.abs, len(text.String())))
}
