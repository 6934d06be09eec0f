package etcd

import (
	"testing"
	"time"

	"fathom/internal/testutil/testviews"
	"fathom/watchers/etcd"
	"fathom/watchers/etcd/keys"
)

// Kine reports neither Raft indexes nor the version of a key. These cells are empty and not 0.
func TestKineInLists(t *testing.T) {
	m := &etcd.MemberRow{Role: etcd.Kine, LastRole: etcd.Kine, Polled: true, Reachable: true, LastSeen: testviews.Now, DBSize: 4096}
	want := map[string]string{"ROLE": "▯ kine", "STATUS": "✓ healthy", "TERM": "-", "COMMIT": "-", "APPLIED": "-", "LAG": "-", "REVISION": "-", "DB SIZE": "4.0 KiB"}
	for _, c := range memberColumns(pictureEnv(false)) {
		if text, _ := c.Cell(m, testviews.Now.Add(time.Second)); want[c.Title] != "" && text != want[c.Title] {
			t.Errorf("%s is %q, want %q", c.Title, text, want[c.Title])
		}
	}
	want = map[string]string{"VERSION": "-"}
	for _, c := range historyColumns(false) {
		if text, _ := c.Cell(&pastChange{Revision: keys.Revision{Revision: 5, CreateRevision: 5}}, testviews.Now); want[c.Title] != "" && text != want[c.Title] {
			t.Errorf("%s is %q, want %q", c.Title, text, want[c.Title])
		}
	}
}
