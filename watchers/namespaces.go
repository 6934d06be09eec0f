package watchers

import (
	"path"
	"slices"
	"strings"

	"fathom/internal/coverage"
)

// Wherever rows are selected by namespace, in a [Key] or on the command line, one text says which: "" for all
// namespaces, the name of one, or several names and patterns, as in "shop,team-*".

// Several reports whether a selection can contain more than one namespace.
func Several(selection string) bool { return selection == "" || strings.ContainsAny(selection, ",*") }

// Selects reports whether a selection contains a namespace.
func Selects(selection, namespace string) bool {
	if !Several(selection) || selection == "" {
		return selection == namespace || selection == ""
	}
	for part := range strings.SplitSeq(selection, ",") {
		if ok, _ := path.Match(part, namespace); ok {
			return true
		}
	}
	return false
}

// Named returns the namespaces that a selection names. Those that match a pattern are not among them.
func Named(selection string) []string {
	return slices.DeleteFunc(strings.Split(selection, ","), func(part string) bool { return part == "" || strings.Contains(part, "*") })
}

// NamedBeyond returns the named namespaces that are not among the readable ones. Without any, nothing is known to be left out.
func NamedBeyond(selection string, readable coverage.Readable) []string {
	if readable == "" {
		return nil
	}

	return slices.DeleteFunc(Named(selection), func(name string) bool { return slices.Contains(readable.Names(), name) })
}

// FailIfNamedIsForbidden is for the gaps of an answer about all kinds. Every role that may read a namespace may list its pods, so
// without them a namespace that was asked for has not been read.
func FailIfNamedIsForbidden(selection string, gaps []coverage.Gap) {
	for i, gap := range gaps {
		if gap.Resource == "pods" && gap.Level == coverage.Forbidden && len(Named(selection)) > 0 {
			gaps[i].Level = coverage.Failed
		}
	}
}

// OneOf returns the first namespace that a selection names, or "" if there is none.
func OneOf(selection string) string {
	for _, name := range Named(selection) {
		return name
	}
	return ""
}

// covers reports whether a list of the first selection has all rows of the second.
func covers(list, selection string) bool {
	return list == "" || list == selection || !Several(selection) && Selects(list, selection)
}
