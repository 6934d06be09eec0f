package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/test/kit/testsandbox"
	"fathom/watchers/etcd"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// TestEtcdScans searches, scans and lists on a real cluster of three members, and looks at what it costs: no raft entry, and nothing
// of the leader.
func TestEtcdScans(t *testing.T) {
	c := ownEtcd(t, "--members", "3")
	conn := testsandbox.Open(t, readOnly(etcdOptions(t, c)))
	e, other := conn.Etcd(), c.Etcd(t)
	ctx := t.Context()
	var bytes int64
	for i := range 40 {
		var ops []clientv3.Op
		for k := range 100 {
			key, value := fmt.Sprintf("/registry/pods/ns-%02d/pod-%03d", i, k), strings.Repeat("x", 10*k)
			bytes += int64(len(key) + len(value))
			ops = append(ops, clientv3.OpPut(key, value))
		}
		if _, err := other.Txn(ctx).Then(ops...).Commit(); err != nil {
			t.Fatal(err)
		}
	}
	lease, err := other.Grant(ctx, 600)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		key := fmt.Sprintf("/leased/%d", i)
		bytes += int64(len(key))
		if _, err := other.Put(ctx, key, "", clientv3.WithLease(lease.ID)); err != nil {
			t.Fatal(err)
		}
	}
	// Every member has all of it before it is looked at.
	rev := int64(0)
	eventually(t, "equal revisions", func() error {
		for _, m := range e.Members() {
			st, err := m.Status(ctx)
			if err != nil {
				return err
			}
			if rev = max(rev, st.Header.Revision); st.Header.Revision != rev || rev < 44 {
				return fmt.Errorf("%s is at revision %d, another one at %d", m.Endpoint, st.Header.Revision, rev)
			}
		}
		return nil
	})

	proposesNothing(t, c, func(t *testing.T) {
		g := group(t)
		raft.Watch(g, conn).Settled(ctx)
		w := keys.NewWatch(g, e, keys.WatchOptions{Prefix: true})
		began := seen(t, w, "the watch", func(s *keys.WatchSnapshot) bool { return live(s) && s.Revision > 0 })
		q, err := keys.ParseSearch(`/registry/pods/ ~ ns-1\d/pod-09[05]$`)
		if err != nil {
			t.Fatal(err)
		}
		se := keys.NewSearch(g, keys.NewReader(e), q)
		waitUntil(t, "the end of the search", func(context.Context) bool { return !se.Running() })
		if s := se.Snapshot(); s.Err != nil || s.Found != 20 || s.Looked != 4000 || s.Role != etcd.Follower {
			t.Errorf("%d found of %d, from a %s, %v", s.Found, s.Looked, s.Role, s.Err)
		}
		scans := &keys.SpaceScans{}
		sp := scans.Start(g, keys.NewReader(e), "")
		waitUntil(t, "the end of the scan", func(context.Context) bool { return !sp.Running() })
		s := sp.Snapshot()
		all, err := other.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithCountOnly())
		if err != nil {
			t.Fatal(err)
		}
		if s.Err != nil || s.All.Keys != all.Count || s.All.Bytes() < bytes || s.Role != etcd.Follower || s.Database.InUse <= 0 {
			t.Errorf("%+v, want %d keys of %d bytes or more", s, all.Count, bytes)
		}
		for _, r := range sp.Resources() {
			if r.Name == "pods" && (r.Keys != 4000 || r.Largest.Bytes != 990) {
				t.Errorf("pods: %+v", r)
			}
		}
		leases := keys.NewLeases(g, e)
		leases.Look([]int64{int64(lease.ID)})
		waitUntil(t, "the lease", func(context.Context) bool { return !leases.Listed().IsZero() && leases.Asked() > 0 })
		f := leases.Open(feed.Query{})
		i, found := f.Snapshot().Find(fmt.Sprintf("%016x", uint64(lease.ID)))
		if !found {
			t.Fatalf("the lease is not listed: %+v", f.Snapshot().State)
		}
		if r := f.Snapshot().Row(i).(*keys.LeaseRow); r.Keys != 3 || r.First != "/leased/0" || r.Granted != 600*time.Second || r.TTL <= 0 {
			t.Errorf("%+v", r)
		}
		f.Close()
		leases.Cancel()
		reader := keys.NewReader(e)
		if guess, err := reader.AuthGuess(ctx); err != nil || guess.On {
			t.Errorf("%+v, %v", guess, err)
		}
		if _, err := reader.Auth(ctx); !errors.Is(err, cluster.ErrReadOnly) {
			t.Errorf("users are asked for in read-only mode: %v", err)
		}
		for _, prefix := range []string{"", "/registry/", "/registry/pods/"} {
			_, err := reader.Children(ctx, prefix, "", keys.MaxPage)
			must(t, err)
		}
		if kv, err := reader.Get(ctx, "/leased/0"); err != nil || kv.TTL <= 0 {
			t.Errorf("a key with a lease: %+v, %v", kv, err)
		}
		seen(t, w, "the progress of the quiet watch", func(s *keys.WatchSnapshot) bool { return live(s) && s.Gen > began.Gen })
	})
	t.Run("a follower that dies is gone on without", func(t *testing.T) {
		slow := &keys.SpaceScans{Pace: keys.Pace{Page: 100, PageBytes: 512 << 10, BytesPerSecond: 300 << 10, Share: 0.34, Patience: patience}}
		sp := slow.Start(group(t), keys.NewReader(e), "/registry/")
		waitUntil(t, "the first keys", func(context.Context) bool { return sp.Snapshot().Looked > 0 })
		first := sp.Snapshot().Member
		c.Run(t, "kill", memberAt(t, other, first))
		waitUntil(t, "the end of the scan", func(context.Context) bool { return !sp.Running() })
		if s := sp.Snapshot(); s.Err != nil || s.All.Keys != 4000 || s.Moved == "" || s.Member == first {
			t.Errorf("%+v", s)
		}
	})
}

