package mask

import (
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// A service may be called token, and register its address below that name. This file recognises what can only be an address.

var (
	addressSchemes = oneOf("http https grpc grpcs h2c ws wss tcp udp tls dns")
	// commonDomains tell db.local:5432 from a user and a PIN, jane.doe:1234.
	commonDomains = oneOf("com net org io dev cloud local localhost localdomain internal lan svc consul example test")
	// commonPaths are the only segments that are known not to be a token, which the path of a webhook has.
	commonPaths = oneOf("api v1 v2 v3 auth oauth oauth2 token tokens health healthz readyz metrics rpc grpc")
)

// onlyAddresses reports whether the value of a key is an address without credentials, or a list of them.
func onlyAddresses(key, value string) bool {
	for address := range strings.SplitSeq(value, ",") {
		address = strings.TrimSpace(address)
		if !isIP(address) && !isPlainURL(address) && !isHostAndPort(key, address) {
			return false
		}
	}

	return true
}

// isIP allows a port, but no zone, which can be any text.
func isIP(s string) bool {
	if strings.Contains(s, "%") {
		return false
	}

	_, errAlone := netip.ParseAddr(s)
	_, errWithPort := netip.ParseAddrPort(s)
	return errAlone == nil || errWithPort == nil
}

func isPlainURL(s string) bool {
	u, err := url.Parse(s)
	if err != nil || !addressSchemes[u.Scheme] || strings.ContainsAny(s, "@?#") {
		return false
	}

	for segment := range strings.SplitSeq(u.Path, "/") {
		if segment != "" && !commonPaths[segment] {
			return false
		}
	}

	return isIP(u.Hostname()) || isPlainHost(u.Hostname())
}

// isHostAndPort needs a sign that the first part is a host, because admin:1234 has the same form.
func isHostAndPort(key, s string) bool {
	host, port, _ := strings.Cut(s, ":")
	if _, err := strconv.ParseUint(port, 10, 16); err != nil || !isPlainHost(host) {
		return false
	}

	domain := host[strings.LastIndexByte(host, '.')+1:]
	hasDomain := domain != host && commonDomains[domain]

	service := host[:inSmall.after(host, 0, len(host))]
	isServiceItself := SecretName(service) && strings.Contains(key, "services/"+service+"/")

	_, field := lastWords(key[strings.LastIndexByte(key, '/')+1:])
	isCalledAddress := field == "addr" || field == "address"

	return host == "localhost" || hasDomain || isServiceItself || isCalledAddress
}

// isPlainHost excludes generated names, which may be all that protects a tunnel or a webhook.
func isPlainHost(host string) bool {
	words := strings.FieldsFunc(host, func(r rune) bool { return r == '.' || r == '-' })
	return len(words) > 0 && only(host, lower+digits+".-") && !slices.ContainsFunc(words, opaque)
}
