package realistic

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

func (w *workload) addNetwork() {
	w.addService()
	if w.index%w.shape.PolicyEvery == 0 {
		w.addPolicy()
	}
	if w.index%3 == 0 {
		w.addIngress()
	}
}

func (w *workload) addService() {
	ip := fmt.Sprintf("10.100.%d.%d", w.index/250, w.index%250+1)

	// It is new, because the API server deletes an old one that it sees before its Service.
	w.add(&networkingv1.IPAddress{
		Name: ip, Labels: labels.Set{networkingv1.LabelIPAddressFamily: "IPv4", networkingv1.LabelManagedBy: "ipallocator.k8s.io"},
		Spec: networkingv1.IPAddressSpec{ParentRef: &networkingv1.ParentReference{Resource: "services", Namespace: w.namespace, Name: w.name}},
	}, "kube-apiserver", 0)

	service := &corev1.Service{Spec: corev1.ServiceSpec{
		Type: corev1.ServiceTypeClusterIP, ClusterIP: ip, ClusterIPs: []string{ip}, Selector: w.selector().MatchLabels,
		IPFamilies: []corev1.IPFamily{corev1.IPv4Protocol}, IPFamilyPolicy: new(corev1.IPFamilyPolicySingleStack),
		Ports: []corev1.ServicePort{{Name: "http", Port: 80, TargetPort: intstr.FromInt32(appPort), Protocol: corev1.ProtocolTCP}},
	}}
	w.apply(service)

	slice := &discoveryv1.EndpointSlice{
		Namespace: w.namespace, Name: w.name + "-" + digest(w.name)[:5], OwnerReferences: controlledBy(service),
		Labels:      labels.Merge(w.labels, labels.Set{discoveryv1.LabelServiceName: w.name, discoveryv1.LabelManagedBy: "endpointslice-controller.k8s.io"}),
		AddressType: discoveryv1.AddressTypeIPv4,
		Ports:       []discoveryv1.EndpointPort{{Name: new("http"), Port: new(int32(appPort)), Protocol: new(corev1.ProtocolTCP)}},
	}
	isReady := w.fault == healthy
	for _, pod := range w.replicas {
		if pod.Status.PodIP != "" {
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{
				Addresses: []string{pod.Status.PodIP}, NodeName: &pod.Spec.NodeName, TargetRef: new(referenceTo(pod)),
				Conditions: discoveryv1.EndpointConditions{Ready: &isReady, Serving: &isReady, Terminating: new(false)},
			})
		}
	}
	w.add(slice, byController, 30*day)
}

func (w *workload) addPolicy() {
	inNamespace := func(name string) networkingv1.NetworkPolicyPeer {
		return networkingv1.NetworkPolicyPeer{NamespaceSelector: &metav1.LabelSelector{MatchLabels: labels.Set{corev1.LabelMetadataName: name}}}
	}
	port := func(protocol corev1.Protocol, number int32) networkingv1.NetworkPolicyPort {
		return networkingv1.NetworkPolicyPort{Protocol: &protocol, Port: new(intstr.FromInt32(number))}
	}
	team := networkingv1.NetworkPolicyPeer{PodSelector: &metav1.LabelSelector{MatchLabels: labels.Set{"team": w.namespace}}}
	caller := inNamespace(w.namespaceOf(w.caller()))
	system := inNamespace(metav1.NamespaceSystem)

	w.apply(&networkingv1.NetworkPolicy{Spec: networkingv1.NetworkPolicySpec{
		PodSelector: *w.selector(), PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress, networkingv1.PolicyTypeEgress},
		Ingress: []networkingv1.NetworkPolicyIngressRule{
			{From: []networkingv1.NetworkPolicyPeer{team, caller, system}, Ports: []networkingv1.NetworkPolicyPort{port(corev1.ProtocolTCP, appPort)}},
		},
		Egress: []networkingv1.NetworkPolicyEgressRule{
			{To: []networkingv1.NetworkPolicyPeer{team, inNamespace(w.namespaceOf(w.upstream()))}},
			{To: []networkingv1.NetworkPolicyPeer{system}, Ports: []networkingv1.NetworkPolicyPort{port(corev1.ProtocolUDP, 53), port(corev1.ProtocolTCP, 53)}},
		},
	}})
}

func (w *workload) addIngress() {
	host := w.name + ".example.test"
	secret := &corev1.Secret{Namespace: w.namespace, Name: w.name + "-tls", Type: corev1.SecretTypeTLS,
		Data: map[string][]byte{corev1.TLSCertKey: w.certificate, corev1.TLSPrivateKeyKey: w.privateKey}}
	w.add(secret, byOperator, day)

	var paths []networkingv1.HTTPIngressPath
	for _, path := range []string{"/", "/api", "/assets"} {
		paths = append(paths, networkingv1.HTTPIngressPath{Path: path, PathType: new(networkingv1.PathTypePrefix), Backend: networkingv1.IngressBackend{
			Service: &networkingv1.IngressServiceBackend{Name: w.name, Port: networkingv1.ServiceBackendPort{Number: 80}},
		}})
	}

	w.apply(&networkingv1.Ingress{
		Spec: networkingv1.IngressSpec{
			IngressClassName: new(className), TLS: []networkingv1.IngressTLS{{Hosts: []string{host}, SecretName: secret.Name}},
			Rules: []networkingv1.IngressRule{{Host: host, HTTP: &networkingv1.HTTPIngressRuleValue{Paths: paths}}},
		},
		Status: networkingv1.IngressStatus{LoadBalancer: networkingv1.IngressLoadBalancerStatus{Ingress: []networkingv1.IngressLoadBalancerIngress{{IP: "192.0.2.1"}}}},
	})
}
