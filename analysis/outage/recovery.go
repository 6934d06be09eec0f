package outage

import (
	"fmt"
	"path"
	"strings"

	"fathom/cluster/discover"
	"fathom/internal/shell"
	"fathom/watchers/host"
)

// BlocksRecovery reports whether the cause has to be fixed before etcd is recovered: no recovery cures it, and it
// would make one fail. It is never true for a consequence of a dead etcd.
func (c Cause) BlocksRecovery() bool {
	if !c.Down() || c.allowsRecovery {
		return false
	}

	switch c.Cause {
	case DiskFull, Expired, RuntimeDown, KubeletDown, NoSandbox, Frozen, Shadowed, NoSpace, Webhook:
		return true
	case BadManifest, NoManifest, BadFlag, NoFile, PortTaken, NotStarted: // a recovery waits for etcd and the API server only
		return !isController(c.Part)
	}
	return false
}

// DistributionRecovery returns how to restore a datastore that fathom does not recover, in sentences. It is empty for
// kubeadm's static pod.
func (r *Report) DistributionRecovery() string {
	if r.EtcdUnit != nil {
		return r.etcdUnitRecovery()
	}
	if r.Distribution != host.K3s && r.Distribution != host.RKE2 {
		return ""
	}

	db := r.Rancher.DataDir + "/server/db"
	token := r.Rancher.DataDir + "/server/token"
	switch r.Rancher.Datastore {
	case discover.EmbeddedEtcd:
		return r.clusterReset(db, token)
	case discover.SQLite:
		return fmt.Sprintf("This %s server uses SQLite. Stop %s and move %s aside. Restore that directory and %s "+
			"from the same backup, then start %[2]s.", r.Distribution, r.Kubelet, db, token)
	case discover.ExternalDatastore:
		return fmt.Sprintf("This %s server uses an external datastore (datastore-endpoint). "+
			"Restore it with that database's own tools, and keep %s.", r.Distribution, token)
	}
	return fmt.Sprintf("The %s datastore type is unknown. As root, check the server configuration and %s, "+
		"then follow the %[1]s backup and restore guide.", r.Distribution, db)
}

func (r *Report) clusterReset(db, token string) string {
	reset := r.KubeletProgram() + " server --cluster-reset"
	if dir := r.Rancher.DataDir; dir != discover.RancherDir+r.KubeletProgram() {
		reset += " --data-dir=" + shell.QuoteArg(dir)
	}

	file := "FILE"
	snapshot := "a snapshot (none was found in " + r.Rancher.SnapshotDir + ")"
	if r.Snapshot.File != "" {
		file = strings.TrimSuffix(r.Snapshot.File, ".zip")
		age := "file modified "
		if r.Snapshot.Date.IsFromData() {
			age = "data from "
		}
		snapshot = "the newest snapshot (" + age + r.ago(r.Snapshot.Date.At()) + ", unverified)"
	}

	restore := reset + " --cluster-reset-restore-path=" + shell.QuoteArg(file)
	if r.Rancher.S3 {
		restore += " --etcd-s3=false"
	}
	if path.Ext(r.Snapshot.File) == ".zip" { // some releases cannot restore from the archive
		restore = fmt.Sprintf("unzip -n %s -d %s && %s", shell.QuoteArg(r.Snapshot.File), shell.QuoteArg(path.Dir(file)), restore)
	}

	return fmt.Sprintf("Proceed only if the other servers have no quorum. Stop %s on all servers. "+
		"To keep this member's data, run `%s`. To restore %s, run `%[5]s` (requires %[4]s). In both cases, add the flags from the systemd unit. "+
		"Then start %[1]s here. On each other server, move %[6]s aside (keep it: it contains snapshots) and start %[1]s.",
		r.Kubelet, reset, snapshot, token, restore, db)
}
