package views

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/actions/registry"
	"fathom/test/kit/testactions"
	"fathom/ui/pane"
)

const (
	quietKey = "/app/quiet"
	busyKey  = "/app/status"
)

type spans = []etcdactions.Span

// busyEtcdCases are the part of [TestEveryConfirmationCanBeFinished] for targets that are no objects.
var busyEtcdCases = map[string]func(*testing.T, actions.Choice){
	etcdactions.IDDeleteKey: func(t *testing.T, choice actions.Choice) {
		onSelections(etcdactions.DeleteKeys)(t, choice)

		k := newBusyKeys(t, counting)
		k.finish(k.onSeenKey(etcdactions.IDDeleteKey, etcdactions.AsConfirmed), "", actions.Include)
		k.wantBusyKey(true)
	},
	etcdactions.IDEditKey: func(t *testing.T, _ actions.Choice) {
		k := newBusyKeys(t, counting)
		act := k.onSeenKey(etcdactions.IDEditKey, func(t actions.Target) actions.Target { return t })
		k.etcd.KV.Set(busyKey, "written during the edit", 0)

		k.finish(act, "edited", actions.Include)
		k.wantBusyKey(true)
	},
	etcdactions.IDMoveKeys:  onSelections(func(s spans) *etcdactions.Batch { return etcdactions.MoveKeys(s, "/new/") }),
	etcdactions.IDLeaseKeys: onSelections(func(s spans) *etcdactions.Batch { return etcdactions.LeaseKeys(s, etcdactions.Lease{ID: 7}) }),
	etcdactions.IDCopyKeys: func(t *testing.T, choice actions.Choice) {
		onto := etcdactions.CopyKeys(spans{{Key: "/other/", IsPrefix: true}}, "/app/")
		testBusyKeys(t, choice, counting, func(*busyKeys) *etcdactions.Batch { return onto })

		k := newBusyKeys(t, counting)
		from := etcdactions.CopyKeys(k.shown(busyKey), "/copy")
		k.etcd.KV.Set(busyKey, "written after it was shown", 0)
		if k.finish(actOf(from), "", choice); k.etcd.KV.Get("/copy") == nil {
			t.Error("a busy key cannot be copied")
		}
	},
	etcdactions.IDImportKeys: func(t *testing.T, choice actions.Choice) {
		file := []*mvccpb.KeyValue{{Key: []byte(quietKey), Value: []byte("imported")}, {Key: []byte(busyKey), Value: []byte("imported")}}
		testBusyKeys(t, choice, counting, func(*busyKeys) *etcdactions.Batch { return etcdactions.ImportKeys(file) })
	},
	etcdactions.IDRestoreKey: func(t *testing.T, _ actions.Choice) {
		k := newBusyKeys(t, counting)
		k.finish(actOf(etcdactions.RestoreKey(&mvccpb.KeyValue{Key: []byte(busyKey), Value: []byte("earlier")})), "", actions.Include)
		k.wantBusyKey(true)
	},
	etcdactions.IDPutLeased: func(t *testing.T, choice actions.Choice) {
		k := newBusyKeys(t, counting)
		k.finish(actOf(etcdactions.CreateKey("/app/new", "x", etcdactions.Lease{ID: 7})), "", choice)
		k.wantBusyKey(false)
	},
	etcdactions.IDExportKeys: func(t *testing.T, choice actions.Choice) {
		k, file := newBusyKeys(t, counting), filepath.Join(t.TempDir(), "keys.json")
		export, target := etcdactions.ExportKeys(spans{{Key: "/app/", IsPrefix: true}}, file)
		k.finish(pane.ActMsg{Action: export, Targets: []actions.Target{target}}, file, choice)

		_, err := os.Stat(file)
		testactions.Must(t, err)
	},
	"leases.revoke":      testBusyLease,
	"members.defragment": testBusyMembers,
}

func counting(n int) string { return fmt.Sprint("count ", n) }
func beating(int) string    { return "up" }

// busyKeys is an etcd in which busyKey is written ten times a second.
type busyKeys struct {
	*testing.T
	etcd    *testactions.Etcd
	catalog *Catalog
	stop    func()

	overwritten *mvccpb.KeyValue // busyKey before fathom wrote it
}

func catalogOn(t *testing.T, etcd *testactions.Etcd) *Catalog {
	rig := testactions.NewRig(t, testactions.Servers{Etcd: etcd}, nil)
	env := envOf(t, rig.Cluster())
	env.Runner = rig.Runner

	return &Catalog{env: env}
}

func newBusyKeys(t *testing.T, value func(n int) string) *busyKeys {
	k := &busyKeys{T: t, etcd: testactions.NewKeys(t, 1)}
	k.catalog = catalogOn(t, k.etcd)

	k.etcd.KV.Set("/other/quiet", "other", 0)
	k.etcd.KV.Set("/other/status", "other", 0)
	k.etcd.KV.Set("/leased", "x", 7)
	k.etcd.KV.Set(quietKey, "quiet", 0)
	k.stop = keepWriting(t, func(n int) { k.etcd.KV.Set(busyKey, value(n), 0) })

	k.etcd.KV.OnTxn = func() error {
		k.overwritten = k.etcd.KV.Get(busyKey)
		return nil
	}
	return k
}

