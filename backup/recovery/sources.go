package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/watchers/host"
	"fathom/watchers/stored"
)

type sourceKind string

const (
	ownDatabase  sourceKind = "this member's database"
	upgradeCopy  sourceKind = "kubeadm upgrade backup"
	snapshotFile sourceKind = "snapshot"
)

// source is a file from which the cluster could be restored.
type source struct {
	kind  sourceKind
	path  string // for this process
	named bool   // by the operator

	db          database
	archive     snapfile.Archive
	hasChecksum bool
	lastWrite   time.Time
	empty       bool // see isEmptyCluster
	ownership   ownership
	foreign     string        // explains ownership
	nodes       []host.Member // of its control-plane Nodes
	nodesErr    error
	missingKeys string // see describeMissingKeys

	rejected error // why it cannot be restored
	unread   error // why that is unknown
	drilled  bool
}

func (s *source) usable() bool { return s.rejected == nil && s.unread == nil }

// Each file is read whole, so only the newest of a directory are examined.
const (
	maxGoodPerDirectory     = 3
	maxExaminedPerDirectory = 20
)

// findSources returns the files that could be restored, the one that loses least first.
func (n Node) findSources(ctx context.Context, e *host.Evidence, request Request) ([]*source, error) {
	var sources []*source

	add := func(kind sourceKind, path string) *source {
		for _, known := range sources {
			if sameFile(known.path, path) {
				return known
			}
		}

		sources = append(sources, n.examineSource(ctx, e, kind, path))
		return sources[len(sources)-1]
	}

	addNewest := func(kind sourceKind, paths []string) (unexamined int) {
		good := 0
		for _, path := range paths[:min(len(paths), maxExaminedPerDirectory)] {
			if s := add(kind, path); s.usable() && !s.empty && s.ownership != otherCluster {
				good++
			}
			if good == maxGoodPerDirectory {
				return 0
			}
		}

		return max(0, len(paths)-maxExaminedPerDirectory)
	}

	add(ownDatabase, n.Path(e.DataDir()+"/member/snap/db"))
	addNewest(upgradeCopy, n.listUpgradeCopies())
	if request.Snapshot != "" {
		add(snapshotFile, stored.DatabaseAt(request.Snapshot)).named = true
	}

	snapshots, err := listSnapshots(request.BackupDir)
	if unexamined := addNewest(snapshotFile, snapshots); unexamined > 0 {
		err = fmt.Errorf("%s: only the newest %d snapshots were examined (%d skipped). To use an older one, pass its path",
			request.BackupDir, maxExaminedPerDirectory, unexamined)
	}

	sortByLoss(sources)
	return sources, err
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// listUpgradeCopies returns the databases that kubeadm copied before it replaced etcd, the newest first
// (kubernetes cmd/kubeadm/app/phases/upgrade/staticpods.go).
func (n Node) listUpgradeCopies() []string {
	dir := n.Path("/etc/kubernetes/tmp")

	var paths []string
	for _, pattern := range []string{"kubeadm-backup-etcd*/*/member/snap/db", "kubeadm-backup-etcd*/member/snap/db"} {
		matches, _ := fs.Glob(os.DirFS(dir), pattern) // only a malformed pattern fails
		for _, match := range matches {
			paths = append(paths, filepath.Join(dir, match))
		}
	}

	slices.Sort(paths)
	slices.Reverse(paths)
	return paths
}

func listSnapshots(dir string) ([]string, error) {
	if dir == "" {
		return nil, nil
	}

	files, _, err := snapfile.List(dir)

	var paths []string
	for _, file := range files {
		if !file.Part {
			paths = append(paths, file.Path)
		}
	}

	return paths, err
}

// sortByLoss does not let a wrong clock put a backup before this member's own database.
func sortByLoss(sources []*source) {
	slices.SortStableFunc(sources, compareLoss)

	for i, s := range sources {
		if s.kind == ownDatabase && s.usable() && !s.empty && s.db.revision >= sources[0].db.revision {
			copy(sources[1:], sources[:i])
			sources[0] = s
			return
		}
	}
}

// compareLoss goes by time before revision, because a restore without a bump takes the revision back.
func compareLoss(a, b *source) int {
	return cmp.Or(
		falseFirst(!a.usable(), !b.usable()),
		falseFirst(a.ownership == otherCluster, b.ownership == otherCluster),
		falseFirst(a.empty, b.empty),
		b.lastWrite.Compare(a.lastWrite),
		cmp.Compare(b.db.revision, a.db.revision),
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	default:
		return 1
	}
}

func (n Node) examineSource(ctx context.Context, e *host.Evidence, kind sourceKind, path string) *source {
	s := &source{kind: kind, path: path}
	if absolute, err := filepath.Abs(path); err == nil {
		s.path = absolute
	}
	if kind != ownDatabase {
		s.ownership = unknownCluster
	}

	switch err := n.readSource(ctx, e, s); {
	case err != nil && kind == ownDatabase && readDatabaseFile(ctx, s.path).txid != s.db.txid:
		s.unread = errors.New("etcd modified the file while it was being read; try again")
	case provesUnusable(err):
		s.rejected = err
	case err != nil:
		s.unread = err
	default:
		s.rejected = checkStorageVersion(e.Manifest(host.Etcd).Image, s.db.storageVersion)
	}

	return s
}

// provesUnusable tells a bad file from a failure to read a file that may be good.
func provesUnusable(err error) bool {
	return isCorrupt(err) || errors.Is(err, stored.ErrNoCluster) || errors.Is(err, errSourceMissing)
}

func isCorrupt(err error) bool {
	proofs := []error{snapfile.ErrNotSnapshot, snapfile.ErrDamaged, snapfile.ErrCut, snapfile.ErrSum, snapfile.ErrArchive}

	return slices.ContainsFunc(proofs, func(proof error) bool { return errors.Is(err, proof) })
}

var (
	errSourceMissing = errors.New("the file does not exist")
	errDrillFailed   = errors.New("restore drill failed")
)

func (n Node) readSource(ctx context.Context, e *host.Evidence, s *source) error {
	info, err := os.Stat(s.path)
	if errors.Is(err, fs.ErrNotExist) {
		return errSourceMissing
	} else if err != nil {
		return err
	}

	s.db = readDatabaseFile(ctx, s.path)

	origin, err := stored.OfFile(ctx, s.path, stored.FileOptions{WorkDir: n.WorkDir, InPlace: true})
	if err != nil {
		return err
	}
	defer origin.Close()

	// Objects carry the clocks of all nodes, and none was written after the file.
	s.lastWrite = origin.Saved
	if info.ModTime().Before(s.lastWrite) {
		s.lastWrite = info.ModTime()
	}

	if s.archive, err = snapfile.DescribeArchive(ctx, s.path); err != nil {
		return err
	}
	if s.archive.Compression != "" {
		s.db = readDatabase(ctx, origin.Database())
		if info, err = origin.Database().Stat(); err != nil {
			return err
		}
	}

	s.hasChecksum = snapfile.HasSum(info.Size())
	s.empty = isEmptyCluster(ctx, origin)
	s.missingKeys = n.describeMissingKeys(ctx, e, origin)
	s.nodes, s.nodesErr = listControlPlaneMembers(ctx, origin, e)
	if s.kind != ownDatabase {
		s.ownership, s.foreign = n.checkOwnership(ctx, origin)
	}

	return s.db.err
}

func (s *source) hasAlarm(alarm pb.AlarmType) bool { return slices.Contains(s.db.alarms, alarm) }

// drillSource restores a copy and starts a member on it. A failed drill rejects the source.
// The error is for a drill that could not be completed, which says nothing about the source.
func (n Node) drillSource(ctx context.Context, s *source, request Request) error {
	report, err := backup.Drill(ctx, backup.DrillOptions{
		File:            s.path,
		Dir:             n.WorkDir,
		Worker:          n.Worker,
		Progress:        request.Progress,
		AllowNoChecksum: true,
	})
	if err != nil {
		return err
	}

	s.drilled = report.Verdict == backup.Passed
	if !s.drilled {
		s.rejected = fmt.Errorf("%w: %s", errDrillFailed, report.Reason)
	}

	return nil
}
