package needs

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// CalledServices returns the Services that the addresses in a pod's environment may name. They need not exist.
func CalledServices(ctx context.Context, r watchers.Reader, namespace string, spec *corev1.PodSpec) []kinds.ObjectName {
	template := &Template{Meta: kinds.Meta{Namespace: namespace}, environments: environmentsOf(spec)}
	objects := Objects{}

	for _, env := range template.environments {
		for _, name := range env.configMaps() {
			lookup := r.Get(ctx, ResourceOf("ConfigMap"), namespace, name)
			if !lookup.Found() {
				continue
			}

			values, _ := lookup.Object.Object["data"].(map[string]any)
			data := map[string]string{}
			for key := range values {
				data[key] = watchers.TextAt(values, key)
			}
			objects[nameOf("ConfigMap", namespace, name)] = Object{Data: data}
		}
	}

	var services []kinds.ObjectName
	for _, a := range template.addresses(objects) {
		services = append(services, a.service)
	}

	return services
}
