package etcd

import (
	"cmp"
	"slices"
	"time"

	"fathom/cluster"
)

// Role is a member's role in the cluster.
type Role string

// The roles.
const (
	Leader      Role = "leader"
	Follower    Role = "follower"
	Learner     Role = "learner"     // receives the log, but has no vote
	NoLeader    Role = "no leader"   // it responds but knows no leader; it may be a follower or a candidate
	Unreachable Role = "unreachable" // LastRole contains the last known role
	Denied      Role = "denied"      // it responds, but refuses to return its status to this user
	Kine        Role = "kine"        // not a member, but a database that implements part of etcd's API, without Raft
	Unstarted   Role = "unstarted"   // in the member list, but has not joined yet (its name is empty)
)

// MemberRow is what is known about a member. It is immutable. If a member is unreachable, its last known values are
// kept.
type MemberRow struct {
	MemberID  uint64 // 0 if it was never reached and is not in the member list
	ClusterID uint64
	Name      string // from the member list; untrusted text
	Endpoint  string // the client URL that is polled
	PeerURLs  []string

	ClientURLs []string // from the member list
	// Given means that Endpoint does not come from the member list, so other clients probably use it too.
	Given bool
	// AnsweredHere means that the member has responded at Endpoint, and not only behind a load balancer.
	AnsweredHere bool
	FirstSeen    time.Time

	Role     Role
	LastRole Role // the role when it last responded; empty if it never did

	Reachable      bool
	TimesOut       bool      // the last poll failed with a timeout
	ClosedAt       time.Time // when it last closed or refused a connection, unless it has answered since
	Polled         bool      // it has responded or timed out at least once
	LastSeen       time.Time // when it last responded; zero if it never did
	Errors         []string  // why it does not respond, and the problems that it reports (Status.errors); untrusted text
	Term           uint64
	LeaderID       uint64 // the leader according to this member; 0 if it knows none
	CommitIndex    uint64 // Raft index of the latest entry that it knows to be committed
	AppliedIndex   uint64 // Raft index of the latest entry that it has applied
	Lag            uint64 // number of entries that the leader had committed before this member was polled, and that this member had not applied
	Revision       int64  // latest revision of its key space
	DBSize         int64  // size of the file, in bytes
	DBSizeInUse    int64  // in bytes; a defragmentation frees the rest
	Quota          int64  // in bytes; 0 if unknown (before etcd 3.6)
	Version        string // of the server's binary
	StorageVersion string // empty before etcd 3.6
	Downgrade      string // target version of an enabled downgrade; empty if there is none or it is unknown (before etcd 3.6)
	IsLearner      bool
	StatusRTT      time.Duration

	// The probes read a key that does not exist: once from the member's own store, and once with a confirmation from
	// the leader (read index).
	Serializable, Linearizable ReadProbe

	// Metrics are the latest metrics of the member. If nil, MetricsWhy says why there are none, or is empty if they
	// have not been requested yet. If both are set, the last attempt failed and Metrics are outdated.
	Metrics    *Metrics
	MetricsWhy string // untrusted text

	// Certs are the certificates that the member presents to clients and at each peer URL. They are checked every ten
	// minutes. It is empty before the first check, and without TLS.
	Certs   []Certificate
	CertsAt time.Time // when the last check began

	Growth Growth

	// FromPod is [Snapshot.FromPods]. TermWhy then says why Term is unknown, if it is.
	FromPod bool
	TermWhy string

	// Stranger means that it is not in the member list, although there is one, so it has no vote.
	Stranger bool
	// ListDifference says how its own member list has differed from the leader's in several checks in a row.
	ListDifference string

	// Pulses cover half a minute, oldest first. They are only taken while the member answers slowly or not at all.
	Pulses   []cluster.Pulse
	HasPulse bool // Endpoint is silent, and its pulse can be taken

	// History contains up to [HistoryLen] samples, one per poll, oldest first.
	History []Sample
}

