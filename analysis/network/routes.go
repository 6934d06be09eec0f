package network

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// entry is where requests come in: the controller of a class of ingresses, a listener of a gateway, or an Emissary.
type entry struct {
	of         kinds.ObjectName
	name       string // in a word
	says       string // what it is, in a sentence
	state      State
	fix        string
	controller string // its name, to find its pods by; may be empty
	cloud      bool   // it is a load balancer outside the cluster
	inOrder    bool   // it tries rules as they are written, as an ALB does
	addresses  []string
	router     string     // its name, if it is a router of OpenShift
	hosts      []*hostRow // of an Emissary

	// Only listeners have these.
	hostname, protocol string
	noController       bool // none that serves an Ingress without a class
	port               int32
	secrets            []kinds.ObjectName
}

// pathType is how a route matches paths.
type pathType uint8

const (
	exact    pathType = iota
	segments          // /a matches /a/b, but not /ab
	text              // /a matches both
	pattern
	fallback // it gets what no other route wants
)

// Route is a host and a path, with where it leads. Its texts are untrusted.
type Route struct {
	scan.Line
	Host, Path string
	When       []string // further conditions: a method, headers, parameters
	Backends   []Backend
	Does       string // what it does instead of leading to backends
	finding.Verdict
	Ready, All int // endpoints

	entry    *entry
	pathType pathType
	pattern  *regexp.Regexp
	query    url.Values
	method   string
	scheme   string // the only one that it takes; may be empty
	unranked bool   // an annotation that is not evaluated decides which requests it gets
	headers  bool   // it needs some
	oneLabel bool   // "*" in its host stands for one label, and not for any text
	anyCase  bool
	rank     []int // within its entry, the route with the greater numbers wins
	created  time.Time
	doubt    string // why another may win after all
	gap      string // what could not be read, and decides whether it is in effect
	refused  string // why it is not in effect
	secrets  []kinds.ObjectName

	queryPatterns map[string]*regexp.Regexp // for parameters that are not compared as text; nil if Go cannot read one
	toHTTPS       string                    // says that plain HTTP is redirected
	tlsAnnotation string                    // by which Traefik takes only HTTPS
	termination   string                    // of TLS, by an OpenShift Route
	leaf          *x509.Certificate         // that an OpenShift Route embeds
	unresolved    string                    // what its controller reports about references that look valid

	listeners []string // Traefik's entry points or an ALB's ports; nil for all
	unmasked  []string // the headers and parameters in When, only for comparing

	unevaluated []string // its fields and annotations that are not [understood]

	// Only Mappings have these.
	hosts       []*hostRow // that accept it
	hostPattern *regexp.Regexp
	unassigned  float64 // the weight that no backend has
	mirror      string  // the backend that gets a copy of the requests

	problems []Problem
	unsure   string // see [Diagnosis].Doubt
}

// Backend is where a route sends a share of its requests.
type Backend struct {
	Namespace, Name string // of a service; without a namespace, it is something else
	Port            string
	Weight          float64
	invalid         string // why the route may not use it
	gap             string // what could not be read, and decides that

	ofEndpoints bool             // Port is that of the endpoints, not of the Service
	declaredBy  kinds.ObjectName // if that is not the route's object
}

// Via returns the entry by which requests come.
func (r *Route) Via() string { return r.entry.name }

// URL returns one that the route matches, if its host and path are plain.
func (r *Route) URL() string {
	scheme := either(len(r.secrets)+len(r.entry.secrets) > 0 || r.entry.protocol == "HTTPS" || r.termination != "", "https", "http")
	u := url.URL{Scheme: cmp.Or(r.scheme, scheme), Host: strings.ReplaceAll(cmp.Or(r.Host, "*"), "*", "any"), Path: r.Path, RawQuery: r.query.Encode()}
	if r.Host == "" && r.entry.cloud && len(r.entry.addresses) > 0 {
		u.Host = r.entry.addresses[0]
	}
	if r.pattern != nil {
		u.Path = strings.TrimLeft(r.Path, "^")
		u.Path = u.Path[:strings.IndexAny(u.Path+"(", `(.*[\?+$`)]
	}
	return u.String()
}

