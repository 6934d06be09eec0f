package stored

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/pkg/v3/traceutil"
	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/moment"
)

func systemLease(name string, renewed time.Time) (key string, value []byte) {
	return "/registry/leases/kube-system/" + name, stored(&coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: metav1.NamespaceSystem},
		Spec:       coordinationv1.LeaseSpec{RenewTime: &metav1.MicroTime{Time: renewed}},
	})
}

func TestControlPlaneLeasesDateARevision(t *testing.T) {
	ahead := noon.Add(10 * time.Minute)

	m := newMember(t)
	alone := m.put(systemLease("cert-manager-controller", ahead))
	for i := range 50 {
		m.put(systemLease("cilium-l2announce-"+strings.Repeat("a", i+1), ahead))
	}
	beside := m.put(systemLease("kube-scheduler", noon))
	origin := opens(t, written(t, m.snapshot()), FileOptions{})

	if got := origin.Written(t.Context(), beside); !got.Equal(noon) {
		t.Errorf("got %v, want the scheduler's time %v", got, noon)
	}
	if got := origin.Written(t.Context(), alone); !got.Equal(ahead) {
		t.Errorf("without the control plane's Leases: got %v, want %v", got, ahead)
	}
}

// logRenewals gives a member a WAL without its first file, in which the scheduler renews its Lease every second from
// noon. It compacts the database and returns a data directory.
func (m *member) logRenewals(count int) string {
	log, err := etcdwal.Create(zap.NewNop(), filepath.Join(m.dir, "member", "wal"), nil)
	must(m.t, err)

	revision := m.put(systemLease("kube-scheduler", noon.Add(-time.Second)))
	for i := range count {
		key, value := systemLease("kube-scheduler", noon.Add(time.Duration(i)*time.Second))
		index := uint64(100 + i)

		entry := &raftpb.Entry{Term: new(uint64(2)), Index: &index, Data: conditionalPut(m.t, key, value, revision)}
		must(m.t, log.Save(&raftpb.HardState{Term: entry.Term, Commit: &index}, []*raftpb.Entry{entry}))
		revision = m.put(key, value)
	}

	compacted, err := m.Compact(traceutil.TODO(), revision)
	must(m.t, errors.Join(err, log.Close()))
	<-compacted
	m.Commit()

	return m.dir
}

func TestAnAbandonedLeaseDoesNotExtendTheWALsReach(t *testing.T) {
	m := newMember(t)
	m.put(systemLease("old-operator", noon.AddDate(-1, 0, 0)))

	history, err := opens(t, m.logRenewals(30), FileOptions{WorkDir: t.TempDir()}).History(t.Context())
	must(t, err)

	if first := history.Spans[0]; first.Exact || first.Since.Before(noon) || first.Since.After(noon.Add(5*time.Second)) {
		t.Errorf("got the span %+v, want an inferred one that begins at %v", first, noon)
	}

	yesterday := moment.Target{Time: noon.AddDate(0, 0, -1)}
	past, err := history.Origin.openTarget(t.Context(), history.Spans, noon.Add(time.Minute), nil, yesterday)
	if _, refused := errors.AsType[*outOfReachError](err); !refused {
		t.Errorf("got %v and the error %v, want yesterday to be out of reach", past, err)
	}
}
