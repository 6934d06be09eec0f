package table

import (
	"strings"

	"fathom/internal/safe"
	"fathom/ui/draw"
)

// shortenKindAndName fits KIND/NAME, or KIND NAMESPACE/NAME, into w cells. The kind is cut first, but keeps at least two fifths of them.
func shortenKindAndName(text safe.Text, others []safe.Text, w int) safe.Text {
	kind, separator, name := splitKind(text)
	if separator.IsEmpty() {
		return draw.Apart(text, others, w)
	}

	var siblings []safe.Text
	for _, other := range others {
		if otherKind, _, otherName := splitKind(other); otherKind == kind {
			siblings = append(siblings, otherName)
		}
	}

	prefix := safe.Concat(kind.Truncate(max(w*2/5, w-name.Width()-1)), separator)

	return safe.Concat(prefix, draw.Apart(name, siblings, w-prefix.Width()))
}

// splitKind counts an indentation as part of the kind. The separator is empty if the text has no kind.
func splitKind(text safe.Text) (kind, separator, name safe.Text) {
	s := text.String()
	indent := len(s) - len(strings.TrimLeft(s, " "))

	at := strings.IndexAny(s[indent:], " /")
	if at < 0 {
		return text, safe.Text{}, safe.Text{}
	}
	at += indent

	return text.Part(0, at), text.Part(at, at+1), text.Part(at+1, len(s))
}
