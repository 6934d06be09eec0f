package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/watchers/etcd/codec"
)

const (
	readTimeout = 10 * time.Second
	// scanTimeout is the timeout for requests that go through all keys: HashKV, and counting a large key space.
	scanTimeout = 10 * time.Minute
	// firstTimeout is the timeout for the first answer of the temporary member.
	firstTimeout = 30 * time.Second
)

// restored is the temporary member of a drill, with what was read from it.
type restored struct {
	cluster *cluster.Cluster
	member  *cluster.Member
	inside  *Inside
	hash    *pb.HashKVResponse
	sample  []*mvccpb.KeyValue
}

// openMember connects to the temporary member, read-only, as fathom does to any other.
func openMember(url string, s *scratch) (*restored, error) {
	c, err := cluster.OpenEtcd(cluster.EtcdOptions{Endpoints: []string{url}, CACert: s.path(caFile), Cert: s.path(clientCert), Key: s.path(clientKey)})
	if err != nil {
		return nil, fmt.Errorf("connecting to the temporary member: %w", err)
	}
	return &restored{cluster: c, member: c.Etcd().Members()[0]}, nil
}

func (m *restored) close() { m.cluster.Close() }

// compare compares what the member serves with the file. It reads everything at the snapshot's revision, because leases
// that were about to expire when the snapshot was taken expire in the member too, and their keys are deleted.
func (m *restored) compare(ctx context.Context, r *Report) error {
	m.inside = r.Inside
	rev := m.inside.At()
	st, err := ask(ctx, firstTimeout, func(ctx context.Context) (*pb.StatusResponse, error) {
		return m.member.Maintenance().Status(ctx, &pb.StatusRequest{})
	})
	if err != nil {
		return fmt.Errorf("the temporary member is not responding: %w", err)
	}
	switch now := st.GetHeader().GetRevision(); {
	case now == rev:
		r.add(CheckRevision, Passed, "the member is at revision %d, matching the file", rev)
	case now > rev:
		r.add(CheckRevision, Passed, "the member advanced from revision %d to %d: leases in the snapshot have expired", rev, now)
	default:
		r.add(CheckRevision, Failed, "the member is at revision %d, but the file is at revision %d", now, rev)
		return nil
	}
	n, err := countAt(ctx, m.member, rev)
	if err != nil {
		return fmt.Errorf("counting the temporary member's keys: %w", err)
	}
	r.judge(CheckKeys, n == m.inside.Keys, "the member has %s, the file has %s", figure.Plural(int(n), "key"), figure.Plural(int(m.inside.Keys), "key"))
	if m.hash, err = hashAt(ctx, m.member, rev); err != nil {
		return fmt.Errorf("getting the temporary member's hash: %w", err)
	}
	r.judge(CheckHash, m.hash.Hash == m.inside.HashKV, "HashKV at revision %d is %08x in the member, and %08x in the file", rev, m.hash.Hash, m.inside.HashKV)
	return m.readSample(ctx, r)
}

// readSample reads the sampled keys from the member and checks that their values can be decoded.
func (m *restored) readSample(ctx context.Context, r *Report) error {
	kinds := map[string]int{}
	var lost, damaged []string
	for _, k := range m.inside.Sample {
		kv, err := getAt(ctx, m.member, k, m.inside.At())
		if err != nil {
			return fmt.Errorf("reading key %q from the temporary member: %w", k, err)
		}
		if kv == nil {
			lost = append(lost, string(k))
			continue
		}
		m.sample = append(m.sample, kv)
		d := codec.Decode(string(kv.Key), kv.Value, codec.Options{})
		switch {
		case d.Kind != "":
			kinds["Kubernetes object"]++
		case d.Format == codec.Encrypted:
			kinds["encrypted object"]++
		case d.Format == codec.Binary && strings.HasPrefix(string(kv.Value), "k8s\x00"):
			damaged = append(damaged, string(k))
		default:
			kinds["other value"]++
		}
	}
	switch {
	case len(lost) > 0:
		r.add(CheckSample, Failed, "%d of %s are missing from the restored member: %s", len(lost), figure.Plural(len(m.inside.Sample), "sampled key"), some(lost))
	case len(damaged) > 0:
		r.add(CheckSample, Failed, "%d of %s cannot be decoded: %s", len(damaged), figure.Plural(len(m.inside.Sample), "sampled object"), some(damaged))
	case len(m.inside.Sample) == 0:
		r.add(CheckSample, Passed, "there are no keys to sample")
	default:
		var parts []string
		for _, what := range []string{"Kubernetes object", "encrypted object", "other value"} {
			if n := kinds[what]; n > 0 {
				parts = append(parts, figure.Plural(n, what))
			}
		}
		r.add(CheckSample, Passed, "%s read and decoded: %s", figure.Plural(len(m.sample), "sampled key"), strings.Join(parts, ", "))
	}
	return nil
}

