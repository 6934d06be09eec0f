package network

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"fathom/internal/figure"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Code is what becomes of a query.
type Code string

// The codes. Those in capitals are those of DNS.
const (
	Found     Code = "found"
	Forwarded Code = "forwarded" // to a server outside, whose answer is not known
	NXDomain  Code = "NXDOMAIN"
	NoData    Code = "no address"
	ServFail  Code = "SERVFAIL"
	Refused   Code = "REFUSED"
	Undecided Code = "unknown"
)

// Reply is the answer to a query for addresses or, if the name begins with "_", for SRV records.
type Reply struct {
	scan.Line
	Name    string // with a final dot
	Code    Code
	Records []string
	Why     string
	service *service // that it is about, also if it has no address
	direct  bool     // the addresses are those of endpoints
	lacks   lack
}

// lack is what a name without an address lacks.
type lack uint8

const (
	noService lack = iota + 1
	noReadyPod
	noHostname
)

// query answers as CoreDNS does: the server with the longest zone, and its plugins in the order in which they are compiled.
func (c *cluster) query(name string, depth int) (r Reply) {
	file, asked := c.corefile(), name
	defer func() {
		if r.Name, r.Object = asked, cmp.Or(r.Object, file.of); name != asked {
			r.Why = "The Corefile rewrites the name to " + strings.TrimSuffix(name, ".") + ". " + r.Why
		}
	}()
	var server directive
	longest := ""
	for _, s := range file.servers {
		if s.name() == "import" {
			return Reply{Code: Undecided, Why: "The Corefile imports " + strings.Join(s.args(), " ") + ", whose contents are unknown."}
		} else if zone := zoneOf(name, s.zones()); len(zone) > len(longest) {
			server, longest = s, zone
		}
	}
	if longest == "" {
		return Reply{Code: Refused, Why: "No server block in the Corefile matches this zone."}
	}
	order, rewriting := []string{"rewrite", "template", "hosts", "kubernetes", "forward"}, true
	for _, d := range server.block {
		if aside[d.name()] == "" && !slices.Contains(order, d.name()) {
			order = slices.Insert(order, either(d.name() == "import", 0, len(order)-1), d.name())
		}
	}
	for _, plugin := range order {
		for _, d := range server.block {
			switch {
			case d.name() != plugin:
			case plugin == "rewrite":
				if rewriting {
					name, rewriting, r = rewrite(d, name)
				}
			case plugin == "template":
				r = template(d, server, name)
			case plugin == "hosts":
				r = file.hosts(d, server, name)
			case plugin == "kubernetes":
				r = c.kubernetes(d, zoneOf(name, zonesOf(d.args(), server)), name, depth)
			case plugin == "forward":
				if except, _ := d.option("except"); len(d.words) > 2 && zoneOf(name, d.words[1:2]) != "" && zoneOf(name, except) == "" {
					r = Reply{Code: Forwarded, Why: "CoreDNS forwards the query to " + upstream(strings.Join(d.words[2:], ", ")) + "."}
				}
			default:
				r = Reply{Code: Undecided, Why: "The Corefile directive \"" + strings.Join(d.words, " ") + "\" is not evaluated."}
			}
			if r.Code != "" {
				return r
			}
		}
	}
	return Reply{Code: ServFail, Why: "No Corefile plugin resolves or forwards this name."}
}

