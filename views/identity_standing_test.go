package views

import (
	"testing"
	"time"

	"fathom/cluster"
)

func TestUnknownClusterIDIsNoWarningForATenant(t *testing.T) {
	for name, c := range map[string]struct {
		state   cluster.SignState
		hasEtcd bool
		want    string
	}{
		"administrator":        {cluster.Told, true, ""},
		"tenant":               {cluster.Withheld, false, ""},
		"forbidden, with etcd": {cluster.Withheld, true, "cluster ID unknown"},
		"no kube-system":       {cluster.None, false, "cluster ID unknown"},
		"no answer":            {cluster.Silent, false, "not connected yet"},
	} {
		if got := standing(&cluster.Recognition{Kube: cluster.Sign{State: c.state}}, c.hasEtcd, time.Time{}).String(); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
