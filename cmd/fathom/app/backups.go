package app

import (
	"context"
	"os"

	etcdactions "fathom/actions/etcd"
	"fathom/actions/journal"
	"fathom/backup"
	"fathom/cluster"
	"fathom/internal/private"
	"fathom/internal/run"
)

// WorkerCommand is the hidden command that opens, restores and serves snapshots in a separate process.
const WorkerCommand = "snapshot-worker"

// NoDrill says why drills are not possible in read-only mode.
const NoDrill = "restore drills are disabled in read-only mode: they start a temporary etcd process"

// Backups watches the backup folder. Drills work in workDir.
func Backups(g *run.Group, c *cluster.Cluster, dir, workDir string) *backup.Folder {
	return backup.Watch(g, BackupOptions(c, dir, workDir))
}

// BackupOptions does the I/O of [Backups], so that the UI goroutine can start watching later.
func BackupOptions(c *cluster.Cluster, dir, workDir string) backup.Options {
	w := backup.Self(WorkerCommand)
	if c.ReadOnly() {
		w = backup.Worker{Refused: NoDrill}
	}
	saved := &etcdactions.SavedSnapshots{Journal: journal.Default()}
	state, _ := private.StateDir(os.Getenv) // without one, drills are not noted
	return backup.Options{Dir: dir, WorkDir: workDir, StateDir: state, Live: c.Etcd(), Worker: w,
		Saved: func(ctx context.Context, all bool) ([]string, error) {
			if dir == "" { // there is nothing else to show meanwhile
				c.RecognizeEtcd(ctx)
			}
			return saved.Files(ctx, c, all)
		}}
}
