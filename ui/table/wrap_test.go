package table

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// reasons is a source of rows with a name, a kind and a long text.
type reasons struct {
	*pods
	texts []string
}

func (r reasons) Cell(i, col int) Cell {
	r.asked++
	return Cell{Text: safe.String([]string{r.ids[i], "Deployment", r.texts[i]}[col])}
}

func wrappingTable(names []string, texts ...string) (*Table, reasons) {
	t, src := New(unicodeTheme), reasons{newPods(names...), texts}
	t.SetColumns([]Column{{Title: "NAME", Width: 10, Tree: strings.Contains(names[len(names)-1], "└")}, {Title: "KIND", Width: 10}, {Title: "WHY", Flex: true, Min: 8, Wraps: true}})
	t.SetSource(src)
	return t, src
}

// trimmed returns the lines of the rows.
func trimmed(frame string) string {
	lines := strings.Split(frame, "\n")[1:]
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " \r")
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

func TestWrap(t *testing.T) {
	const count = "one two three four five six seven eight nine ten"
	for h, want := range map[int]string{
		4: `
▸ a     Deployment  one two three fou…
  b     Deployment  short
  c     Deployment  one two three fou…`,
		5: `
▸ a     Deployment
  ↳ one two three four five six seven…
  b     Deployment  short
  c     Deployment  one two three fou…`,
		20: `
▸ a     Deployment
  ↳ one two three four five six seven
    eight nine ten
  b     Deployment  short
  c     Deployment
  ↳ one two three four five six seven
    eight nine ten`,
	} {
		tb, _ := wrappingTable([]string{"a", "b", "c"}, count, "short", count)
		if got := trimmed(show(tb, 40, h)); got != want[1:] {
			t.Errorf("in %d lines:\n%s\nwant%s", h, got, want)
		}
		if whole := tb.Whole(2); whole != (h > 5) {
			t.Errorf("in %d lines, Whole is %t", h, whole)
		}
	}
}

// A text stays in a column that is wide enough, unless it is whole only below its row. A list of names always stays.
func TestWrapInTheColumn(t *testing.T) {
	const count = "one two three four five six seven eight nine ten"
	for _, x := range []struct {
		text  string
		w, h  int
		items bool
		want  string
	}{
		{count, 52, 9, false, `
▸ a     Deployment  one two three four five six
                    seven eight nine ten`},
		{count + " and then the rest of it follows here too", 52, 4, false, `
▸ a     Deployment
  ↳ one two three four five six seven eight nine
    ten and then the rest of it follows here too`},
		{"a.example.com b.example.com", 40, 9, true, `
▸ a     Deployment  a.example.com
                    b.example.com`},
	} {
		tb, _ := wrappingTable([]string{"a"}, x.text)
		tb.cols[2].Items = x.items
		if got := trimmed(show(tb, x.w, x.h)); got != x.want[1:] {
			t.Errorf("\n%s\nwant%s", got, x.want)
		}
	}
}

func TestWrapSplitsNoWordThatFits(t *testing.T) {
	tb, _ := wrappingTable([]string{"a"}, "CreateContainerConfigError: no such secret in this namespace")
	if got := show(tb, 40, 5); !strings.Contains(got, "CreateContainerConfigError:") {
		t.Errorf("\n%s", got)
	}
}

func TestWrapKeepsTheLinesOfATree(t *testing.T) {
	const text = "one two three four five"
	tb, _ := wrappingTable([]string{"a", "├─ b", "│  └─ c", "└─ d"}, text, text, text, text)
	const want = `▸ a        Deployment
  │        ↳ one two three four five
  ├─ b     Deployment
  │  │     ↳ one two three four five
  │  └─ c  Deployment
  │        ↳ one two three four five
  └─ d     Deployment
           ↳ one two three four five`
	if got := trimmed(show(tb, 40, 12)); got != want {
		t.Errorf("\n%s\nwant\n%s", got, want)
	}
}

