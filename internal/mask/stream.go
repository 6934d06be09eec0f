package mask

import (
	"strings"
	"unsafe"
)

// maxContext limits the lines that a [Stream] keeps to examine the next one, in bytes.
const maxContext = 1 << 10

// Stream masks the log of one container, line by line, as [Masker.Text] would. The zero Stream is ready to use.
type Stream struct {
	Known *Masker // may be nil

	sieve sieve
	key   keyLines
	// context begins with a line that may name a secret whose value is in the indented lines below it.
	context []byte
}

// Line masks one line. If there is nothing to mask, it returns b itself and nearly never allocates.
func (m *Stream) Line(b []byte) []byte {
	s := unsafe.String(unsafe.SliceData(b), len(b)) // not kept
	spans := m.find(s)
	if len(spans) == 0 {
		return b
	}

	text := replace(s, spans, &Options{})
	if strings.HasPrefix(s, `{"`) {
		text = QuoteMasks(text)
	}

	return []byte(text)
}

// find returns the secrets in the next line.
func (m *Stream) find(s string) (spans []span) {
	suspect, signs := m.sieve.examine(s, 0)

	if suspect || m.key.left > 0 || !m.key.began {
		plain, cuts := undisguised(s)
		if m.key.left > 0 && strings.Contains(plain, pemEnd) && !strings.Contains(plain, pemBegin) {
			suspect = false // the rules would take a logger's prefix for the rest of the key
		}
		spans = disguised(m.key.find(plain), cuts)

		if suspect { // also as a single line, because a stray quote changes the meaning of all that follows it
			spans = append(spans, disguised(line(plain, scope{line: true}), cuts)...)
			spans = withCopies(s, byElement(s, append(spans, find(s, maxUnpackedText)...)))
		}
	}
	if suspect || len(m.context) > 0 {
		spans = append(spans, m.findInContext(s, suspect)...)
	}

	if known := m.Known.learned(); len(known.values) > 0 && known.sieve().mayRepeat(s, signs) {
		spans = append(spans, deepSearch(s, &known.valueIndex, nil)...)
	}

	return spans
}

// findInContext finds the values that YAML and indented JSON have below their names.
func (m *Stream) findInContext(s string, suspect bool) (spans []span) {
	const mostLevels = 64

	isIndented := strings.HasPrefix(s, " ") || strings.HasPrefix(s, "- ") || strings.HasPrefix(strings.TrimLeft(s, "\t"), `"`)
	isTopField := !isIndented && strings.HasPrefix(s[inLetters.after(s, 0, maxName):], ":")
	continues := len(m.context) > 0 && (isIndented || isTopField && holdsSecret(string(m.context)))

	if continues {
		at := len(m.context)
		for _, p := range find(string(m.context)+s, maxUnpackedText) {
			if p.to > at {
				spans = append(spans, span{max(p.from, at) - at, p.to - at})
			}
		}
	}

	name := s[skip(s, 0, mostLevels, " \t-\"'"):]
	isField := strings.HasPrefix(strings.TrimLeft(name[inPath.after(name, 0, maxName):], `"'`), ":")
	opensValue := strings.HasSuffix(s, ":") || strings.HasSuffix(s, ": |")

	switch {
	case continues && len(spans) > 0: // a block may be of any length, and its lines say nothing about the next
	case continues && len(m.context)+len(s) < maxContext:
		m.context = append(append(m.context, s...), '\n')
	case suspect && (isField || opensValue) && len(s) < maxContext:
		m.context = append(append(m.context[:0], s...), '\n')
	default:
		m.context = m.context[:0]
	}

	return spans
}

// byElement splits the spans that are lists of strings in JSON, however often that is escaped, so that it stays valid.
func byElement(s string, spans []span) (parts []span) {
	for _, p := range merge(spans) {
		list, at := s[:p.to], blanks.after(s, p.from+1, p.to-p.from-1)
		escapes := backslashes.after(list, at, len(list)) - at

		var elements []span
		for element, ok := stringAt(list, at, escapes); ok; element, ok = stringAt(list, at, escapes) {
			elements = append(elements, element)
			at = skip(list, min(len(list), element.to+escapes+1), len(list), ", \t")
		}

		if isList := s[p.from] == '[' && only(list[at:], "]"); isList {
			parts = append(parts, elements...)
		} else {
			parts = append(parts, p)
		}
	}

	return parts
}

// stringAt returns the content of the string at i, before whose quotes there are a number of backslashes.
func stringAt(s string, i, escapes int) (v span, ok bool) {
	i = backslashes.after(s, i, escapes)
	if i >= len(s) || s[i] != '"' {
		return span{}, false
	}

	v = span{i + 1, i + 1}
	for ; v.to < len(s); v.to++ {
		// A quote within the value, and a backslash at its end, add further backslashes.
		if s[v.to] == '"' && (v.to-backslashes.before(s, v.to, v.to-v.from))%(2*escapes+2) == escapes {
			return span{v.from, v.to - escapes}, true
		}
	}

	return v, true
}

// QuoteMasks makes strings of the masks that stand for a number, a list or a map, so that a text in JSON can still be
// parsed.
func QuoteMasks(s string) string {
	var b strings.Builder

	for s != "" {
		n := strings.IndexAny(s, `"<`)
		if n < 0 {
			break
		}
		b.WriteString(s[:n])
		s = s[n:]

		switch {
		case s[0] == '"':
			n = min(len(s), stringEnd(s, 1)+1)
			b.WriteString(s[:n])
		case strings.HasPrefix(s, "<masked, ") && strings.Contains(s, ">"):
			n = strings.IndexByte(s, '>') + 1
			b.WriteString(`"` + s[:n] + `"`)
		default:
			n = 1
			b.WriteByte('<')
		}
		s = s[n:]
	}

	return b.String() + s
}
