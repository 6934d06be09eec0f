// Package raft is the one judge of an etcd cluster. [Judge] turns the facts that package etcd has collected over the last
// minutes into a verdict on each member and on the cluster, with the causes, the evidence and the next step. Views, commands,
// guards and recovery plans read a [Report], and have no rules of their own.
package raft

import (
	"slices"
	"time"

	"fathom/internal/finding"
	"fathom/watchers/etcd"
	"fathom/watchers/etcd/check"
	"fathom/watchers/etcd/keys"
)

// Facts are all that a verdict depends on. They can be saved as JSON.
type Facts struct {
	*etcd.Snapshot

	Mismatch *check.Mismatch    // from comparisons of hashes
	Watches  []check.LiveMember // fathom's own small watch on each member
	Breaches []check.Breach     // of the guarantees of those watches, newest first

	// Nodes are the members' Nodes by member name. They are only read while a member is silent. A missing key is unknown.
	Nodes       map[string]Node
	AwaitsNodes bool // there is an API server, which has not been asked yet

	Writes       *keys.WriteSample // only taken while the database grows
	AwaitsWrites bool              // a sample can be taken, and there is none yet

	Elsewhere string // why this etcd seems to belong to another cluster than the API server

	Earlier []Sighting // [Report.Sightings] of the report before; nil for a single judgement, which cannot wait
}

// Node is what the API server says about the Node of a member.
type Node struct{ Exists, Ready bool }

// Report is the judgement of an etcd cluster at one time. It is immutable.
type Report struct {
	Facts

	// Verdict is the cluster's. It is Fine only if the quorum is proved, every member is Fine, and no finding is a warning.
	// If it is a fault, it has the first finding.
	Verdict finding.Verdict
	Quorum  Quorum
	Members []*Member // as Snapshot.Members
	Links   []Link    // one for each pair of members in the member list
	// Findings are causes, each with its effects. Outages come first, then the others by severity.
	Findings []Finding
	// Ended are the findings of the last hour that are over, the oldest first. Only a [Monitor] knows them.
	Ended []EndedFinding

	// Pending names the measurements that are under way and may change a verdict, such as "the disk latency of m1".
	// A command waits until there are none, and names those that it could not wait for.
	Pending []string
	// NotChecked names what cannot be measured, or has not been yet although nothing suggests a fault there.
	NotChecked []string

	// Sightings are for the next judgement; see [Facts.Earlier].
	Sightings []Sighting

	isGrowing bool // a finding wants a sample of the writes

	verdictKey string // of the finding in Verdict, or ""
}

// Member is the verdict on a member, beside its facts.
type Member struct {
	*etcd.MemberRow

	// Role is [etcd.Leader] only for the leader of a proved quorum. One that merely claims it is a [Claimant].
	Role etcd.Role
	// Verdict is Down if the member serves no correct data, and Degraded if it works with a warning. It then has that
	// finding. Otherwise its cause is empty for a healthy member, or one of the states.
	Verdict finding.Verdict
	Hearsay Hearsay // what its peers report about a member that does not answer

	// Follows means that the member is proved to take part in the quorum now. For a learner, it follows the proved leader.
	Follows bool
	// Dependable means that it also has the latest entries, and that its data is not in doubt. Only such members count as
	// healthy when a change relies on them. WhyNot completes "NAME ..." for any other: "is stopped".
	Dependable bool
	WhyNot     string
	// DataInDoubt means that its hash or its revision differs from other members', or that a CORRUPT alarm names it.
	DataInDoubt bool

	isDisturbed bool // by its disk, its CPU or its network, or by a warning of its own

	verdictKey string // of the finding in Verdict, or ""
}

// Claimant is the role of a member that calls itself the leader without being that of a proved quorum.
const Claimant etcd.Role = "claims to lead"

