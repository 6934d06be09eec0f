package cluster

import (
	"errors"
	"regexp"
	"strings"

	"fathom/cluster/credentials"
	"fathom/cluster/guard"
	"fathom/internal/mask"
)

// Explain says in one line what an error means and what to do about it. It is untrusted text.
func Explain(err error) string {
	if err == nil {
		return ""
	}
	if p, ok := errors.AsType[*credentials.PluginError](err); ok { // without the request that needed the plugin
		if p.Running {
			return "waiting for login: " + mask.OneLine(p.Error())
		}
		return string(LoginNeeded) + ": " + mask.OneLine(p.Error())
	}
	if a, ok := errors.AsType[*guard.AnswerError](err); ok { // without client-go's addition "please retry"
		return mask.OneLine(a.Error())
	}
	text := request.ReplaceAllString(mask.OneLine(err.Error()), "")
	if IsProxyError(err) {
		return "proxy unreachable (" + root(text) + ")"
	}
	cause := causeOf(err)
	switch {
	case text == "EOF" || text == "unexpected EOF":
		return "the server closed the connection without a response"
	case cause.advice == "":
		return text
	case cause == causeForbidden:
		return cause.advice + ": " + text
	}
	return cause.advice + " (" + root(text) + ")"
}

// refused finds the address in the error of a connection that was refused. The rest of it has been said.
var refused = regexp.MustCompile(`dial \w+ (\S+): connect: connection refused`)

// root returns the last part of an error chain's text, which is the most informative.
func root(text string) string {
	const keep = 160
	if i := strings.LastIndex(text, "desc = "); i >= 0 {
		text = text[i+len("desc = "):]
	}
	text = strings.Trim(text, `"`)
	if m := refused.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	if i := strings.Index(text, "dial "); i > 0 {
		text = text[i:]
	} else if i := strings.Index(text, "x509: "); i > 0 {
		text = text[i:]
	}
	if len(text) > keep {
		text = strings.ToValidUTF8(text[:keep], "") + "…"
	}
	return text
}
