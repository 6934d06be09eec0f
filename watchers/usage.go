package watchers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"math"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/run"
	"fathom/watchers/feed"
)

// UsageOf says whose usage is read from the metrics API: that of all nodes, of the pods in a namespace or, if it is
// empty, in all, or of the containers of one pod.
type UsageOf struct {
	Nodes     bool
	Namespace string
	Pod       string
}

// TrendLength is the number of measurements in a trend.
const TrendLength = 8

// Usage is the CPU and memory that something uses. There may be 150,000 of them in memory, so it is small.
type Usage struct {
	Memory   int64
	MilliCPU int32
	trend    [TrendLength]uint8 // of the CPU, oldest first, in eighths of a power of two; 0 for no measurement
}

// Trend returns the CPU of the last measurements, oldest first, to within a tenth. NaN means that there was none.
func (u Usage) Trend() []float64 {
	out := make([]float64, TrendLength)
	for i, q := range u.trend {
		if out[i] = math.NaN(); q > 0 {
			out[i] = math.Exp2(float64(q-1)/8) - 1
		}
	}
	return out
}

// follow appends a measurement to the trend of the previous one.
func (u Usage) follow(before Usage) Usage {
	copy(u.trend[:], before.trend[1:])
	u.trend[TrendLength-1] = uint8(min(255, 1+math.Round(8*math.Log2(1+float64(max(0, u.MilliCPU))))))
	return u
}

// Usages is what the metrics API said last. It is immutable.
type Usages struct {
	Gen   uint64     // different for every answer and every failure; 0 until the first
	State feed.State // if Stale, the usage is old, or there has been none so far
	of    map[uint64]Usage
}

// answers counts the answers of the metrics API, and the failures.
var answers atomic.Uint64

// seed makes it impossible to choose names with equal hashes.
var seed = maphash.MakeSeed()

// usageKey identifies what is measured. Hashes take a third of the memory of names, and 150,000 different ones are equal
// by chance once in a billion times.
func usageKey(namespace, name string) uint64 {
	return maphash.String(seed, namespace)*31 + maphash.String(seed, name)
}

// Len returns how much was measured, with the sums.
func (u *Usages) Len() int { return len(u.of) }

// Of returns the usage of a pod, a node (without a namespace), or a container (by its name alone). With an empty name,
// it is the sum of the namespace, or of everything if that is empty too. A name such as Deployment/web stands for the
// sum of that workload's pods.
func (u *Usages) Of(namespace, name string) (Usage, bool) {
	x, ok := u.of[usageKey(namespace, name)]
	return x, ok
}

// add adds to the usage of each of the names in a namespace, to the namespace's sum, and to the sum of everything.
func (u *Usages) add(a wireAmount, namespace string, names ...string) {
	keys := [...]uint64{usageKey("", ""), 0, 0, 0}
	n := 1
	if namespace != "" {
		keys[n] = usageKey(namespace, "")
		n++
	}
	for _, name := range names {
		if name != "" {
			keys[n] = usageKey(namespace, name)
			n++
		}
	}
	milli, memory := a.CPU.MilliValue(), a.Memory.Value()
	for _, k := range keys[:n] {
		x := u.of[k]
		x.MilliCPU = int32(min(int64(x.MilliCPU)+milli, math.MaxInt32))
		x.Memory += memory
		u.of[k] = x
	}
}

const (
	// usageShare keeps the time between two requests from being shorter than so many times what the last answer took, up
	// to usageRest.
	usageShare = 20
	usageRest  = time.Minute
	// usageTimeout is how long an answer may take.
	usageTimeout = 15 * time.Second
	// maxUsages limits how many objects of an answer are read.
	maxUsages = 500_000
)

// usageVersions are the versions of the metrics API, newest first.
var usageVersions = []string{"v1", "v1beta1"}

// meter asks the metrics API for as long as somebody wants to know.
type meter struct {
	hub   *Hub
	of    UsageOf
	users int // guarded by the hub's lock
	cur   atomic.Pointer[Usages]
}

// Usage reads the usage of something, now and every 15 s, until done is called. Those who ask for the same share the
// requests. latest never returns nil, and is an atomic load.
func (h *Hub) Usage(of UsageOf) (latest func() *Usages, done func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := h.meters[of]
	if m == nil {
		m = &meter{hub: h, of: of}
		m.cur.Store(&Usages{})
		h.meters[of] = m
		h.g.Go("usage", m.run)
	}
	m.users++
	return m.cur.Load, sync.OnceFunc(func() {
		h.mu.Lock()
		m.users--
		h.mu.Unlock()
	})
}

// run ends when the next request is due and nobody is left who wants its answer. Who asks before gets the last one.
func (m *meter) run(ctx context.Context) {
	for {
		began := time.Now()
		m.ask(ctx)
		if !run.Sleep(ctx, max(m.hub.opt.UsageEvery, min(usageShare*time.Since(began), usageRest)), nil) || m.unused() {
			return
		}
	}
}

func (m *meter) unused() bool {
	m.hub.mu.Lock()
	defer m.hub.mu.Unlock()
	if m.users == 0 {
		delete(m.hub.meters, m.of)
	}
	return m.users == 0
}

