package draw

import (
	"strings"

	"fathom/internal/figure"
	"fathom/internal/safe"
)

// Count says how many things a row stands for besides its own.
type Count struct {
	N    int
	Word string // the same for any number
}

// Suffix returns " (5 affected)", or "" for none.
func (c Count) Suffix() string {
	if c.N == 0 {
		return ""
	}

	return " (" + figure.Count(c.N) + " " + c.Word + ")"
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
