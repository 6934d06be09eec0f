package mask

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"html"
	"regexp"
	"strconv"
	"strings"
)

// Lengths in base64: of the shortest private key, and of a wrapped line.
const (
	minEncodedKey  = 64
	minWrappedLine = 60
)

// deepSearch finds known values in a text, however they are escaped, in base64 or compressed. With rules, it also
// finds what they find, and data that cannot be inspected.
func deepSearch(s string, known *valueIndex, rules func(string) []span) []span {
	if len(known.values) == 0 && rules == nil {
		return nil
	}

	d := decodingSearch{known: known, rules: rules, room: maxUnpacked}
	return merge(d.text(s))
}

type decodingSearch struct {
	known *valueIndex
	rules func(string) []span
	room  int // how many bytes may still be decompressed
	level int // of base64 within base64
}

type escaping struct {
	sign byte
	undo func(string) (string, []cut)
}

var (
	backslashed    = escaping{'\\', unescaped}
	percentEncoded = escaping{'%', withoutPercent}
	coloured       = escaping{'\x1b', undisguised}
	htmlEncoded    = escaping{'&', withoutEntities}

	// escapings are the usual orders of layers, outermost first. Trying all orders would multiply the cost. The text is
	// searched after each step, because a secret may itself contain what looks like an escape.
	escapings = [][]escaping{
		{backslashed, backslashed, backslashed, htmlEncoded, percentEncoded},
		{percentEncoded, percentEncoded},
		{percentEncoded, backslashed},
		{coloured, backslashed},
		{htmlEncoded, backslashed, percentEncoded},
	}
)

func (d *decodingSearch) text(s string) []span {
	s = withoutCertificates(s)

	spans := d.layer(s)
	for _, order := range escapings {
		if strings.IndexByte(s, order[0].sign) >= 0 {
			spans = append(spans, d.innerLayers(s, order)...)
		}
	}

	return spans
}

func (d *decodingSearch) innerLayers(s string, order []escaping) []span {
	for i, e := range order {
		if plain, cuts := e.undo(s); cuts != nil {
			plain = withoutCertificates(plain)
			return disguised(append(d.layer(plain), d.innerLayers(plain, order[i+1:])...), cuts)
		}
	}

	return nil
}

func (d *decodingSearch) layer(s string) []span {
	spans := append(d.known.find(s), d.encodedRuns(s)...)
	if d.rules != nil {
		spans = append(spans, d.rules(s)...)
	}

	return spans
}

func (d *decodingSearch) encodedRuns(s string) (spans []span) {
	least := base64.RawStdEncoding.EncodedLen(d.known.least)

	for from, to := inEncoded.run(s, 0, least); to > 0; from, to = inEncoded.run(s, to, least) {
		code := s[from:to]
		if len(code) >= minWrappedLine {
			code, to = unwrapped(s, from, to)
		}

		// What follows an escape is incomplete until that is undone.
		escaped := from > 0 && (s[from-1] == '%' || s[from-1] == '\\')
		if d.encodesSecret(code, !escaped) {
			spans = append(spans, span{from, skip(s, to, 2, "=")})
		}
	}

	return spans
}

var toStandardAlphabet = strings.NewReplacer("-", "+", "_", "/")

func (d *decodingSearch) encodesSecret(code string, complete bool) bool {
	if len(code) > minToken && !strings.ContainsAny(code, upper) { // names, paths and digests
		return false
	}

	standard := toStandardAlphabet.Replace(code)
	inspected := false

	for offset := range 4 { // a name or a path may come directly before the data
		data := fromBase64(standard[offset:])
		plain := gunzip(data, &d.room)

		switch {
		case isPublic(plain):
			return false
		case isZipped(data) && d.room <= 0:
			return true
		case d.level <= maxLevels && readable(plain):
			if inspected = true; d.inNested(plain) {
				return true
			}
		case d.inBinary(plain):
			return true
		}
	}

	return d.rules != nil && complete && !inspected && looksEncoded(code)
}

func (d *decodingSearch) inNested(text string) bool {
	d.level++
	defer func() { d.level-- }()

	return len(d.text(text)) > 0
}

var inASCII = inToken.with(" !\"#$%&'()*+,./:;<=>?@[\\]^`{|}~")