// ask publishes the next answer, or why there is none. What was measured before stays.
func (m *meter) ask(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, usageTimeout)
	defer cancel()
	before := m.cur.Load()
	next := &Usages{Gen: answers.Add(1), State: feed.State{Phase: feed.Live, Since: time.Now()}, of: make(map[uint64]Usage, len(before.of))}
	err := m.read(ctx, next)
	if _, lost := errors.AsType[*url.Error](err); lost && !errors.Is(err, context.DeadlineExceeded) {
		return // the API server is away, and the list that shows the usage says so
	}
	if err != nil {
		next.of, next.State = before.of, feed.State{Phase: feed.Stale, Since: before.State.Since, Why: Explain(err)}
		switch {
		case isDenied(err):
			next.State = feed.State{Phase: feed.Denied, Why: Explain(err), Verb: "list", Resource: m.of.gvr("").GroupResource().String()}
		case isUnsupported(err), errors.Is(err, ErrOnlyAPI):
			next.State = feed.State{Phase: feed.Unsupported, Why: "this cluster has no metrics API, which a metrics server provides"}
		case statusCode(err) == http.StatusServiceUnavailable: // said by the API server, which passes these requests on
			next.State.Why = "the metrics server does not answer"
		}
	}
	if next.State.Phase == feed.Live {
		for k, u := range next.of {
			next.of[k] = u.follow(before.of[k])
		}
	}
	m.cur.Store(next)
}

// UsageOrigin is an [Origin] that also knows usage.
type UsageOrigin interface {
	// Usage returns the answer of the metrics API in JSON: a list or, for the containers of one pod, a PodMetrics. It is
	// nil if the pod has not been measured yet.
	Usage(ctx context.Context, of UsageOf) (io.ReadCloser, error)
}

func (of UsageOf) gvr(version string) schema.GroupVersionResource {
	gvr := schema.GroupVersionResource{Group: "metrics.k8s.io", Version: version, Resource: "pods"}
	if of.Nodes {
		gvr.Resource = "nodes"
	}
	return gvr
}

// Usage implements UsageOrigin with the newest version of the metrics API that the server has.
func (a *apiServer) Usage(ctx context.Context, of UsageOf) (body io.ReadCloser, err error) {
	for _, version := range usageVersions {
		req := a.at(of.gvr(version), of.Namespace).MaxRetries(0)
		if of.Pod != "" {
			req.Name(of.Pod)
		}
		body, err = req.Stream(ctx)
		if of.Pod != "" && apierrors.IsNotFound(err) && !apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse) {
			return nil, nil // the API is there, but does not know the pod
		}
		if err == nil || !isUnsupported(err) {
			break
		}
	}
	return body, err
}

func (m *meter) read(ctx context.Context, into *Usages) error {
	o, ok := m.hub.origin.(UsageOrigin)
	if !ok {
		return ErrOnlyAPI
	}
	return m.hub.inEach(ctx, m.of.Namespace, func(namespace string) error {
		of := m.of
		of.Namespace = namespace
		body, err := o.Usage(ctx, of)
		if err != nil || body == nil {
			return err
		}
		defer body.Close()
		return m.decode(body, into)
	})
}

// wireUsage is a NodeMetrics or a PodMetrics. The labels of a pod, which a metrics server copies, say whose it is.
type wireUsage struct {
	Metadata struct {
		Name      string `json:"name"`
		Namespace string `json:"namespace"`
		Labels    struct {
			Template string `json:"pod-template-hash"`
			Revision string `json:"controller-revision-hash"`
			Index    string `json:"apps.kubernetes.io/pod-index"`
		} `json:"labels"`
	} `json:"metadata"`
	Usage      wireAmount `json:"usage"`
	Containers []struct {
		Name  string     `json:"name"`
		Usage wireAmount `json:"usage"`
	} `json:"containers"`
}

type wireAmount struct {
	CPU    resource.Quantity `json:"cpu"`
	Memory resource.Quantity `json:"memory"`
}

// workload returns the workload of a pod as Kind/name, or "" if that cannot be told. Controllers make the names of pods
// from their own.
func (w *wireUsage) workload() string {
	name, l := w.Metadata.Name, &w.Metadata.Labels
	cut := strings.LastIndexByte(name, '-')
	if cut < 0 {
		return ""
	}
	owner := name[:cut]
	switch {
	case l.Template != "":
		if d, ok := strings.CutSuffix(owner, "-"+l.Template); ok {
			return "Deployment/" + d
		}
	case l.Index != "" && l.Index == name[cut+1:]:
		return "StatefulSet/" + owner
	case l.Revision != "":
		return "DaemonSet/" + owner
	}
	return ""
}

// decode reads an answer object by object, so that no more than one of them is in memory.
func (m *meter) decode(body io.Reader, into *Usages) error {
	d := json.NewDecoder(body)
	if m.of.Pod != "" {
		var pod wireUsage
		if err := d.Decode(&pod); err != nil {
			return fmt.Errorf("read the metrics of a pod: %w", err)
		}
		for _, c := range pod.Containers {
			into.add(c.Usage, "", c.Name)
		}
		return nil
	}
	if err := toItems(d); err != nil {
		return fmt.Errorf("read the metrics API's answer: %w", err)
	}
	for n := 0; d.More() && n < maxUsages; n++ {
		var item wireUsage
		if err := d.Decode(&item); err != nil {
			return fmt.Errorf("read the metrics API's answer: %w", err)
		}
		if m.of.Nodes {
			into.add(item.Usage, "", item.Metadata.Name)
			continue
		}
		if !Selects(m.of.Namespace, item.Metadata.Namespace) {
			continue
		}
		var sum wireAmount
		for _, c := range item.Containers {
			sum.CPU.Add(c.Usage.CPU)
			sum.Memory.Add(c.Usage.Memory)
		}
		into.add(sum, item.Metadata.Namespace, item.Metadata.Name, item.workload())
	}
	return nil
}

// toItems skips everything before the items of a list.
func toItems(d *json.Decoder) error {
	if _, err := d.Token(); err != nil {
		return err
	}
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return err
		}
		if key == "items" {
			if begin, err := d.Token(); err != nil || begin != nil {
				return err
			}
			continue // null
		}
		var skipped json.RawMessage
		if err := d.Decode(&skipped); err != nil {
			return err
		}
	}
	return nil
}
