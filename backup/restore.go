package backup

import (
	"context"
	"fmt"
)

// RevisionBump is added to the revision of a restored cluster, which is then marked as compacted. Every watcher has to list again, instead
// of waiting for revisions that it believes to have seen (etcd.io/docs, "Disaster recovery").
const RevisionBump = 1_000_000_000

// NewMember is the only member of a cluster that is restored.
type NewMember struct {
	Name     string
	PeerURLs []string
	DataDir  string // it must be empty, or not exist
	Token    string // makes the cluster's ID, so that members of the old one are refused
}

// Restore makes the data folder of a member from a snapshot. A compressed one is unpacked in workDir.
func (w Worker) Restore(ctx context.Context, file, workDir string, m NewMember) error {
	s, err := newScratch(workDir)
	if err != nil {
		return err
	}
	defer s.Remove()
	if file, _, err = verified(ctx, file, s, nil); err != nil {
		return err
	}
	p, err := w.start(ctx, Request{Op: OpRestore, File: file, Member: &m})
	if err != nil {
		return err
	}
	defer func() { _ = p.stop() }()
	if _, err = p.reply(); ctx.Err() != nil {
		return fmt.Errorf("restoring was given up: %w", context.Cause(ctx))
	}
	return err
}
