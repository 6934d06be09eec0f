package etcd

import "time"

// LossSpan is how long a member's restarts and lost connections are remembered.
const LossSpan = 15 * time.Minute

// Disconnect is a rise in a member's count of lost connections to a peer. Its size is left out, because one outage may break
// several streams in turn.
type Disconnect struct {
	Peer uint64
	At   time.Time // of the reading that showed it
}

// Metrics are the metrics of a member, read every five seconds. A value that the member does not report is nil, never
// 0. Metrics are immutable.
//
// Quantiles cover the last minute or, for the round trips to peers, the last three, because etcd measures these twice a
// minute. They are computed from the difference of two histograms, and therefore need two readings. They are nil if
// nothing was observed in that time. Like all quantiles of histograms, they are only as precise as the buckets
// (contrib/mixin computes them in the same way).
type Metrics struct {
	At   time.Time     // when they were read
	URL  string        // the URL from which they were read
	Over time.Duration // the period that the quantiles and [Counter.Recent] cover; 0 for the first reading

	FsyncP99  *time.Duration // etcd_disk_wal_fsync_duration_seconds: above 10 ms the disk is slow, and above 500 ms leaders lose their role
	CommitP99 *time.Duration // etcd_disk_backend_commit_duration_seconds
	Fsync     Latency
	// PeerRTTP99 is the highest value in Peers (etcd_network_peer_round_trip_time_seconds).
	PeerRTTP99 *time.Duration
	Peers      []PeerRTT // by member ID

	ActivePeers ActivePeers // nil if the metrics do not say whose they are
	// Disconnects is how often the connection to each peer was lost since the process started.
	Disconnects map[uint64]int
	// RecentDisconnects are those between readings in the last [LossSpan], the oldest first.
	RecentDisconnects []Disconnect
	// RecentRestarts are the readings in the last [LossSpan] that showed a new process, the oldest first.
	RecentRestarts []time.Time
	// Silence is for how long, between readings, no Raft message has arrived from a member. A leader and its followers
	// exchange some in every heartbeat interval. The key [AnyPeer] is for the keepalives that all peers send on their streams.
	// Unlike ActivePeers, which may take a minute, this shows at once that packets are dropped.
	Silence map[uint64]time.Duration
	// Keepalives is how many bytes of them have arrived per second lately. It is nil until that was measured for ten seconds.
	Keepalives *float64
	// RoughKeepalives is how many bytes have arrived in one of their intervals, which is only enough for a suspicion. It is nil
	// unless two readings are that far apart.
	RoughKeepalives *float64

	ProposalsPending  *uint64  // current number; if it stays above a few, the cluster cannot commit as fast as requests arrive
	ProposalsFailed   *Counter // mostly proposals that were pending when the leader was lost
	SlowApplies       *Counter // entries that took longer than 100 ms to apply
	HeartbeatFailures *Counter // heartbeats that the leader sent too late, mostly because its own disk or processor is slow
	LeaderChanges     *Counter // seen by this member since its process started
	SlowWatchers      *uint64  // current number of watchers that cannot keep up with their events

	Watchers *uint64

	Requests, FailedRequests *Counter // unary gRPC calls, and those that failed for a reason that is not the client's

	Defragmenting     bool
	ReceivingSnapshot bool // from the leader, or applying it

	Clock *ClockOffset

	CompactRevision *uint64
	Keys            *uint64 // number of keys
	QuotaBytes      *uint64 // --quota-backend-bytes; known even before etcd 3.6, whose status does not contain it
	ResidentBytes   *uint64 // memory of the process

	Started time.Time // when the process started; zero if unknown
}

// ActivePeers are the members to which one member has a Raft connection (etcd_network_active_peers). A peer that has
// never connected has no series.
type ActivePeers map[uint64]bool

const (
	// KeepaliveInterval is how often each stream sends one: a third of rafthttp.ConnReadTimeout.
	KeepaliveInterval = 5 * time.Second / 3
	// keepaliveSlack is how much longer a span may be without most likely holding two.
	keepaliveSlack = 150 * time.Millisecond
)

// AnyPeer is the sender of keepalives, which have none (rafthttp/stream.go, linkHeartbeatMessage).
const AnyPeer = 0

// PeerRTT is the round trip time from a member to one of its peers.
type PeerRTT struct {
	Member uint64
	P99    *time.Duration // nil if nothing was observed
	Latency
}

// Latency is what a histogram says without the imprecision of its buckets.
type Latency struct {
	Count uint64        // observations in the period of the quantiles
	Mean  time.Duration // of these
	// Latest is the mean of the last observations between two readings, and LatestAt the time of the second. Both are zero
	// if there were none in the period.
	Latest   time.Duration
	LatestAt time.Time
	// These cover the whole life of the process, so the first reading has them.
	P99SinceStart, MeanSinceStart time.Duration
	CountSinceStart               uint64
}

// ClockOffset bounds how far a member's clock is ahead of ours. It comes from the Date header, which has whole seconds.
type ClockOffset struct{ AtLeast, AtMost time.Duration }

// clockOffset returns nil if there is no date.
func clockOffset(date, asked, answered time.Time) *ClockOffset {
	if date.IsZero() {
		return nil
	}

	return &ClockOffset{AtLeast: date.Sub(answered), AtMost: date.Add(time.Second).Sub(asked)}
}

// Counter counts events since a member's process started.
type Counter struct {
	Total  uint64 // since the process started
	Recent uint64 // events within [Metrics.Over]
	Latest uint64 // events since the reading before
}
