package environ

import (
	"context"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// apiService is the Service in the namespace default that every container gets, even without service links.
const apiService = "kubernetes"

// linkServices sets the variables of Services, and returns their sources. The pod's namespace is last, because its
// Service wins over the API server's of the same name.
func (r *resolver) linkServices(ctx context.Context) (sources []*Source) {
	api := r.reader.Get(ctx, kinds.Services(), corev1.NamespaceDefault, apiService)
	if api.Found() {
		sources = append(sources, r.linkService(api.Object)...)
	}
	if api.Unknown() {
		isLink := func(name string) bool { return strings.HasPrefix(name, "KUBERNETES_") && isLinkName(name) }
		sources = append(sources, r.unreadServices(&Source{Kind: "Service", Name: apiService}, api.Err, isLink))
	}

	if !ptr.Deref(r.pod.Spec.EnableServiceLinks, corev1.DefaultEnableServiceLinks) {
		return sources
	}

	services, read := watchers.ListObjects(ctx, r.reader, watchers.Query{GVR: kinds.Services(), Namespace: r.pod.Namespace})
	for _, service := range services {
		if isAPIService := service.GetNamespace() == corev1.NamespaceDefault && service.GetName() == apiService; !isAPIService {
			sources = append(sources, r.linkService(service)...)
		}
	}
	if !read.Conclusive() {
		sources = append(sources, r.unreadServices(&Source{Kind: "Services"}, read.Err, isLinkName))
	}

	return sources
}

func isLinkName(name string) bool {
	return strings.HasSuffix(name, "_SERVICE_HOST") || strings.Contains(name, "_PORT")
}

func (r *resolver) unreadServices(s *Source, err error, mayDefine func(string) bool) *Source {
	s.setError("services", err)
	r.unlisted = append(r.unlisted, unlistedSource{s, func(name string) bool {
		_, isKnown := r.links[name]
		return !isKnown && mayDefine(name)
	}})

	return s
}

// linkService returns no source for a Service without a cluster IP.
func (r *resolver) linkService(o *unstructured.Unstructured) []*Source {
	var service corev1.Service
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &service)
	s := &Source{Kind: "Service", Name: o.GetName()}
	if err != nil {
		s.setError("services", err)
		return []*Source{s}
	}
	if ip := service.Spec.ClusterIP; ip == "" || ip == corev1.ClusterIPNone {
		return nil
	}

	// The kubelet has one Service for a name, so the namespace's own replaces all variables of the API server's.
	if s.Name == apiService {
		maps.DeleteFunc(r.links, func(_ string, link Variable) bool { return link.Source.Name == apiService })
	}

	s.setObject(o)
	changed := r.changedSinceStart(s, "spec", "ports")
	for name, value := range linksOf(&service) {
		r.links[name] = Variable{Name: name, Value: value, Masked: value, Source: s, Changed: changed}
	}

	return []*Source{s}
}

// linksOf returns the variables of a Service, including those that imitate Docker's links.
func linksOf(service *corev1.Service) map[string]string {
	upper := func(name string) string { return strings.ToUpper(strings.ReplaceAll(name, "-", "_")) }
	prefix, ip := upper(service.Name), service.Spec.ClusterIP
	links := map[string]string{prefix + "_SERVICE_HOST": ip}

	for i, port := range service.Spec.Ports {
		number, protocol := strconv.Itoa(int(port.Port)), "tcp"
		if port.Protocol != "" {
			protocol = strings.ToLower(string(port.Protocol))
		}
		url := protocol + "://" + net.JoinHostPort(ip, number)

		if i == 0 {
			links[prefix+"_SERVICE_PORT"], links[prefix+"_PORT"] = number, url
		}
		if port.Name != "" {
			links[prefix+"_SERVICE_PORT_"+upper(port.Name)] = number
		}

		link := fmt.Sprintf("%s_PORT_%s_%s", prefix, number, upper(protocol))
		links[link], links[link+"_PROTO"], links[link+"_PORT"], links[link+"_ADDR"] = url, protocol, number, ip
	}

	return links
}
