package needs

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/watchers/kinds"
)

const longestAddress = 512

// address is a host that may be a Service. It has nothing else of the value, which may contain credentials.
type address struct {
	host, port string
	scheme     string
	service    kinds.ObjectName
	qualified  bool // by ".svc", so that it can only be a Service

	source    string // "environment variable DB_HOST (ConfigMap settings)"
	configMap string // that the value comes from, if any
	dialled   bool   // its scheme, its port or its variable's name says that it is connected to
	paired    bool   // the port is that of another variable
	inDoubt   bool   // the container may see another value
}

var (
	hostAndPort = regexp.MustCompile(`^([a-z][a-z0-9.-]*|\d+\.\d+\.\d+\.\d+)(?::(\d{1,5}))?(?:/.*)?$`)

	// Other schemes, such as s3 and unix, are not followed by a host.
	networkSchemes = sets.New("http", "https", "ws", "wss", "grpc", "grpcs", "tcp", "udp", "postgres", "postgresql", "mysql", "mariadb",
		"sqlserver", "mongodb", "redis", "rediss", "amqp", "amqps", "nats", "mqtt", "ldap", "ldaps", "smtp")

	usualPorts = map[string]string{"http": "80", "https": "443"}

	// Words in the names of variables.
	hostWords     = sets.New("HOST", "ADDR", "ADDRESS", "PGHOST")
	endpointWords = hostWords.Union(sets.New("HOSTS", "URL", "URLS", "URI", "ENDPOINT", "ENDPOINTS", "SERVER", "SERVERS", "BROKER", "BROKERS"))
	notDialled    = sets.New("NO", "NOPROXY", "IMAGE", "LISTEN", "BIND", "ADVERTISE", "ADVERTISED", "ALLOWED", "ORIGINS", "VIRTUAL", "ISSUER",
		"AUDIENCE", "DOMAIN", "SUFFIX", "SAN", "SANS", "CN", "SNI", "CERT", "SERVERNAME",
		"COMMONNAME", "MAIL", "EMAIL", "PASS", "PASSWORD", "SECRET", "TOKEN", "KEY")

	// Such an address is handed to browsers or to other programs.
	forOthers = sets.New("REDIRECT", "CALLBACK", "PUBLIC", "EXTERNAL", "CORS", "ORIGIN")

	certificateWords = sets.New("TLS", "SSL", "COMMON")

	notServices   = sets.New("localhost", "true", "false", "none", "null", "auto")
	notNamespaces = sets.New("com", "org", "net", "io", "local", "internal", "svc", "sock")
)

// parseAddresses reads a URL, a host with or without a port, or a list of them.
func parseAddresses(variable, value string) (all []address) {
	words := strings.FieldsFunc(strings.ToUpper(variable), func(r rune) bool { return r == '_' || r == '-' || r == '.' })
	if len(words) == 0 || len(value) > longestAddress || notDialled.HasAny(words...) {
		return nil
	}

	lastWord := words[len(words)-1]
	if lastWord == "NAME" && slices.ContainsFunc(words, certificateWords.Has) {
		return nil
	}

	if lower := strings.ToLower(value); strings.Contains(lower, ".svc") { // a bare word in capitals is a placeholder
		value = lower
	}
	scheme, hosts := cutToHosts(strings.Replace(value, "dns:///", "grpc://", 1))

	for item := range strings.SplitSeq(hosts, ",") {
		match := hostAndPort.FindStringSubmatch(strings.TrimPrefix(strings.TrimSpace(item), scheme+"://"))
		if match == nil {
			break // options follow, which may be secret
		}

		a, ok := parseHost(match[1])
		a.port, a.scheme = match[2], scheme

		isDialled := networkSchemes.Has(scheme) || scheme == "" && (hostWords.Has(lastWord) || a.port != "" && endpointWords.Has(lastWord))
		a.dialled = (isDialled || a.port != "") && !forOthers.HasAny(words...)

		if ok && (a.qualified || isDialled) {
			all = append(all, a)
		}

		if strings.Contains(strings.TrimSuffix(match[0], "/"), "/") {
			break // a comma in a path separates no hosts
		}
	}

	return all
}

