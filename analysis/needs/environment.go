package needs

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// environment is that of a container, as far as it may have addresses.
type environment struct {
	from      []corev1.EnvFromSource
	variables []corev1.EnvVar
	arguments []address
}

func usesClusterDNS(spec *corev1.PodSpec) bool {
	clusterFirst := spec.DNSPolicy == "" || spec.DNSPolicy == corev1.DNSClusterFirst
	return clusterFirst && !spec.HostNetwork || spec.DNSPolicy == corev1.DNSClusterFirstWithHostNet
}

// BearsOnAddresses reports whether the value of an environment variable has an address, or may qualify that of another.
func BearsOnAddresses(name, value string) bool {
	qualifies := strings.HasSuffix(name, "PORT") || strings.HasSuffix(name, "_ENABLED")
	return qualifies || parseAddresses(name, value) != nil
}

func environmentsOf(spec *corev1.PodSpec) (all []environment) {
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		env := environment{from: c.EnvFrom, arguments: argumentAddresses(&c)}

		for _, v := range c.Env {
			overrides := len(c.EnvFrom) > 0 || slices.ContainsFunc(env.variables, func(w corev1.EnvVar) bool { return w.Name == v.Name })
			if overrides || configMapKey(v) != nil || BearsOnAddresses(v.Name, v.Value) {
				env.variables = append(env.variables, v)
			}
		}

		all = append(all, env)
	}

	return all
}

func (e environment) configMaps() (names []string) {
	for _, from := range e.from {
		if from.ConfigMapRef != nil {
			names = append(names, from.ConfigMapRef.Name)
		}
	}

	for _, v := range e.variables {
		if from := configMapKey(v); from != nil {
			names = append(names, from.Name)
		}
	}

	return names
}

// setting is the value of an environment variable.
type setting struct {
	value     string
	configMap string
	shadowed  bool // a later source, whose keys are not known, may override it
}

// resolve applies the kubelet's order: later sources win, and env wins over envFrom.
func (e environment) resolve(namespace string, objects Objects) map[string]setting {
	settings := map[string]setting{}

	for _, from := range e.from {
		var source Object
		if from.ConfigMapRef != nil {
			source = objects[nameOf("ConfigMap", namespace, from.ConfigMapRef.Name)]
		}

		for key, value := range source.Data {
			settings[from.Prefix+key] = setting{value: value, configMap: from.ConfigMapRef.Name}
		}

		if source.Data == nil && !source.Absent {
			for name, s := range settings {
				s.shadowed = true
				settings[name] = s
			}
		}
	}

	for _, v := range e.variables {
		settings[v.Name] = setting{value: v.Value}
		if from := configMapKey(v); from != nil {
			settings[v.Name] = setting{value: objects[nameOf("ConfigMap", namespace, from.Name)].Data[from.Key], configMap: from.Name}
		}
	}

	return settings
}

func (t *Template) addresses(objects Objects) (all []address) {
	for _, env := range t.environments {
		settings := env.resolve(t.Namespace, objects)

		for _, name := range slices.Sorted(maps.Keys(settings)) {
			for _, a := range parseAddresses(name, settings[name].value) {
				all = append(all, a.locate(t.Namespace, name, settings))
			}
		}

		for _, a := range env.arguments {
			a.service.Namespace = cmp.Or(a.service.Namespace, t.Namespace)
			all = append(all, a)
		}
	}

	return slices.DeleteFunc(all, func(a address) bool { return slices.Contains(t.ownHosts, a.host) })
}
