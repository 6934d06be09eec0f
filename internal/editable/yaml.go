package editable

import (
	"bytes"
	"encoding/json"
	"errors"

	"fathom/internal/yamltext"
)

// ParseYAML parses one document as kubectl does, into maps, lists and scalars. Numbers are json.Number.
func ParseYAML(text string) (v any, err error) {
	for doc, err := range yamltext.Documents([]byte(text)) {
		if err != nil {
			return nil, err
		}
		if v != nil {
			return nil, &yamltext.Error{Line: doc.Line, Reason: "a second document begins here, and there can be only one"}
		}
		dec := json.NewDecoder(bytes.NewReader(doc.JSON))
		dec.UseNumber()
		if err := dec.Decode(&v); err != nil {
			return nil, err
		}
	}
	if v == nil {
		return nil, errors.New("there is nothing in it")
	}
	return v, nil
}
