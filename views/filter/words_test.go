package filter

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestWhichPatternsAreWords(t *testing.T) {
	for expr, want := range map[string]int{
		"timeout|refused|panic": 3, "error|err|exit": 3, "(a|b)": 2, `HTTP/1\.1" (500|503)`: 2, "größe|ΟΔΟΣ": 2,
		"^a|b": 0, "a|b.": 0, "a+|b": 0, "(?-i)a|bc": 0, "(?-i)a|b": 0, `\d\d`: 0, `\x{D800}|ab`: 0,
	} {
		if f, err := Parse(expr); err != nil || len(f.words) != want {
			t.Errorf("%s: got %q, %v; want %d words", expr, f.words, err, want)
		}
	}
}

func TestWordsMatchAsRegexpDoes(t *testing.T) {
	letters := strings.Split("aAbkK\u212AsSſßẞσςΣiIİıǅǆǄµμéÉ1 \uFFFD", "")
	inPatterns := append([]string{"|", "|", "|", "|", "|", "(a|É)", "[kσ]", "(?-i:k)", "(?-i:[sS])", "(?-i:[aA])", `\.`, "()"}, letters...)
	inTexts := append([]string{"\xff", "\xc3", ".", "ABABABAB"}, letters...)

	random := rand.New(rand.NewPCG(1, 2))
	draw := func(parts []string, most int) (text string) {
		for range 1 + random.IntN(most) {
			text += parts[random.IntN(len(parts))]
		}
		return text
	}

	withWords := 0
	for range 3000 {
		f, err := Parse(draw(inPatterns, 4) + "|" + draw(inPatterns, 4))
		if err != nil {
			t.Fatal(err)
		}
		if f.words != nil {
			withWords++
		}

		for range 40 {
			text := draw(inTexts, 12)
			if got, want := f.Match(text, nil), f.re.MatchString(text); got != want {
				t.Fatalf("%q on %q: got %t, want %t", f.Expr, text, got, want)
			}
		}
	}

	if withWords < 2000 {
		t.Errorf("only %d patterns were words", withWords)
	}
}