// The causes in the verdict on a member that has no fault.
const (
	StateAsking        = "asking"        // Unknown: the first answers are awaited
	StateUnconfirmed   = "unconfirmed"   // Unknown: its last poll or read has failed, but not for long enough to say why
	StateSeenByPeers   = "seen-by-peers" // Unknown: fathom cannot reach it, but its peers can
	StateOutOfReach    = "out-of-reach"  // Unknown: fathom cannot reach it, and nobody reports on it
	StateDenied        = "denied"        // Unknown: it refuses its status to this user
	StateUp            = "up"            // Unknown: its pod's metrics show no fault, but neither alarms nor reads
	StateRemoved       = "removed"       // Resting: only its endpoint is left
	StateNotJoined     = "not-joined"    // Progressing: a learner that has not started
	StateStarting      = "starting"      // Progressing: its process was restarted, and does not serve yet
	StateCatchingUp    = "catching-up"   // Progressing
	StateDefragmenting = "defragmenting" // Progressing
)

// Link is the Raft connection between two members.
type Link struct {
	A, B  string // row IDs, in the order of Report.Members
	State LinkState
	RTT   time.Duration // etcd's smoothed round trip, the higher of both directions; 0 if it was not measured lately
}

// LinkState says how a link is doing.
type LinkState string

// The states of a link.
const (
	LinkUnknown LinkState = "unknown" // neither end's metrics say
	LinkUp      LinkState = "up"
	LinkSlow    LinkState = "slow"
	LinkCut     LinkState = "cut"
)

// Finding is a problem of the cluster, or something else that the user should know. Cause is one of the constants in
// causes.go, Fact is for a row and does not repeat the members' names, and Why is a sentence that does.
type Finding struct {
	finding.Finding
	Members  []string // row IDs of those that it is about; none for the whole cluster, and both ends for a link
	Evidence []string
	Step     Step
	Effects  []Finding // what follows from it, and is therefore no finding of its own

	about           string // tells findings with the same cause and members apart
	hasExpired      bool   // of a certificate
	failsHandshakes bool   // likewise
	isRejected      bool   // of an unreachable member: it answers, but the handshake fails
	isCommon        bool   // the load that all members have accounts for it
	lastResort      lastResort
}

// Step is how fathom itself can do what [finding.Finding.Next] says. It is zero if the step is outside fathom.
type Step struct {
	Action string // ID of an action
	Member string // row ID of the action's target; empty for the cluster
	View   string // instead of an action
}

// The actions that findings advise.
const (
	MoveLeader     = "members.move-leader"
	Promote        = "members.promote"
	Remove         = "members.remove"
	AddLearner     = "etcd.add-learner"
	DefragmentAll  = "etcd.defragment-all"
	Compact        = "etcd.compact"
	RecoverNoSpace = "etcd.recover-nospace"
	Disarm         = "etcd.disarm"
	UpdatePeers    = "members.update-peers"
)

// Key identifies a finding for as long as it lasts.
func (f Finding) Key() string {
	key := f.Cause + "/" + f.about
	if f.isShared() { // members come and go
		return key
	}

	for _, id := range f.Members {
		key += "/" + id
	}

	return key
}

// Member returns the member with a row ID, or nil.
func (r *Report) Member(id string) *Member {
	if i := slices.IndexFunc(r.Members, func(m *Member) bool { return m.ID() == id }); i >= 0 {
		return r.Members[i]
	}

	return nil
}

// MemberByID returns the member with etcd's ID, or nil.
func (r *Report) MemberByID(id uint64) *Member {
	if i := slices.IndexFunc(r.Members, func(m *Member) bool { return m.MemberID == id }); i >= 0 && id != 0 {
		return r.Members[i]
	}

	return nil
}

// Names returns the names of members, given their row IDs.
func (r *Report) Names(ids []string) []string {
	names := slices.Clone(ids)
	for i, id := range ids {
		if m := r.Member(id); m != nil {
			names[i] = m.GetName()
		}
	}

	return names
}

// Link returns the link between two members, given their row IDs.
func (r *Report) Link(a, b string) Link {
	for _, l := range r.Links {
		if ends := [2]string{l.A, l.B}; ends == [2]string{a, b} || ends == [2]string{b, a} {
			return l
		}
	}

	return Link{A: a, B: b, State: LinkUnknown}
}
