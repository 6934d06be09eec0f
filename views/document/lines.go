package document

import (
	"regexp"
	"slices"
	"strings"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/text"
)

// MaxLineCells limits the length of a line in a document, because a value of a megabyte can be a single line.
const MaxLineCells = text.MaxLineCells

// YAMLLine colours a line of YAML as sigs.k8s.io/yaml writes it. A general syntax highlighter would slow down every start.
func YAMLLine(s string) []draw.Span { return yamlSpans(s, safe.Bounded) }

func yamlSpans(s string, clean func(string, int) safe.Text) []draw.Span {
	body := strings.TrimLeft(s, " ")
	indent := s[:len(s)-len(body)]
	var out []draw.Span
	add := func(t string, st theme.Style) {
		if t != "" {
			out = append(out, draw.Span{Text: clean(t, MaxLineCells), Style: st})
		}
	}
	add(indent, theme.Default)
	for strings.HasPrefix(body, "- ") {
		add("- ", theme.SyntaxPunct)
		body = body[2:]
	}
	if strings.HasPrefix(body, "#") {
		add(body, theme.SyntaxComment)
		return out
	}
	if i := keyEnd(body); i > 0 {
		add(body[:i], theme.SyntaxKey)
		add(":", theme.SyntaxPunct)
		body = body[i+1:]
	}
	v := strings.TrimSpace(body)
	switch {
	case v == "":
		add(body, theme.Default)
	case v == "|" || v == "|-" || v == ">" || v == ">-" || v == "{}" || v == "[]" || v == "-":
		add(body, theme.SyntaxPunct)
	case v == "true" || v == "false" || v == "null" || numeric.MatchString(v):
		add(body, theme.SyntaxNumber)
	default:
		add(body, theme.SyntaxString)
	}
	return out
}

var numeric = regexp.MustCompile(`^[-+]?[0-9][0-9.eE+-]*$`)

// keyEnd returns the end of the key in "key: value" or "key:", or 0 if there is none.
func keyEnd(s string) int {
	if strings.HasPrefix(s, `"`) {
		if i := strings.Index(s[1:], `":`); i >= 0 {
			return i + 2
		}
		return 0
	}
	i := strings.Index(s, ":")
	if i > 0 && (i == len(s)-1 || s[i+1] == ' ') && !strings.ContainsAny(s[:i], " '") {
		return i
	}
	return 0
}

// Field returns the path of the field in the line with the current match or, without one, in the first line on screen. At the top of the
// text, that is the whole object. Elements of lists have no names in it.
func (d *Document) Field() (path []string) {
	at, found := d.view.Line()
	if !found && at == 0 {
		return nil
	}
	limit := -1 // the column that a parent must be to the left of
	for i := min(at, len(d.lines.each)-1); i >= 0 && limit != 0; i-- {
		line := d.lines.each[i]
		body := strings.TrimLeft(line, " ")
		for strings.HasPrefix(body, "- ") {
			body = body[2:]
		}
		column := len(line) - len(body)
		if end := keyEnd(body); end > 0 && body[0] != '#' && (limit < 0 || column < limit && strings.TrimSpace(body[end+1:]) == "") {
			path, limit = append(path, strings.Trim(body[:end], `"`)), column
		}
	}
	slices.Reverse(path)
	return path
}