// inBinary searches the bytes, and the texts among them.
func (d *decodingSearch) inBinary(data string) bool {
	for range d.known.matches(data) {
		return true
	}

	for from, to := inASCII.run(data, 0, minSecretValue); to > 0 && d.level <= maxLevels; from, to = inASCII.run(data, to, minSecretValue) {
		if d.inNested(data[from:to]) {
			return true
		}
	}

	return false
}

// looksEncoded tells base64 from long names and paths, which have few capitals or digits, or many separators.
func looksEncoded(code string) bool {
	mixesAlphabets := strings.ContainsAny(code, "+/") && strings.ContainsAny(code, "-_")
	if len(code) < minEncodedKey || mixesAlphabets {
		return false
	}

	var capitals, small, numerals int
	for i := range len(code) {
		switch c := code[i]; {
		case inCapitals[c]:
			capitals++
		case inSmall[c]:
			small++
		case inDigits[c]:
			numerals++
		}
	}

	return capitals > len(code)/4 && small > len(code)/10 && numerals > 0
}

// isInspectable reports whether the content of a byte field is text, possibly compressed, or public.
func isInspectable(content string) bool {
	room := maxUnpacked
	return readable(gunzip([]byte(content), &room)) || isPublic(content)
}

var (
	publicBlock = regexp.MustCompile(`^(?:CERTIFICATE|CERTIFICATE REQUEST|(?:RSA )?PUBLIC KEY|X509 CRL)-----(?:\s|\\+[nr])*M`)
	inPEM       = inBase64.with(whiteSpace + `\`)
)

// withoutCertificates blanks out certificates and public keys in PEM. They share bytes with their private keys, and
// names with Secrets.
func withoutCertificates(s string) string {
	var blanked []byte

	for at := past(s, pemBegin, 0); at > 0; at = past(s, pemBegin, at) {
		head := publicBlock.FindString(s[at:min(len(s), at+maxName)])
		if head == "" {
			continue
		}

		end := inPEM.after(s, at+len(head), len(s))
		footer := pemEnd + head[:strings.LastIndexByte(head, '-')+1]
		if !strings.HasPrefix(s[end:], footer) {
			continue
		}

		if blanked == nil {
			blanked = []byte(s)
		}
		for i := at - len(pemBegin); i < end+len(footer); i++ {
			blanked[i] = ' '
		}
	}

	if blanked == nil {
		return s
	}
	return string(blanked)
}

// isPublic reports whether data is only certificates or public keys: in PEM, DER or the format of SSH.
func isPublic(data string) bool {
	switch {
	case len(data) < 32:
		return false
	case strings.HasPrefix(data, "\x00\x00\x00"):
		return strings.HasPrefix(data[4:], "ssh-") || strings.HasPrefix(data[4:], "ecdsa-")
	case data[0] == 0x30: // an ASN.1 sequence
		_, notCertificates := x509.ParseCertificates([]byte(data))
		_, notKey := x509.ParsePKIXPublicKey([]byte(data))
		return notCertificates == nil || notKey == nil
	default:
		return strings.TrimSpace(withoutCertificates(data)) == ""
	}
}

// unescaped undoes the backslashes of JSON, Go, Python and shells.
func unescaped(s string) (string, []cut) {
	const surrogatePair = len(`\ud83d\ude00`)

	return rewritten(s, `\`, func(s string) (string, int) {
		if r, multibyte, rest, err := strconv.UnquoteChar(s, '"'); err == nil && multibyte {
			return string(r), len(s) - len(rest)
		} else if err == nil {
			return string([]byte{byte(r)}), len(s) - len(rest)
		}

		var char string
		switch {
		case len(s) >= surrogatePair && s[1] == 'u' && json.Unmarshal([]byte(`"`+s[:surrogatePair]+`"`), &char) == nil:
			return char, surrogatePair
		case len(s) > 1 && !inToken[s[1]]:
			return s[1:2], 2
		default:
			return s[:1], 1
		}
	})
}

func withoutPercent(s string) (string, []cut) {
	return rewritten(s, "%", func(s string) (string, int) {
		if char := unpercent(s[:min(len(s), 3)]); len(s) >= 3 && len(char) == 1 {
			return char, 3
		}
		return s[:1], 1
	})
}

func withoutEntities(s string) (string, []cut) {
	return rewritten(s, "&", func(s string) (string, int) {
		entity := s[:strings.IndexByte(s[:min(len(s), len("&#x0027;"))], ';')+1]
		if char := html.UnescapeString(entity); len(char) == 1 {
			return char, len(entity)
		}
		return s[:1], 1
	})
}

func toBase64(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
