package rootcause

import (
	"context"
	"net/url"
	"regexp"
	"strings"

	"golang.org/x/net/http/httpproxy"
)

// fromProxy matches the answers of an HTTP proxy, and the errors that name one.
var fromProxy = regexp.MustCompile(`(?i)\b(403|50[234])\b|proxy`)

// proxiedCall finds an HTTP proxy that gets the requests for a Service. A proxy outside the cluster cannot resolve its
// name. Go's reading of no_proxy is among the most lenient, so other programs use the proxy too.
func (in *inquiry) proxiedCall(ctx context.Context) Finding {
	if !fromProxy.MatchString(in.err.Line) {
		return Finding{}
	}

	byName := map[string]setting{}
	for _, s := range in.allSettings(ctx) {
		byName[strings.ToLower(s.variable)] = s
	}

	exceptions := byName["no_proxy"]
	config := httpproxy.Config{HTTPProxy: byName["http_proxy"].value, HTTPSProxy: byName["https_proxy"].value, NoProxy: exceptions.value}
	if config.HTTPProxy+config.HTTPSProxy == "" || exceptions.source.Kind == "Secret" {
		return Finding{}
	}

	for _, c := range in.callees(ctx) {
		proxy, _ := config.ProxyFunc()(&url.URL{Scheme: c.Scheme, Host: c.Host + ":" + c.Port})
		if proxy == nil || proxy.Hostname() == c.Host || in.err.Host != "" && in.err.Host != c.Host && in.err.Host != proxy.Hostname() {
			continue
		}

		set := byName[c.Scheme+"_proxy"]
		return Finding{
			Culprit: set.source,
			Short:   set.variable + " also applies to " + c.Host,
			Why:     capitalize(c.String()) + ", but " + set.String() + " sends that to a proxy.",
			Next:    "Add " + c.Host + " to no_proxy.",
		}
	}

	return Finding{}
}
