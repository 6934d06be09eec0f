package kubelet

import (
	"context"
	"encoding/json"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"fathom/cluster"
	"fathom/watchers/scan"
)

// Volume is how full a mounted volume is.
type Volume struct {
	UsedBytes, AvailableBytes int64
	Inodes, InodesFree        uint64
	PVCRef                    types.NamespacedName
}

// Volumes returns the volumes of nodes by their claims, which are read once a minute. api is nil if no kubelet can be asked.
func Volumes(api cluster.APIServer) *scan.Readings[map[types.NamespacedName]Volume] {
	r := &scan.Readings[map[types.NamespacedName]Volume]{Every: time.Minute, AtOnce: atOnce, Timeout: timeout, Alike: true}
	if api == nil {
		return r
	}
	r.Read = func(ctx context.Context, node string) (map[types.NamespacedName]Volume, error) {
		body, err := api.Stream(ctx, "/api/v1/nodes/"+node+"/proxy/stats/summary", "application/json")
		if err != nil {
			return nil, err
		}
		defer body.Close()
		var summary struct{ Pods []struct{ Volume []Volume } }
		all, err := map[types.NamespacedName]Volume{}, json.NewDecoder(body).Decode(&summary)
		for _, p := range summary.Pods {
			for _, v := range p.Volume {
				all[v.PVCRef] = v
			}
		}
		return all, err
	}
	return r
}