// rewrite returns the name after a rule, and whether later rules count.
func rewrite(d directive, name string) (to string, more bool, r Reply) {
	w := slices.Clone(d.args())
	for _, o := range d.block {
		w = append(w, o.words...)
	}
	if more = len(w) > 0 && w[0] == "continue"; more || len(w) > 0 && w[0] == "stop" {
		w = w[1:]
	}
	if len(w) > 0 && (w[0] == "ttl" || w[0] == "edns0") {
		return name, true, r
	}
	if len(w) == 3 {
		w = slices.Insert(w, 1, "exact")
	}
	unknown := Reply{Code: Undecided, Why: "The Corefile directive \"" + strings.Join(d.words, " ") + "\" is not evaluated."}
	if len(w) < 4 || w[0] != "name" {
		return name, false, unknown
	}
	from := regexp.QuoteMeta(strings.ToLower(w[2]))
	rule, known := map[string][2]string{
		"exact": {"^" + regexp.QuoteMeta(absolute(w[2])) + "$", w[3]}, "suffix": {"^(.*)" + regexp.QuoteMeta(absolute(w[2])) + "$", "{1}" + w[3]},
		"prefix": {"^" + from + "(.*)$", w[3] + "{1}"}, "substring": {"^(.*?)" + from + "(.*)$", "{1}" + w[3] + "{2}"}, "regex": {w[2], w[3]},
	}[w[1]]
	pattern, err := regexp.Compile(rule[0])
	if !known || err != nil {
		return name, false, unknown
	}
	groups := pattern.FindStringSubmatch(name)
	if groups == nil {
		return name, true, r
	}
	to = rule[1]
	for i, g := range groups {
		to = strings.ReplaceAll(to, fmt.Sprintf("{%d}", i), g)
	}
	return absolute(to), more, r
}

func template(d, server directive, name string) Reply {
	if len(d.words) < 3 || d.words[2] != "ANY" && d.words[2] != "A" || zoneOf(name, zonesOf(d.words[3:], server)) == "" {
		return Reply{}
	}
	patterns, _ := d.option("match")
	matches := len(patterns) == 0 || slices.ContainsFunc(patterns, func(p string) bool { is, _ := regexp.MatchString(p, name); return is })
	switch code, _ := d.option("rcode"); {
	case matches && slices.Contains(code, string(NXDomain)):
		return Reply{Code: NXDomain, Why: "A Corefile template returns NXDOMAIN."}
	case matches:
		return Reply{Code: Undecided, Why: "A Corefile template generates the response."}
	case d.fallsThrough(name):
		return Reply{}
	}
	return Reply{Code: ServFail, Why: "The Corefile template for this zone does not match and has no fallthrough."}
}

func (f *corefile) hosts(d, server directive, name string) (r Reply) {
	lines := d.block
	if len(d.words) > 1 { // k3s keeps its nodes beside the Corefile
		lines = slices.Concat(lines, parseCorefile(f.files[path.Base(d.words[1])]))
	}
	if zoneOf(name, zonesOf(d.words[min(2, len(d.words)):], server)) == "" {
		return r
	}
	for _, l := range lines {
		if _, err := netip.ParseAddr(l.name()); err == nil && slices.ContainsFunc(l.args(), func(h string) bool { return absolute(h) == name }) {
			r = Reply{Code: Found, Records: append(r.Records, l.name()), Why: "The Corefile's hosts plugin lists the name."}
		}
	}
	if r.Code == "" && !d.fallsThrough(name) {
		return Reply{Code: ServFail, Why: "The Corefile's hosts plugin does not list the name and has no fallthrough."}
	}
	return r
}

