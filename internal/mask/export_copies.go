package mask

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// parseCopy returns the object in an annotation such as kubectl's last-applied-configuration, or nil.
func (n *node) parseCopy(text string) (tree map[string]any) {
	if n.parent.name != "annotations" || !slices.Contains(copies, n.name) {
		return nil
	}

	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&tree) != nil || tree["kind"] != n.kind || !only(text[decoder.InputOffset():], whiteSpace) {
		return nil
	}

	return tree
}

// reattachCopy masks the original text of a copy. Encoding it again would show as a change in a diff.
func (x *objectExport) reattachCopy(c detached) {
	if x.strict {
		c.at.set(precaution(c.text))
		return
	}

	c.at.set(replace(c.text, differences(gjson.Parse(c.text), c.tree, nil), &Options{}))
}

// differences appends the parts of a JSON text that are masked or missing in its decoded value.
func differences(original gjson.Result, masked any, spans []span) []span {
	fields, isMap := masked.(map[string]any)
	list, isList := masked.([]any)
	text, isText := masked.(string)

	switch {
	case isMap && original.IsObject(), isList && original.IsArray():
		original.ForEach(func(key, value gjson.Result) bool {
			if field, kept := fields[key.Str]; kept {
				spans = differences(value, field, spans)
			} else if int(key.Num) < len(list) {
				spans = differences(value, list[int(key.Num)], spans)
			} else {
				spans = differences(value, Hidden, differences(key, Hidden, spans))
			}
			return true
		})
	case original.Type == gjson.String && text != original.Str:
		plain, cuts := unescaped(original.Raw[1 : len(original.Raw)-1])
		for _, p := range disguised(maskedSpans(text, plain), cuts) {
			spans = append(spans, span{original.Index + 1 + p.from, original.Index + 1 + p.to})
		}
	case original.Type == gjson.JSON, original.Type != gjson.String && isText:
		spans = append(spans, span{original.Index, original.Index + len(original.Raw)})
	}

	return spans
}
