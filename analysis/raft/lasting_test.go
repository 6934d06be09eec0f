package raft_test

import (
	"fmt"
	"testing"
	"time"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/test/kit/testraft"
)

// judgeInTurn stages a cluster for each second, and returns the findings of each.
func judgeInTurn(seconds int, stage func(c *testraft.Cluster, second int)) (findings []string) {
	earlier := []raft.Sighting{}

	for second := range seconds {
		c := testraft.New(3, now.Add(time.Duration(second)*time.Second))
		stage(c, second)
		c.Earlier = earlier

		r := c.Report()
		earlier = r.Sightings
		findings = append(findings, fmt.Sprint(testraft.FindingsOf(r)))
	}

	return findings
}

func wantAt(t *testing.T, findings []string, want map[int]string) {
	t.Helper()

	for second, text := range want {
		if findings[second] != text {
			t.Errorf("second %d: got %s, want %s", second, findings[second], text)
		}
	}
}

func TestFindingOutlastsAMissedPoll(t *testing.T) {
	findings := judgeInTurn(3, func(c *testraft.Cluster, second int) {
		c.Member(3).ClusterID = 0xdd
		if second == 1 {
			c.Silence(3, cluster.Greeted).Member(3).LastSeen = c.At.Add(-time.Second)
		}
	})

	const mismatch = "[cluster-id-mismatch[etcd-3]]"
	wantAt(t, findings, map[int]string{0: mismatch, 1: mismatch, 2: mismatch})
}

func TestMeasurementAtItsLimitDoesNotFlicker(t *testing.T) {
	findings := judgeInTurn(30, func(c *testraft.Cluster, second int) {
		if second < 10 && second%3 == 0 {
			c.SlowDisk(2, 60*time.Millisecond)
		}
	})

	const slow = "[slow-disk[etcd-2]]"
	wantAt(t, findings, map[int]string{0: slow, 1: slow, 2: slow, 20: slow, 29: "[]"})
}

func TestNewEvidenceReplacesAFindingAtOnce(t *testing.T) {
	findings := judgeInTurn(2, func(c *testraft.Cluster, second int) {
		c.SlowDisk(2, time.Second)
		if second == 1 {
			c.Stop(2)
		}
	})

	wantAt(t, findings, map[int]string{0: "[slow-disk[etcd-2]]", 1: "[unreachable[etcd-2]]"})
}

func TestStarvedFathomSaysSoAndWaitsBeforeItBlames(t *testing.T) {
	findings := judgeInTurn(7, func(c *testraft.Cluster, _ int) { c.SlowDisk(2, time.Second).OwnDelay = 200 * time.Millisecond })

	wantAt(t, findings, map[int]string{0: "[fathom-starved[]]", 6: "[slow-disk[etcd-2] fathom-starved[]]"})
}
