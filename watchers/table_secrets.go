package watchers

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/client-go/util/jsonpath"

	"fathom/internal/mask"
	"fathom/watchers/feed"
)

// maskCells masks secrets in the cells of a row, because the printer columns of a custom resource may show any field.
// Unless whole is set, it also cuts long cells. It cuts last, because the end of a text may reveal that its beginning
// is secret.
func maskCells(cells []any, o *wireObject, d *dates, whole bool) {
	left := maxRowText
	known := sync.OnceValue(o.secrets)
	for i, c := range cells {
		if s, ok := c.(string); ok && i < len(d.columns) && d.columns[i].Format == "name" && len(s) <= maxCellText {
			continue
		}
		if i < len(d.fields) {
			c = d.fields[i].mask(c, o)
		}
		s, ok := c.(string)
		if !ok {
			continue
		}
		masked := s
		isSentence := strings.Contains(s, " ") // whatever its field is called
		isFreeText := i < len(d.fields) && d.fields[i].quotes
		if isSentence || isFreeText {
			masked = known().Learned(s)
		}
		if whole {
			masked = mask.Text(masked)
		} else {
			masked = mask.Message(masked, min(maxCellText, left))
			left = max(0, left-len(masked))
		}
		if masked != cells[i] {
			cells[i] = masked
		}
	}
}

// secrets returns what is masked in the object, or nil.
func (o *wireObject) secrets() *mask.Masker {
	if !mask.MayHold(string(o.Spec)) && !mask.MayHold(string(o.Status)) {
		return nil
	}

	var spec, status any
	_, _ = json.Unmarshal(o.Spec, &spec), json.Unmarshal(o.Status, &status) // either may be missing
	return mask.Knowing(map[string]any{"name": o.Metadata.Name, "namespace": o.Metadata.Namespace, "spec": spec, "status": status})
}

// mayQuote reports whether a column shows free text, which may repeat a secret in another field.
func mayQuote(c feed.TableColumn, path string) bool {
	field := path[strings.LastIndexByte(path, '.')+1:]
	isOwn := strings.HasPrefix(path, ".spec.") || strings.HasPrefix(path, ".status.") || strings.HasPrefix(path, ".metadata.annotations.")

	// Only in a condition are these single words. Elsewhere, operators put their errors there.
	isVerdict := field == "reason" || field == "status"
	mayBeError := isVerdict && !strings.Contains(path, ".conditions[")
	isFreeText := mask.MayQuote(field) || mayBeError

	return c.Type == "string" && isOwn && isFreeText
}

// columnField is the field that a column shows. Whether it is secret is decided by the masker for objects, so that a
// list shows no more than the YAML does.
type columnField struct {
	steps   []jsonpath.Node
	secret  bool        // secret because of its name or those above it; a few values are not secret all the same
	beside  *objectPath // the path of the field next to it on which that depends, such as the name of an environment variable
	suspect bool        // it depends on fields that cannot be read, so it is masked to be safe
	quotes  bool        // see mayQuote
}

// newColumnField finds the field at a path. If the path is not known, the column's title is used instead.
func newColumnField(path, title string) columnField {
	f := columnField{steps: []jsonpath.Node{&jsonpath.FieldNode{Value: title}}}
	if p, err := jsonpath.Parse(title, "{"+path+"}"); path != "" && err == nil && len(p.Root.Nodes) == 1 {
		if l, ok := p.Root.Nodes[0].(*jsonpath.ListNode); ok {
			f.steps = l.Nodes
		}
	}
	const text, basic = "Sword-fish", "dXNlcjpTd29yZC1maXNo" // user:Sword-fish
	f.secret = f.masks(text, false) || f.masks(basic, false) || f.masks([]any{text}, false)
	if !f.secret && path != "" && !strings.HasPrefix(path, ".metadata.") && f.masks(text, true) {
		f.beside = newObjectPath(path)
		f.suspect = f.beside == nil
	}
	return f
}

// masks reports whether the value would be masked in an object that has only this field. With suspect, other fields are
// added that make it secret, if any can.
func (f *columnField) masks(v any, suspect bool) bool {
	for i, s := range slices.Backward(f.steps) {
		switch s := s.(type) {
		case *jsonpath.FieldNode:
			m := map[string]any{}
			if suspect && i > 0 {
				m["kind"], m["name"] = "Secret", "password"
			}
			m[s.Value] = v
			v = m
		case *jsonpath.FilterNode: // [?(@.name=="DB_PASSWORD")]
			if m, ok := v.(map[string]any); ok && s.Operator == "==" && len(s.Left.Nodes) == 1 && len(s.Right.Nodes) == 1 {
				name, _ := s.Left.Nodes[0].(*jsonpath.FieldNode)
				if is, ok := s.Right.Nodes[0].(*jsonpath.TextNode); ok && name != nil {
					m[name.Value] = is.Text
				}
			}
			v = []any{v}
		case *jsonpath.ArrayNode, *jsonpath.WildcardNode:
			v = []any{v}
		}
	}
	_, r := mask.Object(v, mask.Options{})
	return r.Masked
}

// mask returns the cell, or the mask that the field has in the object's YAML. The caller masks secrets within longer
// texts.
func (f *columnField) mask(c any, o *wireObject) any {
	switch c.(type) {
	case string, int64, float64:
	default:
		return c
	}
	switch {
	case f.beside != nil:
		v, ok := f.beside.find(o, true)
		if s, isText := v.(string); isText {
			return s
		}
		if ok && !mask.Marked(fmt.Sprint(v)) {
			return c
		}
	case !f.secret && !f.suspect || !f.masks(c, f.suspect) && !f.masks(listIn(c), f.suspect):
		return c
	}
	s, ok := c.(string)
	if !ok {
		b, _ := json.Marshal(c) // a number can always be encoded
		s = string(b)
	}
	return (&mask.Options{}).Mark(s)
}

// listIn returns the list that a cell shows as JSON, or nil if it shows none.
func listIn(cell any) any {
	var list []any
	if s, ok := cell.(string); !ok || json.Unmarshal([]byte(s), &list) != nil {
		return nil
	}
	return list
}
