package recovery

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/watchers/host"
	"fathom/watchers/snapdate"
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
	path  string      // for this process
	named bool        // by the operator
	info  fs.FileInfo // nil if the file cannot be found

	db          database
	archive     snapfile.Archive
	hasChecksum bool
	date        snapdate.Date
	empty       bool // see isEmptyCluster
	ownership   ownership
	stranger    bool          // see markStrangers
	foreign     string        // explains ownership
	nodes       []host.Member // of its control-plane Nodes
	nodesErr    error
	missingKeys string // see describeMissingKeys

	rejected error // why it cannot be restored
	unread   error // why that is unknown
	drilled  bool

	pending     bool    // only its date and db have been read, and of an archive nothing
	outrankedBy *source // why it is still pending; nil if the operator has named another file
}

func (s *source) usable() bool { return !s.pending && s.rejected == nil && s.unread == nil }

// findSources returns the files that could be restored, the one that loses least first.
func (n Node) findSources(ctx context.Context, e *host.Evidence, request Request) ([]*source, error) {
	own := n.examineSource(ctx, e, ownDatabase, n.Path(e.DataDir()+"/member/snap/db"))
	sources := []*source{own}

	keys := n.readKeys(e)
	add := func(kind sourceKind, path string) *source {
		added := newSource(kind, path)
		for _, known := range sources {
			if os.SameFile(known.info, added.info) {
				return known
			}
		}

		added.glance(ctx, keys)
		sources = append(sources, added)
		return added
	}

	for _, path := range n.listUpgradeCopies() {
		add(upgradeCopy, path)
	}
	if request.Snapshot != "" {
		named := add(snapshotFile, stored.DatabaseAt(request.Snapshot))
		named.named = true
		if named.pending {
			n.verifySource(ctx, e, named)
		}
	}

	snapshots, err := listSnapshots(request.BackupDir)
	for _, file := range snapshots {
		if s := add(snapshotFile, file.Path); file.Part && s.pending {
			s.pending = false
			s.rejected = errUnfinished
		}
	}

	n.verifyBest(ctx, e, sources, request)
	return sources, err
}

// verifyBest reads as many pending sources as it takes to find the best backup, and sorts them all.
func (n Node) verifyBest(ctx context.Context, e *host.Evidence, sources []*source, request Request) {
	verifyFromBest(sources, func(s *source) {
		if request.Progress != nil {
			request.Progress("verifying "+filepath.Base(s.path), 0, 0)
		}
		n.verifySource(ctx, e, s)
	})
}

// listUpgradeCopies returns the databases that kubeadm copied before it replaced etcd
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

	return paths
}

func listSnapshots(dir string) ([]snapfile.File, error) {
	if dir == "" {
		return nil, nil
	}

	files, _, err := snapfile.List(dir)
	return files, err
}

func newSource(kind sourceKind, path string) *source {
	s := &source{kind: kind, path: path, pending: true}
	if absolute, err := filepath.Abs(path); err == nil {
		s.path = absolute
	}
	if kind != ownDatabase {
		s.ownership = unknownCluster
	}

	s.info, _ = os.Stat(s.path) // readSource reports the error
	return s
}

// glance reads the few pages by which a source is ranked.
func (s *source) glance(ctx context.Context, keys *stored.Keys) {
	if s.info != nil {
		s.db = readDatabaseFile(ctx, s.path)
		s.date = snapdate.OfPath(ctx, s.path, s.info.ModTime(), keys.Decrypt)
	}
}

func (n Node) examineSource(ctx context.Context, e *host.Evidence, kind sourceKind, path string) *source {
	s := newSource(kind, path)
	n.verifySource(ctx, e, s)
	return s
}

// verifySource reads the whole file.
func (n Node) verifySource(ctx context.Context, e *host.Evidence, s *source) {
	s.pending = false

	switch err := n.readSource(ctx, e, s); {
	case err != nil && s.kind == ownDatabase && readDatabaseFile(ctx, s.path).txid != s.db.txid:
		s.unread = errors.New("etcd modified the file while it was being read; try again")
	case provesUnusable(err):
		s.rejected = err
	case err != nil:
		s.unread = err
	default:
		s.rejected = checkStorageVersion(e.Manifest(host.Etcd).Image, s.db.storageVersion)
	}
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
	errUnfinished    = errors.New("the save has not finished")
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

	s.date = snapdate.Of(ctx, origin.Database(), info.ModTime(), n.readKeys(e).Decrypt)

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
