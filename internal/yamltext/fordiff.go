package yamltext

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ForDiff is like [Marshal], but each line of a string has a line of its own. The encoder would write the whole string
// on one line because of a trailing space, a CR or an emoji. These lines are not escaped, so the result is not for parsing.
func ForDiff(v any) ([]byte, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encoding JSON: %w", err)
	}

	return format(data, writer{inQuotes: func(string) bool { return false }, keepsLines: true})
}

// literalBlock returns a block with the header that s needs, and a placeholder for its lines.
func (w *writer) literalBlock(s string) *yaml.Node {
	lines := strings.TrimRight(s, "\n")
	if lines == "" {
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s, Style: yaml.DoubleQuotedStyle}
	}

	value := w.reserve([]byte(lines)) + s[len(lines):]
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value, Style: yaml.LiteralStyle}
}

// writeIndented writes lines below each other, beginning in the column in which b ends.
func writeIndented(b *bytes.Buffer, text []byte) {
	column := b.Len() - bytes.LastIndexByte(b.Bytes(), '\n') - 1
	indent := strings.Repeat(" ", column)

	if text[0] == '\n' { // an empty line is not indented
		b.Truncate(b.Len() - column)
	}

	first := true
	for line := range bytes.Lines(text) {
		if !first && line[0] != '\n' {
			b.WriteString(indent)
		}

		b.Write(line)
		first = false
	}
}
