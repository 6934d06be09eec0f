package host

import (
	"path/filepath"
	"testing"
	"time"

	"fathom/test/kit/testsnapshot"
)

func TestNewestSnapshotGoesByTheData(t *testing.T) {
	n := newNode(t)
	n.write("/snapshots/.keep", "")
	now := time.Now().Truncate(time.Second)

	for i, name := range []string{"fri", "thu", "wed"} {
		testsnapshot.Snapshot{
			Writes:   []testsnapshot.Write{testsnapshot.ConfigMap(name, now.AddDate(0, 0, -1-i))},
			Modified: now.Add(time.Duration(i) * time.Second),
		}.Save(t, filepath.Join(n.root, "snapshots", name))
	}

	h := &Host{root: n.root}
	h.Rancher.SnapshotDir = "/snapshots"

	if got := h.newestSnapshot(t.Context()); got.File != "/snapshots/fri" || !got.Date.At().Equal(now.AddDate(0, 0, -1)) {
		t.Errorf("%+v", got)
	}
}
