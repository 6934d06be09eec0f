package mask

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// A value that is masked in its own field is also masked wherever it is repeated. This file finds these copies.

// examined is a string in which the walker has masked or revealed something.
type examined struct {
	original         string
	hidden, revealed []span
}

// note remembers how a string came about, because a pattern may have masked only a part of a copy.
func (w *walker) note(result string, from examined) string {
	if w.examined == nil {
		w.examined = map[string][]examined{}
	}

	w.examined[result] = append(w.examined[result], from)
	return result
}

// noteRevealed keeps the strings of a revealed value from being masked as copies.
func (w *walker) noteRevealed(tree any) any {
	if !each(tree, &place{}, func(v any, _ *place) any { return w.noteRevealed(v) }) {
		s := fmt.Sprint(tree)
		w.note(s, examined{original: s, revealed: []span{{0, len(s)}}})
	}

	return tree
}

// maskCopies masks what a masker has learned in a tree that the walker has examined.
func (w *walker) maskCopies(tree any, known *Masker) any {
	index := known.learned().valueIndex
	index.findsCut = false // nothing in an object was cut by fathom
	if len(index.values) == 0 {
		return tree
	}

	var visit func(v any, p *place) any
	visit = func(v any, p *place) any {
		if w.o.Err != nil && w.o.Err() != nil {
			return "…"
		}
		if each(v, p, visit) {
			return v
		}
		return w.withoutCopies(v, p, &index)
	}

	return visit(tree, &place{})
}

func (w *walker) withoutCopies(v any, p *place, index *valueIndex) any {
	switch v := v.(type) {
	case string:
		if len(v) < minSecretValue || AllMasked(v) || isEncodedMask(v) || identifies(p.owner(), v) {
			return v
		}

		masked := w.textWithoutCopies(v, index)
		isBinaryData := p.in != nil && p.in.name == "binaryData"
		isBytes := p.name == "caBundle" || byteFields[p.name] || isBinaryData
		if masked != v && isBytes && w.o.Typed {
			return w.mark(decodedOrSame(v), true)
		}
		return masked
	case json.Number, int64:
		isMetadata := p.in != nil && p.in.name == "metadata"
		if w.o.Typed || isMetadata {
			return v
		}

		if masked := w.textWithoutCopies(fmt.Sprint(v), index); AllMasked(masked) {
			return masked
		}
	}

	return v
}

func (w *walker) textWithoutCopies(s string, index *valueIndex) string {
	origins := w.examined[s] // several if they differ only behind their masks
	if origins == nil {
		origins = []examined{{original: s}}
	}

	var copies []span
	for _, origin := range origins {
		copies = append(copies, deepSearch(origin.original, index, nil)...)
	}
	for _, origin := range origins {
		copies = slices.DeleteFunc(copies, func(p span) bool { return slices.ContainsFunc(origin.revealed, p.overlaps) })
	}
	if len(copies) == 0 {
		return s
	}

	first := origins[0]
	copies = slices.DeleteFunc(copies, func(p span) bool { return p.to > len(first.original) }) // only with masks in the original
	w.Masked = true

	return replace(first.original, append(copies, first.hidden...), &w.o)
}

func (p span) overlaps(other span) bool { return p.from < other.to && other.from < p.to }

// identifies reports whether a field says which object is meant, or when. Without it, the object would be useless.
func identifies(field, value string) bool {
	switch field {
	case "apiVersion", "kind", "uid", "resourceVersion":
		return true
	default:
		return isNameField(field, value) || isTime(value)
	}
}

func isNameField(field, value string) bool {
	if !only(value, dnsCharacters) {
		return false
	}

	before, last := lastWords(field)
	isOfObject := before == "" || namedThings[before]
	isName := last == "name" && isOfObject

	return isName || last == "namespace"
}

const dnsCharacters = lower + digits + "-."

// withCopies adds the places where a text repeats its own secrets. A text has no names to compare with, so a word in
// lower case counts as one.
func withCopies(s string, spans []span) []span {
	if len(spans) == 0 {
		return nil
	}

	own := valueIndex{least: minSecretValue}
	spans = merge(spans)
	for _, p := range spans {
		if value := s[p.from:p.to]; !only(value, lower+"-.") && !strings.Contains(value, "<masked, ") && !isCommonWord(value) {
			own.addForm(value, "")
		}
	}
	if len(own.values) == 0 {
		return spans
	}

	own.build()
	return append(spans, own.find(s)...)
}

// isCommonWord reports whether a value is a word such as "password". Its copies are the names of fields, and masks in
// their place would tell the value.
func isCommonWord(value string) bool {
	return len(value) <= maxWord && secretWords[strings.ToLower(value)]
}
