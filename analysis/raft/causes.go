package raft

// The causes of findings.
const (
	NoQuorum    = "no-quorum" // also if no member answers, so that the quorum is unknown
	Elsewhere   = "other-clusters-etcd"
	TwoClusters = "cluster-id-mismatch"
	TwoLeaders  = "two-leaders"
	Stranger    = "not-in-member-list"
	ListsDiffer = "member-lists-differ"

	Unreachable       = "unreachable" // its process is stopped, or its machine does not answer
	MachineGone       = "machine-gone"
	ClientUnreachable = "client-port-unreachable"
	StaleEndpoint     = "stale-endpoint"
	Unstarted         = "unstarted-member"
	Restarts          = "restarts"
	Hung              = "hung"
	NotAnswering      = "not-answering" // and the evidence does not say why
	Starved           = "starved"
	StalledDisk       = "stalled-disk"
	SlowDisk          = "slow-disk"

	Partitioned = "partitioned"
	CutLink     = "link-cut"
	SlowNetwork = "slow-network"
	PeerURL     = "wrong-peer-url"

	HashMismatch = "hash-mismatch"
	Diverged     = "diverged"
	Alarm        = "alarm"
	TermBack     = "term-went-back"
	RevisionBack = "revision-went-back"
	AppliedAhead = "applied-beyond-commit"

	// These are effects if a cause is found.
	StaleTerm       = "stale-term"
	NoLeader        = "no-leader"
	ReadsFail       = "linearizable-reads"
	Behind          = "member-behind"
	SlowRequests    = "slow-requests"
	FailedRequests  = "failed-requests"
	FailedProposals = "failed-proposals"
	Elections       = "frequent-elections"
	WatchSilent     = "watch-silent"
	WatchLate       = "watch-late"
	Disconnects     = "frequent-disconnects"

	WatchBreach  = "watch-promise-broken"
	ManyWatchers = "many-watchers"
	ClockDrift   = "clock-drift"
	Certificate  = "certificate"
	StatusDenied = "status-denied"

	FathomStarved = "fathom-starved"

	NearQuota  = "near-quota"
	Growth     = "growth"
	Fragmented = "fragmented"
	Compaction = "compaction-stalled"

	LearnerReady  = "learner-caught-up"
	EvenVoters    = "even-number-of-voters"
	SingleMember  = "single-member"
	OneHost       = "members-on-one-host"
	MixedVersions = "mixed-versions"
	StorageLag    = "storage-version-lag"
)

// trait is what the judge knows about a cause.
type trait uint8

const (
	outage     trait = 1 << iota // the member serves no correct data
	disturbs                     // it explains a member's symptoms, and elections
	symptom                      // of a cause that disturbs
	harmless                     // the member itself stays healthy
	fluctuates                   // its evidence is a measurement that may cross its limit back and forth
)

// cause has what is the same in all findings with a cause.
type cause struct {
	name            string
	traits          trait
	meaning, source string
}

const (
	docs      = "https://etcd.io/docs/v3.6/"
	mixin     = "https://github.com/etcd-io/etcd/tree/main/contrib/mixin"
	issues    = "https://github.com/etcd-io/etcd/issues/"
	raftPaper = "https://raft.github.io/raft.pdf"
)

