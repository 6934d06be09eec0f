package kubelet

import (
	"compress/gzip"
	"encoding/json"
	"hash/fnv"
	"math"
	"net/http"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	metrics "k8s.io/metrics/pkg/apis/metrics/v1beta1"
)

// The metrics API, as the metrics-server of a real cluster offers it: the API
// server passes requests for metrics.k8s.io on to this server, after it has
// checked the user's rights. Nothing is measured. What a container uses is
// computed from its name, its requests and the time.

// MetricsPath is where the API begins.
const MetricsPath = "/apis/metrics.k8s.io/v1beta1"

// window is how long a measurement takes.
const window = 15 * time.Second

func (s *Server) handleMetrics(mux *http.ServeMux) {
	mux.HandleFunc("GET "+MetricsPath, func(w http.ResponseWriter, _ *http.Request) {
		verbs := metav1.Verbs{"get", "list"}
		answer(w, metav1.APIResourceList{
			TypeMeta: metav1.TypeMeta{Kind: "APIResourceList", APIVersion: "v1"}, GroupVersion: metrics.SchemeGroupVersion.String(),
			APIResources: []metav1.APIResource{{Name: "nodes", Kind: "NodeMetrics", Verbs: verbs}, {Name: "pods", Kind: "PodMetrics", Namespaced: true, Verbs: verbs}},
		}, nil)
	})
	mux.HandleFunc("GET "+MetricsPath+"/pods", s.podMetrics)
	mux.HandleFunc("GET "+MetricsPath+"/namespaces/{ns}/pods", s.podMetrics)
	mux.HandleFunc("GET "+MetricsPath+"/namespaces/{ns}/pods/{pod}", func(w http.ResponseWriter, r *http.Request) {
		pod, err := s.Client.CoreV1().Pods(r.PathValue("ns")).Get(r.Context(), r.PathValue("pod"), metav1.GetOptions{ResourceVersion: "0"})
		if err != nil {
			answer(w, nil, err)
			return
		}
		m, ok := measurePod(pod, time.Now())
		if !ok {
			err = apierrors.NewNotFound(metrics.Resource("pods"), pod.Namespace+"/"+pod.Name)
		}
		answer(w, m, err)
	})
	mux.HandleFunc("GET "+MetricsPath+"/nodes", s.nodeMetrics)
}

func (s *Server) podMetrics(w http.ResponseWriter, r *http.Request) {
	pods, err := s.Client.CoreV1().Pods(r.PathValue("ns")).List(r.Context(), metav1.ListOptions{ResourceVersion: "0", LabelSelector: r.URL.Query().Get("labelSelector")})
	if err != nil {
		answer(w, nil, err)
		return
	}
	out := metrics.PodMetricsList{TypeMeta: typeMeta("PodMetricsList"), Items: []metrics.PodMetrics{}}
	now := time.Now()
	for i := range pods.Items {
		if m, ok := measurePod(&pods.Items[i], now); ok {
			out.Items = append(out.Items, m)
		}
	}

	// metrics-server is a generic API server, which compresses a response of over 128 KB. That is about 200 pods.
	if len(out.Items) < 200 || !strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		answer(w, out, nil)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Encoding", "gzip")
	compressed, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	defer compressed.Close()
	_ = json.NewEncoder(compressed).Encode(out)
}

// nodeMetrics adds what the system itself takes to the usage of a node's pods.
func (s *Server) nodeMetrics(w http.ResponseWriter, r *http.Request) {
	nodes, err := s.Client.CoreV1().Nodes().List(r.Context(), metav1.ListOptions{ResourceVersion: "0"})
	if err != nil {
		answer(w, nil, err)
		return
	}
	pods, err := s.Client.CoreV1().Pods("").List(r.Context(), metav1.ListOptions{ResourceVersion: "0",
		FieldSelector: fields.OneTermEqualSelector("status.phase", string(corev1.PodRunning)).String()})
	if err != nil {
		answer(w, nil, err)
		return
	}
	now := time.Now()
	cpu, memory := map[string]int64{}, map[string]int64{}
	for i := range pods.Items {
		p := &pods.Items[i]
		m, _ := measurePod(p, now)
		for _, c := range m.Containers {
			cpu[p.Spec.NodeName] += c.Usage.Cpu().ScaledValue(resource.Nano)
			memory[p.Spec.NodeName] += c.Usage.Memory().Value()
		}
	}
	out := metrics.NodeMetricsList{TypeMeta: typeMeta("NodeMetricsList"), Items: []metrics.NodeMetrics{}}
	for _, n := range nodes.Items {
		level := wave(n.Name, now)
		out.Items = append(out.Items, metrics.NodeMetrics{
			ObjectMeta: metav1.ObjectMeta{Name: n.Name}, Timestamp: metav1.NewTime(now), Window: metav1.Duration{Duration: window},
			Usage: usage(float64(cpu[n.Name])+1e9*(0.1+0.3*level), float64(memory[n.Name])+(700+400*level)*(1<<20)),
		})
	}
	answer(w, out, nil)
}

