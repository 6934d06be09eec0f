package mask

import (
	"bytes"
	"slices"
	"strings"
)

// Text is masked before it is cut. Where it has to be cut earlier, to bound memory, this file keeps the part of a secret
// that is left from passing for an ordinary word.

// Shorten cuts a masked text after most runes, but not inside a mask, and appends "..." if it has cut.
func Shorten(s string, most int) string {
	end := len(s)
	for i := range s {
		if most--; most < 0 {
			end = i
			break
		}
	}
	if end == len(s) {
		return s
	}

	for _, m := range marks.FindAllStringIndex(s, -1) {
		if m[0] < end {
			end = max(end, m[1])
		}
	}
	if end == len(s) {
		return s
	}

	return s[:end] + "..."
}

// maxCutWord is how much [WholeWords] drops, in bytes. A longer word is data rather than a password.
const maxCutWord = 1 << 10

// WholeWords drops the last word of a line that was cut before it could be masked. Without its end, a token is too short
// to be recognised, and user:password lacks the @ that follows it.
func WholeWords(line []byte) []byte {
	from := max(0, len(line)-maxCutWord)
	if i := bytes.LastIndexAny(line[from:], " \t\"'"); i >= 0 {
		return line[:from+i+1]
	}

	return line
}

// cutValues finds the beginnings of values that an ellipsis follows. Rows keep only the start of a message, from before
// any object was read in full.
func (x *valueIndex) cutValues(s string) (spans []span) {
	for _, ellipsis := range []string{"…", "..."} {
		at := 0
		for next := past(s, ellipsis, at); next > 0; next = past(s, ellipsis, at) {
			to := next - len(ellipsis)

			for from := max(at, to-maxIndexed); from < to; from++ {
				beginsWord := from == 0 || !alphanumeric[s[from-1]]
				isTelling := beginsWord || to-from >= minOwnValue // the last few letters of a word may match by chance

				if isTelling && x.hasPrefix(s[from:to]) {
					spans = append(spans, span{from, to})
					break
				}
			}
			at = next
		}
	}

	return spans
}

func (x *valueIndex) hasPrefix(s string) bool {
	i, _ := slices.BinarySearchFunc(x.values, s, func(v knownValue, s string) int { return strings.Compare(v.prefix, s) })
	return i < len(x.values) && strings.HasPrefix(x.values[i].prefix, s)
}
