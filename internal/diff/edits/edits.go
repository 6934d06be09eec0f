// Package edits describes a change of an API object field by field. Such a change can be applied to a newer version of
// the object without overwriting what somebody else has changed meanwhile, and it can be taken back.
package edits

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
)

// Edit is the change of one field.
type Edit struct {
	// Path contains the keys that lead to the field. An element of a list whose elements have names is "[NAME]".
	Path []string `json:"path"`
	Was  any      `json:"was,omitempty"` // nil if the field did not exist
	Is   any      `json:"is,omitempty"`  // nil if the field was removed
	// Lost means that a value contained a secret, and was masked when the edit was recorded. It cannot be applied.
	Lost bool `json:"lost,omitempty"`
}

// Field returns the path as users write it: spec.template.spec.containers[app].image.
func (e Edit) Field() string { return strings.ReplaceAll(strings.Join(e.Path, "."), ".[", "[") }

// OnlyRemovesFields reports whether the new value is the old one without some fields. Its lists have all their elements.
func (e Edit) OnlyRemovesFields() bool {
	return isPartOf(reflect.ValueOf(e.Is), reflect.ValueOf(e.Was))
}

func isPartOf(part, whole reflect.Value) bool {
	switch {
	case !part.IsValid():
		return true
	case part.Kind() != whole.Kind():
		return false
	case part.Kind() == reflect.Interface:
		return isPartOf(part.Elem(), whole.Elem())
	case part.Kind() == reflect.Map:
		return !slices.ContainsFunc(part.MapKeys(), func(key reflect.Value) bool { return !isPartOf(part.MapIndex(key), whole.MapIndex(key)) })
	case part.Kind() != reflect.Slice:
		return part.Equal(whole)
	case part.Len() != whole.Len():
		return false
	}

	for i := range part.Len() {
		if !isPartOf(part.Index(i), whole.Index(i)) {
			return false
		}
	}
	return true
}

// Between returns the differences between two versions of an object, in order of their paths. Both must have been
// decoded with k8s.io/apimachinery/pkg/util/json.
func Between(before, after map[string]any) (out []Edit) {
	Walk(before, after, func(path []string, a, b any) (x, y map[string]any, _ []string) {
		if x, y, ok := keyed(a, b); ok {
			return x, y, nil
		}
		out = append(out, Edit{Path: path, Was: runtime.DeepCopyJSONValue(a), Is: runtime.DeepCopyJSONValue(b)})
		return nil, nil, nil
	})
	return out
}

// Leaves is like [Between], but goes on into a map that only one version has. So the edit of a label is the same, whether
// or not the object has others. The values are not copied.
func Leaves(before, after map[string]any) (out []Edit) {
	Walk(before, after, func(path []string, a, b any) (x, y map[string]any, _ []string) {
		if x, y, ok := keyed(a, b); ok {
			return x, y, nil
		}

		x, _ = a.(map[string]any)
		y, _ = b.(map[string]any)
		isAdded, isRemoved := a == nil && len(y) > 0, b == nil && len(x) > 0
		if isAdded || isRemoved {
			return x, y, nil
		}

		out = append(out, Edit{Path: path, Was: a, Is: b})
		return nil, nil, nil
	})
	return out
}

// keyed returns two values as maps if they can be compared by key: two maps, or two lists of elements with the same
// names in the same order.
func keyed(a, b any) (x, y map[string]any, ok bool) {
	x, isX := a.(map[string]any)
	y, isY := b.(map[string]any)
	if isX && isY {
		return x, y, true
	}
	x, first := named(a)
	y, second := named(b)
	return x, y, first != nil && slices.Equal(first, second)
}

// named returns the elements of a list by name, and their names in order. It returns nil if one has no name of its own.
func named(v any) (all map[string]any, names []string) {
	list, _ := v.([]any)
	return Elements(list, func(_ int, e any) (string, bool) {
		m, _ := e.(map[string]any)
		name, ok := m["name"].(string)
		return name, ok
	})
}

// Apply makes the edits in an object. If some of the fields have neither their old nor their new value, somebody else
// has changed them. Then Apply changes nothing and returns these edits, with the value that it found as Was.
func Apply(o map[string]any, all []Edit) (conflicts []Edit) {
	for _, e := range all {
		if now := At(o, e.Path); e.Lost || !reflect.DeepEqual(now, e.Was) && !reflect.DeepEqual(now, e.Is) {
			e.Was = now
			conflicts = append(conflicts, e)
		}
	}
	if conflicts != nil {
		return conflicts
	}
	was := runtime.DeepCopyJSON(o)
	for _, e := range all {
		if !set(o, e.Path, runtime.DeepCopyJSONValue(e.Is)) {
			conflicts = append(conflicts, Edit{Path: e.Path, Is: e.Is})
		}
	}
	if conflicts != nil {
		clear(o)
		maps.Copy(o, was)
	}
	return conflicts
}

// Force makes the edits in an object, whatever others have changed. An edit is left out if its list element is gone.
func Force(o map[string]any, all []Edit) {
	for _, e := range all {
		set(o, e.Path, runtime.DeepCopyJSONValue(e.Is))
	}
}

// Made reports whether the object has the new value of every edit.
func Made(o map[string]any, all []Edit) bool {
	return !slices.ContainsFunc(all, func(e Edit) bool { return !reflect.DeepEqual(At(o, e.Path), e.Is) })
}

// Reverse returns the edits that take others back.
func Reverse(all []Edit) []Edit {
	out := make([]Edit, len(all))
	for i, e := range all {
		e.Was, e.Is = e.Is, e.Was
		out[i] = e
	}
	return out
}

// At returns the value of a field, or nil if there is none.
func At(o any, path []string) any {
	for _, k := range path {
		if m, isMap := o.(map[string]any); isMap {
			o = m[k]
		} else {
			all, _ := named(o)
			o = all[k]
		}
	}
	return o
}

// set sets a field, or removes it if v is nil. It makes the maps that lead to it. It returns false if an element of a list
// that leads to it is gone.
func set(o map[string]any, path []string, v any) bool {
	var at any = o
	for i, k := range path {
		m, isMap := at.(map[string]any)
		if !isMap {
			all, _ := named(at)
			if at = all[k]; at == nil {
				return v == nil
			}
			continue
		}
		switch {
		case i < len(path)-1:
			if m[k] == nil {
				m[k] = map[string]any{}
			}
			at = m[k]
		case v == nil:
			delete(m, k)
		default:
			m[k] = v
		}
	}
	return true
}

// Patch returns the JSON merge patch (RFC 7386) that turns one version of an object into another.
func Patch(before, after map[string]any) map[string]any {
	out := map[string]any{}
	for k, b := range after {
		a := before[k]
		x, isX := a.(map[string]any)
		y, isY := b.(map[string]any)
		switch {
		case reflect.DeepEqual(a, b):
		case isX && isY:
			out[k] = Patch(x, y)
		default:
			out[k] = b
		}
	}
	for k := range before {
		if _, ok := after[k]; !ok {
			out[k] = nil
		}
	}
	return out
}
