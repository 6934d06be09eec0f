package demo

import (
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/cluster/discover"
)

// listAPIServers gives the Service kubernetes the address of each API server among values. The sample has a pod for
// each control-plane node but only one address, so the others would look as if they did not serve.
func listAPIServers(values map[string][]byte) (err error) {
	const (
		sliceKey  = discover.DefaultPrefix + "/endpointslices/default/kubernetes"
		podPrefix = discover.DefaultPrefix + "/pods/kube-system/kube-apiserver-"
	)

	slice := findObject[*discoveryv1.EndpointSlice](values, sliceKey)
	if slice == nil {
		return errors.New("the sample lacks EndpointSlice default/kubernetes")
	}

	slice.Endpoints = nil
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if strings.HasPrefix(key, podPrefix) {
			address := findObject[*corev1.Pod](values, key).Status.PodIP
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{Addresses: []string{address}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)}})
		}
	}

	values[sliceKey], err = runtime.Encode(storage, slice)
	return err
}
