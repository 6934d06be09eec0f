package mask

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// precautionEnd ends the mask of a value that is not known to be a credential, so that an audit of the dump does not
// report one. Releases that do not know this mask know the word, and refuse to restore the value too.
const precautionEnd = ", REDACTED>"

func precaution(content string) string {
	return "<masked, " + strconv.Itoa(len(content)) + " bytes" + precautionEnd
}

var precautions = regexp.MustCompile(`<masked, \d+ bytes` + precautionEnd)

// WithoutPrecautions replaces the masks that are no evidence of a secret with a variable, which is none either.
func WithoutPrecautions(s string) string {
	if !strings.Contains(s, precautionEnd) {
		return s
	}
	return precautions.ReplaceAllLiteralString(s, "${NAME}")
}

// replaceBoth masks secrets and suspects. A mask is a precaution unless it covers exactly a secret.
func replaceBoth(s string, secrets, suspects []span) string {
	all := unmarked(s, merge(slices.Concat(secrets, suspects)))
	secrets = merge(slices.Clone(secrets))

	var b strings.Builder
	at := 0
	for _, p := range all {
		for len(secrets) > 0 && secrets[0].to <= p.from {
			secrets = secrets[1:]
		}

		b.WriteString(s[at:p.from])
		if len(secrets) > 0 && secrets[0] == p {
			b.WriteString((&Options{}).Mark(s[p.from:p.to]))
		} else {
			b.WriteString(precaution(s[p.from:p.to]))
		}
		at = p.to
	}

	return b.String() + s[at:]
}

// maskedSpans returns what the masks in a text stand for in the original, by the lengths that they state. If that is
// not evident, it returns all of the original.
func maskedSpans(masked, original string) (spans []span) {
	if !agreesInLength(masked, original) {
		return []span{{0, len(original)}}
	}

	shift := 0
	for _, match := range marks.FindAllStringSubmatchIndex(masked, -1) {
		from := match[0] + shift
		if strings.HasPrefix(original[from:], "<masked, ") {
			continue
		}

		length, _ := strconv.Atoi(masked[match[2]:match[3]]) // agreesInLength has parsed it
		spans = append(spans, span{from, from + length})
		shift += length - (match[1] - match[0])
	}

	return spans
}

// isEncodedMask reports whether a value is a mask in base64.
func isEncodedMask(s string) bool {
	return strings.HasPrefix(s, "PG1hc2tl") && AllMasked(decodedOrSame(s))
}