// kubernetes answers for a name in a zone of the cluster.
func (c *cluster) kubernetes(d directive, zone, name string, depth int) (r Reply) {
	if zone == "" {
		return r
	}
	defer func() {
		if r.Code == NXDomain && d.fallsThrough(name) {
			r = Reply{}
		}
	}()
	none := func(why string) Reply { return Reply{Code: NXDomain, Why: why} }
	parts := strings.Split(strings.TrimSuffix(strings.TrimSuffix(name, zone), "."), ".")
	slices.Reverse(parts) // svc, namespace, service, and an endpoint or a protocol and a port
	kind := parts[0]
	switch {
	case len(parts) == 1 && (kind == "" || kind == "svc" || kind == "pod"):
		return Reply{Code: NoData, Why: "The name is only a cluster DNS suffix."}
	case kind != "svc" && kind != "pod" || len(parts) > 5:
		return none("Not a Service or pod DNS name.")
	}
	namespace := parts[1]
	exposed, some := d.option("namespaces")
	_, byLabels := d.option("namespace_labels")
	switch n := c.namespaces[namespace]; {
	case n == nil && !c.Unread(namespaces) && c.Served(namespaces):
		return none("There is no namespace " + namespace + ".")
	case some && !slices.Contains(exposed, namespace), n != nil && !d.admits("namespace_labels", n.Labels):
		return none("The Corefile excludes namespace " + namespace + ".")
	case len(parts) == 2 && c.namespaceGap(namespace) != "":
		return Reply{Code: NoData, Why: "Not a Service or pod DNS name."}
	case len(parts) == 2:
		return Reply{Code: NoData, Why: "The name refers to a namespace."}
	case byLabels && c.namespaceGap(namespace) != "":
		return Reply{Code: Undecided, Why: c.namespaceGap(namespace)}
	case kind == "pod":
		mode, _ := d.option("pods")
		ip, err := netip.ParseAddr(strings.ReplaceAll(parts[2], "-", either(strings.Count(parts[2], "-") == 3 && !strings.Contains(parts[2], "--"), ".", ":")))
		if err == nil && (slices.Contains(mode, "insecure") || slices.Contains(mode, "verified") && slices.ContainsFunc(c.pods[namespace], func(p *pod) bool { return p.IP == ip.String() })) {
			return Reply{Code: Found, Records: []string{ip.String()}, Why: "The IP address is encoded in the name."}
		}
		return none("CoreDNS has no such pod record.")
	}
	s := c.services[serviceName(namespace, parts[2])]
	switch {
	case s == nil && len(c.pods[namespace]) == 0 && c.gapIn(namespace, services) != "":
		return Reply{Code: Undecided, Why: c.WhyUnread(services)}
	case s == nil:
		return Reply{Code: NXDomain, lacks: noService, Why: "There is no " + called(serviceName(namespace, parts[2])) + "."}
	case !d.admits("labels", s.Labels):
		r = none("The Corefile excludes " + called(s.name()) + " by label.")
	case s.Type == corev1.ServiceTypeExternalName && len(parts) == 3 && depth >= deepest:
		r = Reply{Code: ServFail, Why: "The ExternalName Services form a loop."}
	case s.Type == corev1.ServiceTypeExternalName && len(parts) == 3:
		r = c.query(absolute(s.ExternalName), depth+1)
		if _, err := netip.ParseAddr(s.ExternalName); r.Code == Forwarded && err == nil {
			r.Code, r.Why = NXDomain, "externalName is resolved as a DNS name. For an IP address, use a selectorless Service with an EndpointSlice."
		} else if r.Code == Forwarded && r.service == nil && c.isOurs(s.ExternalName) && !strings.HasSuffix(absolute(s.ExternalName), "."+zone) {
			r.Code, r.Why = NXDomain, "Search domains do not apply to externalName: use the full name, ending in svc."+c.corefile().zone+"."
		}
		if alias := called(s.name()) + " is an alias of " + s.ExternalName + ". "; !strings.Contains(r.Why, alias) {
			r.Why = alias + r.Why
		}
		r.Object, r.service = s.name(), cmp.Or(r.service, s)
		return r
	default:
		r = c.records(d, s, zone, parts[3:])
	}
	r.Object, r.service = s.name(), s
	return r
}

// admits reports whether labels match the selector of an option, if it has that.
func (d directive) admits(option string, has labels.Labels) bool {
	words, _ := d.option(option)
	selector, err := labels.Parse(strings.Join(words, " "))
	return err != nil || selector.Matches(has)
}

