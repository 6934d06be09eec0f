package encoded

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"
	"strconv"
	"sync"
)

// Omit names the fields that a decoder skips: nil skips a field, and another Omit applies to the field's value, or to each
// element of it.
type Omit map[string]Omit

// FieldSets skips the fieldsV1 of an ObjectMeta's managedFields, which are often half of an object.
var FieldSets = Omit{"managedFields": {"fieldsV1": nil}}

// Tree decodes an object in JSON to the same values as apimachinery does for an unstructured one, in a third of the time.
func Tree(obj []byte, omit Omit) (map[string]any, error) {
	d := newTreeDecoder(obj)
	defer d.release()

	tree, err := d.object(omit)
	if err != nil {
		return nil, err
	}
	if _, err := d.ReadToken(); err != io.EOF {
		return nil, errors.New("unexpected text after the object")
	}

	return tree, nil
}

// maxNames bounds the field names that a decoder shares between objects.
const maxNames = 4096

type treeDecoder struct {
	jsontext.Decoder
	names map[string]string // by their quoted text
}

var treeDecoders = sync.Pool{New: func() any { return &treeDecoder{names: map[string]string{}} }}

func newTreeDecoder(text []byte) *treeDecoder {
	d := treeDecoders.Get().(*treeDecoder)
	d.Reset(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

	return d
}

func (d *treeDecoder) release() {
	d.Reset(&bytes.Buffer{}) // the pool must not keep the object
	treeDecoders.Put(d)
}

func (d *treeDecoder) value(omit Omit) (any, error) {
	switch d.PeekKind() {
	case '{':
		return d.object(omit)
	case '[':
		return d.array(omit)
	}

	token, err := d.ReadToken()
	switch token.Kind() {
	case '"':
		return token.String(), nil
	case '0':
		return number(token.String())
	case 't', 'f':
		return token.Bool(), nil
	default:
		return nil, err
	}
}

func number(text string) (any, error) {
	if whole, err := strconv.ParseInt(text, 10, 64); err == nil {
		return whole, nil
	}

	return strconv.ParseFloat(text, 64)
}

func (d *treeDecoder) object(omit Omit) (map[string]any, error) {
	if token, err := d.ReadToken(); err != nil || token.Kind() != '{' {
		return nil, errors.Join(errors.New("expected an object"), err)
	}

	fields := map[string]any{}
	for d.PeekKind() != '}' {
		name, err := d.name()
		if err != nil {
			return nil, err
		}

		if inner, isNamed := omit[name]; isNamed && inner == nil {
			err = d.SkipValue()
		} else {
			fields[name], err = d.value(inner)
		}
		if err != nil {
			return nil, err
		}
	}

	_, err := d.ReadToken()
	return fields, err
}

func (d *treeDecoder) array(omit Omit) ([]any, error) {
	_, _ = d.ReadToken() // the caller has seen the bracket

	elements := []any{}
	for d.PeekKind() != ']' {
		element, err := d.value(omit)
		if err != nil {
			return nil, err
		}
		elements = append(elements, element)
	}

	_, err := d.ReadToken()
	return elements, err
}

func (d *treeDecoder) name() (string, error) {
	quoted, err := d.ReadValue()
	if err != nil {
		return "", err
	}
	if name, ok := d.names[string(quoted)]; ok {
		return name, nil
	}

	unquoted, _ := jsontext.AppendUnquote(nil, quoted) // invalid UTF-8 is replaced, as in values
	name := string(unquoted)

	if len(d.names) == maxNames {
		clear(d.names)
	}
	d.names[string(quoted)] = name

	return name, nil
}
