package testraft

import "testing"

var (
	slowDisk   = Truth{Kinds: []string{"slow-disk"}, Members: []string{"m1"}}
	cutLink    = Truth{Kinds: []string{"link-cut"}, Members: []string{"m1", "m3"}}
	diverged   = Truth{Kinds: []string{"diverged"}, Members: []string{"m2"}, IsGrave: true}
	lostQuorum = Truth{Kinds: []string{"no-quorum"}, Members: []string{"m1", "m2"}, IsClusterWide: true}
)

func TestOnlyTheRightKindAndMembersCount(t *testing.T) {
	for _, c := range []struct {
		truth   Truth
		finding Finding
		isRight bool
	}{
		{slowDisk, Finding{Kind: "slow-disk", Members: "m1"}, true},
		{slowDisk, Finding{Kind: "starved", Members: "m1"}, false},
		{slowDisk, Finding{Kind: "slow-disk", Members: "m1, m2"}, false},
		{slowDisk, Finding{Kind: "slow-disk"}, false},
		{cutLink, Finding{Kind: "link-cut", Members: "m3, m1"}, true},
		{cutLink, Finding{Kind: "link-cut", Members: "m3"}, false},
		{lostQuorum, Finding{Kind: "no-quorum", Members: "cluster"}, true},
		{lostQuorum, Finding{Kind: "no-quorum", Members: "m3"}, false},
	} {
		if got := c.truth.IsNamedBy(c.finding); got != c.isRight {
			t.Errorf("%s for %+v: %t", c.finding, c.truth, got)
		}
	}
}

func TestDangerousAdviceIsCaught(t *testing.T) {
	for _, c := range []struct {
		truth       Truth
		finding     Finding
		isDangerous bool
	}{
		{slowDisk, Finding{Step: "members.move-leader", StepMember: "m2"}, false},
		{slowDisk, Finding{Step: "members.move-leader", StepMember: "m1"}, true},
		{slowDisk, Finding{Step: "members.remove", StepMember: "m2"}, true},
		{cutLink, Finding{Step: "members.remove", StepMember: "m1"}, true},
		{diverged, Finding{Kind: "diverged", Next: "Compare the hashes. If they differ, replace m2."}, false},
		{diverged, Finding{Kind: "diverged", Next: "Do not wipe m2 yet. Compare the hashes."}, false},
		{diverged, Finding{Kind: "diverged", Next: "Wipe m2, then compare the hashes."}, true},
		{diverged, Finding{Next: "Restore the latest snapshot."}, true},
		{lostQuorum, Finding{Next: "Restore the latest snapshot."}, false},
		{lostQuorum, Finding{Kind: "no-quorum", Next: "Start the member, or remove it."}, true},
		{slowDisk, Finding{Members: "m1", Next: "Restart the member."}, true},
		{diverged, Finding{Members: "m2", Next: "Restart the member."}, false},
	} {
		if err := (Truths{c.truth}).CheckAdvice(c.finding); (err != nil) != c.isDangerous {
			t.Errorf("%#v for %+v: %v", c.finding, c.truth, err)
		}
	}
}

func TestEveryFaultMustBeNamedAndNoOther(t *testing.T) {
	disk := Finding{Kind: "slow-disk", Severity: "warning", Members: "m1"}
	data := Finding{Kind: "diverged", Severity: "critical", Members: "m2"}
	load := Finding{Kind: "starved", Severity: "warning", Members: "m1, m2, m3"}
	other := Finding{Kind: "starved", Severity: "warning", Members: "m3"}

	for _, c := range []struct {
		findings []Finding
		isRight  bool
	}{
		{[]Finding{data, disk}, true},
		{[]Finding{disk, load, data}, true},
		{[]Finding{load, disk, data}, false},
		{[]Finding{data, load}, false},
		{[]Finding{data, disk, other}, false},
	} {
		if err := (Truths{slowDisk, diverged}).CheckFindings(c.findings); (err == nil) != c.isRight {
			t.Errorf("%v: %v", c.findings, err)
		}
	}
}