// records answers for a service. below is empty, the name of an endpoint, or a protocol and a port.
func (c *cluster) records(d directive, s *service, zone string, below []string) (r Reply) {
	own, srv := s.Name+"."+s.Namespace+".svc."+zone, len(below) == 2
	isPort := func(name string, protocol corev1.Protocol) bool {
		return strings.EqualFold(strings.TrimPrefix(below[1], "_"), name) && strings.EqualFold(strings.TrimPrefix(below[0], "_"), string(cmp.Or(protocol, corev1.ProtocolTCP)))
	}
	_, podNames := d.option("endpoint_pod_names")
	_, blind := d.option("noendpoints")
	_, needsEndpoints := d.option("ignore")
	var ready []string
	for _, sl := range c.slices[s.name()] {
		for _, e := range sl.endpoints {
			host := cmp.Or(e.hostname, when(podNames, e.pod), strings.NewReplacer(".", "-", ":", "-").Replace(e.address))
			if !e.ready || blind || !d.admits("labels", sl.Labels) {
				continue
			}
			ready = append(ready, host)
			for _, p := range sl.ports {
				if srv && isPort(ptr.Deref(p.Name, ""), ptr.Deref(p.Protocol, "")) {
					r.Records = append(r.Records, fmt.Sprintf("%s.%s:%d", host, own, ptr.Deref(p.Port, 0)))
				}
			}
			if len(below) == 0 || !srv && strings.EqualFold(host, below[0]) {
				r.Records = append(r.Records, e.address)
			}
		}
	}
	if r.direct = s.headless() || len(below) == 1; !r.direct {
		r.Records = slices.Clone(s.ClusterIPs)
		if srv {
			r.Records = nil
		} else if len(r.Records) == 0 && s.ClusterIP != "" {
			r.Records = []string{s.ClusterIP}
		}
		for _, p := range s.Ports {
			if srv && isPort(p.Name, p.Protocol) {
				r.Records = append(r.Records, fmt.Sprintf("%s:%d", own, p.Port))
			}
		}
	}
	slices.Sort(r.Records)
	r.Records, r.Code = slices.Compact(r.Records), NXDomain
	switch name := called(s.name()); {
	case (r.direct || needsEndpoints && len(ready) == 0) && c.gapIn(s.Namespace, endpointSlices) != "":
		r.Code, r.Why = Undecided, c.WhyUnread(endpointSlices)
	case blind && r.direct:
		r.Why = "The Corefile sets noendpoints, so CoreDNS has no pod records for " + name + "."
	case len(ready) == 0 && s.headless():
		r.lacks, r.Why = noReadyPod, name+" is headless and has no ready pods."
	case len(ready) == 0 && needsEndpoints && !blind:
		r.Records, r.lacks, r.Why = nil, noReadyPod, name+" has no ready pods, and the Corefile sets \"ignore empty_service\"."
	case len(r.Records) == 0 && srv:
		r.Why = name + " has no port with that name and protocol."
	case len(r.Records) == 0 && len(below) == 1:
		r.lacks, r.Why = noHostname, name+" has no ready pod with that hostname. Available: "+cmp.Or(figure.Some(ready, 3), "none")+"."
	case len(r.Records) == 0:
		r.Code, r.Why = NoData, name+" has no address."
	case r.direct:
		r.Code, r.Why = Found, "The records point to ready pods of "+name+"."
	default:
		r.Code, r.Why = Found, "The record belongs to "+name+"."
	}
	return r
}

func (c *cluster) noNameServer() string {
	return cmp.Or(c.WhyUnread(services), "No DNS Service was found in kube-system.")
}

// nameServer returns the service that pods ask for names, or nil.
func (c *cluster) nameServer() (found *service) {
	c.Follow("kube-system")
	for _, name := range []string{"kube-dns", "coredns", "rke2-coredns-rke2-coredns"} {
		found = cmp.Or(found, c.services[kinds.ObjectName{Kind: "Service", Namespace: "kube-system", Name: name}])
	}
	return cmp.Or(found, c.services[serviceName("openshift-dns", "dns-default")])
}