// Whatever the texts and the size: the lines are shared fairly, nothing is cut while one is free, the mouse finds the row of each
// line, the cursor covers all lines of its row and moves no row, and each visible cell is asked for once.
func TestWrapAnywhere(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	words := []string{"a", "node", "日本語", "unschedulable", strings.Repeat("x", 70)}
	for range 300 {
		n, w, h := 1+rnd.IntN(20), 36+rnd.IntN(90), 2+rnd.IntN(40)
		texts := make([]string, n)
		for i := range texts {
			for range rnd.IntN(12) {
				texts[i] = strings.TrimSpace(texts[i] + " " + words[rnd.IntN(len(words))])
			}
		}
		tb, src := wrappingTable(numbered(n).ids, texts...)
		show(tb, w, h)
		before := slices.Clone(tb.wrapped.lines)
		tb.Move(rnd.IntN(n))
		src.asked = 0
		c := draw.NewCanvas(w, h)
		tb.Draw(c.Area(), true)
		if src.asked != 3*min(n, h-1) || !slices.Equal(before, tb.wrapped.lines) {
			t.Fatalf("%d cells were asked for in %d lines; the rows had %v lines, and have %v", src.asked, h, before, tb.wrapped.lines)
		}
		painted, plain := strings.Split(c.Render(unicodeTheme), "\n"), strings.Split(show(tb, w, h), "\n")
		shown, lines := map[string]string{}, map[string]int{}
		for y := range h {
			id, ok := tb.RowAt(y)
			if ok != (y > 0 && y < tb.Lines()) || ok && strings.Contains(painted[y], unicodeTheme.SGR(theme.Cursor)) != (id == tb.cur) {
				t.Fatalf("line %d is of row %q, the cursor on %q:\n%s", y, id, tb.cur, show(tb, w, h))
			}
			if ok {
				shown[id] += strings.NewReplacer(" ", "", "▸", "", "↳", "", "\r", "").Replace(plain[y])
				lines[id]++
			}
		}
		for i, id := range src.ids {
			if n >= h || shown[id] == strings.ReplaceAll(id+"Deployment"+texts[i], " ", "") {
				continue
			}
			for _, other := range lines {
				if tb.Lines() < h || other > lines[id]+1 || !strings.HasSuffix(shown[id], "…") {
					t.Fatalf("%s is cut:\n%s", id, show(tb, w, h))
				}
			}
		}
	}
}

func TestEnding(t *testing.T) {
	const digest = "@sha256:4b825dc642cb6eb9a060e54bf8d69288fbee49044b825dc642cb6eb9a060e54b"
	for _, x := range []struct {
		text string
		w    int
		want string
	}{
		{"eu-central-1a,b,c", 10, "…al-1a,b,c"},
		{"eu-central-1b", 10, "…entral-1b"},
		{"ip-10-0-143-27.eu-central-1.compute.internal", 16, "ip-10-0-143-27…"},
		{"ip-10-0-143-27.ec2.internal", 12, "…0-0-143-27…"},
		{"gke-prod-default-pool-5f3a9c1d-x7k2", 16, "…l-5f3a9c1d-x7k2"},
		{"worker-a1 worker-b2", 12, "…a1 …b2"},
		{"4: worker-a1 worker-a2 worker-b2 worker-c1", 12, "4: …a1 …a2 …"},
		{"123456789012.dkr.ecr.eu-west-1.amazonaws.com/shop/web:1.4.2", 24, "…/web:1.4.2"},
		{"localhost:5000/recommendations:2.14.0", 12, "…ions:2.14.0"},
		{"ghcr.io/shop/web:1.4" + digest, 24, "ghcr.io/shop/web:1.4@…"},
		{"ghcr.io/shop/web" + digest, 16, "…/web@4b825dc…"},
		{"shop/web:4b825dc642cb6eb9a060e54bf8d69288fbee4904", 20, "shop/web:4b825dc…"},
		{"shop/frontend:2.14.0,monitoring/nginx-exporter:1.4.1", 24, "…/frontend:2.14.0,…/ngi…"},
		{"shop/frontend:2.14.0,monitoring/nginx-exporter:1.4.1", 14, "…tend:2.14.0,…"},
		{"日本語のノード", 1, "…"},
	} {
		if got := ending(x.text, x.w).String(); got != x.want {
			t.Errorf("%s in %d cells is %s, want %s", x.text, x.w, got, x.want)
		}
	}
}
