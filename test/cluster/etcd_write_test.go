package cluster

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/actions"
	"fathom/cluster"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
)

// TestEtcdWrites creates, edits and deletes keys and revokes a lease on a real etcd cluster with three members and
// mTLS, and checks every effect with another client.
func TestEtcdWrites(t *testing.T) {
	c := use(t, healthyEtcd, testcluster.Alone)
	cli, r, auditor := c.Etcd(t), testsandbox.NewRunner(t, etcdOptions(t, c)), testsandbox.NewRunner(t, readOnly(etcdOptions(t, c)))
	const absent = "0"
	keyTarget := func(key string) actions.Target {
		return actions.Target{Kind: "Key", Resource: "keys", Name: key, UID: key, ResourceVersion: absent}
	}
	get := func(key string) (value string, target actions.Target) {
		t.Helper()
		resp, err := cli.Get(t.Context(), key)
		must(t, err)
		if len(resp.Kvs) == 0 {
			return "", keyTarget(key)
		}
		kv := resp.Kvs[0]
		target = keyTarget(key)
		target.ResourceVersion = fmt.Sprint(kv.ModRevision)
		return string(kv.Value), target
	}
	refused := func(id, input string, target actions.Target) {
		t.Helper()
		if o := auditor.Act(id, input, target); o.Status != actions.Denied {
			t.Errorf("read-only %s: %+v", id, o)
		}
		if _, err := auditor.Action(id).Do(t.Context(), auditor.Cluster(), actions.Request{Target: target, Input: input, AuditID: "t"}); !errors.Is(err, cluster.ErrReadOnly) {
			t.Errorf("read-only %s past the runner: %v", id, err)
		}
	}

	_, target := get("/config/ui")
	refused("keys.put", "made", target)
	t.Log(r.Previewed("keys.put", "made", target))
	if o := r.Act("keys.put", "made", target); o.Status != actions.Done {
		t.Fatalf("put: %+v", o)
	}
	if v, _ := get("/config/ui"); v != "made" {
		t.Fatalf("put: the key holds %q", v)
	}
	if o := r.Act("keys.put", "again", target); o.Status != actions.Conflict {
		t.Errorf("put on a key that exists: %+v", o)
	}

	lease, err := cli.Grant(t.Context(), 3600)
	must(t, err)
	_, err = cli.Put(t.Context(), "/config/ui", "leased", clientv3.WithLease(lease.ID))
	must(t, err)
	_, target = get("/config/ui")
	refused("keys.edit", "edited", target)
	t.Log(r.Previewed("keys.edit", "edited", target))
	o := r.Act("keys.edit", "edited", target)
	t.Log(o.Message)
	if o.Status != actions.Done {
		t.Fatalf("edit: %+v", o)
	}
	resp, err := cli.Get(t.Context(), "/config/ui")
	must(t, err)
	if kv := resp.Kvs[0]; string(kv.Value) != "edited" || kv.Lease != int64(lease.ID) {
		t.Errorf("edit: the key holds %q under lease %x, want lease %x", kv.Value, kv.Lease, lease.ID)
	}
	for id, input := range map[string]string{"keys.edit": "late", "keys.delete": ""} { // target is as of before the edit
		if o := r.Act(id, input, target); o.Status != actions.Conflict {
			t.Errorf("%s of what was changed meanwhile: %+v", id, o)
		}
	}
	// Check etcd's own comparison: the key changes after fathom's.
	_, target = get("/config/ui")
	rec := testcluster.NewRecorder(t, c)
	through := testsandbox.NewRunner(t, testsandbox.Options(t, "", rec.EtcdEnv()...))
	isTxn := func(q testcluster.Request) bool { return path.Base(q.Path) == "Txn" }
	o = overtaken(t, rec, isTxn, func() actions.Outcome { return through.Act("keys.edit", "ours", target) }, func() {
		_, err = cli.Put(t.Context(), "/config/ui", "theirs", clientv3.WithIgnoreLease())
		must(t, err)
	})
	if o.Status != actions.Conflict || !strings.Contains(o.Message, "etcd rejected the write") {
		t.Errorf("etcd was to refuse it: %+v", o)
	}
	v, target := get("/config/ui")
	if v != "theirs" {
		t.Errorf("it was overwritten: %q", v)
	}

	refused("keys.delete", "", target)
	t.Log(r.Previewed("keys.delete", "", target))
	if o := r.Act("keys.delete", "", target); o.Status != actions.Done {
		t.Fatalf("delete: %+v", o)
	}
	if _, gone := get("/config/ui"); gone.ResourceVersion != absent {
		t.Errorf("delete: it is there: %+v", gone)
	}

	for i := range 3 {
		_, err = cli.Put(t.Context(), fmt.Sprintf("/locks/%d", i), "x", clientv3.WithLease(lease.ID))
		must(t, err)
	}
	id := fmt.Sprintf("%x", int64(lease.ID))
	target = actions.Target{Kind: "Lease", Resource: "leases", Name: id, UID: id}
	refused("leases.revoke", "", target)
	wantContains(t, r.Previewed("leases.revoke", "", target), "3 keys", "/locks/2")
	if o := r.Act("leases.revoke", "", target); o.Status != actions.Done {
		t.Fatalf("revoke: %+v", o)
	}
	resp, err = cli.Get(t.Context(), "/locks/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	must(t, err)
	if ttl, err := cli.TimeToLive(t.Context(), lease.ID); err != nil || ttl.TTL != -1 || resp.Count != 0 {
		t.Errorf("revoke: %d keys are left, the lease lasts %+v (%v)", resp.Count, ttl, err)
	}
	if rep := r.Journalled(); len(rep.Open) != 0 {
		t.Errorf("journal %+v", rep)
	}
}
