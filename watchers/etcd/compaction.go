package etcd

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// compactKey is the key with which API servers coordinate compactions. Its version increases with every compaction,
// every five minutes (k8s.io/apiserver/pkg/storage/etcd3/compact.go). It is not under their prefix, and only exists in
// an etcd that an API server uses.
const compactKey = "compact_rev_key"

// Compaction tracks the API server's compactions.
type Compaction struct {
	Version  int64     // of the key; 0 if the key does not exist
	Since    time.Time // when this version was first seen
	From     int64     // revision of the key space at that time
	Revision int64     // revision at the last check
	Looked   time.Time
}

func (c *Compaction) see(now time.Time, version, revision int64) {
	if version != c.Version || revision < c.From {
		*c = Compaction{Version: version, Since: now, From: revision}
	}
	c.Revision, c.Looked = revision, now
}

// keepHouse checks once a minute what changes slowly: compaction, and the expiry of our own certificate.
func (w *Watcher) keepHouse(ctx context.Context) {
	for next := w.started.Add(w.timing.house / 60); w.until(ctx, next); next = time.Now().Add(w.timing.house) {
		w.lookAtOurs()
		w.etcd.FindPrefix(ctx)
		if c := w.model.best(); c != nil {
			w.lookAtCompaction(ctx, c)
		}
		if ctx.Err() != nil {
			return
		}
		w.changed()
	}
}

// best returns the endpoint for questions that any member can answer: that of the leader, or else any that responds. It
// returns nil if there is none, or for kine.
func (m *model) best() *conn {
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.connOf(rowID(m.lead.id, "")); m.lead.id != 0 && c != nil {
		return c
	}
	for _, c := range m.conns {
		if c.ok && c.id != 0 {
			return c
		}
	}
	return nil
}

func (w *Watcher) lookAtCompaction(ctx context.Context, c *conn) {
	ctx, cancel := context.WithTimeout(ctx, w.deadline(c, w.timing.pollTimeout, &c.statusTimes))
	defer cancel()
	r, err := c.member.KV().Range(ctx,
		&pb.RangeRequest{Key: []byte(compactKey), KeysOnly: true, Serializable: true})
	if err != nil {
		return // it is checked again later; if the key may not be read, a stall cannot be detected
	}
	version := int64(0)
	if len(r.Kvs) > 0 {
		version = r.Kvs[0].Version
	}
	w.model.with(func() { w.model.compact.see(time.Now(), version, r.GetHeader().GetRevision()) })
}
