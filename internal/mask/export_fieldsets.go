package mask

import (
	"strings"

	"github.com/tidwall/gjson"
)

// fieldValue is a value that was masked, with the name of its field.
type fieldValue struct{ name, text string }

// reattachFieldSets puts managedFields back without the entries that repeat a masked value. They identify an element
// of a set as v:"VALUE", and one of a keyed list as k:{"FIELD":"VALUE"}. Masks would make such keys collide.
func (x *objectExport) reattachFieldSets() {
	masked := map[fieldValue]bool{}
	for _, n := range x.changed {
		masked[fieldValue{n.name, n.text}] = true
	}

	for _, set := range x.fieldSets {
		x.pruneFieldSet(set.tree, "", masked)
		set.at.set(set.tree)
	}
}

func (x *objectExport) pruneFieldSet(set map[string]any, field string, masked map[fieldValue]bool) {
	for key, v := range set {
		if x.revealsValue(key, field, masked) {
			delete(set, key)
		} else if children, _ := v.(map[string]any); len(children) > 0 {
			x.pruneFieldSet(children, strings.TrimPrefix(key, "f:"), masked)
		}
	}
}

func (x *objectExport) revealsValue(key, field string, masked map[fieldValue]bool) (reveals bool) {
	if element, ok := strings.CutPrefix(key, "v:"); ok && field != "finalizers" {
		text := gjson.Parse(element).String()
		found := x.findIn(text)
		holdsSecret := Holds(text) || found.hashes != nil || found.suspects != nil || deepSearch(text, &x.own, nil) != nil

		return x.strict || masked[fieldValue{field, text}] || holdsSecret
	}

	if fields, ok := strings.CutPrefix(key, "k:"); ok && len(masked) > 0 {
		gjson.Parse(fields).ForEach(func(name, value gjson.Result) bool {
			reveals = masked[fieldValue{name.Str, value.String()}]
			return !reveals
		})
	}

	return reveals
}
