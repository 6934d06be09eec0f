package draw

import (
	"strings"

	"fathom/internal/safe"
)

// Wrap breaks untrusted text at spaces and line breaks into rows of at most width cells. Within a row it keeps everything,
// including double spaces and tabs, which may be part of a name.
func Wrap(s string, width int) (rows []safe.Text) {
	text := safe.String(strings.ReplaceAll(strings.TrimSpace(s), "\n", " "))
	s = text.String()
	for at := 0; at < len(s) || rows == nil; {
		end, next := Break(s[at:], width)
		rows, at = append(rows, text.Part(at, at+end)), at+next
	}
	return rows
}

// Break returns where the first row of s ends and where the next begins, in bytes. It breaks at the last blank that fits, and
// within a word only if that is longer than the row: then after a dot, as in a host name, unless that leaves most of the row empty.
func Break(s string, width int) (end, next int) {
	for i := 0; i < len(s); {
		n, cells, _, _ := First(s[i:])
		if s[i] == ' ' && i > 0 {
			end = i
		}
		if width -= cells; width < 0 && i > 0 {
			if dot := strings.LastIndexByte(s[:i], '.') + 1; end == 0 && 2*dot > i {
				end = dot
			} else if end == 0 {
				end = i
			}
			return end, len(s) - len(strings.TrimLeft(s[end:], " "))
		}
		i += n
	}
	return len(s), len(s)
}

// Cells returns how many bytes of s fit into width cells, but at least those of one character.
func Cells(s string, width int) int {
	for i, r := range s {
		if i > 0 && safe.String(s[:i+len(string(r))]).Width() > width {
			return i
		}
	}
	return len(s)
}
