package text

import (
	"strings"
	"testing"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

func paintedDiff(diff string) [][]draw.Span {
	return PaintDiff(strings.Split(diff, "\n"), func(line string) []draw.Span { return []draw.Span{{Text: safe.String(line)}} })
}

func TestDiffRows(t *testing.T) {
	long := strings.Repeat("x", 2*MaxLineCells)

	for name, c := range map[string]struct{ diff, want string }{
		"a word":            {"-return 200;\n+return 418;", "-return [200];\n+return [418];"},
		"a trailing space":  {"-a\n+a ", "-a\n+a[·]"},
		"CRLF":              {"-a\n+a\r", "-a\n+a[␍]"},
		"indentation":       {"-    \ta b;\n+      a b;", "-    [␉]a b;\n+    [··]a b;"},
		"a Cyrillic letter": {"-web\n+w\u0435b", "-[web] (U+0065)\n+[w\u0435b] (U+0435)"},
		"a line before it":  {"-port: 80\n+name: a\n+port: 81", "-port: [80]\n+name: a\n+port: [81]"},
		"a header":          {"--- a\n+++ b\n--- c\n+-- d", "--- a\n+++ b\n--- [c]\n+-- [d]"},
		"an unchanged line": {" " + long, " " + long[:58] + "…"},
		"an added line":     {"+" + long[:70], "+" + long[:59] + "\n↳ " + long[:11]},
		"a password": {
			"-password=hunter2a\n+password=hunter2b",
			"-password=<masked, 8 bytes>\n+password=<masked, 8 bytes> (masked value changed)",
		},
		"a huge line": {
			"-opts: " + long + "1" + long + "\n+opts: " + long + "2" + long,
			"-opts: xxxxxxxxxxxxxx…xxxxxxxxxxxxxxxxxxxx[1]xxxxxx…\n+opts: xxxxxxxxxxxxxx…xxxxxxxxxxxxxxxxxxxx[2]xxxxxx…",
		},
	} {
		var got strings.Builder
		for _, line := range paintedDiff(c.diff) {
			for _, row := range DiffRows(line, 60) {
				got.WriteString(withBrackets(row) + "\n")
			}
		}

		if got.String() != c.want+"\n" {
			t.Errorf("%s: got\n%swant\n%s", name, &got, c.want)
		}
	}
}

func withBrackets(row []draw.Span) (text string) {
	for _, span := range row {
		if isChanged(span) {
			text += "[" + span.Text.String() + "]"
		} else {
			text += span.Text.String()
		}
	}

	return text
}

func TestTheOmittedTextOfADiffCanBeSeen(t *testing.T) {
	line := strings.Repeat("a ", 15) + "needle" + strings.Repeat(" b", 100)
	view := NewView(theme.New(theme.Options{}))
	view.SetDiff(paintedDiff("-" + line + " 1\n+" + line + " 2\n 日本語"))

	shows := func(width int) bool {
		canvas := draw.NewCanvas(width, 20)
		view.Draw(canvas.Area(), true)
		return strings.Contains(canvas.Plain(), "needle")
	}

	for width := range 61 {
		if shows(width) {
			t.Errorf("nothing is omitted at width %d", width)
		}
	}
	if view.Right(); !shows(60) {
		t.Error("Right does not show the whole line")
	}
	if view.Left(); shows(60) {
		t.Error("Left does not go back")
	}

	view.SetSearch(func(line string) [][2]int {
		at := strings.Index(line, "needle")
		return [][2]int{{at, at + 1}}
	})
	if _, found, _ := view.Match(); found != 2 || !shows(60) {
		t.Errorf("a search has %d matches", found)
	}
}