// causes are in the order in which they explain each other: of a member's findings that disturb, the first is the cause of
// the rest.
var causes = []cause{
	{Elsewhere, 0, "The etcd endpoints and the API server belong to different clusters.",
		"https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/"},
	{NoQuorum, outage, "Writes and linearizable reads are failing, so the API server is returning errors. Committed data is not lost.",
		docs + "op-guide/recovery/"},
	{TwoClusters, outage, "The member was bootstrapped or restored separately. The endpoints serve different data, and a client may connect to any of them.",
		issues + "13093"},
	{Stranger, outage, "The member was removed, but is still serving its old data.", issues + "13196"},
	{TwoLeaders, 0, "Raft allows one leader per term. A member's data directory was restored or copied, or its disk lost a write.", raftPaper},
	{HashMismatch, outage, "Reads return different results on different members. Raft does not repair this.", docs + "op-guide/data_corruption/"},
	{Diverged, outage, "Members that have applied the same entries must have the same revision. Reads return different results, and Raft does not repair this.",
		docs + "op-guide/data_corruption/"},
	{ListsDiffer, 0, "Members with different member lists compute different quorums.", issues + "20967"},
	{Alarm, 0, "An alarm stays active until it is disarmed, even after its cause is fixed.", docs + "op-guide/maintenance/"},

	{MachineGone, outage | disturbs, "The member still counts towards the quorum size, and kubeadm cannot join another while it is listed.",
		docs + "op-guide/runtime-configuration/"},
	{Unstarted, outage, "A voter that has not started counts towards the quorum size, but cannot vote.", docs + "op-guide/runtime-configuration/"},
	{Certificate, 0, "Connections that are open stay open. New ones fail once the certificate has expired, as after the next restart.",
		docs + "op-guide/security/"},
	{PeerURL, disturbs, "Peers cannot connect to the member. It may work over its own connections for now, but it cannot receive a snapshot.",
		docs + "op-guide/runtime-configuration/"},
	{Restarts, disturbs, "The member is unavailable during each restart, and each restart of a leader causes an election.", docs + "op-guide/failures/"},
	{Starved, disturbs | fluctuates, "A member that waits for CPU or memory misses heartbeats, which looks like a slow network and a slow disk.", docs + "op-guide/hardware/"},
	{Unreachable, outage | disturbs, "The member does not count towards the quorum. It catches up by itself when it rejoins with its data.",
		docs + "op-guide/failures/"},
	{Hung, outage | disturbs, "The member does not count towards the quorum, and its clients wait until they time out.", docs + "op-guide/failures/"},
	{Partitioned, outage | disturbs, "The member does not count towards the quorum. It fails all requests except serializable reads, which are stale.",
		docs + "op-guide/failures/"},
	{StalledDisk, outage | disturbs, "A member that cannot sync its WAL takes no part in Raft, although it may still answer with its old state.", issues + "15247"},
	{SlowDisk, disturbs | fluctuates, "A member syncs its WAL before it acknowledges an entry. A slow leader delays every write, and may miss heartbeats.", mixin},
	{SlowNetwork, disturbs | fluctuates, "A write needs a round trip to a majority. Round trips above the heartbeat interval (100 ms by default) cause elections.",
		docs + "tuning/#time-parameters"},
	{CutLink, disturbs, "Two members that cannot reach each other cannot form a quorum, and neither can follow the other.", docs + "op-guide/failures/"},
	{ManyWatchers, disturbs, "Each watcher costs memory, and CPU for each event. An API server needs a few hundred.", docs + "learning/api/#watch-api"},

	{NotAnswering, symptom, "The member may be slow, starting or stuck. Clients that use its endpoint wait as fathom does.", docs + "op-guide/failures/"},
	{StaleTerm, outage | symptom, "The member has not noticed the last election. Its serializable reads are stale, and all other requests hang.", raftPaper},
	{NoLeader, outage | symptom, "The member does not count towards the quorum. It fails all requests except serializable reads, which are stale.",
		docs + "op-guide/failures/"},
	{Behind, symptom, "The member's serializable reads and watches are stale. At 5,000 unapplied entries, it rejects new requests.",
		docs + "faq/#what-does-the-etcd-warning-apply-entries-took-too-long-mean"},
	{ReadsFail, outage | symptom, "The member's clients hang, although /health may still pass.", issues + "22214"},
	{Elections, symptom, "No write succeeds during an election, and controllers that cannot renew their leases restart.", mixin},
	{SlowRequests, symptom | fluctuates, "Requests to the API server take at least as long.", mixin},
	{FailedProposals, symptom | fluctuates, "Writes fail if the leader changes while they wait, or if they time out.", mixin},
	{FailedRequests, symptom | fluctuates, "Clients get errors that they did not cause.", mixin},
	{WatchSilent, symptom, "Clients that watch this member, such as an API server, are not receiving updates.", docs + "learning/api/#watch-api"},
	{WatchLate, symptom | fluctuates, "Clients that watch this member act on stale data.", docs + "learning/api/#watch-api"},
	{Disconnects, symptom, "The member does not count towards the quorum until it has reconnected. If it is the leader, there may be an election.",
		docs + "op-guide/failures/"},

	{ClientUnreachable, 0, "The member takes part in Raft, but clients that use this endpoint may fail as fathom does.", docs + "op-guide/configuration/"},
	{TermBack, 0, "A Raft term must never decrease. The member's data was rolled back, or its disk lost a write.", raftPaper},
	{RevisionBack, 0, "Clients that saw newer revisions still cache objects that no longer exist.", issues + "16028"},
	{AppliedAhead, 0, "Entries beyond the commit index may never have been accepted by a quorum.", issues + "13766"},
	{WatchBreach, 0, "A cache that this watch feeds may be wrong.", docs + "learning/api_guarantees/"},
	{ClockDrift, 0, "Raft does not depend on clocks, but the validity of certificates and tokens, and the times in logs do.", docs + "faq/"},
	{NearQuota, 0, "At the quota, etcd raises the NOSPACE alarm and rejects writes.", docs + "op-guide/maintenance/#space-quota"},
	{Growth, harmless, "At the quota, etcd raises the NOSPACE alarm and rejects writes.", docs + "op-guide/maintenance/#space-quota"},
	{Compaction, 0, "Without compaction, every revision is kept and the database grows to its quota.", "https://github.com/kubernetes/kubernetes/issues/94029"},
	{Fragmented, harmless, "etcd reuses free pages, but the file does not shrink, and its full size counts against the quota.",
		docs + "op-guide/maintenance/#defragmentation"},
	{FathomStarved, harmless | fluctuates, "The latencies that fathom shows include its own delay, and its verdicts take longer.", docs + "op-guide/hardware/"},
	{LearnerReady, harmless, "A learner does not vote. An interrupted node join can leave one unpromoted.", docs + "learning/design-learner/"},
	{StaleEndpoint, harmless, "Clients keep trying an endpoint that will not answer again.", docs + "op-guide/runtime-configuration/"},
	{OneHost, harmless, "If the host fails, all of its members fail at once.", docs + "faq/"},
	{StatusDenied, harmless, "Before etcd 3.5.32 and 3.6.12, reading the status requires the root role.", docs + "op-guide/authentication/rbac/"},
	{MixedVersions, harmless, "During a rolling upgrade, the cluster is limited to the features of the oldest version.", docs + "upgrades/"},
	{StorageLag, harmless, "The storage upgrade is incomplete, or a downgrade is in progress. New features are disabled in the meantime.", docs + "upgrades/"},
	{EvenVoters, harmless, "The extra member also raises the quorum by one, so it adds no failure tolerance.", docs + "faq/#why-an-odd-number-of-cluster-members"},
	{SingleMember, harmless, "The member's disk holds the only copy of the data. Defragmentation and upgrades interrupt the API server.",
		docs + "faq/#what-is-failure-tolerance"},
}

var causeRanks = func() map[string]int {
	ranks := map[string]int{}
	for i, c := range causes {
		ranks[c.name] = i
	}

	return ranks
}()

func (f Finding) rank() int { return causeRanks[f.Cause] }

func (f Finding) is(t trait) bool { return causes[f.rank()].traits&t != 0 }

// Has reports whether the finding or one of its effects has a cause.
func (f Finding) Has(cause string) bool {
	for _, effect := range f.Effects {
		if effect.Has(cause) {
			return true
		}
	}

	return f.Cause == cause
}
