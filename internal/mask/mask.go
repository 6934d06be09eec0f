// Package mask removes secrets from everything that fathom shows, prints, copies, saves, journals and logs. It is the
// only package that decides what is secret.
//
// [Text] masks a text and [Object] an API object, by the same rules. A value that is masked is also masked wherever the text or the
// object repeats it (copies.go). A [Masker] extends that to everything that a command or a screen shows, and a [Stream] applies
// it to a log line by line. [Line] is the last resort of package safe for whatever is drawn, including fathom's own sentences. It
// leaves out the rules that would take those for secrets.
//
// A text is processed in these steps:
//
//   - search decodes what may hide a secret: terminal colours, and quotes as HTML and URLs encode them (layers.go).
//   - Nested texts are examined separately, so that the rules do not have to handle escapes: strings in JSON, and texts that are escaped, in base64
//     or compressed (layers.go).
//   - Each of the finders looks for one kind of secret: by format (tokens.go, htpasswd.go), by the surrounding text (credentials.go,
//     formats.go), or by the command that takes it (commands.go).
//   - named looks for secrets by name: name: value (pairs.go), name=value and --name value (assignments.go), and the data of Secrets
//     (manifest.go).
//   - All of them return spans of the text. replace merges these, and replaces them with masks.
//
// An object is examined field by field, and its strings like texts (object.go). An [Exporter] masks still more, for files that are
// handed to others (export*.go).
//
// [SecretName] decides which names suggest a secret, and plainValue which values are never secret (names.go).
// Certificates, public keys, checksums, digests, UIDs and resource versions are not secret. The mask contains the length
// of the value: "<masked, 21 bytes>". In a text for editing, equal masks are numbered ([Number]), and [Restore] and
// [RestoreText] put the values back.
package mask

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Everything is the value of Options.Reveal that reveals everything.
const Everything = "*"

// AllData is the value of Options.Reveal that reveals all values of the Secret itself, but no copy of them. No key has such a name.
const AllData = "all values"

// Options control how to mask.
type Options struct {
	Reveal string // the element of Result.Names whose value is shown, AllData or Everything
	// Tag adds a fingerprint to every mask, so that two texts can be compared. It may be nil.
	Tag func(content string) string
	// Typed keeps the tree in a form that can be decoded into API types: base64 values stay valid base64, and nothing
	// is unpacked.
	Typed bool
	// Err is the Err method of a context, or nil. Once it returns an error, the rest of an object is left out, because
	// nobody is waiting for it.
	Err func() error
	// Known has learned what is shown or stored together with the object, such as its other version. It learns the
	// object too. It may be nil.
	Known *Masker
}

// Mark returns the mask for a secret.
func (o *Options) Mark(content string) string {
	s := "<masked, " + strconv.Itoa(len(content)) + " bytes"
	if o.Tag != nil {
		s += ", " + o.Tag(content)
	}
	return s + ">"
}

// marks matches masks from Mark, Number and precaution, and those that a comparison marks as changed.
var marks = regexp.MustCompile(`<masked, (\d+) bytes(?:, [0-9a-f]{16}|, changed|, REDACTED)?(?:, no\. \d+)?>`)

// Marked reports whether a text contains a mask.
func Marked(s string) bool { return strings.Contains(s, "<masked, ") && marks.MatchString(s) }

// AllMasked reports whether a text consists of masks: of one, or of a list of them.
func AllMasked(s string) bool {
	return Marked(s) && strings.Trim(marks.ReplaceAllString(s, ""), `[]", `) == ""
}

// span is a range in a text that is secret.
type span struct{ from, to int }

// Line masks the secrets in a text of one line. It returns s itself if there are none.
func Line(s string) string {
	plain, cuts := undisguised(s)
	return replace(s, disguised(line(plain, scope{line: true}), cuts), &Options{})
}

func line(s string, in scope) (spans []span) {
	if len(s) < minToken && strings.IndexByte(s, '=') < 0 && strings.IndexByte(s, '@') < 0 {
		return nil
	}
	s, spans = inner(s, nil, in)
	spans = credentials(s, privateKeys(s, passwordHashes(s, tokens(s, spans))))
	if strings.IndexByte(s, '=') >= 0 || strings.Contains(s, "--") {
		spans = named(s, spans, in)
	}
	return spans
}

// Holds reports whether a text contains a secret.
func Holds(s string) bool { return len(find(s, maxUnpackedText)) > 0 }

// Text masks the secrets in a text of any number of lines: YAML, JSON, properties, descriptions, messages.
func Text(s string) string { return replace(s, withCopies(s, find(s, maxUnpackedText)), &Options{}) }

// maxSeen is how much of a message is examined, in bytes.
const maxSeen = 1 << 15

