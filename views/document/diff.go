package document

import (
	"context"
	"fmt"
	"strings"

	"fathom/internal/diff/linediff"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/text"
	"fathom/views"
	"fathom/watchers/etcd/codec"
)

// diffContext is the number of unchanged lines around a difference.
const diffContext = 3

// DiffLines formats a comparison as a diff of at most most lines; 0 means all.
func DiffLines(d codec.Difference, most int) []string {
	var out []string
	full := func() bool { return most > 0 && len(out) >= most }
	hunks, after := linediff.Hunks(d.Lines, diffContext)
	shown := 0
	for _, h := range hunks {
		if full() {
			break
		}
		if h.Skipped > 0 {
			out = append(out, fmt.Sprintf("@@ %s @@", figure.Plural(h.Skipped, "unchanged line")))
		}
		for _, l := range h.Lines {
			if full() {
				break
			}
			out = append(out, " -+"[l.Kind:l.Kind+1]+l.Text)
			shown++
		}
		shown += h.Skipped
	}
	switch rest := len(d.Lines) - shown; {
	case len(hunks) == 0:
	case rest > after:
		out = append(out, fmt.Sprintf("@@ %s more @@", figure.Plural(rest, "line")))
	case after > 0:
		out = append(out, fmt.Sprintf("@@ %s @@", figure.Plural(after, "unchanged line")))
	}
	if d.Note != "" {
		out = append(out, "# "+d.Note)
	}
	return out
}

// DialogDiff returns a comparison in colours, of limited length, for a dialog.
func DialogDiff(d codec.Difference) [][]draw.Span {
	const most = 5000
	return PaintDiff(DiffLines(d, most)...)
}

// PaintDiff is [text.PaintDiff] in the usual colours.
func PaintDiff(lines ...string) [][]draw.Span { return text.PaintDiff(lines, DiffSpans) }

// NewDiff returns a document whose text is or contains a diff. paint is for the lines that are neither removed nor added.
func NewDiff(env *views.Env, r pane.Ref, paint func(string) []draw.Span, read func(context.Context, string) (Page, error)) *Document {
	d := New(env, r, paint, read)
	d.isDiff = true

	return d
}

// DiffSpans colours a heading, a comment or an unchanged line of a diff.
func DiffSpans(s string) []draw.Span {
	style := theme.Default
	switch {
	case strings.HasPrefix(s, "+++ "), strings.HasPrefix(s, "--- "):
		style = theme.Strong
	case strings.HasPrefix(s, "@@"):
		style = theme.Info
	case strings.HasPrefix(s, "#"):
		style = theme.Dim
	}
	return []draw.Span{{Text: safe.Bounded(s, MaxLineCells), Style: style}}
}
