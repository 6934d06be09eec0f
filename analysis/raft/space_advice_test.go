package raft_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/analysis/raft"
	"fathom/test/kit/testraft"
)

func TestAdviceOnNoSpaceAllowsForStoppedMembers(t *testing.T) {
	for name, c := range map[string]struct {
		stage        func(*testraft.Cluster) *testraft.Cluster
		says, action string
	}{
		"one is stopped": {func(c *testraft.Cluster) *testraft.Cluster { return c.Stop(3) }, "before it rejoins", raft.Disarm},
		"no quorum":      {(*testraft.Cluster).LoseQuorum, "Restore the quorum first.", ""},
	} {
		staged := c.stage(testraft.New(3, time.Now()))
		staged.Member(1).Errors = append(staged.Member(1).Errors, "memberID:3 alarm:NOSPACE")

		findings := staged.Report().Findings
		i := slices.IndexFunc(findings, func(f raft.Finding) bool { return f.Cause == raft.Alarm })
		if i < 0 || !strings.Contains(findings[i].Next, c.says) || findings[i].Step.Action != c.action {
			t.Errorf("%s: %+v", name, findings)
		}
	}
}
