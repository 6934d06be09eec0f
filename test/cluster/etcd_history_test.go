package cluster

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/internal/diff/linediff"
	"fathom/test/kit/testcluster"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// TestEtcdHistory reads histories from a real cluster, and compares them with what an independent client did.
func TestEtcdHistory(t *testing.T) {
	start := func(t *testing.T) *testcluster.Cluster { return ownEtcd(t, "--members", "3") }
	inOwnProcess(t, start, func(c *testcluster.Cluster) { testEtcdHistory(t, c) }) // it measures the heap
}

func testEtcdHistory(t *testing.T, c *testcluster.Cluster) {
	e, ctx := readEtcd(t, c), t.Context()
	reader, other := keys.NewReader(e), c.Etcd(t)
	put := func(key, value string) int64 {
		t.Helper()
		r, err := other.Put(ctx, key, value)
		if err != nil {
			t.Fatal(err)
		}
		return r.Header.Revision
	}
	// settled waits until every member has what was written: a serializable read of one that lags is true, though old.
	settled := func(revision int64) {
		t.Helper()
		for _, m := range e.Members() {
			eventually(t, m.Endpoint+" has everything", func() error {
				st, err := m.Status(ctx)
				if err == nil && st.Header.Revision < revision {
					err = fmt.Errorf("revision %d of %d", st.Header.Revision, revision)
				}
				return err
			})
		}
	}
	compact := func(revision int64) {
		t.Helper()
		if _, err := other.Compact(ctx, revision); err != nil {
			t.Fatal(err)
		}
		for _, m := range e.Members() { // it is applied by one after the other
			eventually(t, m.Endpoint+" has compacted", func() error {
				if got, err := m.Compacted(ctx, "/"); err != nil || got < revision {
					return fmt.Errorf("%d of %d, %v", got, revision, err)
				}
				return nil
			})
		}
	}

	t.Run("lives, deletions and the compaction", func(t *testing.T) {
		var want []string
		var revs []int64
		for life := range 3 {
			for version := 1; version <= 4; version++ {
				rev := put("/h/k", strings.Repeat("x", 10*life+version))
				want, revs = append(want, fmt.Sprintf("%d v%d", rev, version)), append(revs, rev)
				put("/h/other", fmt.Sprint(rev))
			}
			r, err := other.Delete(ctx, "/h/k")
			if err != nil {
				t.Fatal(err)
			}
			want, revs = append(want, fmt.Sprintf("%d deleted", r.Header.Revision)), append(revs, r.Header.Revision)
			put("/h/other", "between")
		}
		rev := put("/h/k", "the last life")
		want, revs = append(want, fmt.Sprintf("%d v1", rev)), append(revs, rev)
		settled(rev)
		newestFirst := func(s []string) string {
			s = slices.Clone(s)
			slices.Reverse(s)
			return strings.Join(s, ", ")
		}
		got, end := walk(t, reader.History("/h/k"), 4)
		if describeRevisions(got) != newestFirst(want) || end.Why != "the key has no earlier versions" {
			t.Fatalf("got  %s; %+v\nwant %s", describeRevisions(got), end, newestFirst(want))
		}
		// At a deletion, within a life, and to the newest. A compaction keeps the state at its revision, so that one is still told.
		for _, i := range []int{4, 7, len(revs) - 1} {
			compact(revs[i])
			got, end = walk(t, reader.History("/h/k"), 100)
			if w := newestFirst(want[i:]); describeRevisions(got) != w || end.Compacted != revs[i] || !strings.Contains(end.Why, fmt.Sprintf("before revision %d has been compacted", revs[i])) {
				t.Errorf("compacted at %s: got %s; %+v\nwant %s", want[i], describeRevisions(got), end, w)
			}
		}
		if _, err := reader.GetAt(ctx, "/h/k", revs[0]); !errors.Is(err, rpctypes.ErrCompacted) {
			t.Errorf("a compacted revision: %v", err)
		}
		got, end = walk(t, reader.History("/h/none"), 10)
		if len(got) != 0 || end.Compacted != revs[len(revs)-1] {
			t.Errorf("a key that never was: %s; %+v", describeRevisions(got), end)
		}
	})

	t.Run("thousands of revisions", func(t *testing.T) {
		const n = 3000
		var wg sync.WaitGroup
		for w := range 16 {
			wg.Go(func() {
				for i := w; i < n; i += 16 {
					if _, err := other.Put(ctx, "/h/busy", strings.Repeat("v", 1000)); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		settled(put("/h/after", "x"))
		before := heap()
		h := reader.History("/h/busy")
		p, err := h.Next(ctx, 100)
		if err != nil || len(p.Revisions) != 100 || p.End.Reached || p.Revisions[0].Version != n {
			t.Fatalf("the first page: %d revisions, %v", len(p.Revisions), err)
		}
		rest, end := walk(t, h, 500)
		if len(rest) != n-100 || rest[len(rest)-1].Version != 1 || !end.Reached {
			t.Errorf("%d revisions, %+v", len(rest), end)
		}
		if grown := heap() - before; grown > 8<<20 {
			t.Errorf("%d revisions of 1 KB take %d bytes", n, grown)
		}
		runtime.KeepAlive(rest)
	})

	t.Run("values of 1.4 MiB", func(t *testing.T) {
		var rev int64
		for i := range 14 {
			rev = put("/h/large", fmt.Sprint(i)+strings.Repeat("y\n", 700<<10))
		}
		settled(rev)
		h := reader.History("/h/large")
		p, err := h.Next(ctx, 100)
		if err != nil || len(p.Revisions) < 11 || len(p.Revisions) > 12 || p.End.Reached || p.Revisions[0].Size < 1400<<10 {
			t.Fatalf("a page: %d revisions, %v", len(p.Revisions), err)
		}
		if rest, _ := walk(t, h, 100); len(p.Revisions)+len(rest) != 14 {
			t.Errorf("%d and %d revisions", len(p.Revisions), len(rest))
		}
		a, err := reader.GetAt(ctx, "/h/large", rev-1)
		if err != nil {
			t.Fatal(err)
		}
		b, err := reader.GetAt(ctx, "/h/large", rev)
		if err != nil {
			t.Fatal(err)
		}
		if d := codec.Diff("/h/large", a.Value, b.Value, codec.Options{}); !slices.Equal(changedLines(d.Lines), []string{"-12y", "+13y"}) {
			t.Errorf("%d lines removed, %d added", d.Removed, d.Added)
		}
		// A watch keeps the newest of such values, not all of them.
		g := group(t)
		w := keys.NewWatch(g, e, keys.WatchOptions{Key: "/h/large", Revision: rev - 10, Values: 4 << 20})
		s := seen(t, w, "ten large changes", func(s *keys.WatchSnapshot) bool { return s.Total == 10 })
		kept := 0
		for _, e := range s.Events {
			if e.Kept {
				kept++
			}
		}
		if kept != 1 || !s.Events[9].Kept || len(s.Events[9].Prev) < 1400<<10 {
			t.Errorf("%d of %d values are kept in 4 MiB", kept, len(s.Events))
		}
	})

	// The fault table's "compaction during a watch": what the member missed while it was down is compacted away when the watch comes back.
	t.Run("a compaction during a watch", func(t *testing.T) {
		endpoints := other.Endpoints()
		g := group(t)
		w := keys.NewWatch(g, readEtcd(t, c, "ETCDCTL_ENDPOINTS="+endpoints[0]), keys.WatchOptions{Key: "/h/w/", Prefix: true})
		seen(t, w, "the watch", live)
		put("/h/w/a", "seen")
		seen(t, w, "a change", func(s *keys.WatchSnapshot) bool { return s.Total == 1 })
		c.Run(t, "kill", "etcd-1")
		rest := c.Etcd(t)
		rest.SetEndpoints(endpoints[1:]...)
		var rev int64
		eventually(t, "writes without the member", func() error {
			short, cancel := context.WithTimeout(ctx, 5*time.Second)
			defer cancel()
			for range 5 {
				r, err := rest.Put(short, "/h/w/a", "missed")
				if err != nil {
					return err
				}
				rev = r.Header.Revision
			}
			_, err := rest.Compact(short, rev)
			return err
		})
		c.Run(t, "restart", "etcd-1")
		s := seen(t, w, "the gap", func(s *keys.WatchSnapshot) bool { return s.Gaps > 0 && live(s) })
		gap := slices.IndexFunc(s.Events, func(e keys.Event) bool { return e.Gap != "" })
		if gap < 1 || s.Events[gap].Revision > rev || !strings.Contains(s.Events[gap].Gap, "missed changes: history before revision") {
			t.Errorf("%+v", s.Events)
		}
		after, err := rest.Put(ctx, "/h/w/a", "after")
		if err != nil {
			t.Fatal(err)
		}
		s = seen(t, w, "the change after the gap", func(s *keys.WatchSnapshot) bool { return s.Events[len(s.Events)-1].Revision == after.Header.Revision })
		if slices.ContainsFunc(s.Events, func(e keys.Event) bool {
			return e.Revision > s.Events[0].Revision && e.Revision < rev && e.Gap == ""
		}) {
			t.Errorf("a change that was compacted away: %+v", s.Events)
		}
	})
}

func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// changedLines are the lines that differ, with their signs.
func changedLines(lines []linediff.Line) (out []string) {
	for _, l := range lines {
		if l.Kind != linediff.Same {
			out = append(out, string(" -+"[l.Kind])+l.Text)
		}
	}
	return out
}

// seen waits for a snapshot of a watch.
func seen(t *testing.T, w *keys.Watch, what string, ok func(*keys.WatchSnapshot) bool) (s *keys.WatchSnapshot) {
	t.Helper()
	eventually(t, what, func() error {
		if s = w.Snapshot(); !ok(s) {
			return fmt.Errorf("%d events, %d gaps, %+v", len(s.Events), s.Gaps, s.State)
		}
		return nil
	})
	return s
}

func live(s *keys.WatchSnapshot) bool { return s.State.Phase == feed.Live }

// walk reads a history to its end.
func walk(t *testing.T, h *keys.History, limit int) (all []keys.Revision, end keys.HistoryEnd) {
	t.Helper()
	for !end.Reached {
		p, err := h.Next(t.Context(), limit)
		must(t, err)
		if len(p.Revisions) > limit {
			t.Fatalf("%d revisions in a page of %d", len(p.Revisions), limit)
		}
		all, end = append(all, p.Revisions...), p.End
	}
	return all, end
}

func describeRevisions(revs []keys.Revision) string {
	var out []string
	for _, r := range revs {
		if r.Deleted {
			out = append(out, fmt.Sprintf("%d deleted", r.Revision))
		} else {
			out = append(out, fmt.Sprintf("%d v%d", r.Revision, r.Version))
		}
	}
	return strings.Join(out, ", ")
}
