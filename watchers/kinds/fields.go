package kinds

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/util/jsonpath"

	"fathom/internal/mask"
	"fathom/watchers/encoded"
	"fathom/watchers/feed"
)

// Fields are fields of a resource's objects that its rows keep because the user has a column for them. Only their texts
// are kept, after the whole object went through the masker.
type Fields struct {
	kind    *Kind // nil if the objects arrive as JSON
	secrets bool
	paths   []string
	found   []*jsonpath.JSONPath
	steps   [][]jsonpath.Node // of each path; nil if along cannot follow it
	quotes  bool              // one of them is free text, which may repeat a secret in any other field
	cut     encoded.Cut       // what none of them needs
}

// fieldTexts are the texts of such fields in a row. Rows with equal texts share them.
type fieldTexts struct {
	of    *Fields
	texts string // each ends with a zero byte
}

// fields returns the fields that a row keeps, or nil.
func (t *fieldTexts) fields() *Fields {
	if t == nil {
		return nil
	}
	return t.of
}

// NewFields returns the fields at some JSONPaths in the objects of a resource, or nil if there are none.
func NewFields(of schema.GroupVersionResource, paths []string) *Fields {
	f := &Fields{kind: Of(of), secrets: of.GroupResource().String() == "secrets", cut: encoded.Cut{encoded.Metadata: encoded.Drop(17)}} // managedFields
	for _, path := range paths {
		p := jsonpath.New(path).AllowMissingKeys(true)
		if slices.Contains(f.paths, path) || p.Parse("{"+path+"}") != nil {
			continue
		}
		f.paths, f.found, f.steps = append(f.paths, path), append(f.found, p), append(f.steps, stepsOf(path))
		f.quotes = f.quotes || mask.MayQuote(path[strings.LastIndexByte(path, '.')+1:])
	}
	if len(f.paths) == 0 {
		return nil
	}
	if f.kind != nil && f.kind != eventKind {
		for field, root := range map[protowire.Number]string{2: ".spec", 3: ".status"} {
			hasSecrets := f.quotes && root == ".spec"
			if !hasSecrets && !slices.ContainsFunc(f.paths, func(p string) bool {
				return strings.HasPrefix(p, root) || !strings.HasPrefix(p, ".") || strings.HasPrefix(p, "..")
			}) {
				f.cut[field] = nil
			}
		}
	}
	return f
}

// Paths returns the paths of the fields.
func (f *Fields) Paths() []string {
	if f == nil {
		return nil
	}
	return f.paths
}

// Outside reports whether some of the fields are not in the metadata.
func (f *Fields) Outside() bool {
	return slices.ContainsFunc(f.Paths(), func(p string) bool { return !strings.HasPrefix(p, ".metadata.") })
}

// KeepFields adds the fields of an encoded object to its row.
func (p *Projector) KeepFields(row feed.Row, obj []byte, f *Fields) {
	m := MetaOf(row)
	if f == nil || m == nil || len(obj) == 0 {
		return
	}
	o, typed := f.tree(obj)
	if f.secrets { // also if only the metadata was sent, which has a kind of its own
		o["kind"] = "Secret"
	}
	var known *mask.Masker
	switch {
	case !f.quotes:
	case typed != nil:
		known = secretsOf(typed)
	case mask.MayHold(string(obj)):
		known = mask.Knowing(o)
	}
	var b strings.Builder
	for i, path := range f.found {
		object, _ := mask.Object(along(o, f.steps[i]), mask.Options{Known: known})
		b.WriteString(strings.ReplaceAll(textAt(path, object), "\x00", " "))
		b.WriteByte(0)
	}
	m.own = shareIn(p, p.own, maxPool, fieldTexts{f, p.share(b.String())})
}

// tree decodes an object as far as the fields need it. It is empty if that is not possible. The second result is nil for JSON.
func (f *Fields) tree(obj []byte) (map[string]any, encoded.Message) {
	o := map[string]any{}
	if encoded.IsJSON(obj) {
		_ = utiljson.Unmarshal(obj, &o) // it has been decoded before
		return o, nil
	}
	typed := f.kind.Empty()
	if f.cut.Decode(encoded.Unwrap(obj), typed) != nil {
		return o, nil
	}
	if all, err := runtime.DefaultUnstructuredConverter.ToUnstructured(typed); err == nil {
		o = all
	}
	o["kind"] = f.kind.Kind
	return o, typed
}

// stepsOf returns the steps of a path for along.
func stepsOf(path string) []jsonpath.Node {
	p, err := jsonpath.Parse(path, "{"+path+"}")
	if err != nil || len(p.Root.Nodes) != 1 {
		return nil
	}
	l, ok := p.Root.Nodes[0].(*jsonpath.ListNode)
	if !ok {
		return nil
	}
	for _, n := range l.Nodes {
		if f, ok := n.(*jsonpath.FilterNode); ok && (len(f.Left.Nodes) > 1 || len(f.Right.Nodes) > 1) {
			return nil // it looks at fields that along leaves out
		}
	}
	return l.Nodes
}

// along returns what a path leads to, with the fields next to it on which the masker may depend, such as the name of a
// variable. Masking a whole pod takes ten times as long.
func along(v any, steps []jsonpath.Node) any {
	if len(steps) == 0 {
		return v
	}
	switch step := steps[0].(type) {
	case *jsonpath.FieldNode:
		m, ok := v.(map[string]any)
		if !ok {
			return v
		}
		out := make(map[string]any, len(m))
		for name, x := range m {
			switch text, isText := x.(string); {
			case name == step.Value:
				out[name] = along(x, steps[1:])
			case isText && len(text) <= maxName, name == "labels":
				out[name] = x
			}
		}
		return out
	case *jsonpath.ArrayNode, *jsonpath.WildcardNode, *jsonpath.FilterNode:
		if list, ok := v.([]any); ok {
			out := make([]any, len(list))
			for i, x := range list {
				out[i] = along(x, steps[1:])
			}
			return out
		}
	}
	return v
}

// maxName is the length of the longest text that can be the name or the type of something beside it.
const maxName = 253

// maxFieldText limits the text of a field, in bytes.
const maxFieldText = 512

// textAt returns what is at a path as text: several values with commas between them, lists and objects as JSON.
func textAt(p *jsonpath.JSONPath, object any) string {
	found, err := p.FindResults(object)
	if err != nil {
		return ""
	}
	var out []string
	for _, values := range found {
		for _, v := range values {
			switch v := v.Interface().(type) {
			case nil:
			case string:
				out = append(out, v)
			case map[string]any, []any:
				if b, err := json.Marshal(v); err == nil {
					out = append(out, string(b))
				}
			default:
				out = append(out, fmt.Sprint(v))
			}
		}
	}
	return mask.Message(strings.Join(out, ","), maxFieldText)
}

// FieldOf returns the text of a field that rows keep because of watchers.Hub.KeepFields. It is empty if the object has no such
// field, or the row does not keep it yet.
func FieldOf(r feed.Row, path string) string {
	m := MetaOf(r)
	if m == nil || m.own == nil {
		return ""
	}
	rest := m.own.texts
	for _, p := range m.own.of.paths {
		var text string
		if text, rest, _ = strings.Cut(rest, "\x00"); p == path {
			return text
		}
	}
	return ""
}
