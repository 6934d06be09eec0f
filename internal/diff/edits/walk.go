package edits

import (
	"maps"
	"reflect"
	"slices"
)

// Walk compares two trees of maps, lists and scalars. It calls visit for each pair of values that differ, from the top
// down; nil stands for a value that is missing. To go on below them, visit returns their children by key. The keys in
// first are visited in that order, and then the others in sorted order.
func Walk(a, b any, visit func(path []string, a, b any) (x, y map[string]any, first []string)) {
	var walk func(path []string, a, b any)
	walk = func(path []string, a, b any) {
		if reflect.DeepEqual(a, b) {
			return
		}
		x, y, first := visit(path, a, b)
		rest := make(map[string]any, len(x))
		maps.Copy(rest, x)
		maps.Copy(rest, y)
		for _, k := range first {
			delete(rest, k)
		}
		for _, k := range slices.Concat(first, slices.Sorted(maps.Keys(rest))) {
			walk(append(slices.Clip(path), k), x[k], y[k])
		}
	}
	walk(nil, a, b)
}

// Elements returns the elements of a list by their keys in a path, "[NAME]", and these keys in order. It returns nil if
// one has no name of its own.
func Elements(list []any, name func(i int, element any) (string, bool)) (all map[string]any, order []string) {
	all = make(map[string]any, len(list))
	for i, e := range list {
		key, ok := name(i, e)
		key = "[" + key + "]"
		if _, twice := all[key]; !ok || twice {
			return nil, nil
		}
		all[key], order = e, append(order, key)
	}
	return all, order
}
