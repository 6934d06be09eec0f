package controlplane

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"fathom/cluster/discover"
	"fathom/internal/mask"
	"fathom/watchers/kinds"
)

// sharedFlag must be equal in all replicas of a component.
type sharedFlag struct {
	name      string
	byDefault string
	isFile    bool // its path may differ, so it only has to be set in all or none
}

var sharedFlags = map[string][]sharedFlag{
	APIServer: {
		{name: "encryption-provider-config", isFile: true},
		{name: "service-account-issuer"},
		{name: "api-audiences"},
		{name: "authorization-mode"},
		{name: "authorization-config", isFile: true},
		{name: "authentication-config", isFile: true},
		{name: "authentication-token-webhook-config-file", isFile: true},
		{name: "anonymous-auth", byDefault: "true"},
		{name: "oidc-issuer-url"},
		{name: "oidc-client-id"},
		{name: "etcd-prefix", byDefault: "/registry"},
		{name: "service-cluster-ip-range"},
		{name: "service-node-port-range", byDefault: "30000-32767"},
		{name: "enable-admission-plugins"},
		{name: "disable-admission-plugins"},
		{name: "admission-control-config-file", isFile: true},
		{name: "audit-policy-file", isFile: true},
		{name: "runtime-config"},
		{name: "feature-gates"},
	},
	ControllerManager: {
		{name: "leader-elect", byDefault: "true"},
		{name: "cluster-cidr"},
		{name: "service-cluster-ip-range"},
		{name: "allocate-node-cidrs", byDefault: "false"},
		{name: "controllers", byDefault: "*"},
		{name: "feature-gates"},
	},
	Scheduler: {
		{name: "leader-elect", byDefault: "true"},
		{name: "config", isFile: true},
		{name: "feature-gates"},
	},
	Etcd: {
		{name: "heartbeat-interval", byDefault: "100"},
		{name: "election-timeout", byDefault: "1000"},
	},
}

// Flags has the masked values of the flags that replicas must share, by name. One that is not set is "", or has its default.
type Flags map[string]string

// FlagsOf returns nil if a pod's command does not show its settings.
func FlagsOf(pod *corev1.Pod) Flags {
	component := strings.TrimSuffix(pod.Name, "-"+pod.Spec.NodeName)
	container := kinds.ContainerNamed(&pod.Spec, component)
	if container == nil {
		return nil
	}

	given := discover.FlagValues(*container)
	setsEtcd := func(v corev1.EnvVar) bool {
		return v.Name == "ETCD_HEARTBEAT_INTERVAL" || v.Name == "ETCD_ELECTION_TIMEOUT"
	}
	if len(given) == 0 || given["config-file"] != nil || slices.ContainsFunc(container.Env, setsEtcd) {
		return nil
	}

	flags := Flags{}
	for _, flag := range sharedFlags[component] {
		value := cmp.Or(normalForm(given[flag.name]), flag.byDefault)
		if flag.isFile && value != "" {
			value = "set"
		}
		flags[flag.name] = mask.Line(value)
	}

	return flags
}

// normalForm sorts the comma-separated items of all uses of a flag. One that is given without a value is true.
func normalForm(values []string) string {
	var items []string
	for _, value := range values {
		items = append(items, strings.Split(cmp.Or(value, "true"), ",")...)
	}

	slices.Sort(items)
	return strings.Join(slices.Compact(items), ",")
}

// SharedFlags returns the names of the flags that must be equal in all replicas, in the order of the harm that a difference does.
func SharedFlags(component string) (names []string) {
	for _, flag := range sharedFlags[component] {
		names = append(names, flag.name)
	}

	return names
}
