package cluster

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/test/kit/testcluster"
)

func TestRecoverTwoLostMembersAfterInterruptions(t *testing.T) {
	n := startEtcdNodes(t, 3)
	n.put("/before", "written")
	n.stop["etcd-3"]()
	n.expect(n.awaitPlan("its process is stopped"), "nothing proves that etcd-3 must be replaced")
	n.stop["etcd-2"]()

	n.expect(n.awaitPlan("--force-new-cluster"), "Stop the control plane on etcd-2", "Stop the control plane on etcd-3",
		"(evidence: member list, WAL, database, --initial-cluster)")
	n.expect(n.fathom("recover", "--other-members", "none"), "etcd-2 is also a member")

	for _, step := range []string{"Move the new data into place", "Start etcd-2 with an empty data directory"} {
		n.recover(step)
		n.expect(n.fathom("print", "host", "-o", "json"), "unfinished-recovery", step)
	}

	n.recover("")
	n.expectHealthy("/before")
}

func TestRecoverLooksAgainWhenItResumes(t *testing.T) {
	n := startEtcdNodes(t, 3)

	n.put("/before", "written")
	n.Run(t, "alter", "etcd-3")
	n.put("/later", "written")

	n.expect(n.awaitPlan("Replace etcd-3"), "The data on etcd-3 differs: etcd-1 and etcd-2 agree on hash")
	n.expect(n.answer("root\netcd-3\n"), "etcd-3 is still responding", "nothing was changed")

	n.recover("Stop etcd on etcd-3")
	n.expect(n.answer(""), "based on the cluster state at", "etcd is running again on etcd-3", `Type "back" to roll back.`)

	n.stop["etcd-3"]()
	n.recover("Add etcd-3 as a learner")
	n.expect(n.answer("abandon\n"), "too late to roll back", "was abandoned")
	n.awaitPlan("nothing to recover")
}

func TestRecoverOverwritesARunningCluster(t *testing.T) {
	const flag = "--overwrite-running-cluster"

	n := startEtcdNodes(t, 2)
	kept := n.put("/before", "written")
	snapshot := filepath.Join(t.TempDir(), "old.db")
	n.fathom("snapshot", "save", snapshot)
	lost := n.put("/late", "not in the snapshot")

	n.expect(n.fathom("recover", "--prefer-snapshot", snapshot), "fathom --source FILE", flag)
	n.expect(n.fathom("recover", "--plan", "--read-only", flag, snapshot), fmt.Sprintf("1 revision (%d to %d)", kept+1, lost))

	n.recover("Move the old data aside", flag, snapshot)
	n.recover("")

	if revision := n.expectHealthy("/before"); revision <= lost {
		t.Errorf("the revision went back from %d to %d", lost, revision)
	}
	if got, err := n.Etcd(t).Get(t.Context(), "/late"); err != nil || len(got.Kvs) > 0 {
		t.Errorf("the later write is still there: %v, %v", got, err)
	}

	saved, _ := filepath.Glob(n.HostRoot() + "/var/lib/etcd/before-restore-*.db")
	if len(saved) != 1 {
		t.Fatalf("snapshots of the overwritten cluster: %q", saved)
	}
	if data, err := os.ReadFile(saved[0]); !bytes.Contains(data, []byte("not in the snapshot")) {
		t.Errorf("%s lacks the later write: %v", saved[0], err)
	}
}

// The alarm blames the wrong member, and a failed kubeadm join has taken the only place for a learner.
func TestRecoverFromCorruptAlarm(t *testing.T) {
	n := startEtcdNodes(t, 3)
	client := n.Etcd(t)

	leftover := fmt.Sprintf("https://127.0.0.2:%d", testcluster.FreePort(t))
	var innocent uint64
	eventually(t, "a learner", func() error {
		added, err := client.MemberAddAsLearner(t.Context(), []string{leftover})
		if err != nil {
			return err
		}

		for _, member := range added.Members {
			if member.Name == "etcd-2" {
				innocent = member.ID
			}
		}
		return nil
	})

	n.put("/before", "written")
	n.Run(t, "alter", "etcd-3")
	n.put("/later", "written")
	eventually(t, "the alarm", func() error {
		_, err := pb.NewMaintenanceClient(client.ActiveConnection()).Alarm(t.Context(),
			&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_CORRUPT, MemberID: innocent})
		return err
	})

	n.expect(n.awaitPlan("etcd-1 and etcd-2 agree"), "Replace etcd-3", "Remove member "+leftover, "never started")
	n.recover("")
	n.expectHealthy("/before")
}

func TestRecoverDamagedWALThenRestoreAgain(t *testing.T) {
	n := startEtcdNodes(t, 1)
	n.put("/before", "written")

	n.paste(t.Context(), "root", "mkdir -p /var/backups")
	n.fathom("snapshot", "save", n.HostRoot()+"/var/backups/old one.db")
	n.paste(t.Context(), "root", `cd /var/backups; tar czf "it's old.tgz" 'old one.db'`)
	snapshot := n.HostRoot() + "/var/backups/it's old.tgz"

	n.put("/late", "only in the database")
	n.put("/later", "written")
	n.stop["etcd-1"]()
	damageWAL(t, n.HostRoot(), "only in the database")
	n.logPanic("walpb: crc mismatch")

	n.expect(n.fathom("recover", "--plan", snapshot), "1. [chosen, drill passed] this member's database", "2. [unverified] snapshot")
	n.expect(n.fathom("recover", "--plan", "--read-only"), "1. [chosen, unverified] this member's database")
	n.recover("", snapshot)
	first := n.expectHealthy("/late")

	// Now nothing is left of the members or the revision in the data directory.
	n.stop["etcd-1"]()
	n.paste(t.Context(), "root", "rm -r /var/lib/etcd/*")
	n.logPanic("failed to open database")

	n.expect(n.fathom("recover", "--plan", snapshot), "Cannot determine etcd membership", "etcdutl snapshot restore")
	n.expect(n.fathom("recover", snapshot), "nothing was changed: cannot determine etcd membership")
	n.recover("", "--other-members", "none", snapshot)

	if second := n.expectHealthy("/before"); second <= first {
		t.Errorf("the second restore went back from revision %d to %d", first, second)
	}
}

func damageWAL(t *testing.T, root, value string) {
	t.Helper()

	path := filepath.Join(root, "var/lib/etcd/member/wal/0000000000000000-0000000000000000.wal")
	wal, err := os.ReadFile(path)
	at := bytes.Index(wal, []byte(value))
	if at < 0 {
		t.Fatalf("the WAL does not have %q: %v", value, err)
	}

	copy(wal[at:], "XXXX")
	if err := os.WriteFile(path, wal, 0o600); err != nil {
		t.Fatal(err)
	}
}
