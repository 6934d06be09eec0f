package mask

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Hidden is what troubleshoot.sh writes in place of a value. The reader of dumps uses it for other tools' redactions too.
const Hidden = "***HIDDEN***"

// What oc leaves of a value, and what oc and Go's net/url leave of a URL's password.
var (
	elidedValue    = regexp.MustCompile(`^(\d+) bytes long$`)
	elidedPassword = regexp.MustCompile(`:(?:(?:\*|%2A){3,}|xxxxx)@`)
)

// redactions matches what fathom, other tools and people leave in place of a value.
var redactions = regexp.MustCompile(strings.Join([]string{
	marks.String(),
	elidedValue.String(),
	elidedPassword.String(),
	`(?i:\*+(?:hidden|redacted|masked)\*+|<redacted>|\[redacted\]|^redacted$)`,
	`\bREDACTED\b|DATA\+OMITTED`,
	`x-(?:ipv4|ipv6|mac)-\d+-x|xxx\.xxx\.xxx\.xxx`,
	`^(?:\*{3,}|\+{8,})$`,
}, "|"))

// redactionHints spare most texts the regular expression.
var redactionHints = []string{
	"<masked, ", "*", "++++", "EDACTED", "edacted", "OMITTED", "x-ipv", "x-mac", "xxx", " bytes long", "%2A@",
}

func hasRedaction(s string) bool {
	return slices.ContainsFunc(redactionHints, func(hint string) bool { return strings.Contains(s, hint) }) && redactions.MatchString(s)
}

// Redacted reports whether a value of a dump, or a part of it, was replaced by a marker. The value may be in base64.
func Redacted(s string) bool {
	if hasRedaction(s) {
		return true
	}

	plain, err := base64.StdEncoding.DecodeString(s)
	return err == nil && hasRedaction(string(plain))
}

// RedactedFields returns the paths of the [Redacted] values and keys in an object.
func RedactedFields(object map[string]any) []string { return fieldsWith(object, Redacted) }

// MaskedFields is like [RedactedFields], but only for what fathom has masked. A live object may have "***" as a value.
func MaskedFields(object map[string]any) []string {
	return fieldsWith(object, func(s string) bool { return s == Hidden || Marked(s) || Marked(decodedOrSame(s)) })
}

func fieldsWith(object map[string]any, hasMarker func(string) bool) (paths []string) {
	var visit func(v any, p *place)
	visit = func(v any, p *place) {
		if s, _ := v.(string); hasMarker(s) || strings.Contains(p.name, Hidden) {
			paths = append(paths, p.path())
		}

		switch v := v.(type) {
		case map[string]any:
			for name, e := range v {
				visit(e, p.field(name))
			}
		case []any:
			for i, e := range v {
				visit(e, p.element(i))
			}
		}
	}

	visit(object, &place{})
	slices.Sort(paths)

	return paths
}

// MayStandFor reports whether a value is [Redacted], and what is left of it agrees with another value. That includes
// the lengths that its markers state.
func MayStandFor(redacted, value string) bool {
	if hasRedaction(redacted) {
		return agrees(redacted, value)
	}

	// A marker in base64 stands for either the encoded or the decoded value.
	plain := decodedOrSame(redacted)
	return hasRedaction(plain) && (agrees(plain, value) || agrees(plain, decodedOrSame(value)))
}

func decodedOrSame(s string) string {
	if plain, err := base64.StdEncoding.DecodeString(s); err == nil {
		return string(plain)
	}
	return s
}

func agrees(redacted, value string) bool {
	redacted = inCommonForm(redacted)
	value = inCommonForm(value)

	if !hasRedaction(marks.ReplaceAllLiteralString(redacted, " ")) {
		return agreesInLength(redacted, value)
	}

	kept := redactions.Split(redacted, -1)
	rest, ok := strings.CutPrefix(value, kept[0])
	for i := 1; ok && i < len(kept)-1; i++ {
		_, rest, ok = strings.Cut(rest, kept[i])
	}

	return ok && strings.HasSuffix(rest, kept[len(kept)-1])
}

// inCommonForm rewrites oc's markers as masks and [Hidden].
func inCommonForm(s string) string {
	s = elidedValue.ReplaceAllString(s, "<masked, $1 bytes>")
	return elidedPassword.ReplaceAllLiteralString(s, ":"+Hidden+"@")
}

// agreesInLength lets each mask stand for itself, or for exactly as many bytes as it states.
func agreesInLength(masked, value string) bool {
	at := 0
	for _, match := range marks.FindAllStringSubmatchIndex(masked, -1) {
		rest, ok := strings.CutPrefix(value, masked[at:match[0]])
		length, err := strconv.Atoi(masked[match[2]:match[3]])

		if strings.HasPrefix(rest, "<masked, ") {
			length = match[1] - match[0]
			ok = ok && strings.HasPrefix(rest, masked[match[0]:match[1]])
		}
		if !ok || err != nil || length > len(rest) {
			return false
		}

		value = rest[length:]
		at = match[1]
	}

	return value == masked[at:]
}

// Secrecy says whether a value is or contains a secret.
type Secrecy int

// The degrees of Secrecy.
const (
	NoSecret Secrecy = iota
	MaybeSecret
	IsSecret
)

// BehindMarkers judges what was removed from a [Redacted] value. Its name may be empty.
func BehindMarkers(name, value string) Secrecy {
	if !Redacted(value) {
		return NoSecret
	}
	if !hasRedaction(value) {
		value = decodedOrSame(value)
	}

	if rest := WithoutPrecautions(value); rest != value {
		return max(MaybeSecret, BehindMarkers(name, rest))
	}

	const standIn = "x7Kq2mZp9w"
	common := inCommonForm(value)
	filled := redactions.ReplaceAllLiteralString(common, standIn)
	inSecretPlace := SecretKey(name) || Holds(filled)

	switch {
	case Marked(value) && (inSecretPlace || !masksOnlyHashes(name, value)):
		return IsSecret
	case Marked(value), inSecretPlace, filled == standIn, strings.Contains(common, Hidden):
		return MaybeSecret
	default: // such as "[REDACTED]" in a log filter's configuration
		return NoSecret
	}
}

// masksOnlyHashes reports whether each mask follows the name of a hash, which an [Exporter] masks although it is no secret.
func masksOnlyHashes(name, value string) bool {
	kept := marks.Split(name+"="+value, -1)

	return !slices.ContainsFunc(kept[:len(kept)-1], func(before string) bool {
		return !namesHash(before[lastWord(strings.TrimRight(before, `"'\ `)):])
	})
}
