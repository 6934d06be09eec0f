package linediff

import (
	"math/rand/v2"
	"testing"
	"unicode/utf8"
)

// What is outside the replacements may be left off the screen, so it must really be equal.
func TestWordsTurnOneLineIntoTheOther(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"", "a", "b", " ", ",", "é", "è", "\u0301", "日", "abcdefghijklmnopqrstuvwxyz"}

	for range 500 {
		var before, after string
		for odds, n := 1+random.IntN(20), random.IntN(600); n > 0; n-- {
			piece := pieces[random.IntN(len(pieces))]
			if before += piece; random.IntN(odds) == 0 {
				piece = pieces[random.IntN(len(pieces))]
			}
			after += piece
		}

		got, at := "", 0
		for _, r := range Words(before, after) {
			if got += before[at:r.Old.From] + r.New.Of(after); len(got) != r.New.To || !utf8.ValidString(r.New.Of(after)) {
				t.Fatalf("%q to %q: invalid replacement %v", before, after, r)
			}
			at = r.Old.To
		}

		if got += before[at:]; got != after {
			t.Fatalf("%q became %q, want %q", before, got, after)
		}
	}
}
