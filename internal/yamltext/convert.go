package yamltext

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v2"
)

// convertOrdinary returns the JSON that kubectl's reader gives, with one pass of the same parser. It reports false for a
// document that needs a closer look: one with a mistake, an alias, text after its end, or a key that is not a string.
func convertOrdinary(doc []byte) ([]byte, bool) {
	if hasNameAfter(doc, '&') && hasNameAfter(doc, '*') {
		return nil, false
	}

	var value, second any
	decoder := yaml.NewDecoder(bytes.NewReader(doc))
	if decoder.Decode(&value) != nil || !errors.Is(decoder.Decode(&second), io.EOF) {
		return nil, false
	}

	data, err := appendJSON(make([]byte, 0, len(doc)), value)
	if err != nil {
		return nil, false
	}

	return escapeHTML(data), true
}

// hasNameAfter reports whether an indicator is anywhere followed by what the parser accepts as an anchor's name.
func hasNameAfter(doc []byte, indicator byte) bool {
	const nameBytes = "-_0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

	for {
		_, doc, _ = bytes.Cut(doc, []byte{indicator})
		if len(doc) == 0 {
			return false
		}
		if strings.IndexByte(nameBytes, doc[0]) >= 0 {
			return true
		}
	}
}

var errKeyType = errors.New("a key is not a string")

// appendJSON encodes what the parser has decoded. json.Marshal would need a copy of every map, with keys of another type.
func appendJSON(data []byte, value any) (_ []byte, err error) {
	switch value := value.(type) {
	case string:
		return jsontext.AppendQuote(data, value)
	case map[any]any:
		return appendObject(data, value)
	case []any:
		data = append(data, '[')
		for i, element := range value {
			if i > 0 {
				data = append(data, ',')
			}
			if data, err = appendJSON(data, element); err != nil {
				return nil, err
			}
		}
		return append(data, ']'), nil
	default:
		scalar, err := json.Marshal(value)
		return append(data, scalar...), err
	}
}

func appendObject(data []byte, object map[any]any) (_ []byte, err error) {
	type member struct {
		name  string
		value any
	}

	members := make([]member, 0, 16)
	for key, value := range object {
		name, ok := key.(string)
		if !ok {
			return nil, errKeyType
		}
		members = append(members, member{name, value})
	}
	slices.SortFunc(members, func(a, b member) int { return strings.Compare(a.name, b.name) })

	data = append(data, '{')
	for i, m := range members {
		if i > 0 {
			data = append(data, ',')
		}
		if data, err = jsontext.AppendQuote(data, m.name); err != nil {
			return nil, err
		}
		if data, err = appendJSON(append(data, ':'), m.value); err != nil {
			return nil, err
		}
	}

	return append(data, '}'), nil
}

// escapeHTML escapes the characters that json.Marshal does, and jsontext does not.
func escapeHTML(data []byte) []byte {
	occurs := func(c rune) bool { return bytes.ContainsRune(data, c) }
	if !slices.ContainsFunc([]rune{'<', '>', '&', '\u2028', '\u2029'}, occurs) {
		return data
	}

	var escaped bytes.Buffer
	json.HTMLEscape(&escaped, data)
	return escaped.Bytes()
}

// linesBeforeValue counts the blank lines, comments and separators with which a document begins.
func linesBeforeValue(doc []byte) (n int) {
	for line := range bytes.Lines(doc) {
		text := bytes.TrimLeft(bytes.TrimPrefix(line, separator), " \t\r\n")
		if len(text) > 0 && text[0] != '#' {
			break
		}
		n++
	}

	return n
}
