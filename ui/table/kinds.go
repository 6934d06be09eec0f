package table

import (
	"strings"

	"fathom/internal/safe"
	"fathom/ui/draw"
)

// shortenKindAndName fits KIND/NAME into w cells. The kind is cut first, but keeps at least two fifths of them.
func shortenKindAndName(text safe.Text, others []safe.Text, w int) safe.Text {
	kind, name, ok := splitKind(text)
	if !ok {
		return draw.Apart(text, others, w)
	}

	var siblings []safe.Text
	for _, other := range others {
		if otherKind, otherName, _ := splitKind(other); otherKind == kind {
			siblings = append(siblings, otherName)
		}
	}

	prefix := safe.Concat(kind.Truncate(max(w*2/5, w-name.Width()-1)), safe.Lit("/"))

	return safe.Concat(prefix, draw.Apart(name, siblings, w-prefix.Width()))
}

func splitKind(text safe.Text) (kind, name safe.Text, ok bool) {
	before, after, ok := strings.Cut(text.String(), "/")
	return safe.Unmasked(before), safe.Unmasked(after), ok
}