// Match returns its path, with how that is matched if it is not a prefix, and its conditions.
func (r *Route) Match() string {
	s := map[pathType]string{exact: r.Path + " (exact)", pattern: "~" + r.Path, fallback: "(default)"}[r.pathType]
	return strings.Join(append([]string{cmp.Or(s, r.Path, "/")}, r.When...), " ")
}

// LeadsTo says where it leads.
func (r *Route) LeadsTo() string {
	var all []string
	for _, b := range r.Backends {
		s := strings.TrimSuffix(b.Name+":"+b.Port, ":")
		if b.Namespace != r.Object.Namespace && b.Namespace != "" {
			s = b.Namespace + "/" + s
		}
		if len(r.Backends) > 1 {
			s += fmt.Sprintf(" (%.3g%%)", 100*r.share(b))
		}
		all = append(all, s)
	}
	return cmp.Or(r.Does, strings.Join(all, ", "), "nothing")
}

// first returns its first backend, or the zero value.
func (r *Route) first() Backend { return append(slices.Clip(r.Backends), Backend{})[0] }

func (r *Route) share(b Backend) float64 {
	sum := r.unassigned
	for _, other := range r.Backends {
		sum += other.Weight
	}
	return b.Weight / max(sum, 1e-9)
}

// compile gives the route a regular expression. One that Go cannot read matches nothing.
func (r *Route) compile(expr string) {
	r.pathType, r.doubt = pattern, "The path is a regular expression, whose syntax and precedence depend on the controller."
	r.pattern, _ = regexp.Compile(expr)
}

// matchesHost reports whether a host of a route or a listener, which may be empty or have a wildcard, matches another.
func matchesHost(own, host string, oneLabel bool) bool {
	prefix, suffix, wild := strings.Cut(strings.ToLower(strings.TrimSuffix(own, ".")), "*")
	if !wild {
		return own == "" || prefix == host
	}
	rest, ok := strings.CutSuffix(host, suffix)
	return ok && strings.HasPrefix(rest, prefix) && rest != "" && !(oneLabel && strings.Contains(rest, "."))
}

// hostOf returns a URL's host as routes spell it: in lower case, without a final dot.
func hostOf(u *url.URL) string { return strings.ToLower(strings.TrimSuffix(u.Hostname(), ".")) }

// hostRank is greater for a host that matches fewer others.
func hostRank(host string) int {
	if strings.Contains(host, "*") || host == "" {
		return len(host)
	}
	return 1000
}

func (r *Route) matchesPath(path string) bool {
	own := r.Path
	if r.anyCase {
		own, path = strings.ToLower(own), strings.ToLower(path)
	}
	switch r.pathType {
	case exact:
		return path == own
	case segments:
		return strings.HasPrefix(path+"/", strings.TrimRight(own, "/")+"/")
	case pattern:
		return r.pattern != nil && r.pattern.MatchString(path)
	}
	return strings.HasPrefix(path, own)
}

// matches reports whether the route is for a plain GET of a URL.
func (r *Route) matches(u *url.URL) bool {
	if r.hostPattern != nil && !r.hostPattern.MatchString(u.Host) {
		return false
	}
	has := u.Query()
	for name, want := range r.query {
		if has.Get(name) != want[0] {
			return false
		}
	}
	for name, want := range r.queryPatterns {
		if !has.Has(name) || want != nil && !want.MatchString(has.Get(name)) {
			return false
		}
	}
	return !r.headers && cmp.Or(r.scheme, u.Scheme) == u.Scheme && (r.method == "" || r.method == "GET") && matchesHost(r.Host, hostOf(u), r.oneLabel) && r.matchesPath(cmp.Or(u.Path, "/"))
}

