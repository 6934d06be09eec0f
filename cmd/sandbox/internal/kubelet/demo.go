package kubelet

import (
	"fmt"
	"net/http"
)

// handleDemo answers the same for all nodes, because a request does not tell which one is meant.
func handleDemo(mux *http.ServeMux) {
	mux.HandleFunc("GET /configz", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"kubeletconfig":{"authentication":{"anonymous":{"enabled":false}},"authorization":{"mode":"Webhook"},"maxPods":110,"rotateCertificates":true,
			"clusterDomain":"cluster.local","clusterDNS":["10.96.0.10"],"cgroupDriver":"systemd","cpuManagerPolicy":"static","reservedSystemCPUs":"0",
			"topologyManagerPolicy":"none","evictionHard":{"memory.available":"100Mi","nodefs.available":"10%"}}}`)
	})
	mux.HandleFunc("GET /stats/summary", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"pods":[{"volume":[`)
		for i, used := range []int{41, 43, 93} {
			fmt.Fprintf(w, `{"usedBytes":%d,"availableBytes":%d,"pvcRef":{"namespace":"data","name":"pgdata-postgres-%d"}},`, used<<29, (100-used)<<29, i)
		}
		fmt.Fprint(w, `{}]}]}`)
	})
}
