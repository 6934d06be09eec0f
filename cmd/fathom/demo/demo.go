// Package demo runs the cluster of fathom --demo: three etcd members on loopback that hold an embedded sample. There is
// no API server. fathom reads the objects from etcd, as it does during an outage.
package demo

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/internal/private"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/stored"
)

const (
	scratchPrefix = "fathom-demo-"
	startTimeout  = 2 * time.Minute
)

// Demo is a running demo.
type Demo struct {
	Sample *stored.Origin // has the logs, which etcd does not store
	Usage  watchers.UsageOrigin

	scratch *private.Scratch
	members members
	writer  *cluster.Cluster // plays the control plane, so read-only mode does not apply to it
	group   *run.Group

	stopped  sync.Once
	removing sync.Mutex
}

// Start starts a demo in a new directory below parent, and removes those of killed demos there. memberCommand must run
// [ServeMember]. ctx only limits the start. Close the result.
func Start(ctx context.Context, parent string, memberCommand []string) (*Demo, error) {
	private.Sweep(parent, scratchPrefix)
	scratch, err := private.NewScratch(parent, scratchPrefix)
	if err != nil {
		return nil, fmt.Errorf("%w; choose another directory with --work-dir", err)
	}

	d := &Demo{scratch: scratch, group: run.NewGroup(context.WithoutCancel(ctx), nil)}
	if err := d.start(ctx, memberCommand); err != nil {
		d.Close()
		return nil, err
	}

	return d, nil
}

func (d *Demo) start(ctx context.Context, memberCommand []string) (err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout, fmt.Errorf("etcd was not ready within %v", startTimeout))
	defer cancel()

	if err := writeCertificate(d.Dir()); err != nil {
		return err
	}

	var values map[string][]byte
	var preparing errgroup.Group
	preparing.Go(func() (err error) {
		d.members, err = startMembers(ctx, d.Dir(), memberCommand)
		return err
	})
	preparing.Go(func() (err error) {
		if d.Sample, err = openSample(ctx, d.Dir(), time.Now()); err == nil {
			values, err = storedValues(d.Sample.Dump())
		}
		return err
	})
	if err := preparing.Wait(); err != nil {
		return err
	}

	if d.writer, err = cluster.Open(cluster.Options{Demo: true, Etcd: d.Etcd()}); err != nil {
		return err
	}

	held := heldLeases(values, d.Sample.Saved)
	renewals, leasesErr := backdateLeases(values, d.Sample.Saved)
	incident, incidentErr := stageIncident(values, d.Sample.Saved)
	deletion, deletionErr := stageDeletion(values)
	if err := cmp.Or(leasesErr, incidentErr, deletionErr, addRelease(values, d.Sample.Saved), listAPIServers(values)); err != nil {
		return fmt.Errorf("preparing the sample's history: %w", err)
	}

	d.Usage = newSampleUsage(values)
	members := d.writer.Etcd().Members()
	if err := load(ctx, members, values); err != nil {
		return fmt.Errorf("loading the sample data: %w", err)
	}
	if err := d.saveSnapshot(ctx, members[0]); err != nil {
		return fmt.Errorf("saving a snapshot: %w", err)
	}
	if err := writeHistory(ctx, members, slices.Concat(renewals, incident, []write{deletion})); err != nil {
		return fmt.Errorf("writing the sample's history: %w", err)
	}

	d.group.Go("renewing the sample's leases", func(ctx context.Context) { keepRenewing(ctx, members, held) })
	return nil
}

// saveSnapshot gives the user a backup to verify, drill and compare with.
func (d *Demo) saveSnapshot(ctx context.Context, from *cluster.Member) error {
	answer, err := from.Client().SnapshotWithVersion(ctx)
	if err != nil {
		return err
	}
	defer answer.Snapshot.Close()

	snapshot, err := io.ReadAll(answer.Snapshot)
	if err != nil {
		return err
	}
	return private.Write(filepath.Join(d.BackupDir(), "sample.db"), snapshot)
}

// BackupDir returns the directory that replaces the user's backup directory.
func (d *Demo) BackupDir() string { return filepath.Join(d.Dir(), "backups") }

// DataDir returns a member's data directory, whose WAL keeps the history once etcd has compacted it.
func (d *Demo) DataDir() string { return filepath.Join(d.Dir(), "etcd-1") }

// Dir returns the private directory, which Close removes.
func (d *Demo) Dir() string { return d.scratch.Dir }

// Etcd returns options that find the demo's members, and nothing in the environment or on this node.
func (d *Demo) Etcd() cluster.EtcdOptions {
	files := tlsFiles(d.Dir())

	return cluster.EtcdOptions{
		Endpoints: d.members.endpoints(),
		CACert:    files.TrustedCAFile,
		Cert:      files.CertFile,
		Key:       files.KeyFile,
		Prefix:    discover.DefaultPrefix,
		HostRoot:  filepath.Join(d.Dir(), "no-node"),
		Env:       func(string) string { return "" },
	}
}

// Close stops the members and removes the directory. It is safe for concurrent use, and each call removes what was
// written since the last.
func (d *Demo) Close() {
	d.stopped.Do(func() {
		d.group.Stop()
		if d.writer != nil {
			d.writer.Close()
		}
		if d.Sample != nil {
			d.Sample.Close()
		}
		d.members.stop()
	})

	d.removing.Lock()
	defer d.removing.Unlock()
	d.scratch.Remove()
}
