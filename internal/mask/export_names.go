package mask

import (
	"regexp"
	"slices"
	"strings"
)

// suspicion is how strongly a name suggests a secret to an export, which accepts more false positives than [SecretName].
type suspicion int

const (
	unsuspected suspicion = iota
	possible              // the value is secret if it looks like a password
	likely                // the value is secret unless it is a reference
)

var (
	// accessKeys are further words before "key" that suggest a secret.
	accessKeys = oneOf("fernet routing sec crypto cipher gossip write ingest subscription consumer")
	// hintWords are in the names of secrets, and of much else.
	hintWords = oneOf("key keys auth encrypt salt pepper seed hmac jwt bearer cookie secrets tokens")
	// formWords are last words that only say which form or version of a secret is meant: SSH_KEY_B64.
	formWords = oneOf("v b base hex pem raw json encoded data string")
	// productNames end the names under which Kafka, Elastic, Honeycomb, Grafana and HTTP have credentials.
	productNames = []string{"auth-user-info", "cloud-auth", "honeycomb-team", "secure-json-data", "set-cookie"}
	// referenceWords show that a value names a Secret, even one that does not exist: tlsSecret, existingSecret.
	referenceWords = oneOf("existing tls ssl ca cert certs certificate pull config")

	uuid = regexp.MustCompile(`^[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
)

func suspicionOf(name string) suspicion {
	if SecretName(name) {
		return likely
	}
	if len(name) > maxName || describesSecret(name) {
		return unsuspected
	}

	words := wordsOf(name, nil)
	dashed := strings.Join(words, "-")
	if slices.ContainsFunc(productNames, func(end string) bool { return strings.HasSuffix(dashed, end) }) {
		return likely
	}
	for len(words) > 1 && (formWords[words[len(words)-1]] || versions[words[len(words)-1]]) {
		words = words[:len(words)-1]
	}

	level, before := unsuspected, ""
	for i, word := range words {
		secret := word != "pass" && SecretName(word)

		switch {
		case word == "key" && plainKeys[before]:
		case word == "key" && givesAccess(before), secret && i == len(words)-1:
			return likely
		case secret, hintWords[word]:
			level = possible
		}
		before = word
	}

	return level
}

// givesAccess reports whether a key is secret if it belongs to something with this name.
func givesAccess(name string) bool {
	_, last := lastWords(name)
	return keyWords[last] || accessKeys[last]
}

func describesSecret(name string) bool {
	_, last := lastWords(name)
	return aboutSecrets[last] || last == "id" || last == "uid" || last == "uuid" || last == "image"
}

// isSuspect reports whether an export masks a value for its name.
func (e *Exporter) isSuspect(level suspicion, name, value string) bool {
	switch {
	case level == unsuspected, len(value) < minOwnValue, plainValue(value), e.isReference(name, value), isPublic(decodedOrSame(value)):
		return false
	case level == possible:
		return looksLikePassword(value) || uuid.MatchString(value)
	default:
		return true
	}
}

// isReference reports whether a value names a Secret or one of its keys.
func (e *Exporter) isReference(name, value string) bool {
	before, last := lastWords(name)
	isName := only(value, lower+digits+"-./") && !isGenerated(value)
	refers := referenceWords[before] || strings.HasPrefix(name, "existing") || strings.HasSuffix(value, "-tls")
	namesSecret := last == "secret" && refers && isName

	return e.references[value] || namesSecret || e.read.isName(value)
}

var alphanumeric = set{}.with(lower + upper + digits)

// isGenerated reports whether a text is one word with a part that is too irregular for a name.
func isGenerated(s string) bool {
	if s = strings.TrimSpace(s); strings.ContainsAny(s, whiteSpace) {
		return false
	}

	for from, to := alphanumeric.run(s, 0, minSecretValue); to > 0; from, to = alphanumeric.run(s, to, minSecretValue) {
		part := s[from:to]
		mixedCase := strings.ContainsAny(part, upper) && strings.ContainsAny(part, lower)
		if changes(part) > 4 && (mixedCase || len(part) >= minToken) {
			return true
		}
	}

	return false
}

// looksLikePassword reports whether a word is unlike language, names, numbers and addresses.
func looksLikePassword(s string) bool {
	if len(s) < minSecretValue || strings.ContainsAny(s, whiteSpace) || strings.Contains(s, "://") || strings.Contains(s, "sha256:") {
		return false
	}

	hasDigits := strings.ContainsAny(s, digits) && !only(s, digits+"hms")
	hasSeparators := strings.ContainsAny(s, "-_./:=,([{")
	mixedCase := strings.ContainsAny(s, upper) && strings.ContainsAny(s, lower)
	padded := strings.HasSuffix(s, "=") && base64Only(s)

	return hasDigits && !hasSeparators || mixedCase && padded || isGenerated(s)
}

// isPassword reports whether a masked value is so surely a credential that it is worth masking in other objects.
// before is the name or the text that precedes it.
func isPassword(before, value string) bool {
	before = strings.ToLower(before[max(0, len(before)-len(`password": "`)):])
	named := strings.Contains(before, "pass") || strings.Contains(before, "pwd") || strings.HasSuffix(before, ":") // user:password
	irregular := strings.ContainsAny(value, digits) && !strings.Contains(value, " ") && !only(value, lower+digits+"-./:")

	return len(value) >= minSecretValue && !SecretName(value) && named || irregular || looksLikePassword(value) || uuid.MatchString(value)
}