func (k *busyKeys) shown(keys ...string) (all spans) {
	for _, key := range keys {
		all = append(all, etcdactions.Span{Key: key, ShownAt: k.etcd.KV.Get(key).ModRevision})
	}

	return all
}

func (k *busyKeys) onSeenKey(id string, adapt func(actions.Target) actions.Target) pane.ActMsg {
	action, _ := registry.Lookup(id)
	return pane.ActMsg{Action: action, Targets: []actions.Target{adapt(testactions.KeyTarget(busyKey, k.etcd.KV.Get(busyKey)))}}
}

func actOf(batch *etcdactions.Batch) pane.ActMsg {
	return pane.ActMsg{Action: batch.Action(), Targets: []actions.Target{batch.Target()}}
}

func (k *busyKeys) finish(act pane.ActMsg, input string, choice actions.Choice) finished {
	k.Helper()

	end := finish(k.T, k.catalog, act, input, choice)
	if k.stop(); end.outcomes[0].Status != actions.Done {
		k.Fatalf("%s: %s", end.outcomes[0].Status, end.outcomes[0].Message)
	}

	return end
}

// wantBusyKey checks whether fathom has written the busy key and, if so, that undo has what it overwrote.
func (k *busyKeys) wantBusyKey(isWritten bool) {
	k.Helper()

	if wasWritten := k.etcd.KV.Get(busyKey) != k.overwritten; wasWritten != isWritten {
		k.Fatalf("%s was %v, and is %v", busyKey, k.overwritten, k.etcd.KV.Get(busyKey))
	}
	if !isWritten {
		return
	}

	past, err := k.catalog.env.Runner.Past(k.Context(), 1)
	testactions.Must(k, err)
	record, err := k.catalog.env.Runner.Changed(past[0])
	testactions.Must(k, err)

	for _, key := range record.Batch.Keys {
		if string(key.Name) == busyKey && string(key.Was.Bytes()) == string(k.overwritten.Value) {
			return
		}
	}
	k.Errorf("undo lacks the value %q", k.overwritten.Value)
}

func testBusyKeys(t *testing.T, choice actions.Choice, value func(int) string, batch func(*busyKeys) *etcdactions.Batch) {
	k := newBusyKeys(t, value)
	quiet := k.etcd.KV.Get(quietKey)

	end := k.finish(actOf(batch(k)), "", choice)
	if k.etcd.KV.Get(quietKey) == quiet {
		t.Errorf("%s is unchanged: %s", quietKey, end.outcomes[0].Message)
	}

	isHeartbeat := value(0) == value(1)
	if isHeartbeat && end.choice != actions.Undecided {
		t.Errorf("a write of the same value needs the choice %q", end.choice)
	}
	k.wantBusyKey(isHeartbeat || choice == actions.Include)
}

// onSelections runs a batch on a prefix and on marked keys, with a value that changes and with one that does not.
func onSelections(batch func(spans) *etcdactions.Batch) func(*testing.T, actions.Choice) {
	return func(t *testing.T, choice actions.Choice) {
		for _, value := range []func(int) string{counting, beating} {
			testBusyKeys(t, choice, value, func(*busyKeys) *etcdactions.Batch { return batch(spans{{Key: "/app/", IsPrefix: true}}) })
			testBusyKeys(t, choice, value, func(k *busyKeys) *etcdactions.Batch { return batch(k.shown(quietKey, busyKey)) })
		}
	}
}

// Revoking cannot be undone, so a lease that keeps gaining keys can only be skipped.
func testBusyLease(t *testing.T, choice actions.Choice) {
	etcd := testactions.NewKeys(t, 1)
	etcd.KV.Set(quietKey, "x", 1)
	keepWriting(t, func(n int) { etcd.KV.Set(fmt.Sprint("/locks/", n), "x", 2) })

	revoke, _ := registry.Lookup("leases.revoke")
	finish(t, catalogOn(t, etcd), pane.ActMsg{Action: revoke, Targets: []actions.Target{testactions.LeaseTarget(2), testactions.LeaseTarget(1)}}, "", choice)

	if etcd.KV.Get(quietKey) != nil || etcd.KV.Get("/locks/0") == nil {
		t.Errorf("sent %v", etcd.Mutations())
	}
}

func testBusyMembers(t *testing.T, choice actions.Choice) {
	etcd := testactions.NewEtcd(t, 3)
	keepWriting(t, func(n int) { etcd.KV.Set(busyKey, counting(n), 0) })

	defragment, _ := registry.Lookup("members.defragment")
	end := finish(t, catalogOn(t, etcd), pane.ActMsg{Action: defragment, Targets: []actions.Target{etcd.Target(2), etcd.Target(3)}}, "", choice)

	for _, outcome := range end.outcomes {
		if outcome.Status != actions.Done {
			t.Errorf("%s: %s", outcome.Status, outcome.Message)
		}
	}
}
