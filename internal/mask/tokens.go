package mask

import (
	"encoding/base64"
	"strings"
)

// minToken is the minimum length of a run of token characters that is examined, in bytes. It is that of the second half
// of a bootstrap token.
const minToken = 16

// prefix is the prefix of a well-known service's tokens. least is the minimum length of the run, including the prefix,
// in bytes.
type prefix struct {
	text  string
	least int
}

var prefixes = []prefix{
	{"ghp_", 30}, {"gho_", 30}, {"ghu_", 30}, {"ghs_", 30}, {"ghr_", 30}, {"github_pat_", 30}, {"glpat-", 20}, {"gldt-", 20}, {"glrt-", 20}, {"glcbt-", 20},
	{"xoxb-", 20}, {"xoxp-", 20}, {"xoxa-", 20}, {"xoxr-", 20}, {"xoxs-", 20}, {"xapp-", 20}, {"AIza", 39}, {"sk_live_", 24}, {"rk_live_", 24},
	{"sk-ant-", 24}, {"sk-proj-", 24}, {"npm_", 36}, {"pypi-AgE", 40}, {"dckr_pat_", 24}, {"dckr_oat_", 24}, {"dop_v1_", 40}, {"shpat_", 30}, {"glsa_", 30}, {"hf_", 34}, {"AGE-SECRET-KEY-", 40},
	{"whsec_", 30}, {"GOCSPX-", 30}, {"sk-", 43}, {"xkeysib-", 60}, {"tskey-", 30}, {"nvapi-", 60}, {"glc_eyJ", 40}, {"ops_eyJ", 40}, {"eyJrIjoi", 40}, {"ATATT3x", 60},
	{"ZXlKaGJHY2lPaU", 40}, // a web token encoded in base64 again, as in the data of Secrets
}

// prefixesBy contains the prefixes by first byte, because most words begin with none of them.
var prefixesBy = func() (t [256][]prefix) {
	for _, p := range prefixes {
		t[p.text[0]] = append(t[p.text[0]], p)
	}
	return t
}()

// fronts precede the run of token characters in the tokens of other services.
var fronts = []string{"hvs.", "hvb.", "hvr.", "SG.", "ya29.", "sha256~", "::server:", "::node:"}

// tokens finds tokens by format: web tokens, such as those of service accounts, bootstrap tokens, those of well-known
// services, and private keys in base64.
func tokens(s string, spans []span) []span {
	for from, to := inToken.run(s, 0, minToken); to > 0; from, to = inToken.run(s, to, minToken) {
		if p := token(s, from, to); p.to > p.from {
			spans = append(spans, p)
			to = max(to, p.to)
		}
	}
	return spans
}

// token returns the token that contains the run s[from:to], or an empty span.
func token(s string, from, to int) span {
	run := s[from:to]
	if strings.HasPrefix(run, "K10") && len(run) == 67 { // k3s: a CA hash, a user and a password of any length
		for _, user := range []string{"::server:", "::node:"} {
			if rest, ok := strings.CutPrefix(s[to:], user); ok && !strings.HasPrefix(rest, "<") {
				start := to + len(user)
				if n := strings.IndexAny(rest, " \t\r\n\"'\\"); n >= 0 {
					return span{start, start + n}
				}
				return span{start, len(s)}
			}
		}
	}
	if i := webToken(s, from, to); i >= 0 {
		for range 4 { // a token has up to five parts
			if to+1 >= len(s) || s[to] != '.' || !inName[s[to+1]] {
				break
			}
			to = inToken.after(s, to+1, len(s))
		}
		return span{i, to}
	}
	if len(run) == 20 && (strings.HasPrefix(run, "AKIA") || strings.HasPrefix(run, "ASIA")) && strings.ToUpper(run) == run {
		return span{from, to}
	}
	if strings.HasPrefix(run, "LS0tLS1CRUdJTi") { // -----BEGIN in base64, as in kubeconfigs and Secrets
		head, _ := base64.StdEncoding.DecodeString(run[:min(len(run), 64)/4*4])
		if strings.Contains(string(head), "PRIVATE") {
			return span{from, inPadded.after(s, to, len(s))}
		}
	}
	for _, p := range prefixesBy[run[0]] {
		if len(run) >= p.least && strings.HasPrefix(run, p.text) {
			return span{from, to}
		}
	}
	if from == 0 || strings.IndexByte(".~:", s[from-1]) < 0 {
		return span{}
	}
	for _, front := range fronts {
		if strings.HasSuffix(s[:from], front) {
			for to+1 < len(s) && s[to] == '.' && inToken[s[to+1]] {
				to = inToken.after(s, to+1, len(s))
			}
			return span{from - len(front), to}
		}
	}
	if bootstrap(s, from, to) {
		return span{from, to}
	}
	return span{}
}

// webToken returns where a JSON web token (RFC 7515, RFC 7516) begins in the run s[from:to], or -1. Its header is an
// object in base64. It begins with {", which becomes eyJ, usually followed by the algorithm, the type or the key. The
// rest may be cut off.
func webToken(s string, from, to int) int {
	i := strings.Index(s[from:to], "eyJ")
	if i < 0 {
		return -1
	}
	i += from
	if strings.HasPrefix(s[to:], ".eyJ") || i == from && to-i >= 10 && webHeaders[s[i+3:i+10]] {
		return i
	}
	return -1
}

