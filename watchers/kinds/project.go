package kinds

import (
	"hash/maphash"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/mask"
)

// MaxMessage is the maximum length of the messages that rows keep, in bytes. The object's YAML has the whole text.
const MaxMessage = 1024

// Projector turns objects into rows. Rows share strings that repeat: namespaces, nodes, images, label sets, pod
// templates. It is safe for concurrent use. Each source has its own, so that the shared strings are freed with the
// source.
type Projector struct {
	mu        sync.Mutex
	pool      map[string]string
	block     strings.Builder // the current block of shared strings, one after the other
	seed      maphash.Seed
	templates map[uint64]*PodTemplate // by their hash: as keys, they would take more memory than as values
	states    map[uint64]*PodState
	own       map[uint64]*fieldTexts
	totals    map[string]podTotals // see totalsOf
}

// blockSize is the size of the blocks of memory that hold shared strings, in bytes. Strings are added while lists
// arrive. If each had its own memory, it would lie among the garbage of decoding and keep the runtime from returning
// that memory. Blocks are small because a block stays in memory while any of its strings is in use. Strings longer than
// half a block are stored separately.
const blockSize = 1 << 10

// maxPool limits the number of shared strings. When it is reached, the pool is emptied: rows keep their strings, but
// fewer are shared.
const maxPool = 1 << 16

// maxStates limits the number of shared states of pods. Those of pods in trouble have a time, so they seldom come again.
const maxStates = 1 << 11

// NewProjector returns an empty projector.
func NewProjector() *Projector {
	return &Projector{pool: map[string]string{}, seed: maphash.MakeSeed(), templates: map[uint64]*PodTemplate{}, states: map[uint64]*PodState{}, own: map[uint64]*fieldTexts{},
		totals: map[string]podTotals{}}
}

// share returns a string equal to s that rows can share.
func (p *Projector) share(s string) string {
	if s == "" {
		return ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if c, ok := p.pool[s]; ok {
		return c
	}
	return p.addLocked(s)
}

// shareBytes is like share, but does not allocate a string for b if it is already shared.
func (p *Projector) shareBytes(b []byte) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c, ok := p.pool[string(b)]; ok {
		return c
	}
	return p.addLocked(string(b))
}

// addLocked adds a copy of s to the pool.
func (p *Projector) addLocked(s string) string {
	if len(p.pool) >= maxPool {
		clear(p.pool)
	}
	c := p.copyLocked(s)
	p.pool[c] = c
	return c
}

// copyLocked copies s into a block.
func (p *Projector) copyLocked(s string) string {
	if len(s) > blockSize/2 {
		return strings.Clone(s)
	}
	if p.block.Cap()-p.block.Len() < len(s) {
		p.block.Reset() // drops the block, which now belongs to its strings
		p.block.Grow(blockSize)
	}
	at := p.block.Len()
	p.block.WriteString(s)
	return p.block.String()[at:]
}

// shareIn returns a value equal to v that rows can share.
func shareIn[T comparable](p *Projector, pool map[uint64]*T, most int, v T) *T {
	hash := maphash.Comparable(p.seed, v)
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := pool[hash]; c != nil && *c == v {
		return c
	}
	if len(pool) >= most {
		clear(pool)
	}
	c := v // allocate only if it is new
	pool[hash] = &c
	return &c
}

// Meta returns the metadata of a row.
func (p *Projector) Meta(o *metav1.ObjectMeta) Meta {
	m, _ := p.metaAnd(o, "")
	return m
}

// metaAnd returns the metadata of a row and a copy of another string that only this row has. It copies both into one
// piece of memory. Otherwise, the strings would lie among the decoder's garbage, and the runtime cannot return memory
// in which even one string is in use: changing pods left a quarter of the heap in such holes.
func (p *Projector) metaAnd(o *metav1.ObjectMeta, other string) (Meta, string) {
	var room [256]byte
	all := string(append(append(append(append(room[:0], o.UID...), o.Name...), o.ResourceVersion...), other...))
	next := func(n int) string {
		s := all[:n]
		all = all[n:]
		return s
	}
	m := Meta{
		UID: next(len(o.UID)), Name: next(len(o.Name)), ResourceVersion: next(len(o.ResourceVersion)), Namespace: p.share(o.Namespace),
		Created: o.CreationTimestamp.Time, Labels: p.labels(o.Labels),
	}
	return m, all
}

func (p *Projector) labels(set map[string]string) Labels {
	if len(set) == 0 {
		return ""
	}
	var buf [512]byte
	return Labels(p.shareBytes(appendLabels(buf[:0], set)))
}

// appendLabels appends a set in the form of [Labels].
func appendLabels(b []byte, set map[string]string) []byte {
	var room [16]string
	keys := room[:0]
	for k := range set {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for i, k := range keys {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(append(b, k...), '='), set[k]...)
	}
	return b
}

// names joins n names; of returns the i-th.
func (p *Projector) names(n int, of func(i int) string) Names {
	if n == 0 {
		return ""
	}
	var buf [512]byte
	b := buf[:0]
	for i := range n {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, of(i)...)
	}
	return Names(p.shareBytes(b))
}

func (p *Projector) containers(cs []corev1.Container) Names {
	return p.names(len(cs), func(i int) string { return cs[i].Name })
}

func (p *Projector) images(cs []corev1.Container) Names {
	return p.names(len(cs), func(i int) string { return cs[i].Image })
}

func (p *Projector) selector(s *metav1.LabelSelector) string {
	if s == nil {
		return ""
	}
	return p.share(metav1.FormatLabelSelector(s))
}

// controller returns the owner that manages the object.
func (p *Projector) controller(o *metav1.ObjectMeta) ObjectName {
	by := metav1.GetControllerOfNoCopy(o)
	if by == nil {
		return ObjectName{}
	}
	return p.name(by.APIVersion, by.Kind, o.Namespace, by.Name)
}

// name returns a name that rows can share. apiVersion is that of the kind.
func (p *Projector) name(apiVersion, kind, namespace, name string) ObjectName {
	n := NameIn(namespace, apiVersion, kind, name)
	return ObjectName{p.share(n.Group), p.share(n.Kind), p.share(n.Namespace), p.share(n.Name)}
}

// Amount is an amount of the resources that the scheduler considers.
type Amount struct {
	MilliCPU int64 // thousandths of a core
	Memory   int64 // bytes
	Pods     int64 // for a node: how many pods fit on it
	GPUs     int64 // whole devices of any vendor's device plugin
}

// Add returns the sum.
func (a Amount) Add(b Amount) Amount {
	return Amount{a.MilliCPU + b.MilliCPU, a.Memory + b.Memory, a.Pods + b.Pods, a.GPUs + b.GPUs}
}

// Sub returns the difference.
func (a Amount) Sub(b Amount) Amount {
	return Amount{a.MilliCPU - b.MilliCPU, a.Memory - b.Memory, a.Pods - b.Pods, a.GPUs - b.GPUs}
}

func amountOf(l corev1.ResourceList) (a Amount) {
	for name, quantity := range l {
		switch {
		case name == corev1.ResourceCPU:
			a.MilliCPU = quantity.MilliValue()
		case name == corev1.ResourceMemory:
			a.Memory = quantity.Value()
		case name == corev1.ResourcePods:
			a.Pods = quantity.Value()
		case strings.HasSuffix(string(name), "/gpu"), name == "gpu.intel.com/i915", name == "gpu.intel.com/xe":
			a.GPUs += quantity.Value()
		}
	}

	return a
}

// bounded shortens a message and masks secrets in it.
func bounded(s string) string { return mask.Message(strings.TrimSpace(s), MaxMessage) }
