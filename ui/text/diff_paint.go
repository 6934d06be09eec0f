package text

import (
	"strings"
	"unicode/utf8"

	"fathom/internal/diff/linediff"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// changed is the flag of the spans in which a line differs from its counterpart. An empty one marks an insertion there.
const changed = theme.Reverse

// PaintDiff masks and colours a unified diff, and marks what differs between a removed line and the one that replaces it.
// other paints the lines that are neither. It takes time, and its result is for [View.SetDiff] and [DiffRows].
func PaintDiff(lines []string, other func(string) []draw.Span) [][]draw.Span {
	painted := make([][]draw.Span, 0, len(lines))
	header := headerLength(lines)

	for len(painted) < len(lines) {
		rest := lines[len(painted):]
		removed := leadingWith(rest, "-")
		added := leadingWith(rest[len(removed):], "+")

		if len(painted) < header || len(removed)+len(added) == 0 {
			painted = append(painted, other(rest[0]))
		} else {
			painted = append(painted, paintReplacement(removed, added)...)
		}
	}

	return painted
}

// headerLength counts the lines that name the two sides. Further down, "--- " is a removed comment of SQL or Lua.
func headerLength(lines []string) int {
	n := len(leadingWith(lines, "#"))
	if n < len(lines) && strings.HasPrefix(lines[n], "--- ") {
		n++
	}
	if n > 0 && n < len(lines) && strings.HasPrefix(lines[n], "+++ ") {
		return n + 1
	}

	return 0
}

func leadingWith(lines []string, sign string) []string {
	n := 0
	for n < len(lines) && strings.HasPrefix(lines[n], sign) {
		n++
	}

	return lines[:n]
}

// changedLine is a removed or added line. Its texts lack the sign.
type changedLine struct {
	sign        draw.Span
	raw, masked string
	text        safe.Text
	parts       []changedPart
	remark      safe.Text
}

type changedPart struct {
	linediff.Range
	onlyWhitespace bool
}

func paintReplacement(removed, added []string) (painted [][]draw.Span) {
	old, oldTexts := maskLines(removed, draw.Span{Text: safe.Lit("-"), Style: theme.Bad})
	current, currentTexts := maskLines(added, draw.Span{Text: safe.Lit("+"), Style: theme.Good})

	for _, pair := range linediff.Pairs(oldTexts, currentTexts) {
		markDifferences(&old[pair.Old], &current[pair.New])
	}
	for _, line := range append(old, current...) {
		painted = append(painted, limitLength(line.spans()))
	}

	return painted
}

// maskLines comes before everything else: a secret is not recognised in pieces, and no mark may depend on its content.
func maskLines(lines []string, sign draw.Span) (all []changedLine, texts []string) {
	for _, line := range lines {
		masked := mask.Line(line[1:])

		all = append(all, changedLine{sign: sign, raw: line[1:], masked: masked, text: safe.Unmasked(masked)})
		texts = append(texts, masked)
	}

	return all, texts
}

// dropWhitespace is for sanitised text, in which a tab and a CR are pictures.
var dropWhitespace = strings.NewReplacer(" ", "", "␉", "", "␍", "")

func markDifferences(old, current *changedLine) {
	before, after := old.text.String(), current.text.String()

	for _, r := range linediff.Words(before, after) {
		onlyWhitespace := dropWhitespace.Replace(r.Old.Of(before)) == dropWhitespace.Replace(r.New.Of(after))

		old.parts = append(old.parts, changedPart{r.Old, onlyWhitespace})
		current.parts = append(current.parts, changedPart{r.New, onlyWhitespace})
	}

	switch {
	case old.raw == current.raw:
	case old.masked == current.masked:
		current.remark = safe.Lit(" (masked value changed)")
	case mayLookAlike(old.shown(), current.shown()):
		old.remark, current.remark = firstDifferentCodePoints(old.masked, current.masked)
	}
}

// mayLookAlike reports whether two texts differ only where one is not ASCII. Fonts and --ascii draw many of these the same.
func mayLookAlike(a, b string) bool {
	for a != "" && b != "" {
		sizeA, _, _, _ := draw.First(a)
		sizeB, _, _, _ := draw.First(b)
		if sizeA == 1 && sizeB == 1 && a[0] != b[0] {
			return false
		}

		a, b = a[sizeA:], b[sizeB:]
	}

	return a == b
}

func firstDifferentCodePoints(a, b string) (ofA, ofB safe.Text) {
	for a != "" && b != "" {
		x, sizeA := utf8.DecodeRuneInString(a)
		y, sizeB := utf8.DecodeRuneInString(b)
		if x != y {
			break
		}

		a, b = a[sizeA:], b[sizeB:]
	}

	describe := func(rest string) safe.Text {
		if r, size := utf8.DecodeRuneInString(rest); size > 0 {
			return safe.Sprintf(" (%U)", r)
		}
		return safe.Text{}
	}

	return describe(a), describe(b)
}

func (l *changedLine) shown() string {
	text, _ := joined(nil, l.spans()[1:])
	return text
}

// spans returns the sign, the unchanged and the changed parts in turn, and the remark.
func (l *changedLine) spans() []draw.Span {
	text := l.text.String()
	trailing := len(strings.TrimRight(text, " "))
	spans := []draw.Span{l.sign}

	add := func(from, to, dotsFrom int, style theme.Style) {
		dotsFrom = min(max(from, dotsFrom), to)
		dotted := text[from:dotsFrom] + strings.ReplaceAll(text[dotsFrom:to], " ", "·")

		spans = append(spans, draw.Span{Text: safe.Unmasked(dotted), Style: style}) // see maskLines
	}

	at := 0
	for _, part := range l.parts {
		dotsFrom := trailing
		if part.onlyWhitespace {
			dotsFrom = part.From
		}

		add(at, part.From, trailing, l.sign.Style)
		add(part.From, part.To, dotsFrom, l.sign.Style|changed)
		at = part.To
	}
	add(at, len(text), trailing, l.sign.Style)

	if !l.remark.IsEmpty() {
		spans = append(spans, draw.Span{Text: l.remark, Style: theme.Dim})
	}

	return spans
}