// Votes reports whether the member has a vote: it is not a learner and, if the member list is known, it is in it.
func (m *MemberRow) Votes() bool { return !m.IsLearner && !m.Stranger }

// HistoryLen is the maximum length of a member's history, in polls (one per second).
const HistoryLen = 120

// Sample is the result of one poll of a member.
type Sample struct {
	At     time.Time
	OK     bool          // it responded; otherwise, the other fields are the last known values
	RTT    time.Duration // of the latest linearizable probe or, for a learner, the serializable one; 0 if it failed
	Lag    uint64        // entries
	DBSize int64         // bytes

	Failure   Failure `json:",omitempty"` // unless OK
	Slow      bool    `json:",omitempty"` // the status took [SlowAnswer] longer than the member's quickest lately
	StatusRTT time.Duration
	Leader    uint64 // that it named
	Applied   uint64
	LocalRTT  time.Duration // of the latest serializable probe; 0 if it failed

	// These come from [Metrics] if they were current. They are 0 if unknown: there are no metrics, or nothing was
	// observed in the last minute.
	FsyncP99, CommitP99, PeerRTTP99 time.Duration
}

// Failure is how a poll failed.
type Failure string

// The failures.
const (
	TimedOut     Failure = "timeout"
	Forbidden    Failure = "denied"
	NoConnection Failure = "connection"
)

// ReadProbe is the result of one small read.
type ReadProbe struct {
	At  time.Time // when the answer arrived or the timeout ended; zero if neither has happened yet
	RTT time.Duration
	Err string // empty if the read succeeded; untrusted text

	FailingSince time.Time // when the first of the reads was sent that have failed in a row
}

// OK reports whether the read succeeded.
func (p ReadProbe) OK() bool { return !p.At.IsZero() && p.Err == "" }

// ID returns the member ID in hex, as etcdctl prints it, or the endpoint if the ID is not known.
func (m *MemberRow) ID() string { return rowID(m.MemberID, m.Endpoint) }

// GetNamespace implements watchers.Row. It returns "".
func (m *MemberRow) GetNamespace() string { return "" }

// GetName returns the member's name, or its ID if it has none.
func (m *MemberRow) GetName() string { return cmp.Or(m.Name, m.ID()) }

// Lately returns the latest samples for which holds is true, oldest first.
func (m *MemberRow) Lately(holds func(Sample) bool) []Sample {
	first := len(m.History)
	for first > 0 && holds(m.History[first-1]) {
		first--
	}

	return m.History[first:]
}

// Span returns the time from the first sample to the last.
func Span(samples []Sample) time.Duration {
	if len(samples) == 0 {
		return 0
	}

	return samples[len(samples)-1].At.Sub(samples[0].At)
}

// StuckFor returns for how long the member has responded without applying an entry, although there were some.
func (m *MemberRow) StuckFor() time.Duration {
	return m.AnsweredFor(func(s Sample) bool { return s.Lag > 0 && s.Applied == m.AppliedIndex })
}

// AnsweredFor returns the time that the latest answers span for which holds is true. A late answer does not interrupt them.
func (m *MemberRow) AnsweredFor(holds func(Sample) bool) time.Duration {
	samples := m.Lately(func(s Sample) bool { return s.Failure == TimedOut || s.OK && holds(s) })
	return Span(slices.DeleteFunc(slices.Clone(samples), func(s Sample) bool { return !s.OK }))
}

// LagTrend returns how fast the lag has grown over the last half minute, in entries per second. It is negative if the
// member is catching up. ok is false if there are too few samples.
func (m *MemberRow) LagTrend() (perSecond float64, ok bool) {
	const over, least = 30 * time.Second, 10
	if len(m.History) == 0 {
		return 0, false
	}
	end := m.History[len(m.History)-1].At
	var line leastSquares
	for _, s := range m.History {
		if s.OK && end.Sub(s.At) <= over {
			line.add(s.At.Sub(end).Seconds(), float64(s.Lag))
		}
	}
	if line.n < least {
		return 0, false
	}
	return line.slope(), true
}
