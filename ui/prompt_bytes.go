package ui

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// A text field drops control characters and invalid UTF-8, which an etcd key may have. In the field of a question, a private-use
// character therefore stands in for each such byte. It is drawn and answered as that byte.
const (
	firstStandIn = '\U00100000'
	lastStandIn  = firstStandIn + 0xff
)

func isStandIn(r rune) bool { return r >= firstStandIn && r <= lastStandIn }

// withStandIns returns a text that a field keeps as it is. [withoutStandIns] reverses it.
func withStandIns(s string) string {
	var b strings.Builder

	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		isDropped := r == utf8.RuneError || unicode.IsControl(r)

		if isDropped || isStandIn(r) {
			for i := range size {
				b.WriteRune(firstStandIn + rune(s[i]))
			}
		} else {
			b.WriteRune(r)
		}
		s = s[size:]
	}

	return b.String()
}

func withoutStandIns(s string) string {
	var b strings.Builder

	for _, r := range s {
		if isStandIn(r) {
			b.WriteByte(byte(r - firstStandIn))
		} else {
			b.WriteRune(r)
		}
	}

	return b.String()
}
