package controlplane

import (
	"testing"
	"time"

	"fathom/watchers/podlogs"
)

func TestFatalErrorEndsTheLog(t *testing.T) {
	const (
		klog    = `E0106 06:01:57.315492       1 run.go:72] "command failed" err="loading audit policy file: failed decoding"`
		zap     = `{"level":"fatal","ts":"2027-01-06T06:03:25Z","msg":"failed to commit tx","error":"write /var/lib/etcd/member/snap/db: no space left on device"}`
		stopped = `E0106 06:01:57.315492       1 controller.go:95] Unable to remove old endpoints: context canceled`
	)

	for _, c := range []struct {
		first, last string
		apart       time.Duration
		want        string
	}{
		{stopped, klog, time.Minute, "loading audit policy file: failed decoding"},
		{stopped, zap, time.Minute, "failed to commit tx: write /var/lib/etcd/member/snap/db: no space left on device"},
		{"panic: freepages: failed to get all reachable pages", "\tbbolt/db.go:1203", 0, "panic: freepages: failed to get all reachable pages"},
		{stopped, stopped, 0, ""},
		{klog, stopped, time.Minute, ""},
	} {
		log := []podlogs.Line{{Text: c.first}, {Text: c.last, Time: time.Time{}.Add(c.apart)}}
		if got := FatalErrorIn(log); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
