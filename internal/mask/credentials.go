package mask

import (
	"encoding/base64"
	"strings"
)

// credentials finds credentials that have no name: in URLs and connection strings (user:password@host), and after the
// words Bearer and Basic.
func credentials(s string, spans []span) []span {
	if strings.IndexByte(s, '@') >= 0 {
		spans = mistakenPorts(s, userinfo(s, spans))
	}
	for i := past(s, "earer", 0); i > 0; i = past(s, "earer", i) {
		if i > 5 && s[i-6]|0x20 == 'b' && i < len(s) && !inToken[s[i]] {
			if p := credential(s, i); opaque(s[p.from:p.to]) {
				spans = append(spans, p)
				i = p.to
			}
		}
	}
	for i := past(s, "asic ", 0); i > 0; i = past(s, "asic ", i) {
		if i > 5 && s[i-6]|0x20 == 'b' {
			p := credential(s, i-1)
			if b, err := base64.StdEncoding.DecodeString(s[p.from:p.to]); err == nil && strings.Contains(string(b), ":") {
				spans = append(spans, p)
				i = p.to
			}
		}
	}
	return spans
}

// mistakenPorts finds what precedes a / or # in a password, which Go's URL parser takes for the port and quotes.
func mistakenPorts(s string, spans []span) []span {
	const lead = `invalid port ":`

	for i := past(s, lead, 0); i > 0; i = past(s, lead, i) {
		if n := strings.IndexByte(s[i:], '"'); n > 0 && s[i] != '<' { // not a mask
			spans = append(spans, span{i, i + n})
		}
	}
	return spans
}

// credential returns the credential that begins after some spaces at i.
func credential(s string, i int) span {
	i = skip(s, i, 4, " :=")
	i = len(s) - len(strings.TrimPrefix(s[i:], "%20"))
	return span{i, inCredential.after(s, i, len(s))}
}

// userinfo finds passwords before the @ of a URL, scheme://user:password@host, and in the format of Go's MySQL driver,
// user:password@tcp(host). It also finds passwords that contain a / or # although these should have been escaped.
func userinfo(s string, spans []span) []span {
	for at := past(s, "://", 0); at > 0; at = past(s, "://", at) {
		from, end := at, inAuthority.after(s, at, len(s))
		if at = end; s[end-1] == ':' { // of the next URL in a list
			at--
		}
		user, pass, ok := strings.Cut(s[from:end], ":")
		sign := strings.LastIndexByte(s[from:end], '@')
		if sign < 0 && ok && !only(pass, digits) && !strings.HasPrefix(user, "[") { // the text after the colon is not a port
			if to := inURL.after(s, end, len(s)); to > end {
				at = to
				sign = strings.LastIndexByte(s[from:to], '@')
			}
			if n := strings.IndexAny(s[end:min(len(s), end+256)], "@\n"); sign < 0 && n >= 0 && s[end+n] == '@' { // it contains a space or a quote
				at, sign = end+n+1, end+n-from
			}
		}
		switch {
		case sign < 0:
		case ok && len(user) > 7 && strings.HasPrefix(s[from+len(user):], ":x-oauth-basic@"):
			spans = append(spans, span{from, from + len(user)})
		case ok && len(user) < sign:
			if p := (span{from + len(user) + 1, from + sign}); !plainValue(s[p.from:p.to]) || p.to-p.from > 1 && s[p.from] != '<' && s[p.from] != '$' {
				spans = append(spans, p)
			}
		case sign >= 20, random(s[from : from+sign]): // a token instead of the user
			spans = append(spans, span{from, from + sign})
		}
	}
	for _, net := range []string{"@tcp(", "@unix(", "@("} {
		last := 0
		for at := past(s, net, 0); at > 0; at = past(s, net, at) {
			to := at - len(net)
			from := inURL.before(s, to, min(256, to-last))
			if c := strings.IndexByte(s[from:to], ':'); c >= 0 && !strings.HasPrefix(s[from+c:to], "://") {
				spans = append(spans, span{from + c + 1, to})
			}
			last = at
		}
	}
	return spans
}

// basic reports whether a text is a user and a password in base64.
func basic(s string) bool {
	b, err := base64.StdEncoding.DecodeString(s)
	return err == nil && strings.Contains(string(b), ":") && readable(string(b))
}

// registryAuth reports whether the value of a field called auth is a credential. In a pull secret, it may be a token.
func registryAuth(s string, v span) bool {
	value := s[v.from:v.to]
	return basic(value) || opaque(value) && !plainValue(value) && strings.Contains(s[max(0, v.from-512):v.from], `"auths"`)
}

// habits are formats in which some programs write secrets without a name.
var habits = []struct {
	sign  string // this text has to occur
	flag  string // followed by this one; the secret comes after it
	after string // if set, the secret begins after this text
}{
	{"hooks.slack.com/services/", "", ""},
	{"discord.com/api/webhooks/", "", ""},
	{"discordapp.com/api/webhooks/", "", ""},
	{"api.telegram.org/bot", "", ""},
	{"webhook.office.com/webhookb2/", "", ""},
	{"outlook.office.com/webhook/", "", ""},
	{"hooks.zapier.com/hooks/catch/", "", ""},
	{"/v3/import/", "", ""}, // Rancher's registration token
	{"oracle:thin:", "", "/"},
	{"user ", " on >", ""},         // an ACL of Redis
	{"machine ", " password ", ""}, // netrc
	{":5432:", ":", ":"},           // pgpass
	{":6432:", ":", ":"},
	{":*:", ":", ":"},
	{"Unseal Key ", ": ", ""}, // of Vault
	{": PSK ", "", ""},        // of strongSwan
	{"-stdin", "<<< ", ""},    // docker login --password-stdin
	{"-stdin", "<<<", ""},
}

// habitual finds the secrets in these formats. It finds the first of each kind in a line.
func habitual(s string, spans []span) []span {
	for _, h := range habits {
		for at := past(s, h.sign, 0); at > 0; at = past(s, h.sign, at) {
			line := s[at:min(len(s), at+1024)]
			if h.sign == "machine " {
				line = strings.ReplaceAll(line, "\n", " ")
			} else {
				line, _, _ = strings.Cut(line, "\n")
			}
			host := s[max(0, at-len(h.sign)-maxName) : at-len(h.sign)]
			if h.after == ":" && strings.IndexByte(host[strings.LastIndexByte(host, '\n')+1:], ':') >= 0 { // the name has several parts
				continue
			}
			before, _, ok := strings.Cut(line, h.flag)
			if !ok || h.sign == "machine " && len(strings.Fields(before)) > 5 { // a sentence about machines
				continue
			}
			from := len(before) + len(h.flag)
			from = quotes.after(line, from, len(line))
			to := inURL.after(line, from, len(line))
			if h.sign == "-stdin" && quoting[line[max(0, from-1)]] { // several words
				if n := strings.IndexByte(line[from:], line[from-1]); n >= 0 {
					to = from + n
				}
			}
			if h.after != "" {
				n := strings.Index(line[from:to], h.after)
				if n < 0 {
					continue
				}
				from += n + 1
				if n = strings.LastIndexByte(line[from:to], '@'); n > 0 {
					to = from + n
				}
			}
			if !plainValue(line[from:to]) {
				spans = append(spans, span{at + from, at + to})
			}
		}
	}
	return spans
}
