package needs

import (
	"cmp"
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Call is an address in a container's environment or arguments that may be a Service.
type Call struct {
	Service    kinds.ObjectName // without a name if the host is an IP address that is not known
	Host, Port string           // the port may be empty
	Scheme     string           // of a URL
	Source     string           // "environment variable DB_HOST"
	ConfigMap  string           // that the address comes from, if any
}

// String returns a clause.
func (c Call) String() string {
	return c.Source + " points to " + strings.TrimSuffix(c.Host+":"+c.Port, ":")
}

func (a address) call() Call {
	return Call{Service: a.service, Host: a.host, Port: cmp.Or(a.port, usualPorts[a.scheme]), Scheme: a.scheme, Source: a.source, ConfigMap: a.configMap}
}

// Calls returns the addresses of a pod. Their Services need not exist.
func Calls(ctx context.Context, r watchers.Reader, namespace string, spec *corev1.PodSpec) (calls []Call) {
	template := &Template{Meta: kinds.Meta{Namespace: namespace}, environments: environmentsOf(spec)}
	objects := Objects{}

	for _, env := range template.environments {
		for _, name := range env.configMaps() {
			if data := ReadConfigMap(ctx, r, namespace, name); data != nil {
				objects[nameOf("ConfigMap", namespace, name)] = Object{Data: data}
			}
		}
	}

	for _, a := range template.addresses(objects) {
		calls = append(calls, a.call())
	}

	return calls
}

// ReadConfigMap returns the text values of a ConfigMap, or nil if it was not found.
func ReadConfigMap(ctx context.Context, r watchers.Reader, namespace, name string) map[string]string {
	lookup := r.Get(ctx, ResourceOf("ConfigMap"), namespace, name)
	if !lookup.Found() {
		return nil
	}

	values, _ := lookup.Object.Object["data"].(map[string]any)
	data := map[string]string{}
	for key := range values {
		data[key] = watchers.TextAt(values, key)
	}

	return data
}

// Caller is what decides, besides the destination, whether the pods of a template can connect.
type Caller struct {
	namespace   string
	labels      map[string]string
	hostNetwork bool
	dnsPolicy   corev1.DNSPolicy
	dnsConfig   *corev1.PodDNSConfig
}

// callerOf returns nil for a CronJob, which mostly has no running pod.
func callerOf(workload watchers.Object) *Caller {
	var template *corev1.PodTemplateSpec

	switch o := workload.(type) {
	case *appsv1.Deployment:
		template = &o.Spec.Template
	case *appsv1.StatefulSet:
		template = &o.Spec.Template
	case *appsv1.DaemonSet:
		template = &o.Spec.Template
	}
	if template == nil || len(template.Labels) == 0 {
		return nil
	}

	spec := &template.Spec
	return &Caller{workload.GetNamespace(), template.Labels, spec.HostNetwork, spec.DNSPolicy, spec.DNSConfig}
}

// Selector selects its pods.
func (c *Caller) Selector() string { return labels.FormatLabels(c.labels) }

// Pod returns a pod with nothing but these settings.
func (c *Caller) Pod() *corev1.Pod {
	pod := &corev1.Pod{Spec: corev1.PodSpec{HostNetwork: c.hostNetwork, DNSPolicy: c.dnsPolicy, DNSConfig: c.dnsConfig}}
	pod.Namespace, pod.Labels = c.namespace, c.labels

	return pod
}

// CallersOf returns the namespace of each template that has an address in some other namespaces. It reads only ConfigMaps.
func CallersOf(ctx context.Context, r watchers.Reader, templates Templates, called []string) (namespaces []string) {
	v, wanted := &inventory{reader: r, objects: Objects{}, gaps: map[kinds.ObjectName]coverage.Gap{}}, names{}
	for _, t := range templates {
		for _, env := range t.environments {
			for _, name := range env.configMaps() {
				wanted.Insert(nameOf("ConfigMap", t.Namespace, name))
			}
		}
	}
	v.readConfigMaps(ctx, wanted)

	for _, t := range templates {
		if slices.ContainsFunc(t.addresses(v.objects), func(a address) bool { return slices.Contains(called, a.service.Namespace) }) {
			namespaces = append(namespaces, t.Namespace)
		}
	}

	return namespaces
}