// ask calls a function with a timeout.
func ask[T any](ctx context.Context, timeout time.Duration, call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	v, err := call(ctx)
	if e, ok := rpctypes.Error(err).(rpctypes.EtcdError); ok {
		return v, e
	}
	return v, err
}

func countAt(ctx context.Context, m *cluster.Member, rev int64) (int64, error) {
	resp, err := ask(ctx, scanTimeout, func(ctx context.Context) (*pb.RangeResponse, error) {
		return m.KV().Range(ctx, &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: rev, Serializable: true, CountOnly: true})
	})
	return resp.GetCount(), err
}

func hashAt(ctx context.Context, m *cluster.Member, rev int64) (*pb.HashKVResponse, error) {
	return ask(ctx, scanTimeout, func(ctx context.Context) (*pb.HashKVResponse, error) {
		return m.Maintenance().HashKV(ctx, &pb.HashKVRequest{Revision: rev})
	})
}

// getAt returns a key as it was at a revision, or as it is now if rev is 0. It returns nil if the key does not exist.
func getAt(ctx context.Context, m *cluster.Member, key []byte, rev int64) (*mvccpb.KeyValue, error) {
	resp, err := ask(ctx, readTimeout, func(ctx context.Context) (*pb.RangeResponse, error) {
		return m.KV().Range(ctx, &pb.RangeRequest{Key: key, Revision: rev, Serializable: true})
	})
	if err != nil || len(resp.Kvs) == 0 {
		return nil, err
	}
	return resp.Kvs[0], nil
}

// some returns the first few names.
func some(names []string) string {
	const most = 5
	more := ""
	if len(names) > most {
		names, more = names[:most], ", …"
	}
	quoted := make([]string, len(names))
	for i, n := range names {
		quoted[i] = fmt.Sprintf("%q", n)
	}
	return strings.Join(quoted, ", ") + more
}

// compareLive compares the restored member with the live cluster, as far as that still has the snapshot's revision.
func (m *restored) compareLive(ctx context.Context, r *Report, live *cluster.Etcd) {
	if m.hash == nil { // reading has already failed
		r.add(CheckCluster, Unknown, "not compared: the restored member does not match the file")
		return
	}
	if live == nil {
		r.add(CheckCluster, Unknown, "not compared: no live cluster is connected")
		return
	}
	lm, st, err := liveMember(ctx, live, m.inside.At())
	if err != nil {
		r.add(CheckCluster, Unknown, "%v", err)
		return
	}
	list, err := live.MemberList(ctx)
	if err != nil {
		r.add(CheckCluster, Unknown, "could not list the live cluster's members: %v", err)
		return
	}
	known := slices.ContainsFunc(m.inside.Members, func(f Member) bool {
		return slices.ContainsFunc(list.Members, func(l *pb.Member) bool { return strconv.FormatUint(l.ID, 16) == f.ID })
	})
	if !known {
		r.add(CheckCluster, Unknown, "no members in common: the snapshot is from another cluster, or predates a restore of this one%s", from(m.inside.Members))
		return
	}
	rev, now := m.inside.At(), st.GetHeader().GetRevision()
	if now < rev {
		r.add(CheckCluster, Unknown, "%s is at revision %d, behind the snapshot (%d). The member is lagging, or the cluster was restored to an older state", lm.Endpoint, now, rev)
		return
	}
	r.add(CheckCluster, Passed, "the snapshot is from this cluster; %s has since advanced by %s, to revision %d", lm.Endpoint, figure.Plural(int(now-rev), "revision"), now)
	m.liveHash(ctx, r, lm)
	m.liveCount(ctx, r, lm)
	m.liveSample(ctx, r, lm)
}

