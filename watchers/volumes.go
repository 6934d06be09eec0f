package watchers

import (
	"maps"
	"math"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"fathom/watchers/kinds"
)

// Volume is how full a mounted volume is, in the fields of a kubelet's summary.
type Volume struct {
	UsedBytes, AvailableBytes int64
	Inodes, InodesFree        uint64
	PVCRef                    types.NamespacedName
	ReadAt                    time.Time `json:"-"`
}

// Size is that of its file system, in bytes. It is no integer, because EFS says 8 EiB.
func (v Volume) Size() float64 { return float64(v.UsedBytes) + float64(v.AvailableBytes) }

// Used is in percent, rounded up as df does. It is negative if that is not known, as for a block device.
func (v Volume) Used() int {
	if v.Size() <= 0 {
		return -1
	}
	return int(math.Ceil(100 * float64(v.UsedBytes) / v.Size()))
}

// volumesKept is how long it counts what a kubelet has said.
const volumesKept = 10 * time.Minute

// volumes keeps what kubelets have said. Few views may ask them, but all give the same verdict.
type volumes struct {
	mu      sync.Mutex
	byClaim map[types.NamespacedName]Volume
}

// NoteVolumes keeps what a kubelet has just said.
func (h *Hub) NoteVolumes(said []Volume) {
	h.volumes.mu.Lock()
	defer h.volumes.mu.Unlock()
	if h.volumes.byClaim == nil {
		h.volumes.byClaim = map[types.NamespacedName]Volume{}
	}
	now := time.Now()
	maps.DeleteFunc(h.volumes.byClaim, func(_ types.NamespacedName, v Volume) bool { return now.Sub(v.ReadAt) > volumesKept })
	for _, v := range said {
		v.ReadAt = now
		h.volumes.byClaim[v.PVCRef] = v
	}
}

// Volume returns what a kubelet has lately said about the volume of a claim. It sends no request.
func (h *Hub) Volume(claim *kinds.Meta) (Volume, bool) {
	h.volumes.mu.Lock()
	defer h.volumes.mu.Unlock()
	v, ok := h.volumes.byClaim[types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name}]
	// An earlier claim may have had the same name.
	return v, ok && time.Since(v.ReadAt) <= volumesKept && !v.ReadAt.Before(claim.Created) && h.Saved().IsZero()
}
