package scan

import (
	"cmp"
	"fmt"
	"slices"

	"fathom/watchers/kinds"
)

// Line is a row of an answer that stands at a place of its own.
type Line struct {
	Place  int
	Object kinds.ObjectName // that it is about; may be empty
	Key    string           // the same in the next answer; if it is empty, the place is
}

// ID implements feed.Row.
func (l *Line) ID() string { return cmp.Or(l.Key, fmt.Sprint(l.Place)) }

// GetNamespace implements feed.Row.
func (l *Line) GetNamespace() string { return l.Object.Namespace }

// GetName implements feed.Row.
func (l *Line) GetName() string { return l.Object.Name }

// At returns the line itself, of any row that embeds it.
func (l *Line) At() *Line { return l }

// ByName sorts rows, so that the same objects always give the same answer.
func ByName[R interface{ Base() *kinds.Meta }](rows []R) []R {
	slices.SortFunc(rows, func(a, b R) int {
		return cmp.Or(cmp.Compare(a.Base().Name, b.Base().Name), cmp.Compare(a.Base().Namespace, b.Base().Namespace))
	})
	return rows
}