// memberAt is the name of the member with a client URL.
func memberAt(t *testing.T, cl *clientv3.Client, endpoint string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	r, err := cl.MemberList(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range r.Members {
		for _, u := range m.ClientURLs {
			if u == endpoint {
				return m.Name
			}
		}
	}
	t.Fatalf("no member has the client URL %s", endpoint)
	return ""
}

// TestEtcdUsers asks for users and roles where authentication is on, as root and as a user who may read one prefix.
func TestEtcdUsers(t *testing.T) {
	c := ownEtcd(t, "--members", "1")
	other := c.Etcd(t)
	ctx := t.Context()
	for _, do := range []func() error{
		func() error { _, err := other.Put(ctx, "/app/a", "v"); return err },
		func() error { _, err := other.Put(ctx, "/other/b", "v"); return err },
		func() error { _, err := other.RoleAdd(ctx, "app"); return err },
		func() error {
			_, err := other.RoleGrantPermission(ctx, "app", "/app/", clientv3.GetPrefixRangeEnd("/app/"), clientv3.PermissionType(clientv3.PermRead))
			return err
		},
		func() error { _, err := other.UserAdd(ctx, "root", "r"); return err },
		func() error { _, err := other.UserGrantRole(ctx, "root", "root"); return err },
		func() error { _, err := other.UserAdd(ctx, "jane", "j"); return err },
		func() error { _, err := other.UserGrantRole(ctx, "jane", "app"); return err },
		func() error { _, err := other.AuthEnable(ctx); return err },
	} {
		if err := do(); err != nil {
			t.Fatal(err)
		}
	}
	as := func(user string) *cluster.Cluster {
		return testsandbox.Open(t, etcdOptions(t, c, "ETCDCTL_USER="+user))
	}
	root := keys.NewReader(as("root:r").Etcd())
	a, err := root.Auth(ctx)
	if err != nil || !a.Enabled || strings.Join(a.Users, ",") != "jane,root" || strings.Join(a.Roles, ",") != "app" || a.Proposals != 3 {
		t.Errorf("%+v, %v", a, err)
	}
	if roles, err := root.AuthUser(ctx, "jane"); err != nil || len(roles) != 1 || roles[0] != "app" {
		t.Errorf("%v, %v", roles, err)
	}
	if role, err := root.AuthRole(ctx, "app"); err != nil || len(role.Permissions) != 1 || role.Permissions[0].Where() != "keys with prefix /app/" || role.Permissions[0].Type != "READ" {
		t.Errorf("%+v, %v", role, err)
	}
	limited := as("jane:j").Etcd()
	jane := keys.NewReader(limited)
	if g, err := jane.AuthGuess(ctx); err != nil || !g.On {
		t.Errorf("%+v, %v", g, err)
	}
	if _, err := jane.Auth(ctx); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Errorf("jane asks for users: %v", err)
	}
	g := group(t)
	for expr, found := range map[string]int{"/app/": 1, "b": -1} {
		q, err := keys.ParseSearch(expr)
		if err != nil {
			t.Fatal(err)
		}
		se := keys.NewSearch(g, keys.NewReader(limited), q)
		waitUntil(t, "the end of the search", func(context.Context) bool { return !se.Running() })
		s := se.Snapshot()
		if found < 0 && !errors.Is(s.Err, rpctypes.ErrPermissionDenied) || found >= 0 && (s.Err != nil || s.Found != found) {
			t.Errorf("jane looks for %s: %d found, %v", expr, s.Found, s.Err)
		}
	}
}