// cutToHosts removes the scheme, the credentials and the query. It returns nothing if these cannot be told apart.
func cutToHosts(value string) (scheme, hosts string) {
	scheme, hosts, isURL := strings.Cut(strings.TrimPrefix(value, "jdbc:"), "://")
	if !isURL {
		scheme, hosts = "", value
	}

	if at := strings.LastIndexByte(hosts, '@'); at >= 0 {
		if !isURL || strings.ContainsAny(hosts[:at], "/?#;=") {
			return "", ""
		}
		hosts = hosts[at+1:]
	}

	if end := strings.IndexAny(hosts, "?#;"); end >= 0 {
		hosts = hosts[:end]
	}

	return scheme, hosts
}

func parseHost(host string) (a address, ok bool) {
	if ip, err := netip.ParseAddr(host); err == nil { // only the Services tell whose it is
		return address{host: host, service: nameOf("Service", "", "")}, ip.IsGlobalUnicast()
	}

	name, qualified := strings.CutSuffix(strings.TrimSuffix(strings.TrimSuffix(host, "."), ".cluster.local"), ".svc")
	if !qualified {
		name = host
	}

	a = address{host: host, qualified: qualified}
	labels := strings.Split(name, ".")
	if qualified && len(labels) == 3 || !qualified && isStatefulPod(labels) { // a pod of a headless Service
		labels = labels[1:]
	}

	switch {
	case slices.Contains(labels, "") || notServices.Has(labels[0]):
		return a, false
	case len(labels) == 1 && !qualified:
		a.service = nameOf("Service", "", labels[0])
	case len(labels) == 2 && (qualified || !notNamespaces.Has(labels[1])):
		a.service = nameOf("Service", labels[1], labels[0])
	default:
		return a, false
	}

	return a, true
}

var ordinal = regexp.MustCompile(`-\d+$`)

// isStatefulPod tells db-0.db from a Service in another namespace: a headless Service is named after its StatefulSet.
func isStatefulPod(labels []string) bool {
	set := ordinal.ReplaceAllString(labels[0], "")
	return len(labels) > 1 && set != labels[0] && strings.HasPrefix(labels[1], set)
}

// locate completes an address with what its container adds.
func (a address) locate(namespace, variable string, settings map[string]setting) address {
	a.service.Namespace = cmp.Or(a.service.Namespace, namespace)
	a.inDoubt = settings[variable].shadowed

	feature, _, _ := strings.Cut(variable, "_")
	a.dialled = a.dialled && !slices.Contains([]string{"false", "0", "no"}, strings.ToLower(settings[feature+"_ENABLED"].value))

	a.source = "environment variable " + variable
	a.configMap = settings[variable].configMap
	if a.configMap != "" {
		a.source += " (ConfigMap " + a.configMap + ")"
	}

	if prefix, isHost := strings.CutSuffix(variable, "HOST"); isHost && a.port == "" {
		port := settings[prefix+"PORT"].value
		if _, err := strconv.ParseUint(port, 10, 16); err == nil {
			a.port = port
			a.paired = true
			a.source += " with " + prefix + "PORT"
		}
	}

	return a
}

// check compares an address with its Service, which is nil if it does not exist. A short name without a Service is
// no firm evidence, because the node's search domains may resolve it.
func (a address) check(service *kinds.ServiceRow) (problem *Problem, firm bool) {
	text := fmt.Sprintf("%s points to %s, but Service %s/%s", a.source, strings.TrimSuffix(a.host+":"+a.port, ":"), a.service.Namespace, a.service.Name)
	if service == nil {
		return &Problem{Object: a.service, Source: a.source, ConfigMap: a.configMap, Absent: true, Short: "no Service " + a.service.Name,
			Text: text + " does not exist"}, a.qualified && !a.inDoubt
	}

	reachesAnyPort := service.ClusterIP == corev1.ClusterIPNone || service.Type == string(corev1.ServiceTypeExternalName)
	if a.port == "" || reachesAnyPort || service.HasPort(a.port) {
		return nil, false
	}

	return &Problem{Object: a.service, Source: a.source, ConfigMap: a.configMap, Short: "Service " + a.service.Name + " has no port " + a.port,
		Text: text + " only exposes " + service.Ports}, !a.paired && !a.inDoubt
}
