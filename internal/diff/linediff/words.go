package linediff

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff/lcs"
)

// Range is a part of a line, in bytes. It never separates a character from its combining marks.
type Range struct{ From, To int }

// Of returns that part of a line.
func (r Range) Of(line string) string { return line[r.From:r.To] }

// Replacement is one difference between two lines. One of its ranges may be empty.
type Replacement struct{ Old, New Range }

const (
	// leastGap is the number of equal bytes that keeps two replacements apart. Fewer are mostly equal by chance.
	leastGap = 3
	// longWord is the length from which nobody finds the changed character, as in a hash or in base64.
	longWord = 24
)

// Words returns the differences between two lines, in order. Everything outside them is equal.
func Words(before, after string) []Replacement {
	oldWords, oldStarts := splitWords(before)
	newWords, newStarts := splitWords(after)

	// Otherwise added indentation may be found at the line's beginning, away from the tab that it replaces.
	for len(oldWords) > 0 && len(newWords) > 0 && oldWords[0] == newWords[0] {
		oldWords, oldStarts = oldWords[1:], oldStarts[1:]
		newWords, newStarts = newWords[1:], newStarts[1:]
	}

	var all []Replacement
	for _, d := range lcs.DiffLines(oldWords, newWords) {
		next := Replacement{Range{oldStarts[d.Start], oldStarts[d.End]}, Range{newStarts[d.ReplStart], newStarts[d.ReplEnd]}}

		if last := len(all) - 1; last >= 0 && next.Old.From-all[last].Old.To < leastGap {
			all[last].Old.To, all[last].New.To = next.Old.To, next.New.To
		} else {
			all = append(all, next)
		}
	}

	for i, r := range all {
		if old, current := r.Old.Of(before), r.New.Of(after); min(len(old), len(current)) >= longWord {
			head, tail := CommonEnds(old, current)
			all[i] = Replacement{Range{r.Old.From + head, r.Old.To - tail}, Range{r.New.From + head, r.New.To - tail}}
		}
	}

	return all
}

// splitWords returns the runs of letters and digits, and all other characters one by one. starts ends with len(line).
func splitWords(line string) (words []string, starts []int) {
	wasInWord := false
	for i, r := range line {
		if i > 0 && !startsCharacter(line, i) {
			continue
		}

		inWord := unicode.IsLetter(r) || unicode.IsDigit(r)
		if !inWord || !wasInWord {
			starts = append(starts, i)
		}
		wasInWord = inWord
	}

	starts = append(starts, len(line))
	for i, end := range starts[1:] {
		words = append(words, line[starts[i]:end])
	}

	return words, starts
}

// CommonEnds returns the bytes of the whole characters with which two texts both begin and, after that, end.
func CommonEnds(a, b string) (head, tail int) {
	shorter := min(len(a), len(b))

	for head < shorter && a[head] == b[head] {
		head++
	}
	for head > 0 && !(startsCharacter(a, head) && startsCharacter(b, head)) {
		head--
	}

	for head+tail < shorter && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	for tail > 0 && !startsCharacter(a, len(a)-tail) {
		tail--
	}

	return head, tail
}

func startsCharacter(s string, i int) bool {
	if i == len(s) || s[i] < utf8.RuneSelf {
		return true
	}

	r, _ := utf8.DecodeRuneInString(s[i:])
	return utf8.RuneStart(s[i]) && !unicode.Is(unicode.Mn, r)
}

// Pair has the indexes of a removed line and of the added line that replaces it.
type Pair struct{ Old, New int }

// mostCandidates keeps the search for pairs linear.
const mostCandidates = 64

// Pairs gives each line of the shorter side the most similar one of the other that keeps their order.
func Pairs(removed, added []string) []Pair {
	if len(removed) > len(added) {
		pairs := Pairs(added, removed)
		for i, pair := range pairs {
			pairs[i] = Pair{Old: pair.New, New: pair.Old}
		}

		return pairs
	}

	var pairs []Pair
	next := 0

	for i, line := range removed {
		last := min(len(added)-(len(removed)-i), next+mostCandidates) // the following lines need a partner too
		best, mostCommon := next, 0

		for j := next; j <= last; j++ {
			if head, tail := CommonEnds(strings.TrimSpace(line), strings.TrimSpace(added[j])); head+tail > mostCommon {
				best, mostCommon = j, head+tail
			}
		}

		pairs = append(pairs, Pair{Old: i, New: best})
		next = best + 1
	}

	return pairs
}
