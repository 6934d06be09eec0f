package fleet

import (
	"slices"
	"strings"

	"fathom/views"
)

// longName is the length above which a context's name is shortened.
const longName = 24

// LabelsOf returns the members' names as they are shown.
func LabelsOf(members []*views.Member) []string {
	var names []string
	for _, member := range members {
		names = append(names, member.Name)
	}

	return shorten(names)
}

// shorten leaves out the words that all long names share, such as "arn:aws:eks", except for the last one. If two labels
// would be equal, it returns the names.
func shorten(names []string) []string {
	split := func(name string) []string {
		return strings.FieldsFunc(name, func(r rune) bool { return strings.ContainsRune(":/_", r) })
	}
	isShared := func(word string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return len(name) > longName && !slices.Contains(split(name), word) })
	}

	labels := slices.Clone(names)
	for i, name := range names {
		if words := split(name); len(name) > longName && len(words) > 1 {
			last := words[len(words)-1]
			labels[i] = strings.Join(append(slices.DeleteFunc(words[:len(words)-1], isShared), last), "/")
		}
	}

	if len(slices.Compact(slices.Sorted(slices.Values(labels)))) < len(labels) {
		return names
	}
	return labels
}
