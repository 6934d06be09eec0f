package draw

import (
	"regexp"

	"fathom/internal/safe"
)

var trailingCount = regexp.MustCompile(` \(([\d,]+) victims?\)$`)

// KeepCount shortens a text to w cells, and keeps a count of victims at its end, such as " (5 victims)". Where that would take
// more than a quarter of the room, it becomes " +5".
func KeepCount(text safe.Text, w int) safe.Text {
	if text.Width() <= w {
		return text
	}

	at := trailingCount.FindStringSubmatchIndex(text.String())
	if at == nil {
		return text.Truncate(w)
	}

	rest, count := text.Part(0, at[0]), text.Part(at[0], at[1])
	if count.Width() > w/4 {
		count = safe.Concat(safe.Lit(" +"), text.Part(at[2], at[3]))
	}

	return safe.Concat(rest.Truncate(max(0, w-count.Width())), count).Truncate(w)
}
