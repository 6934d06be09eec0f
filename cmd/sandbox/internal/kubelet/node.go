package kubelet

import (
	"cmp"
	"errors"
	"net"
	"net/http"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
	stats "k8s.io/kubelet/pkg/apis/stats/v1alpha1"
	defaults "k8s.io/kubernetes/pkg/kubelet/apis/config/v1beta1"
	"sigs.k8s.io/yaml"

	"fathom/cmd/sandbox/internal/fleet"
)

// What a kubelet says about its own node. Only a request through the tunnel tells which that is.

// UsedAnnotation says how many percent of the volume of a claim are used.
const UsedAnnotation = "sandbox.example.io/used-percent"

// oddNode has a kubelet that somebody has set up by hand.
const oddNode = "worker-b2"

func (s *Server) nodeOf(r *http.Request) (*corev1.Node, error) {
	asked := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr).IP.String()
	nodes, err := s.Client.CoreV1().Nodes().List(r.Context(), metav1.ListOptions{ResourceVersion: "0"})
	if err != nil {
		return nil, err
	}
	for i, n := range nodes.Items {
		if slices.Contains(n.Status.Addresses, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: asked}) && n.Labels[fleet.SimulatedLabel] != "" { // without it, the node is lost
			return &nodes.Items[i], nil
		}
	}
	return nil, errors.New("no kubelet runs at " + asked)
}

// configz answers with kubeadm's ConfigMap and the defaults of a real kubelet.
func (s *Server) configz(w http.ResponseWriter, r *http.Request) {
	node, err := s.nodeOf(r)
	intended, failed := s.Client.CoreV1().ConfigMaps(metav1.NamespaceSystem).Get(r.Context(), "kubelet-config", metav1.GetOptions{})
	config := &kubeletconfig.KubeletConfiguration{}
	if err = cmp.Or(err, failed); err == nil {
		err = yaml.UnmarshalStrict([]byte(intended.Data["kubelet"]), config)
	}
	if err != nil {
		answer(w, nil, err)
		return
	}
	if config.ProviderID = node.Spec.ProviderID; node.Name == oddNode {
		config.ReadOnlyPort, config.CPUManagerPolicy = 10255, "none"
	}
	defaults.SetDefaults_KubeletConfiguration(config)
	answer(w, map[string]*kubeletconfig.KubeletConfiguration{"kubeletconfig": config}, nil)
}

// summary has only the volumes that pods claim.
func (s *Server) summary(w http.ResponseWriter, r *http.Request) {
	node, err := s.nodeOf(r)
	if err != nil {
		answer(w, nil, err)
		return
	}
	pods, err := s.Client.CoreV1().Pods("").List(r.Context(), metav1.ListOptions{ResourceVersion: "0", FieldSelector: "status.phase=Running,spec.nodeName=" + node.Name})
	if err != nil {
		answer(w, nil, err)
		return
	}
	out := stats.Summary{Node: stats.NodeStats{NodeName: node.Name}}
	for _, p := range pods.Items {
		of := stats.PodStats{PodRef: stats.PodReference{Namespace: p.Namespace, Name: p.Name, UID: string(p.UID)}}
		for _, v := range p.Spec.Volumes {
			if v.PersistentVolumeClaim == nil {
				continue
			}
			claim, err := s.Client.CoreV1().PersistentVolumeClaims(p.Namespace).Get(r.Context(), v.PersistentVolumeClaim.ClaimName, metav1.GetOptions{ResourceVersion: "0"})
			if err != nil {
				continue
			}
			percent, _ := strconv.ParseUint(cmp.Or(claim.Annotations[UsedAnnotation], "40"), 10, 64)
			size := uint64(claim.Status.Capacity.Storage().Value())
			used := size / 100 * min(percent, 100)
			of.VolumeStats = append(of.VolumeStats, stats.VolumeStats{Name: v.Name, PVCRef: &stats.PVCReference{Namespace: p.Namespace, Name: claim.Name},
				FsStats: stats.FsStats{CapacityBytes: &size, UsedBytes: &used, AvailableBytes: new(size - used)}})
		}
		out.Pods = append(out.Pods, of)
	}
	answer(w, out, nil)
}
