// Package metrics reads CPU and memory usage from the metrics API, and sums it by workload and namespace.
package metrics

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"io"
	"math"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/peaks"
)

// TrendLength is the number of measurements in a trend.
const TrendLength = 8

// Usage is the CPU and memory that something uses. There may be 150,000 of them in memory, so it is small.
type Usage struct {
	Memory   int64
	MilliCPU int32
	trend    [TrendLength]uint8 // of the CPU, oldest first, in eighths of a power of two; 0 for no measurement
	rank     peaks.Rank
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

// follow appends a measurement to the trend of the previous one. A gap between them takes one place, however long it was.
func (u Usage) follow(before Usage, gap bool) Usage {
	if gap {
		copy(u.trend[:], before.trend[2:])
	} else {
		copy(u.trend[:], before.trend[1:])
	}
	u.trend[TrendLength-1] = uint8(min(255, 1+math.Round(8*math.Log2(1+float64(max(0, u.MilliCPU))))))
	return u
}

// Usages is what the metrics API said last. It is immutable.
type Usages struct {
	Gen   uint64     // different for every answer and every failure; 0 until the first
	State feed.State // if Stale, the usage is old, or there has been none so far
	// Elsewhere means that there is none because the objects do not come from the API server.
	Elsewhere bool
	Pods      int // how many were measured
	// OnlyIn are the namespaces that were measured, if others are forbidden.
	OnlyIn []string
	of     map[uint64]Usage
}

// Old reports whether the usage was measured too long ago to be shown as the present. It goes by the wall clock, which
// goes on while a laptop sleeps.
func (u *Usages) Old() bool {
	return !u.State.Since.IsZero() && time.Since(u.State.Since.Round(0)) > peaks.Current
}

// Current reports whether the last request was answered, and not long ago.
func (u *Usages) Current() bool { return u.State.Phase == feed.Live && !u.Old() }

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
// sum of that workload's pods; so do ReplicaSet, StatefulSet, DaemonSet, Job and CronJob. A sum has only what was
// measured, so compare it only with the requests or the capacity of the same pods or nodes.
func (u *Usages) Of(namespace, name string) (Usage, bool) {
	x, ok := u.of[usageKey(namespace, name)]
	return x, ok
}

// add adds an amount to the usage of something.
func (u *Usages) add(a wireAmount, namespace, name string, r peaks.Rank) {
	k := usageKey(namespace, name)
	x := u.of[k]
	x.MilliCPU = int32(min(int64(x.MilliCPU)+a.CPU.MilliValue(), math.MaxInt32))
	x.Memory += a.Memory.Value()
	x.rank = r
	u.of[k] = x
}

// maxUsages limits how many objects of an answer are read.
const maxUsages = 500_000

func (m *meter) read(ctx context.Context, into *Usages) error {
	o, ok := m.hub.Origin().(watchers.UsageOrigin)
	if !ok {
		return watchers.ErrOnlyAPI
	}
	m.owners.next()
	defer m.owners.releaseLists()

	readIn := func(ctx context.Context, namespace string) error {
		of := m.of
		of.Namespace = namespace
		body, err := o.Usage(ctx, of)
		if err != nil || body == nil {
			return err
		}
		defer body.Close()
		return m.decode(ctx, body, into)
	}
	if m.of.Nodes {
		return readIn(ctx, "")
	}

	only, err := m.hub.InReadableNamespaces(ctx, m.of.Namespace, readIn)
	into.OnlyIn = only

	return err
}

// wireUsage is a NodeMetrics or a PodMetrics.
type wireUsage struct {
	Metadata struct {
		Name      string     `json:"name"`
		Namespace string     `json:"namespace"`
		Labels    wireLabels `json:"labels"`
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

// decode reads an answer object by object, so that no more than one of them is in memory.
func (m *meter) decode(ctx context.Context, body io.Reader, into *Usages) error {
	d := json.NewDecoder(body)
	if m.of.Pod != "" {
		var pod wireUsage
		if err := d.Decode(&pod); err != nil {
			return fmt.Errorf("cannot read pod metrics: %w", err)
		}
		for _, c := range pod.Containers {
			into.add(c.Usage, "", c.Name, peaks.Pod)
		}
		return nil
	}
	if err := toItems(d); err != nil {
		return fmt.Errorf("cannot read the metrics API response: %w", err)
	}
	for n := 0; d.More(); n++ {
		if n == maxUsages {
			return fmt.Errorf("the metrics API returned more than %d objects: choose a namespace", maxUsages)
		}
		var item wireUsage
		if err := d.Decode(&item); err != nil {
			return fmt.Errorf("cannot read the metrics API response: %w", err)
		}
		if m.of.Nodes {
			into.add(item.Usage, "", item.Metadata.Name, peaks.Workload)
			into.add(item.Usage, "", "", peaks.Sum)
			continue
		}
		if !watchers.Selects(m.of.Namespace, item.Metadata.Namespace) {
			continue
		}
		var sum wireAmount
		for _, c := range item.Containers {
			sum.CPU.Add(c.Usage.CPU)
			sum.Memory.Add(c.Usage.Memory)
		}
		m.addPod(ctx, into, &item, sum)
	}
	return nil
}

// addPod adds what a pod uses to its own usage, and to the sums that it is a part of.
func (m *meter) addPod(ctx context.Context, into *Usages, pod *wireUsage, used wireAmount) {
	namespace, name := pod.Metadata.Namespace, pod.Metadata.Name
	into.Pods++
	into.add(used, namespace, name, peaks.Pod)
	into.add(used, namespace, "", peaks.Sum)
	into.add(used, "", "", peaks.Sum)
	controller, above := m.workloads(ctx, namespace, name, pod.Metadata.Labels)
	if above != "" {
		into.add(used, namespace, controller, peaks.Pod)
		into.add(used, namespace, above, peaks.Workload)
	} else if controller != "" {
		into.add(used, namespace, controller, peaks.Workload)
	}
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
