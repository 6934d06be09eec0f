package list

import (
	"strings"

	"fathom/views/filter"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// heading returns the title on screen, where a row's health is headed STATUS. Printed tables keep Title.
// VERDICT stays, because it stands beside the STATUS that a resource may have of its own.
func (c *Column) heading() string {
	if c.headed != "" {
		return c.headed
	}
	if c.rules && (c.Title == "STATE" || c.Title == "HEALTH" || c.Title == "CAUSE") {
		return "STATUS"
	}
	return c.Title
}

// isHeaded reports whether name is a heading that the column has on screen only.
func (c *Column) isHeaded(name string) bool {
	return c.heading() != c.Title && strings.EqualFold(c.heading(), name)
}

// yieldToLabel keeps a heading from shadowing a label of the same name in filters.
func (c *Column) yieldToLabel(t filter.Term, onColumn rowTest) rowTest {
	if !c.isHeaded(t.Key) {
		return onColumn
	}

	onLabel := labelTest(t)
	return func(r feed.Row, set kinds.Labels) bool {
		if _, labelled := set.Lookup(t.Key); labelled {
			return onLabel(r, set)
		}
		return onColumn(r, set)
	}
}

// Headed gives a column another title on screen.
func (c Column) Headed(heading string) Column {
	c.headed = heading
	return c
}