func typeMeta(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{Kind: kind, APIVersion: metrics.SchemeGroupVersion.String()}
}

// measurePod is what the running containers of a pod use. A pod without any
// has no metrics.
func measurePod(p *corev1.Pod, now time.Time) (m metrics.PodMetrics, ok bool) {
	m = metrics.PodMetrics{TypeMeta: typeMeta("PodMetrics"), Timestamp: metav1.NewTime(now), Window: metav1.Duration{Duration: window},
		ObjectMeta: metav1.ObjectMeta{Name: p.Name, Namespace: p.Namespace, Labels: p.Labels, CreationTimestamp: metav1.NewTime(now)}}
	running := map[string]bool{}
	for _, list := range [][]corev1.ContainerStatus{p.Status.ContainerStatuses, p.Status.InitContainerStatuses} {
		for i := range list {
			running[list[i].Name] = list[i].State.Running != nil
		}
	}
	for _, list := range [][]corev1.Container{p.Spec.Containers, p.Spec.InitContainers} {
		for i := range list {
			if c := &list[i]; running[c.Name] {
				m.Containers = append(m.Containers, metrics.ContainerMetrics{Name: c.Name, Usage: measure(p, c, now)})
			}
		}
	}
	return m, len(m.Containers) > 0
}

// measure is what a container uses: around half of the CPU that it requests,
// most of the memory, and never more than its limits.
func measure(p *corev1.Pod, c *corev1.Container, now time.Time) corev1.ResourceList {
	id := p.Name + "/" + c.Name
	level := wave(id, now)
	cpu, memory := 20e6, 40.0*(1<<20) // of a container that requests nothing
	if q := c.Resources.Requests.Cpu(); !q.IsZero() {
		cpu = float64(q.ScaledValue(resource.Nano))
	}
	if q := c.Resources.Requests.Memory(); !q.IsZero() {
		memory = float64(q.Value())
	}
	cpu *= 0.2 + 0.3*constant(id) + 0.4*level
	memory *= 0.55 + 0.55*constant(id+"/memory") + 0.03*level
	if q := c.Resources.Limits.Cpu(); !q.IsZero() {
		cpu = min(cpu, float64(q.ScaledValue(resource.Nano)))
	}
	if q := c.Resources.Limits.Memory(); !q.IsZero() {
		memory = min(memory, 0.97*float64(q.Value()))
	}
	return usage(cpu, memory)
}

func usage(nanoCPU, memory float64) corev1.ResourceList {
	return corev1.ResourceList{
		corev1.ResourceCPU:    *resource.NewScaledQuantity(int64(nanoCPU), resource.Nano),
		corev1.ResourceMemory: *resource.NewQuantity(int64(memory)&^4095, resource.BinarySI),
	}
}

// constant is a number between 0 and 1 that belongs to a name.
func constant(name string) float64 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	return float64(h.Sum32()%1000) / 1000
}

// wave goes up and down between 0 and 1, in some minutes, with ripples. Each
// name has a rhythm of its own.
func wave(name string, now time.Time) float64 {
	at, c := float64(now.UnixMilli())/1000, constant(name)
	slow, fast := math.Sin(at/(40+80*c)+6*c), math.Sin(at/(7+5*c)+20*c)
	return 0.5 + 0.35*slow + 0.15*fast
}

func answer(w http.ResponseWriter, v any, err error) {
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		status := apierrors.NewInternalError(err).Status()
		if s, ok := err.(apierrors.APIStatus); ok {
			status = s.Status()
		}
		status.TypeMeta = metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}
		w.WriteHeader(int(status.Code))
		v = status
	}
	_ = json.NewEncoder(w).Encode(v)
}
