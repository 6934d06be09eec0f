package views

import (
	"testing"
	"time"

	"fathom/test/kit/testraft"
	"fathom/test/kit/testviews"
	"fathom/theme"
)

func TestEtcdInTheFirstLine(t *testing.T) {
	three := func() *testraft.Cluster { return testraft.New(3, testviews.Now) }
	uncounted := func() *testraft.Cluster { return testraft.New(5, testviews.Now).OutOfReach(2) }

	split := three()
	for _, m := range split.Members[1:] {
		m.ClusterID, m.Stranger = m.MemberID, true
	}

	for name, c := range map[string]struct {
		cluster *testraft.Cluster
		style   theme.Style
		text    string
	}{
		"healthy":           {three(), theme.Good, "etcd 3/3"},
		"single member":     {testraft.New(1, testviews.Now), theme.Good, "etcd 1/1"},
		"partitioned":       {three().Partition(3), theme.Warn, "etcd 2/3"},
		"one of five down":  {testraft.New(5, testviews.Now).Stop(2), theme.Warn, "etcd 4/5"},
		"slow disk":         {three().SlowDisk(1, 300*time.Millisecond), theme.Warn, "etcd 3/3 slow disk"},
		"behind a balancer": {three().OutOfReach(2).OutOfReach(3), theme.Good, "etcd quorum"},
		"down, uncounted":   {uncounted().Stop(3), theme.Warn, "etcd member unreachable"},
		"hung, uncounted":   {uncounted().Freeze(3), theme.Warn, "etcd member hung"},
		"split, uncounted":  {uncounted().Partition(3), theme.Warn, "etcd member partitioned"},
		"slow, uncounted":   {uncounted().SlowDisk(3, 300*time.Millisecond), theme.Warn, "etcd member slow disk"},
		"link, uncounted":   {uncounted().CutLink(3, 4), theme.Warn, "etcd link cut"},
		"status denied":     {three().Deny(), theme.Good, "etcd quorum"},
		"no quorum":         {three().LoseQuorum(), theme.Bad, "etcd no quorum"},
		"no answer":         {testraft.New(1, testviews.Now).Stop(1), theme.Bad, "etcd unreachable"},
		"split clusters":    {split, theme.Bad, "etcd 1/1 cluster ID mismatch"},
	} {
		if style, text := etcdHealth(c.cluster.Report()); style != c.style || text != c.text {
			t.Errorf("%s: %q in style %v, want %q in style %v", name, text, style, c.text, c.style)
		}
	}
}
