package kubelet

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/watchers"
	"fathom/watchers/mounts"
	"fathom/watchers/scan"
)

// MostNodes limits how many kubelets are asked how full their volumes are.
const MostNodes = 100

// Denied says that kubelets may not be asked.
const Denied = "Reading volume usage is forbidden: needs get on nodes/proxy."

// readVolumes asks a kubelet how full its volumes are, and leaves the answer with the hub.
func readVolumes(ctx context.Context, h *watchers.Hub, api Proxy, node string) error {
	body, err := api.Stream(ctx, nodesPath+node+"/proxy/stats/summary", "application/json")
	if apierrors.IsForbidden(err) {
		h.Mounts().NoteRefusal()
	}
	if err != nil {
		return err
	}
	defer body.Close()
	var summary struct {
		Pods []struct{ Volume []mounts.Volume }
	}
	if err := json.NewDecoder(body).Decode(&summary); err != nil {
		return err
	}
	var said []mounts.Volume
	for _, p := range summary.Pods {
		said = append(said, p.Volume...)
	}
	h.Mounts().Note(said)
	return nil
}

// Volumes asks kubelets once a minute; see [watchers.Hub.Mounts]. api is nil if none can be asked.
func Volumes(h *watchers.Hub, api Proxy) *scan.Readings[struct{}] {
	r := &scan.Readings[struct{}]{Every: time.Minute, AtOnce: atOnce, Timeout: timeout, Alike: true}
	if api != nil {
		r.Read = func(ctx context.Context, node string) (struct{}, error) {
			return struct{}{}, readVolumes(ctx, h, api, node)
		}
	}
	return r
}

// AskVolumes asks the kubelets of some nodes once, for ten seconds at most, and returns for each that had its turn whether it has answered.
// It fails if the user may not ask.
func AskVolumes(ctx context.Context, h *watchers.Hub, api Proxy, nodes []string) (answered map[string]bool, err error) {
	all, cancel := context.WithTimeout(ctx, 2*timeout)
	defer cancel()
	var mu sync.Mutex
	answered = map[string]bool{}
	err = askEach(all, len(nodes), func(ctx context.Context, i int) error {
		err := readVolumes(ctx, h, api, nodes[i])
		mu.Lock()
		defer mu.Unlock()
		if err == nil || i <= atOnce || all.Err() == nil { // the first ones have had their whole time
			answered[nodes[i]] = err == nil
		}
		return err
	})
	return answered, err
}
