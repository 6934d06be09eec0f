package mask

import (
	"regexp"
	"strings"
)

// A password hash is secret, because it allows guessing the password offline. This file has the forms of htpasswd and crypt(5).

var (
	// Compose files double each dollar sign. An ID that may be a variable, such as $1, counts only with a whole digest.
	cryptHash = regexp.MustCompile(`\$(?:(?:apr1|2[abxy])\$[\w./$]{12,}|` +
		`(?:[13567]|g?y|sha1|sm3|md5(?:,rounds=\d+)?)(?:\$+[\w./=]+){0,2}\$+[./0-9A-Za-z]{22,})`)
	shaHash = regexp.MustCompile(`\{S?SHA\d*\}[0-9A-Za-z+/]{20,}=*`)

	// desHash has the traditional form, whose last character has only four bits, and that of BSDI.
	desHash   = regexp.MustCompile(`^(?:[./0-9A-Za-z]{12}[.26AEIMQUYcgkosw]|_[./0-9A-Za-z]{19})$`)
	camelCase = regexp.MustCompile(`^(?:[A-Z]?[a-z]{2,})+$`)

	inUserName = inName.with("@")
)

// The lengths of the two forms of desHash.
const (
	desLength  = 13
	bsdiLength = 20
)

// passwordHashes finds the hashes that name their algorithm.
func passwordHashes(s string, spans []span) []span {
	var matches [][]int
	if strings.IndexByte(s, '$') >= 0 {
		matches = cryptHash.FindAllStringIndex(s, -1)
	}
	if strings.Contains(s, "SHA") {
		matches = append(matches, shaHash.FindAllStringIndex(s, -1)...)
	}

	for _, match := range matches {
		spans = append(spans, span{match[0], match[1]})
	}
	return spans
}

// desHashes finds the lines NAME:HASH of a file. Such a hash has no prefix, so this is no rule for any text: it would take
// the name of a key, session:ID, or the tag of an image for one.
func desHashes(file string, spans []span) []span {
	for at := 0; at < len(file); at = nextLine(file, at) {
		colon := inUserName.after(file, at, maxName)
		if colon == at || !strings.HasPrefix(file[colon:], ":") {
			continue
		}

		from := colon + 1
		field, _, _ := strings.Cut(file[from:lineEnd(file, from)], ":")
		if isDESHash(field) {
			spans = append(spans, span{from, from + len(field)})
		}
	}

	return spans
}

func isDESHash(s string) bool {
	if len(s) != desLength && len(s) != bsdiLength {
		return false
	}

	hasBothCases := strings.ContainsAny(s, lower) && strings.ContainsAny(s, upper)
	return hasBothCases && desHash.MatchString(s) && !camelCase.MatchString(s)
}
