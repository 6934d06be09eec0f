package ui

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"

	"fathom/actions"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/text"
	"fathom/views/document"
	"fathom/watchers/etcd/codec"
)

const plantedPassword = "Zq8hush4Xw2k"

// objectPair is two objects that differ, and what the two sides of their diff must show, apart from spaces.
type objectPair struct {
	before, after  []byte
	removed, added []string
}

// pairGenerator makes pairs from what has hidden differences: long lines, whitespace, and text that YAML escapes.
type pairGenerator struct{ *rand.Rand }

var awkwardTexts = []string{
	"", " ", "  ", "\t", "\r", "\n", "\r\n", " \n", "\n\n", "\u00a0", "\u200b", "\u2028", "\x1b", "\u00e9", "e\u0301", "e", "\u0435",
	"日本", "🙂", "·", ".", "␉", `\n`, `"`, "'", "# ", "- ", "-- ", "++ ", ": ", "{", "1", "true",
}

func (g pairGenerator) pick(texts ...string) string { return texts[g.IntN(len(texts))] }

func (g pairGenerator) filler() string {
	words := []int{0, 2, 10, 40, 200}[g.IntN(5)]
	separator := g.pick(" ", ",", "_", "\n", "\r\n")
	if g.IntN(60) == 0 {
		words, separator = text.MaxLineCells/4, ","
	}

	var b strings.Builder
	for isAwkward := g.IntN(2) == 0; words > 0; words-- {
		b.WriteString(g.pick("location", "return", "-Xmx512m", "/page", "200") + separator)
		if isAwkward && g.IntN(8) == 0 {
			b.WriteString(g.pick(awkwardTexts...))
		}
	}

	return b.String()
}

func (g pairGenerator) next() (pair objectPair) {
	var before, after any
	head, tail := g.filler(), g.filler()

	switch g.IntN(6) {
	case 0: // several words
		old, current := head, head
		for i := range 1 + g.IntN(4) {
			was, is, gap := fmt.Sprint("WAS", i), fmt.Sprint("NOW", i), g.filler()
			old, current = old+was+gap, current+is+gap
			pair.removed, pair.added = append(pair.removed, was), append(pair.added, is)
		}
		before, after = old, current
	case 1: // one character of a long word
		run := strings.Repeat("z", g.IntN(400))
		before, after = head+run+"A1B"+run, head+run+"A2B"+run
		pair.removed, pair.added = []string{"A1B"}, []string{"A2B"}
	case 2: // a space
		rest := g.pick(" B", "\nB", "\r\n")
		before, after = head+"A"+rest+tail, head+"A "+rest+tail
		pair.added = []string{"A."}
	case 3: // the type
		values := []any{nil, 1, "1", true, "true", "null", "", "\n", "\n\n", []int{}, []int{1}, map[string]int{}, "{}"}
		order := g.Perm(len(values))
		before, after = values[order[0]], values[order[1]]
	default: // any character, also at either end
		order := g.Perm(len(awkwardTexts))
		before, after = head+awkwardTexts[order[0]]+tail, head+awkwardTexts[order[1]]+tail
	}

	for range g.IntN(12) {
		if name := g.pick("", "spec", "site.conf", strings.Repeat("long-", 20)); name == "" {
			before, after = []any{"first", before}, []any{"first", after}
		} else {
			before, after = map[string]any{name: before}, map[string]any{name: after}
		}
	}

	pair.before, _ = json.Marshal(map[string]any{"kind": "Widget", "password": plantedPassword, "spec": before})
	pair.after, _ = json.Marshal(map[string]any{"kind": "Widget", "password": plantedPassword, "spec": after})

	if g.IntN(2) == 0 {
		return objectPair{pair.after, pair.before, pair.added, pair.removed}
	}
	return pair
}

// readSides reads a diff off the screen as somebody would who sees neither colours nor spaces.
func readSides(rows []string) (removed, added string) {
	sides := map[byte]string{}
	sign := byte(' ')

	for _, row := range rows {
		if row += " "; row[0] != '>' { // not a continuation
			sign = row[0]
			sides[sign] += "\n"
		}
		sides[sign] += strings.ReplaceAll(row[1:], " ", "")
	}

	return sides['-'], sides['+']
}

// rowsInDialog scrolls through a confirmation.
func rowsInDialog(s *screen, diff [][]draw.Span) []string {
	s.w.detail = diff
	s.send(pane.ActMsg{Action: actions.Action{ID: "objects.edit", Title: "Edit", Risk: actions.Reversible}, Targets: []actions.Target{{Name: "web"}}})
	s.Frame()
	s.wait(time.Second)
	defer s.press("esc")

	var rows []string
	for d := s.overlay.(*dialog); len(rows) < d.lines; s.send(tea.KeyPressMsg{Code: tea.KeyPgDown}) {
		_, box, _ := strings.Cut(ansi.Strip(s.View().Content), " Edit ")

		rows = rows[:d.top]
		for _, row := range strings.Split(box, "\n")[1 : 1+d.page] {
			rows = append(rows, row[3:77]) // within the border
		}
	}

	return rows
}

func rowsInPane(th *theme.Theme, diff [][]draw.Span, width int) []string {
	view, canvas := text.NewView(th), draw.NewCanvas(width, 1000)
	view.SetDiff(diff)
	view.Draw(canvas.Area(), true)

	return strings.Split(ansi.Strip(canvas.Render(th)), "\n")
}

// An ASCII theme without colours is the worst case: what shows there, shows everywhere.
func TestADrawnDiffShowsEveryDifference(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{ASCII: true, NoColor: true})

	for seed := range uint64(300) {
		pair := pairGenerator{rand.New(rand.NewPCG(seed, 1))}.next()
		diff := document.DialogDiff(codec.Diff("", pair.before, pair.after, codec.Options{}))

		for place, rows := range map[string][]string{
			"dialog": rowsInDialog(s, diff), "pane": rowsInPane(s.w.th, diff, 76), "preview": rowsInPane(s.w.th, diff, 38),
		} {
			drawn := strings.TrimRight(strings.Join(rows, "\n"), " \n")
			removed, added := readSides(rows)

			if removed == added || !containsAll(removed, pair.removed) || !containsAll(added, pair.added) {
				t.Fatalf("seed %d: the %s does not show the difference %q, %q:\n%s", seed, place, pair.removed, pair.added, drawn)
			}
			if strings.Contains(drawn, plantedPassword) {
				t.Fatalf("seed %d: the %s shows the password:\n%s", seed, place, drawn)
			}
		}
	}
}

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

func TestAConfirmationShowsTheChangedLineOfAFile(t *testing.T) {
	file := "server { \n"
	for page := range 12 {
		file += fmt.Sprintf("  location /page%d { return 200; }\n", page+1)
	}

	before := fmt.Sprintf(`{"kind":"ConfigMap","data":{"site.conf":%q}}`, file+"}\n")
	after := strings.Replace(before, "page9 { return 200", "page9 { return 418", 1)
	diff := document.DialogDiff(codec.Diff("", []byte(before), []byte(after), codec.Options{}))

	removed, added := readSides(rowsInDialog(newScreen(t, 80, 24, theme.Options{ASCII: true}), diff))
	if removed != "\nlocation/page9{return200;}" || added != "\nlocation/page9{return418;}" {
		t.Errorf("removed %q, added %q", removed, added)
	}
}
