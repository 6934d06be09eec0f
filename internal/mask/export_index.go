package mask

import (
	"cmp"
	"iter"
	"math/bits"
	"slices"
	"strings"
)

// Lengths of values that are searched for, in bytes.
const (
	minSecretValue = 8       // in all objects and logs
	minOwnValue    = 4       // in the object in which the value is masked
	minReflowed    = 16      // whatever the white space in it
	maxIndexed     = 4 << 10 // longer values are recognised by their beginning
)

// valueIndex finds any number of values in one pass over a text. A bitmap of their first bytes rejects nearly all
// positions, and a binary search decides on the rest, so values with a common prefix cost little more than others.
type valueIndex struct {
	least   int // the minimum length of a value; at most 8
	values  []knownValue
	changed bool // build has to be called before searching
	reflows bool // some values contain white space
	// findsCut adds the results of cutValues. With all Secrets of a cluster, most short words would begin some value.
	findsCut bool

	filter []uint64
	shift  int // turns a hash into a position in filter
}

type knownValue struct {
	prefix string
	length int
	source string // of a password; empty for other values
}

// add adds a value, and the forms of it that decoding a text does not undo.
func (x *valueIndex) add(value, source string) {
	if len(value) < x.least || isPublic(value) || AllMasked(value) {
		return
	}

	trimmed := strings.TrimSpace(withoutCertificates(value))
	if len(trimmed) < x.least {
		if trimmed != "" {
			x.addForm(value, source)
		}
		return
	}

	if len(trimmed) <= maxIndexed*4 && base64Only(trimmed) {
		plain := string(fromBase64(strings.TrimRight(trimmed, "=")))
		if isPublic(plain) {
			return
		}
		if len(plain) >= minSecretValue && readable(plain) {
			x.add(plain, source)
		}
	}

	x.addForm(trimmed, source)
	if squeezed, cuts := withoutSpace(trimmed); cuts != nil {
		x.reflows = true
		x.addForm(squeezed, "")
		x.addForm(strings.ReplaceAll(trimmed, " ", "+"), source) // in a query
	}
	if strings.Contains(trimmed, "$") { // a container's command, arguments and environment escape it
		x.addForm(strings.ReplaceAll(trimmed, "$", "$$"), source)
	}
	if strings.Contains(trimmed, "'") {
		for _, quote := range []string{`''`, `'\''`, `'"'"'`} { // of YAML, SQL and shells
			x.addForm(strings.ReplaceAll(trimmed, "'", quote), source)
		}
	}

	if strings.Contains(trimmed, "\n") && readable(trimmed) { // a logger puts a prefix before each line
		for line := range strings.Lines(trimmed) {
			if line = strings.TrimSpace(line); isBareValue(line) {
				x.addForm(line, "")
			}
		}
	}
}

// isBareValue tells a line of a key or a list from settings, comments and markup, which other files have too.
func isBareValue(line string) bool {
	return opaque(line) && inBase64[line[0]] && !strings.ContainsAny(strings.TrimRight(line, "="), ":={};")
}

func (x *valueIndex) addForm(form, source string) {
	if len(form) >= x.least {
		x.values = append(x.values, knownValue{strings.Clone(form[:min(len(form), maxIndexed)]), len(form), source})
		x.changed = true
	}
}

func (x *valueIndex) build() {
	slices.SortFunc(x.values, func(a, b knownValue) int { // of equal ones, keep the longest, and a password
		return cmp.Or(strings.Compare(a.prefix, b.prefix), b.length-a.length, strings.Compare(b.source, a.source))
	})
	x.values = slices.CompactFunc(x.values, func(a, b knownValue) bool { return a.prefix == b.prefix })

	size := bits.Len(uint(len(x.values))) + 8 // at most one bit in 256 is set
	x.filter = make([]uint64, 1<<size/64)
	x.shift = 64 - size
	x.changed = false

	for _, v := range x.values {
		var window uint64
		for i := range x.least {
			window = window<<8 | uint64(v.prefix[i])
		}
		word, bit := x.slot(window)
		x.filter[word] |= bit
	}
}

// slot hashes the last x.least bytes of a window.
func (x *valueIndex) slot(window uint64) (word, bit uint64) {
	const goldenRatio = 0x9e3779b97f4a7c15

	hash := (window << ((64 - 8*x.least) & 63) * goldenRatio) >> (x.shift & 63)
	return hash / 64, 1 << (hash % 64)
}

// matches yields the longest value at each position of a text, with its source.
func (x *valueIndex) matches(s string) iter.Seq2[span, string] {
	return func(yield func(span, string) bool) {
		if len(x.values) == 0 || len(s) < x.least {
			return
		}

		var window uint64
		for i := range len(s) {
			window = window<<8 | uint64(s[i])
			from := i + 1 - x.least
			if word, bit := x.slot(window); x.filter[word]&bit == 0 || from < 0 {
				continue
			}

			v, ok := x.longestAt(s[from:])
			match := span{from, min(len(s), from+v.length)}
			if ok && !isSyllable(s, match) && !yield(match, v.source) {
				return
			}
		}
	}
}

// isSyllable reports whether a short match is only a part of a word, like "test" in "latest".
func isSyllable(s string, p span) bool {
	inWord := p.from > 0 && inSmall[s[p.from-1]] || p.to < len(s) && inSmall[s[p.to]]
	return inWord && p.to-p.from < minSecretValue && only(s[p.from:p.to], lower)
}

func (x *valueIndex) longestAt(s string) (knownValue, bool) {
	for len(s) >= x.least {
		i, equal := slices.BinarySearchFunc(x.values, s, func(v knownValue, s string) int { return strings.Compare(v.prefix, s) })
		if equal {
			return x.values[i], true
		}
		if i == 0 {
			break
		}

		before := x.values[i-1]
		if strings.HasPrefix(s, before.prefix) {
			return before, true
		}

		// A value that s begins with is also a prefix of everything sorted between the two.
		common := 0
		for s[common] == before.prefix[common] {
			common++
		}
		s = s[:common]
	}

	return knownValue{}, false
}

// find also finds values that were indented, folded or joined into one line.
func (x *valueIndex) find(s string) (spans []span) {
	for match := range x.matches(s) {
		spans = append(spans, match)
	}
	if x.findsCut {
		spans = append(spans, x.cutValues(s)...)
	}
	if !x.reflows || len(s) < minReflowed || !strings.ContainsAny(s, whiteSpace) {
		return spans
	}

	var reflowed []span
	squeezed, cuts := withoutSpace(s)
	for match := range x.matches(squeezed) {
		if match.to-match.from >= minReflowed {
			reflowed = append(reflowed, match)
		}
	}

	return append(spans, disguised(reflowed, cuts)...)
}

const whiteSpace = " \t\r\n"

func withoutSpace(s string) (string, []cut) {
	return rewritten(s, whiteSpace, func(string) (string, int) { return "", 1 })
}