// Message is like [Text] for messages, of which there are many. It returns the first most bytes, at most 32 KB,
// followed by … if there are more. Do not shorten a message before calling it, because later text may show what is
// secret: "kind: Secret" can come at the end. The cost is limited, however long the text is: it examines at most 32 KB,
// treats longer texts like a Secret, and masks compressed data without examining it.
func Message(s string, most int) string {
	if s == "" { // most are
		return ""
	}
	seen, room := s[:min(len(s), maxSeen)], 0
	spans := merge(withCopies(seen, search(seen, scope{ofSecret: len(seen) < len(s), room: &room})))
	if len(s) <= min(most, maxSeen) {
		return replace(s, spans, &Options{})
	}
	end, n, last := min(most, maxSeen), 0, 0
	for ; n < len(spans) && spans[n].from < end; n++ {
		last = spans[n].to
	}
	for end = max(end, last); end > last && !utf8.RuneStart(s[end]); {
		end--
	}
	return replace(s[:end], spans[:n], &Options{}) + "…"
}

// find returns the secrets in a text. It decompresses at most room bytes.
func find(s string, room int) []span { return search(s, scope{room: &room}) }

// search is like text, but first decodes characters that are encoded or only control the terminal.
func search(s string, in scope) []span {
	plain, cuts := undisguised(s)
	spans := text(plain, in)
	if inner, more := decoded(plain); more != nil {
		spans = append(spans, disguised(text(inner, in), more)...)
	}
	return disguised(outsideCertificates(plain, spans), cuts)
}

// scope is the context of a text.
type scope struct {
	ofSecret bool // it belongs to a Secret, so what it calls data is secret
	room     *int // how many bytes may still be decompressed
	level    int  // how often it was unpacked
	inner    int  // in how many texts it is nested
	line     bool // only mask what [Line] masks

	err func() error // Err of a context, or nil
}

// ended reports whether nobody is waiting for the result any more. Text that has not been examined by then counts as
// secret.
func (in scope) ended() bool { return in.err != nil && in.err() != nil }

// finders find one kind of secret each, and append them to spans.
var finders = []func(s string, spans []span) []span{
	tokens, passwordHashes, privateKeys, endOfKey, puttyKeys, credentials, habitual, spoken, commands, elements, sections, columns,
}

// text returns the secrets in a text.
func text(s string, in scope) []span {
	if in.line {
		return line(s, in)
	}
	s, spans := inner(s, escaped(s, nil, in), in)
	for _, find := range finders {
		if len(s) > 1<<12 && in.ended() {
			return []span{{0, len(s)}}
		}
		spans = find(s, spans)
	}
	spans = packed(s, secretDataURLs(s, spans, in), in)
	if strings.IndexByte(s, ':') < 0 && strings.IndexByte(s, '=') < 0 && strings.IndexByte(s, '-') < 0 {
		return spans
	}
	documents(s, func(at int, doc string, secret bool) {
		in := in
		in.ofSecret = in.ofSecret || secret
		for _, x := range named(doc, nil, in) {
			spans = append(spans, span{at + x.from, at + x.to})
		}
	})
	return spans
}

// replace replaces spans, which can be in any order, with masks.
func replace(s string, spans []span, o *Options) string {
	if spans = unmarked(s, merge(spans)); len(spans) == 0 {
		return s
	}
	var b strings.Builder
	at := 0
	for _, p := range spans {
		b.WriteString(s[at:p.from])
		b.WriteString(o.Mark(s[p.from:p.to]))
		at = p.to
	}
	b.WriteString(s[at:])
	return b.String()
}

// merge sorts spans, joins those that overlap, and drops empty ones.
func merge(spans []span) []span {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(b.to, a.to)) })
	out := spans[:0]
	for _, p := range spans {
		switch n := len(out); {
		case p.from >= p.to:
		case n > 0 && p.from < out[n-1].to:
			out[n-1].to = max(out[n-1].to, p.to)
		default:
			out = append(out, p)
		}
	}
	return out
}

// unmarked removes existing masks from spans, so that masking twice changes nothing.
func unmarked(s string, spans []span) []span {
	if len(spans) == 0 || !strings.Contains(s, "<masked, ") {
		return spans
	}
	found := marks.FindAllStringIndex(s, -1)
	var out []span
	for _, p := range spans {
		for len(found) > 0 && found[0][0] < p.to {
			m := found[0]
			if m[0] > p.from {
				out = append(out, span{p.from, m[0]})
			}
			p.from = max(p.from, m[1])
			if m[1] > p.to {
				break
			}
			found = found[1:]
		}
		if p.from < p.to {
			out = append(out, p)
		}
	}
	return out
}
