package cluster

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// member is the JSON of `print members`, with exactly the documented names.
type member struct {
	Name           string   `json:"name"`
	ID             string   `json:"id"`
	Endpoint       string   `json:"endpoint"`
	Role           string   `json:"role"`
	Term           uint64   `json:"term"`
	CommitIndex    uint64   `json:"commitIndex"`
	AppliedIndex   uint64   `json:"appliedIndex"`
	Lag            int64    `json:"lag"`
	Revision       int64    `json:"revision"`
	DBSize         int64    `json:"dbSize"`
	DBSizeInUse    int64    `json:"dbSizeInUse"`
	Quota          int64    `json:"quota"`
	Version        string   `json:"version"`
	StorageVersion string   `json:"storageVersion"`
	Reachable      bool     `json:"reachable"`
	Errors         []string `json:"errors"`

	PeerURLs           []string `json:"peerUrls"`
	IsLearner          bool     `json:"isLearner"`
	LagPerSecond       *float64 `json:"lagPerSecond"`
	Fragmentation      *float64 `json:"fragmentation"`
	Growth             *float64 `json:"growthBytesPerSecond"`
	QuotaSecondsLeft   *float64 `json:"quotaSecondsLeft"`
	Serializable       *float64 `json:"serializableReadSeconds"`
	Linearizable       *float64 `json:"linearizableReadSeconds"`
	PeerRTT            *float64 `json:"peerRoundTripP99Seconds"`
	Fsync              *float64 `json:"walFsyncP99Seconds"`
	Commit             *float64 `json:"backendCommitP99Seconds"`
	ProposalsPending   *uint64  `json:"proposalsPending"`
	ProposalsFailed    *uint64  `json:"proposalsFailed"`
	SlowApplies        *uint64  `json:"slowApplies"`
	HeartbeatFailures  *uint64  `json:"heartbeatFailures"`
	LeaderChanges      *uint64  `json:"leaderChanges"`
	ClientCertNotAfter *string  `json:"clientCertNotAfter"`
	PeerCertNotAfter   *string  `json:"peerCertNotAfter"`
	Metrics            string   `json:"metrics"`
	Peers              string   `json:"peers"`
	Source             string   `json:"source"`
	Verdict            string   `json:"verdict"`
	Cause              string   `json:"cause"`
}

func members(t *testing.T, env []string) []member {
	t.Helper()
	out, errs, code := testcluster.Print(t, env, "members", "-o", "json")
	if code != 0 {
		t.Fatalf("print members: exit %d: %s", code, errs)
	}
	var ms []member
	dec := json.NewDecoder(strings.NewReader(out))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&ms); err != nil {
		t.Fatalf("print members -o json: %v\n%s", err, out)
	}
	return ms
}

func leaderOf(ms []member) (leader member, n int) {
	for _, m := range ms {
		if m.Role == "leader" && m.Reachable {
			leader = m
			n++
		}
	}
	return leader, n
}

func TestPrintMembers(t *testing.T) {
	c := sample(t)
	eventually(t, "the members are printed as the sandbox knows them", func() error { // on a busy machine there are elections
		ms := members(t, c.Env(t))
		leader, n := leaderOf(ms)
		if want := c.Run(t, "leader"); len(ms) != 3 || n != 1 || leader.Name != want {
			return fmt.Errorf("want 3 members, of which only %s leads: %+v", want, ms)
		}
		for _, m := range ms {
			if m.Term != leader.Term || m.Term == 0 || m.Lag < 0 || !m.Reachable || m.Revision == 0 || m.DBSize == 0 || m.Version == "" || len(m.ID) == 0 || m.Verdict == "" {
				return fmt.Errorf("implausible member: %+v", m)
			}
		}
		return nil
	})
}