var webHeaders = oneOf("hbGciOi 0eXAiOi raWQiOi lbmMiOi jdHkiOi 4NXQiOi qa3UiOi") // alg, typ, kid, enc, cty, x5t, jku

// bootstrap reports whether a run is the second half of a bootstrap token: [a-z0-9]{6}.[a-z0-9]{16}. The names of
// events look similar, but end in sixteen hexadecimal digits.
func bootstrap(s string, from, to int) bool {
	if to-from != 16 || s[from-1] != '.' || from < 7 || from > 7 && inName[s[from-8]] || to < len(s) && s[to] == '.' {
		return false
	}
	first, second := s[from-7:from-1], s[from:to]
	return only(first+second, lower+digits) && strings.ContainsAny(second, digits) && !only(second, digits+"abcdef")
}

// The parts of a private key in PEM format.
const (
	pemBegin = "-----BEGIN "
	pemKey   = "PRIVATE KEY"
	pemEnd   = "-----END "
)

// privateKeys finds private keys in PEM format.
func privateKeys(s string, spans []span) []span {
	return between(s, spans, pemBegin, pemEnd, func(head string) int {
		k, dashes := strings.Index(head, pemKey), strings.Index(head, "-----")
		switch {
		case k < 0 || dashes >= 0 && dashes < k:
			return 0
		case dashes < 0:
			return k + len(pemKey)
		}
		return dashes + 5
	})
}

// puttyKeys finds private keys in PuTTY's format, which begin with the number of lines.
func puttyKeys(s string, spans []span) []span {
	return between(s, spans, "Private-Lines: ", "Private-MAC", func(head string) int {
		return len(head) - len(strings.TrimLeft(head, digits))
	})
}

// between finds keys between two markers. Without an end marker, the key extends to the end of the text. head returns
// the length of the text after the first marker that is not secret, or 0 if there is no key.
func between(s string, spans []span, begin, end string, head func(string) int) []span {
	for at := past(s, begin, 0); at > 0; at = past(s, begin, at) {
		n := head(s[at:min(len(s), at+64)])
		if n == 0 {
			continue
		}
		from, to := at+n, len(s)
		if e := strings.Index(s[from:], end); e >= 0 {
			to = from + e
		}
		spans = append(spans, span{from, to})
		at = to
	}
	return spans
}

// endOfKey finds the rest of a private key whose beginning was cut off.
func endOfKey(s string, spans []span) []span {
	to := strings.Index(s, pemEnd)
	if to < 0 || strings.Contains(s[:to], pemBegin) || !strings.Contains(s[to:min(len(s), to+64)], pemKey) {
		return spans
	}
	from := to
	for from > 0 {
		line := strings.LastIndexByte(s[:from-1], '\n') + 1
		if word := strings.TrimSpace(s[line:from]); !base64Only(word[lastWord(word):]) {
			break
		}
		from = line
	}
	return append(spans, span{from, to})
}

// keyLines follows a private key through the lines of a log.
type keyLines struct {
	left    int  // how many more lines of a private key may follow
	column  int  // where they begin, because a logger may prefix each line
	began   bool // a line has been read
	foreign bool // a line that does not belong to the key came in between
}

// maxKeyLines is the maximum length of a private key whose end was never logged.
const maxKeyLines = 200

// find returns the part of a key in the next line.
func (m *keyLines) find(s string) (spans []span) {
	if !m.began {
		m.began = true
		from := lastWord(s)
		word := strings.TrimRight(s[from:], " \t\r")
		if len(word) == 64 && base64Only(word) && strings.ToLower(word) != word && strings.ToUpper(word) != word { // in a PEM key; digests are as long
			m.left, m.column = maxKeyLines, from
		}
	}
	if m.left > 0 {
		key, _, ended := strings.Cut(s, pemEnd)
		if m.left--; ended {
			m.left = 0
		}
		if from, ok := m.ofKey(key); ok {
			return append(spans, span{from, len(key)})
		}
		if ended {
			return spans
		}
		m.foreign = true
	}
	if i := strings.Index(s, pemBegin); i >= 0 {
		n := len(spans)
		if spans = privateKeys(s, spans); len(spans) > n && !strings.Contains(s[spans[len(spans)-1].from:], pemEnd) {
			m.left, m.column, m.foreign = maxKeyLines, i, false
		}
	}
	return spans
}

// ofKey reports whether a line may belong to the private key that is being logged, and where its part of the key
// begins.
func (m *keyLines) ofKey(s string) (from int, ok bool) {
	s = strings.TrimRight(s, " \t\r")
	from = lastWord(s)
	word := s[from:]
	switch {
	case word == "":
		return 0, false
	case strings.Contains(s, "Proc-Type: ") || strings.Contains(s, "DEK-Info: "): // headers (RFC 1421)
		return min(m.column, from), true
	case !base64Only(word):
		return 0, false
	case len(word) >= 48:
		return from, true
	case m.foreign: // the last line of a key is shorter, like many other words
		return from, from == m.column && (len(word) >= 16 || strings.HasSuffix(word, "="))
	}
	return from, from == m.column || from == 0
}

// lastWord returns where the last word of a line begins.
func lastWord(s string) int { return strings.LastIndexAny(strings.TrimRight(s, " \t\r"), " \t|") + 1 }

// base64Only reports whether a word consists only of base64 characters.
func base64Only(s string) bool { return inBase64.after(s, 0, len(s)) == len(s) }