// liveMember returns the best member to compare with: if possible, one that responds, is not the leader, and has the
// revision.
func liveMember(ctx context.Context, live *cluster.Etcd, rev int64) (best *cluster.Member, status *pb.StatusResponse, err error) {
	rank := func(st *pb.StatusResponse) int {
		n := 0
		if st.GetHeader().GetRevision() >= rev {
			n += 2
		}
		if st.Leader != st.GetHeader().GetMemberId() {
			n++
		}
		return n
	}
	for _, m := range live.Members() {
		st, e := m.Status(ctx)
		if e != nil {
			err = fmt.Errorf("%s: %w", m.Endpoint, e)
			continue
		}
		if st.IsLearner || best != nil && rank(st) <= rank(status) {
			continue
		}
		best, status = m, st
	}
	if best != nil {
		return best, status, nil
	}
	return nil, nil, fmt.Errorf("the live cluster is not responding: %w", cmp.Or(err, errors.New("no voting member is known")))
}

// whyNot says why a member cannot return data at a revision.
func whyNot(m *cluster.Member, rev int64, err error) string {
	switch {
	case errors.Is(err, rpctypes.ErrCompacted):
		return fmt.Sprintf("%s has already compacted past revision %d", m.Endpoint, rev)
	case errors.Is(err, rpctypes.ErrFutureRev):
		return fmt.Sprintf("%s has not reached revision %d yet", m.Endpoint, rev)
	}
	return fmt.Sprintf("%s: %s", m.Endpoint, cluster.Explain(err))
}

// liveHash compares HashKV. Hashes are only comparable at the same revision and the same compact revision (etcd
// server/etcdserver/corrupt.go).
func (m *restored) liveHash(ctx context.Context, r *Report, lm *cluster.Member) {
	rev := m.inside.At()
	h, err := hashAt(ctx, lm, rev)
	switch {
	case err != nil:
		r.add(CheckLiveHash, Unknown, "%s", whyNot(lm, rev, err))
	case h.CompactRevision != m.hash.CompactRevision:
		r.add(CheckLiveHash, Unknown, "hashes cannot be compared: the live cluster was compacted at revision %d, the snapshot at %d", h.CompactRevision, m.hash.CompactRevision)
	default:
		r.judge(CheckLiveHash, h.Hash == m.hash.Hash, "HashKV at revision %d is %08x in the live cluster, and %08x in the restored member", rev, h.Hash, m.hash.Hash)
	}
}

func (m *restored) liveCount(ctx context.Context, r *Report, lm *cluster.Member) {
	rev := m.inside.At()
	n, err := countAt(ctx, lm, rev)
	if err != nil {
		r.add(CheckLiveKeys, Unknown, "%s", whyNot(lm, rev, err))
		return
	}
	r.judge(CheckLiveKeys, n == m.inside.Keys, "the live cluster had %s at revision %d, and the restored member has %s", figure.Plural(int(n), "key"), rev, figure.Plural(int(m.inside.Keys), "key"))
}

// liveSample compares the sampled keys with their current values in the live cluster. Keys that have not changed since
// must be identical.
func (m *restored) liveSample(ctx context.Context, r *Report, lm *cluster.Member) {
	var same, changed, gone int
	var differ []string
	for _, kv := range m.sample {
		now, err := getAt(ctx, lm, kv.Key, 0)
		switch {
		case err != nil:
			r.add(CheckLive, Unknown, "%s", whyNot(lm, 0, err))
			return
		case now == nil:
			gone++
		case now.ModRevision > kv.ModRevision:
			changed++
		case now.ModRevision == kv.ModRevision && now.CreateRevision == kv.CreateRevision && string(now.Value) == string(kv.Value):
			same++
		default:
			differ = append(differ, string(kv.Key))
		}
	}
	text := fmt.Sprintf("%s: %d match the live cluster, %d modified since the snapshot, %d deleted", figure.Plural(len(m.sample), "sampled key"), same, changed, gone)
	if len(differ) > 0 {
		r.add(CheckLive, Failed, "%s, and %d differ without a newer mod revision: %s", text, len(differ), some(differ))
		return
	}
	r.add(CheckLive, Passed, "%s", text)
}
