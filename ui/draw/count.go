package draw

import (
	"strings"

	"fathom/internal/figure"
	"fathom/internal/safe"
)

// Count says how many things a row stands for besides its own.
type Count struct {
	N    int
	Noun string
}

// Suffix returns " (5 victims)", or "" for none.
func (c Count) Suffix() string {
	if c.N == 0 {
		return ""
	}

	return " (" + figure.Plural(c.N, c.Noun) + ")"
}

// Shorten cuts a text that ends with the suffix to w cells, and keeps the count. Where that would take more than a quarter of
// the room, it becomes " +5".
func (c Count) Shorten(text safe.Text, w int) safe.Text {
	if c.N == 0 || text.Width() <= w {
		return text.Truncate(w)
	}

	rest, count := safe.String(strings.TrimSuffix(text.String(), c.Suffix())), safe.String(c.Suffix())
	if count.Width() > w/4 {
		count = safe.String(" +" + figure.Count(c.N))
	}

	return safe.Concat(rest.Truncate(max(0, w-count.Width())), count).Truncate(w)
}
