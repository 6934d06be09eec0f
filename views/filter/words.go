package filter

import (
	"bytes"
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf8"
)

// mostWords limits the words of a pattern. Each costs a pass over the text.
const mostWords = 32

// words are all the texts that a regular expression such as timeout|refused matches, in folded case. Searching for each is
// several times as fast as package regexp, which tries the alternatives at every position.
type words [][]byte

// wordsOf returns nil unless a pattern matches a few fixed texts, anywhere and in any case.
func wordsOf(pattern string) words {
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return nil
	}

	return expand(parsed)
}

// expand has to follow more than alternatives, because the parser turns error|err|exit into e(?:rr(?:or|)|xit), and a|b into [ab].
func expand(re *syntax.Regexp) (all words) {
	switch re.Op {
	case syntax.OpEmptyMatch:
		return words{nil}
	case syntax.OpCapture:
		return expand(re.Sub[0])
	case syntax.OpLiteral:
		return expandLiteral(re)
	case syntax.OpCharClass:
		return expandClass(re.Rune)
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			more := expand(sub)
			if more == nil || len(all)+len(more) > mostWords {
				return nil
			}
			all = append(all, more...)
		}
	case syntax.OpConcat:
		all = words{nil}
		for _, sub := range re.Sub {
			all = all.followedBy(expand(sub))
		}
	}

	return all
}

func expandLiteral(re *syntax.Regexp) words {
	var word []byte
	for _, r := range re.Rune {
		isCaseSensitive := re.Flags&syntax.FoldCase == 0 && unicode.SimpleFold(r) != r
		if isCaseSensitive || !utf8.ValidRune(r) {
			return nil
		}
		word = utf8.AppendRune(word, fold(r))
	}

	return words{word}
}

// expandClass takes pairs of the first and the last rune of a range.
func expandClass(ranges []rune) (all words) {
	var runes []rune
	for bounds := range slices.Chunk(ranges, 2) {
		for r := bounds[0]; r <= bounds[1]; r++ {
			if len(runes) == mostWords || !utf8.ValidRune(r) {
				return nil
			}
			runes = append(runes, r)
		}
	}

	for _, r := range runes {
		if !slices.Contains(runes, unicode.SimpleFold(r)) { // case matters
			return nil
		}
		if fold(r) == r {
			all = append(all, utf8.AppendRune(nil, r))
		}
	}

	return all
}

func (w words) followedBy(endings words) (all words) {
	if len(w)*len(endings) > mostWords {
		return nil
	}

	for _, word := range w {
		for _, ending := range endings {
			all = append(all, slices.Concat(word, ending))
		}
	}

	return all
}

// fold returns the same rune for all that package regexp takes for equal if it ignores case. For ASCII, that is the lower case.
// [unicode.ToLower] would not do: it keeps ς apart from σ, and makes i of İ.
func fold(r rune) rune {
	least := r
	if r >= utf8.RuneSelf {
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			least = min(least, other)
		}
	}

	if least < utf8.RuneSelf {
		return unicode.ToLower(least)
	}
	return least
}

// match may overwrite the text.
func (w words) match(text []byte) bool {
	if !lowerASCII(text) {
		text = bytes.Map(fold, text)
	}

	return slices.ContainsFunc(w, func(word []byte) bool { return bytes.Contains(text, word) })
}
