package find

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Address is an IP address or a host name. The zero value is none.
type Address struct {
	ip   netip.Addr
	host string // in lower case, without a final dot
}

// ParseAddress also takes an address as logs have it; see [CutEndpoint]. Otherwise a host name needs a dot, because a single
// label is an object's name.
func ParseAddress(text string) Address {
	if _, address := CutEndpoint(text); address.IsValid() {
		return address
	}

	address := parseHost(text)
	if isSingleLabel := address.host != "" && !strings.Contains(address.host, "."); isSingleLabel {
		return Address{}
	}

	return address
}

// CutEndpoint takes a URL or HOST:PORT as it is pasted from an error message. It returns that without punctuation around it,
// credentials, path and query, and its address, which is invalid for any other text.
func CutEndpoint(text string) (endpoint string, address Address) {
	text = strings.TrimRight(strings.TrimLeft(text, `"'(`), `"'),:;.`)

	if u, err := url.Parse(text); err == nil && u.Scheme != "" && u.Host != "" {
		return u.Scheme + "://" + u.Host, parseHost(u.Hostname())
	}

	endpoint, _, _ = strings.Cut(text, "/")
	host, port, err := net.SplitHostPort(endpoint)
	if err != nil {
		return "", Address{}
	}

	_, err = strconv.ParseUint(port, 10, 16)
	if mayBeName := err != nil && !strings.ContainsAny(host, ".:"); mayBeName { // such as the ClusterRole system:node
		return "", Address{}
	}

	return endpoint, parseHost(host)
}

func parseHost(text string) Address {
	if ip, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil {
		return Address{ip: ip.Unmap().WithZone("")}
	}

	host := canonicalHost(text)
	if len(validation.IsDNS1123Subdomain(host)) > 0 {
		return Address{}
	}

	return Address{host: host}
}

// IsValid reports whether it is an address.
func (a Address) IsValid() bool { return a != Address{} }

func canonicalHost(host string) string { return strings.ToLower(strings.TrimSuffix(host, ".")) }

// is compares IP addresses by value, because an IPv6 address has many spellings.
func (a Address) is(value string) bool {
	if !a.ip.IsValid() {
		return canonicalHost(value) == a.host
	}

	ip, err := netip.ParseAddr(value)
	return err == nil && ip.Unmap() == a.ip
}

func (a Address) isInCIDR(cidr string) bool {
	prefix, err := netip.ParsePrefix(cidr)
	return err == nil && prefix.Contains(a.ip)
}

// isUnderWildcard is for the Gateway API, whose wildcard stands for one or more labels.
func (a Address) isUnderWildcard(pattern string) bool {
	domain, isWildcard := strings.CutPrefix(canonicalHost(pattern), "*.")
	return isWildcard && strings.HasSuffix(a.host, "."+domain)
}

// isDirectlyUnderWildcard is for an Ingress, whose wildcard stands for exactly one label.
func (a Address) isDirectlyUnderWildcard(pattern string) bool {
	_, domain, _ := strings.Cut(a.host, ".")
	return domain != "" && canonicalHost(pattern) == "*."+domain
}

// isInTraefikRule looks for the quoted argument of a matcher such as Host(`shop.example.com`).
func (a Address) isInTraefikRule(rule string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(rule, func(r rune) bool { return r == '`' || r == '"' }), a.is)
}

// isClusterName reports whether the host is name.namespace.zone, with any cluster domain or none. A pod's search path also
// supplies the zone "svc", and its own namespace, which may be any.
func (a Address) isClusterName(name, namespace, zone string) bool {
	isShortForm := a.host == name || a.host == name+"."+namespace
	if zone == "svc" && a.host != "" && isShortForm {
		return true
	}

	return strings.HasPrefix(a.host+".", name+"."+namespace+"."+zone+".")
}
