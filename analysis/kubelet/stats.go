package kubelet

import (
	"context"
	"encoding/json"
	"time"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/scan"
)

// MostNodes limits how many kubelets are asked how full their volumes are.
const MostNodes = 100

// readVolumes asks a kubelet how full its volumes are, and leaves the answer with the hub.
func readVolumes(ctx context.Context, h *watchers.Hub, api cluster.APIServer, node string) error {
	body, err := api.Stream(ctx, "/api/v1/nodes/"+node+"/proxy/stats/summary", "application/json")
	if err != nil {
		return err
	}
	defer body.Close()
	var summary struct {
		Pods []struct{ Volume []watchers.Volume }
	}
	if err := json.NewDecoder(body).Decode(&summary); err != nil {
		return err
	}
	var said []watchers.Volume
	for _, p := range summary.Pods {
		said = append(said, p.Volume...)
	}
	h.NoteVolumes(said)
	return nil
}

// Volumes asks kubelets once a minute; see [watchers.Hub.Volume]. api is nil if none can be asked.
func Volumes(h *watchers.Hub, api cluster.APIServer) *scan.Readings[struct{}] {
	r := &scan.Readings[struct{}]{Every: time.Minute, AtOnce: atOnce, Timeout: timeout, Alike: true}
	if api != nil {
		r.Read = func(ctx context.Context, node string) (struct{}, error) {
			return struct{}{}, readVolumes(ctx, h, api, node)
		}
	}
	return r
}

// AskVolumes asks the kubelets of some nodes once, for ten seconds at most. Those that do not answer, or may not be asked, are left out.
func AskVolumes(ctx context.Context, h *watchers.Hub, api cluster.APIServer, nodes []string) {
	ctx, cancel := context.WithTimeout(ctx, 2*timeout)
	defer cancel()
	_ = askEach(ctx, len(nodes), func(ctx context.Context, i int) error { return readVolumes(ctx, h, api, nodes[i]) })
}
