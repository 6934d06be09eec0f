package etcd

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"fathom/actions"
	"fathom/internal/testutil/testactions"
	"fathom/internal/testutil/testclock"
)

func TestMismatchedMemberIsNotTrusted(t *testing.T) {
	for name, c := range map[string]struct {
		id, input  string
		member     int // the target; 0 for the cluster
		mismatched uint64
		want       string
	}{
		"as leader":                  {id: "members.move-leader", member: 3, mismatched: 3, want: "etcd-3 (3) had different data"},
		"while another is paused":    {id: "members.defragment", member: 2, mismatched: 3, want: "could become leader"},
		"in a rolling operation":     {id: "etcd.defragment-all", mismatched: 2, want: "could become leader"},
		"for the quorum":             {id: "members.remove", member: 2, mismatched: 3, want: "only 1 healthy"},
		"as the source of a learner": {id: "etcd.add-learner", input: "etcd-4=https://10.0.0.4:2380", mismatched: 1, want: "must not copy its data"},
	} {
		testclock.Run(t, name, func(t *testing.T) {
			etcd := testactions.NewEtcd(t, 3)
			r := newRig(t, testactions.Servers{Etcd: etcd})

			target := etcd.ClusterTarget()
			if c.member != 0 {
				target = etcd.Target(c.member)
			}

			r.Previewed(c.id, c.input, target)
			r.Cluster().Etcd().NoteMismatched([]uint64{c.mismatched})

			if o := r.Act(c.id, c.input, target); o.Status != actions.Refused || !strings.Contains(o.Message, c.want) {
				t.Errorf("%s: %s", o.Status, o.Message)
			}
			wantSent(t, etcd)

			r.Cluster().Etcd().NoteMismatched(nil)
			r.Previewed(c.id, c.input, target)
		})
	}
}

func TestMismatchedLeaderCanBeReplaced(t *testing.T) {
	testclock.Run(t, "move and remove", func(t *testing.T) {
		etcd := testactions.NewEtcd(t, 3)
		r := newRig(t, testactions.Servers{Etcd: etcd})
		r.Cluster().Etcd().NoteMismatched([]uint64{1})

		for _, o := range []actions.Outcome{r.Act("members.move-leader", "", etcd.Target(2)), r.Act("members.remove", "", etcd.Target(1))} {
			if o.Status != actions.Done {
				t.Errorf("%s: %s", o.Action, o.Message)
			}
		}
	})
}

// The status has no quota before etcd 3.6.6. The database has 200 MiB.
func TestDisarmTakesTheQuotaFromTheMetrics(t *testing.T) {
	const metrics = "etcd_server_id{server_id=%q} 1\netcd_server_quota_backend_bytes %g\n"

	for name, c := range map[string]struct {
		metrics            string
		refused, needsName bool
	}{
		"full":                     {metrics: fmt.Sprintf(metrics, "1", float64(201<<20)), refused: true},
		"room":                     {metrics: fmt.Sprintf(metrics, "1", float64(2<<30))},
		"no metrics":               {needsName: true},
		"another member's metrics": {metrics: fmt.Sprintf(metrics, "7", float64(2<<30)), needsName: true},
	} {
		testclock.Run(t, name, func(t *testing.T) {
			server := testclock.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, c.metrics) }))
			server.Start()
			t.Cleanup(server.Close)

			etcd := testactions.NewEtcd(t, 1)
			etcd.Nospace(1)
			etcd.Quota = 0
			etcd.Metrics = []string{server.URL}
			r := newRig(t, testactions.Servers{Etcd: etcd})

			preview, err := r.Preview(t.Context(), r.Action("etcd.disarm"), etcd.ClusterTarget(), "")
			if _, refused := errors.AsType[*actions.Refusal](err); refused != c.refused || preview.Destroys != c.needsName {
				t.Errorf("requires the name: %t; %v", preview.Destroys, err)
			}
			if o := r.Act("etcd.disarm", "", etcd.ClusterTarget()); (len(etcd.Alarms) > 0) != c.refused {
				t.Errorf("%s: %s", o.Status, o.Message)
			}
		})
	}
}
