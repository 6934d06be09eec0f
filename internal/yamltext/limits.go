package yamltext

import (
	"bytes"
	"errors"
	"io"

	"go.yaml.in/yaml/v3"
)

const (
	// MaxValues limits the keys and values of one document. The parser needs some hundred bytes for each, however short it is.
	MaxValues = 400_000
	// maxAliased limits how many bytes aliases add to a text. A value counts as its length and valueBytes.
	maxAliased = 4 << 20
	valueBytes = 16
)

// check refuses a YAML document whose aliases pass the limit, or of which kubectl's reader would drop a part. The document is at
// line, and its value at begins.
func (r *reader) check(doc []byte, line int) (begins int, err error) {
	dec := yaml.NewDecoder(bytes.NewReader(doc)) // a Node does not expand aliases
	var first, second yaml.Node
	if dec.Decode(&first) != nil || len(first.Content) == 0 { // what is a mistake is for kubectl's reader to say
		return line, nil
	}
	begins = line + first.Content[0].Line - 1
	if r.expand(&first, map[*yaml.Node]int{}); r.aliased > maxAliased {
		return 0, &Error{begins, "YAML aliases expand beyond the limit of 4 MB: inline the values, or split the file"}
	}
	if !errors.Is(dec.Decode(&second), io.EOF) {
		return 0, &Error{begins, "unexpected text after this document: fix the indentation, or separate documents with ---"}
	}
	return begins, nil
}

// expand returns the size of a node with its aliases written out, and counts what they add. anchors are the sizes so far.
func (r *reader) expand(n *yaml.Node, anchors map[*yaml.Node]int) int {
	if n.Kind == yaml.AliasNode {
		r.aliased = min(r.aliased+anchors[n.Alias], maxAliased+1)
		return anchors[n.Alias]
	}
	size := valueBytes + len(n.Value)
	for _, c := range n.Content {
		size = min(size+r.expand(c, anchors), maxAliased+1)
	}
	if n.Anchor != "" {
		anchors[n] = size
	}
	return size
}

func checkValues(doc []byte, line int) error {
	if len(doc) >= MaxValues && Values(doc) > MaxValues { // a value takes at least a byte
		return &Error{line, "the document exceeds the limit of 400,000 keys and values: split it"}
	}
	return nil
}

// Values estimates the number of keys and values in YAML or JSON without parsing it: from the punctuation outside of
// quotes, comments and blocks of text.
func Values(doc []byte) (n int) {
	block := -1 // the indentation of the line that began a block of text
	for line := range bytes.Lines(doc) {
		text := bytes.TrimSpace(line)
		if len(text) == 0 || block >= 0 && len(line)-len(bytes.TrimLeft(line, " ")) > block {
			continue
		}
		n += valuesInLine(text)
		block = -1
		if end := bytes.TrimRight(text, "+-123456789"); bytes.HasSuffix(end, []byte(" |")) || bytes.HasSuffix(end, []byte(" >")) {
			if block = len(line) - len(bytes.TrimLeft(line, " -")); !bytes.Contains(text, []byte(":")) {
				block = max(block-2, 0) // the text may begin right below the |
			}
		}
	}
	return n
}

func valuesInLine(line []byte) (n int) {
	var quote byte
	before := byte(' ')
	for i := 0; i < len(line); i++ {
		c := line[i]
		spaced := i+1 == len(line) || line[i+1] == ' '
		switch {
		case quote == '"' && c == '\\':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case (c == '"' || c == '\'') && bytes.IndexByte([]byte(" \t[{,:'"), before) >= 0:
			quote = c
		case c == '#' && before == ' ':
			return n
		case c == ':' && spaced && before != '"':
			n += 2
		case c == ':' && before == '"', c == ',', c == '[', c == '{', (c == '-' || c == '?') && spaced:
			n++
		}
		before = c
	}
	return n
}