// covers reports whether the route matches all that another of the same host does.
func (r *Route) covers(o *Route) bool {
	switch {
	case r.unranked, o.unranked, r.scheme != "" && r.scheme != o.scheme, !containsAll(o.When, r.When):
		return false
	case !containsAll(o.unmasked, r.unmasked), !r.hasListenersOf(o), !containsAll(r.hosts, o.hosts):
		return false
	case r.pathType == o.pathType && r.Path == o.Path:
		return true
	case r.pathType == text:
		return o.pathType != pattern && strings.HasPrefix(o.Path, r.Path)
	}
	return r.pathType == segments && o.pathType <= segments && r.matchesPath(o.Path)
}

func (r *Route) hasListenersOf(o *Route) bool {
	traefikDefaults := []string{"web", "websecure"}
	return r.listeners == nil || containsAll(r.listeners, either(o.listeners == nil, traefikDefaults, o.listeners))
}

func containsAll[T comparable](all, wanted []T) bool {
	return !slices.ContainsFunc(wanted, func(s T) bool { return !slices.Contains(all, s) })
}

// addCondition adds a header or a query parameter to When.
func (r *Route) addCondition(prefix, name, operator, value string) {
	r.When = append(r.When, prefix+name+operator+shown(name, value))
	r.unmasked = append(r.unmasked, prefix+name+operator+value)
}

// routes returns the routes of all kinds. Of those of one entry, the first that matches wins.
func (c *cluster) routes() []*Route {
	if c.table == nil {
		c.table = slices.Concat(c.ingressRoutes(), c.gatewayRoutes(), c.mappingRoutes(), c.openShiftRoutes())
		slices.SortStableFunc(c.table, func(a, b *Route) int {
			return cmp.Or(slices.Compare(b.rank, a.rank), older(a.created, b.created, a.Object, b.Object))
		})
	}
	return c.table
}

// Routes asks for the routes of some objects. The rows are each a *Route.
func Routes(shows func(kinds.ObjectName) bool) scan.Question {
	return ask(func(_ context.Context, c *cluster) scan.Answer {
		routes := c.judgeRoutes(shows)
		unchecked := c.doubtControllers(routes)

		return scan.Answer{Rows: feed.AsRows(routes), Note: strings.TrimSpace(c.foreignRoutes() + " " + unchecked)}
	}, ofNamespaces, ofServices, ofRoutes, ofForeignRoutes)
}

// judgeRoutes returns the routes of some objects with their verdicts, by host and path.
func (c *cluster) judgeRoutes(shows func(kinds.ObjectName) bool) []*Route {
	earlier, seen := map[site][]*Route{}, map[string]*Route{}
	for _, r := range c.routes() {
		at := site{r.entry, r.Host}
		var hiddenBy *Route
		if i := slices.IndexFunc(earlier[at], func(o *Route) bool { return o.covers(r) }); i >= 0 {
			hiddenBy = earlier[at][i]
		} else if r.refused == "" {
			earlier[at] = append(earlier[at], r)
		}
		// A route that several listeners of a gateway have is one row.
		r.Key = strings.Join([]string{called(r.Object), r.Via(), r.Host, r.Match(), r.LeadsTo()}, " ")
		if better := r.entry.protocol == "HTTPS" && hiddenBy == nil; shows(r.Object) && (seen[r.Key] == nil || better) {
			c.judge(r, hiddenBy)
			seen[r.Key] = r
		}
	}
	rows := slices.SortedFunc(maps.Values(seen), func(a, b *Route) int {
		return cmp.Or(before(a.Host != "", b.Host != ""), cmp.Compare(a.Host, b.Host), cmp.Compare(a.Path, b.Path), before(a.Cause != "hidden", b.Cause != "hidden"), cmp.Compare(a.Key, b.Key))
	})
	for i, r := range rows {
		r.Place = i
	}
	return rows
}
