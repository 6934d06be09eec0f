package mask

import (
	"regexp"
	"slices"
	"strings"
)

// hashWords are in the names of hashes, which rarely say of what: checksum/config may cover a password.
var hashWords = []string{"checksum", "hash", "digest", "fingerprint", "md5", "sha1", "sha256", "sha512", "secret", "config.mirror"}

const (
	minHash    = 8
	digestForm = `(?:[a-z0-9]+:)?(?:[0-9a-fA-F]{32,}|[\w+/-]{22,}={1,2})`
	endOfTag   = `(?:>|\\+u003e)(?:\s|\\+n)*`
	hashForm   = digestForm + `|[0-9a-f]{8,}`
)

var (
	wholeDigest   = regexp.MustCompile(`^(?:` + digestForm + `)\s*$`)
	wholeHash     = regexp.MustCompile(`^(?:` + hashForm + `)\s*$`)
	hashAfterName = regexp.MustCompile(`^(?:\\*",\\*"value)?(?:\\*["']: ?|: |=|` + endOfTag + `)\\*["']?(` + hashForm + `)(?:[^\w-]|$)`)
	passwordHash  = regexp.MustCompile(`\$(?:2[abxy]?|apr1|[156y]|argon2(?:id|i|d)|scrypt|pbkdf2[\w-]*)\$[\w./+$=,]{20,}|` +
		`\{S?SHA\d*\}[\w+/=]{20,}|SCRAM-SHA-\d+\$[\w+/=:$]{20,}|\bmd5[0-9a-f]{32}\b`)
)

func hasHashWord(s string) bool {
	s = strings.ToLower(s)
	return slices.ContainsFunc(hashWords, func(word string) bool { return strings.Contains(s, word) })
}

// namesHash leaves out the hashes of pod templates, which are also in the names of objects.
func namesHash(name string) bool {
	return hasHashWord(name) && !strings.HasSuffix(name, "template-hash") && !strings.HasSuffix(name, "revision-hash")
}

func hashesIn(s string) (spans []span) {
	if strings.Contains(s, "$") || strings.Contains(s, "SHA") || strings.Contains(s, "md5") {
		for _, match := range passwordHash.FindAllStringIndex(s, -1) {
			spans = append(spans, span{match[0], match[1]})
		}
	}

	// The expression is slow, so it only runs after the name of a hash.
	for from, to := inPath.run(s, 0, len("md5")); to > 0 && to < len(s); from, to = inPath.run(s, to, len("md5")) {
		if strings.IndexByte(`"':=>\`, s[to]) < 0 || !namesHash(s[from:to]) {
			continue
		}
		if match := hashAfterName.FindStringSubmatchIndex(s[to:]); match != nil {
			spans = append(spans, span{to + match[2], to + match[3]})
		}
	}

	return spans
}

// hashesAnywhere also looks into base64 and data URLs. An export masks hashes because they allow guessing a secret offline.
func hashesAnywhere(s string) []span {
	room := maxUnpackedText
	if plain, packed := unpack(s, &room); packed && len(hashesIn(plain)) > 0 {
		return []span{{0, len(s)}}
	}

	spans := hashesIn(s)
	for payload, content := range dataURLs(s) {
		if len(hashesIn(gunzip(content, &room))) > 0 {
			spans = append(spans, payload)
		}
	}

	return spans
}

// isHash reports whether a whole value is a hash that may be of a secret.
func (n *node) isHash(name nameTraits) bool {
	switch in := n.parent.name; {
	case len(n.text) < minHash:
		return false
	case n.kind == "Secret" && (in == "annotations" || in == "labels") && wholeDigest.MatchString(n.text):
		return true
	case !name.hash || n.name == "secretName":
		return false
	case in == "labels" || in == "matchLabels" || in == "selector": // a mask makes a selector invalid
		ofSecret := strings.Contains(n.name, "secret") || strings.Contains(n.name, "checksum")
		return wholeDigest.MatchString(n.text) || ofSecret && wholeHash.MatchString(n.text)
	default:
		return wholeHash.MatchString(n.text)
	}
}
