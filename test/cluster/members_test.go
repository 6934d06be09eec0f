package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/testcluster"
)

// printedFinding is the JSON of `print findings`, with exactly the documented names.
type printedFinding struct {
	Kind     string   `json:"kind"`
	Severity string   `json:"severity"`
	Members  string   `json:"members"`
	Text     string   `json:"text"`
	Meaning  string   `json:"meaning"`
	Next     string   `json:"next"`
	Source   string   `json:"source"`
	Since    *string  `json:"since"`
	Unknown  []string `json:"unknown"`

	Step       string                                 `json:"step"`
	StepMember string                                 `json:"stepMember"`
	Evidence   []string                               `json:"evidence"`
	Effects    []struct{ Kind, Members, Text string } `json:"effects"`
}

// write writes a key five times a second until the test ends.
func write(t *testing.T, c *testcluster.Cluster) {
	cli := c.Etcd(t)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				put, stop := context.WithTimeout(ctx, time.Second)
				_, _ = cli.Put(put, "/beat", time.Now().String()) // it fails while there is no leader
				stop()
			}
		}
	}()
	t.Cleanup(func() { cancel(); <-done })
}

// The members view on a real cluster with three members: what it says while all is well, why there was an election
// after the leader was killed, and what to do about it.
func TestMembers(t *testing.T) {
	c := ownEtcd(t, "--fsync", "--members", "3", "--etcd-claims", "3.7.0") // a release with an advisory
	env := testcluster.Without(c.Env(t), "KUBECONFIG=")
	write(t, c) // without writes there is no fsync to measure
	small, wide := testcluster.Open(t, 80, 24, env, "-c members"), testcluster.Open(t, 200, 60, env, "-c members --ascii")

	s := small.WaitFor("quorum 3/3 │ 1 can fail", "etcd-1", "etcd-2", "etcd-3", "│ ✓ healthy", "─ ▮ leader ─", "findings")
	checkFrame(t, s, 24)
	// Quantiles need two readings of the metrics.
	s = wide.WaitUntil("latencies, certificates and the advice on the version", func(s string) bool {
		return regexp.MustCompile(`fsync p99 +[0-9.]+m?s .*\n.*[0-9]m?s\|`).MatchString(s) && regexp.MustCompile(`certificates +client expires in .*peer expires in`).MatchString(s) &&
			strings.Contains(s, "-- versions --") && strings.Contains(s, "GHSA-6vch-q96h-7gc3")
	})
	checkFrame(t, s, 60)
	if strings.Contains(s, "no metrics") {
		t.Errorf("every member has metrics:\n%s", s)
	}
	small.Keys("Enter")
	s = small.WaitFor("of", "PgDn", "if this member fails", "database", "peer RTT p99")
	checkFrame(t, s, 24)
	for range 4 {
		small.Keys("PageDown")
	}
	small.WaitFor("peer URLs", "storage 3.7")
	small.Keys("Enter")
	small.WaitFor("ROLE")

	ms := members(t, env)
	before, n := leaderOf(ms)
	if n != 1 {
		t.Fatalf("%d leaders: %+v", n, ms)
	}
	small.Type("t")
	small.WaitFor("leader history", before.Name+" was already leader")

	c.Run(t, "kill", before.Name)
	answer := regexp.MustCompile(`(?s)became leader in place of ` + before.Name + `.*before +[^\n]*` + before.Name)
	s = small.WaitUntil("the answer to: why did we elect?", func(s string) bool { return answer.MatchString(s) && strings.Contains(s, "2/3") })
	checkFrame(t, s, 24)
	s = wide.WaitUntil("the same beside the diagram", func(s string) bool { return answer.MatchString(s) && strings.Contains(s, "no more can fail") })
	checkFrame(t, s, 60)

	small.Type("w")
	s = small.WaitFor("findings", "SEVERITY", before.Name+" is unreachable", "impact", "fix ")
	checkFrame(t, s, 24)
	out, errs, code := testcluster.Print(t, env, "findings", "-o", "json")
	if code != 0 {
		t.Fatalf("print findings: exit %d: %s", code, errs)
	}
	var found []printedFinding
	dec := json.NewDecoder(strings.NewReader(out))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&found); err != nil {
		t.Fatalf("print findings -o json: %v\n%s", err, out)
	}
	seen := map[string]printedFinding{}
	for _, f := range found {
		seen[f.Kind] = f
		if f.Kind != "not-known" && (f.Meaning == "" || f.Next == "") {
			t.Errorf("a finding says neither what it means nor what to do: %+v", f)
		}
	}
	if f := seen["unreachable"]; f.Members != before.Name || f.Since == nil {
		t.Errorf("the killed member: %+v of %s", f, out)
	}
	if f := seen["version/ghsa-6vch-q96h-7gc3"]; f.Severity != "warning" || f.Members == "" || strings.Contains(f.Members, before.Name) || !strings.HasPrefix(f.Source, "https://") {
		t.Errorf("the advice: %+v", f)
	}
	if u := strings.Join(seen["not-known"].Unknown, "\n"); !strings.Contains(u, before.Name+": version unknown") {
		t.Errorf("the advisor does not say that the killed member's version is unknown: %s", u)
	}

	c.Run(t, "restart", before.Name)
	eventually(t, "all is well again, by itself", func() error {
		if s := wide.Screen(); !strings.Contains(s, "quorum 3/3") {
			return fmt.Errorf("the screen:\n%s", s)
		}
		return nil
	})
	for _, m := range members(t, env) {
		if m.ProposalsPending == nil || m.LeaderChanges == nil || m.ClientCertNotAfter == nil || m.PeerCertNotAfter == nil || m.Fragmentation == nil {
			t.Errorf("print members does not wait for the metrics and the certificates of %s: %+v", m.Name, m)
		}
	}
}
