package members

import (
	"testing"
	"time"

	"fathom/internal/testutil/testenv"
	"fathom/internal/testutil/testviews"
	"fathom/watchers/etcd"
)

// Kine reports no Raft indexes. These cells are empty and not 0.
func TestKineInLists(t *testing.T) {
	m := &etcd.MemberRow{Role: etcd.Kine, LastRole: etcd.Kine, Polled: true, Reachable: true, LastSeen: testviews.Now, DBSize: 4096}
	want := map[string]string{"ROLE": "▯ kine", "STATUS": "✓ healthy", "TERM": "-", "COMMIT": "-", "APPLIED": "-", "LAG": "-", "REVISION": "-", "DB SIZE": "4.0 KiB"}
	for _, c := range memberColumns(testenv.Picture(false)) {
		if text, _ := c.Cell(m, testviews.Now.Add(time.Second)); want[c.Title] != "" && text != want[c.Title] {
			t.Errorf("%s is %q, want %q", c.Title, text, want[c.Title])
		}
	}
}
