package dump

import (
	"bytes"
	"crypto/rand"
	"fmt"

	"fathom/internal/yamltext"
)

// The field sets in managedFields are half the lines of a YAML dump that has them, and most objects of a kind have the
// same ones. So each is parsed once, and its object is parsed with a stand-in in its place.

// fieldSets holds the JSON of field sets by their YAML. It is not safe for concurrent use.
type fieldSets struct {
	known map[string][]byte
	size  int // of the YAML in known
}

const maxFieldSetBytes = 2 << 20

var (
	fieldSetKey = []byte(" fieldsV1:\n")
	// standInPrefix is random, so that no dump contains it.
	standInPrefix = "fathom" + rand.Text()
)

// yamlToJSON returns the same as the function of that name.
func (f *fieldSets) yamlToJSON(text []byte, line int) ([]byte, error) {
	if object, ok := f.convertInParts(text); ok {
		return object, nil
	}

	return yamlToJSON(text, line)
}

// convertInParts reports false unless the parser confirms each cut. Mistakes are then reported for the whole text.
func (f *fieldSets) convertInParts(text []byte) ([]byte, bool) {
	if len(text) >= yamltext.MaxValues { // the limit is for the whole
		return nil, false
	}

	var rest []byte
	var sets [][]byte
	for {
		before, set, after := cutFieldSet(text)
		if set == nil {
			break
		}

		converted, ok := f.convert(set)
		if !ok {
			return nil, false
		}

		// Like a field set, a block sequence is a mistake between braces.
		margin := set[:indentOf(set)]
		rest = fmt.Appendf(append(rest, before...), "%sfieldsV1:\n%[1]s- %s%d\n", margin, standInPrefix, len(sets))
		sets = append(sets, converted)
		text = after
	}
	if sets == nil {
		return nil, false
	}

	object, err := yamlToJSON(append(rest, text...), 1)
	if err != nil || bytes.Count(object, []byte(standInPrefix)) != len(sets) {
		return nil, false
	}

	for i, set := range sets {
		before, after, found := bytes.Cut(object, fmt.Appendf(nil, `"fieldsV1":["%s%d"]`, standInPrefix, i))
		if !found { // it was a part of a string
			return nil, false
		}
		object = bytes.Join([][]byte{before, set, after}, nil)
	}

	return object, true
}

// convert returns a field set, with its key, as a member of a JSON object.
func (f *fieldSets) convert(set []byte) ([]byte, bool) {
	if member, ok := f.known[string(set)]; ok {
		return member, true
	}

	// An anchor, a block of text, and a line break other than LF reach beyond the lines that were cut.
	if bytes.ContainsAny(set, "&|>\r\u0085\u2028\u2029") {
		return nil, false
	}

	object, err := yamlToJSON(set, 1)
	if err != nil || !bytes.HasPrefix(object, []byte(`{"fieldsV1":{`)) {
		return nil, false
	}

	if f.known == nil || f.size > maxFieldSetBytes {
		*f = fieldSets{known: map[string][]byte{}}
	}

	member := bytes.Clone(object[1 : len(object)-1])
	f.known[string(set)] = member
	f.size += len(set)

	return member, true
}

// cutFieldSet cuts out the first line "fieldsV1:" with the lines that are indented below it. set is nil if there is none.
func cutFieldSet(text []byte) (before, set, after []byte) {
	key := bytes.Index(text, fieldSetKey)
	if key < 0 {
		return text, nil, nil
	}

	start := bytes.LastIndexByte(text[:key], '\n') + 1
	end := key + len(fieldSetKey)
	indent := indentOf(text[start:])

	if start+indent != key+1 { // the line has more
		return text, nil, nil
	}
	for line := range bytes.Lines(text[end:]) {
		if indentOf(line) <= indent {
			break
		}
		end += len(line)
	}

	return text[:start], text[start:end], text[end:]
}

func indentOf(line []byte) int { return len(line) - len(bytes.TrimLeft(line, " ")) }
