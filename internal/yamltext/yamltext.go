// Package yamltext reads YAML as kubectl does, and formats objects as YAML, whatever characters their strings contain.
// For formatting, sigs.k8s.io/yaml uses JSON and a YAML parser, which rejects an object with a C1 control character in an
// annotation, so such an annotation could hide the object's YAML.
package yamltext

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// Marshal formats v as YAML, using its JSON representation. Keys are sorted, and control characters are escaped.
func Marshal(v any) ([]byte, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encoding JSON: %w", err)
	}
	return FromJSON(data)
}

// FromJSON converts JSON to YAML. It keeps numbers as they are written.
func FromJSON(data []byte) ([]byte, error) {
	return FromJSONQuoted(data, func(string) bool { return false })
}

// FromJSONQuoted is like [FromJSON], but writes the strings for which inQuotes returns true in double quotes on one
// line, where everything can be escaped.
func FromJSONQuoted(data []byte, inQuotes func(string) bool) ([]byte, error) {
	return format(data, writer{inQuotes: inQuotes})
}

func format(data []byte, w writer) ([]byte, error) {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		return nil, fmt.Errorf("reading JSON: %w", err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("reading JSON: unexpected data after the value")
	}
	var b bytes.Buffer
	w.deepest, w.mark = deepest(v), "in"+rand.Text()+"line"
	if w.deepest < unbounded {
		fmt.Fprintf(&b, "# Values nested more than %d levels deep are shown on one line.\n", w.deepest)
	}
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	enc.CompactSeqIndent()
	if err := enc.Encode(w.block(v, 0)); err != nil {
		return nil, fmt.Errorf("encoding YAML: %w", err)
	}
	return w.filled(b.Bytes()), nil
}

// maxIndent is the maximum number of spaces for indentation in total. Every line is indented by its depth, so without a
// limit, a megabyte of JSON with 60 levels becomes 70 MB of YAML.
const maxIndent = 8 << 20

// unbounded is the depth for a tree that needs no limit.
const unbounded = math.MaxInt

// deepest returns how many levels of a tree can have their own lines within maxIndent.
func deepest(v any) int {
	var lines []int // by their depth
	var count func(v any, depth int)
	count = func(v any, depth int) {
		if depth == len(lines) {
			lines = append(lines, 0)
		}
		switch v := v.(type) {
		case map[string]any:
			lines[depth] += len(v)
			for _, e := range v {
				count(e, depth+1)
			}
		case []any:
			lines[depth] += len(v)
			for _, e := range v {
				count(e, depth+1)
			}
		case string:
			lines[depth] += strings.Count(v, "\n")
		}
	}
	count(v, 0)
	blanks := 0
	for depth, n := range lines {
		if blanks += 2 * depth * n; blanks > maxIndent {
			return depth
		}
	}
	return unbounded
}

// writer prepares a tree from encoding/json so that the YAML encoder writes it correctly.
type writer struct {
	inQuotes func(string) bool
	deepest  int // number of levels with their own lines

	keepsLines bool // see [ForDiff]

	// Values on one line are written as JSON, which is valid YAML. The encoder keeps 400 bytes for each value until the
	// end, so it gets a placeholder instead.
	mark   string
	inline [][]byte
}

// placeholder returns what stands for v until it is written on one line.
func (w *writer) placeholder(v any) string { return w.reserve(oneLine(v)) }

func (w *writer) reserve(text []byte) string {
	w.inline = append(w.inline, text)
	return w.mark + strconv.Itoa(len(w.inline)-1) + "."
}

// block changes v.
func (w *writer) block(v any, depth int) any {
	if depth >= w.deepest && spread(v) {
		return w.placeholder(v)
	}
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for _, k := range slices.Sorted(maps.Keys(v)) {
			e := v[k]
			if strings.Contains(k, "\n") && w.quoted(k) {
				k = w.placeholder(k)
			}
			out[k] = w.block(e, depth+1)
		}
		return out
	case []any:
		for i, e := range v {
			v[i] = w.block(e, depth+1)
		}
	case json.Number:
		if n, err := v.Int64(); err == nil && strconv.FormatInt(n, 10) == v.String() {
			return n
		}
		return &yaml.Node{Kind: yaml.ScalarNode, Value: v.String()}
	case string:
		if w.keepsLines && spread(v) {
			return w.literalBlock(v)
		}
		if w.quoted(v) {
			return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: v, Style: yaml.DoubleQuotedStyle}
		}
	}
	return v
}

// quoted reports whether to write a string in quotes: if the encoder would write a block that parsers reject or
// misread, because its first line begins with a tab or it contains line breaks other than LF, or if inQuotes requests
// it.
func (w *writer) quoted(s string) bool {
	return w.inQuotes(s) || strings.Contains(s, "\n") && (strings.HasPrefix(strings.TrimLeft(s, " \n"), "\t") || strings.ContainsAny(s, "\u0085\u2028\u2029\ufeff"))
}

// spread reports whether a value takes several lines.
func spread(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		return len(v) > 0
	case []any:
		return len(v) > 0
	case string:
		return strings.Contains(v, "\n")
	}
	return false
}

// oneLine formats a tree as JSON, and escapes everything that YAML parsers reject.
func oneLine(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v) // it came from JSON
	out := bytes.TrimSuffix(b.Bytes(), []byte("\n"))
	if !bytes.ContainsFunc(out, unprintable) {
		return out
	}
	var clean bytes.Buffer
	for _, r := range string(out) {
		if unprintable(r) {
			fmt.Fprintf(&clean, `\U%08x`, r)
		} else {
			clean.WriteRune(r)
		}
	}
	return clean.Bytes()
}

func unprintable(r rune) bool { return r >= 0x7f && !unicode.IsPrint(r) }

// filled replaces the placeholders with their texts.
func (w *writer) filled(text []byte) []byte {
	if len(w.inline) == 0 {
		return text
	}
	var b bytes.Buffer
	for range w.inline { // the encoder sorts keys
		before, after, _ := bytes.Cut(text, []byte(w.mark))
		number, rest, _ := bytes.Cut(after, []byte("."))
		i, _ := strconv.Atoi(string(number))
		b.Write(before)
		writeIndented(&b, w.inline[i])
		text = rest
	}
	b.Write(text)
	return b.Bytes()
}
