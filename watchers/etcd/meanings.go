package etcd

import "cmp"

// meaning explains a kind of finding: what it means, what to do, and the source.
type meaning struct{ Meaning, Next, Source string }

// explain sets the explanation for the kind of finding, unless the finding has its own.
func (f *Finding) explain() {
	m := meanings[f.Cause]
	f.Meaning, f.Next, f.Source = cmp.Or(f.Meaning, m.Meaning), cmp.Or(f.Next, m.Next), cmp.Or(f.Source, m.Source)
}

const (
	docsFAQ      = "https://etcd.io/docs/v3.6/faq/"
	docsMaintain = "https://etcd.io/docs/v3.6/op-guide/maintenance/"
	docsRecovery = "https://etcd.io/docs/v3.6/op-guide/recovery/"
	docsReconf   = "https://etcd.io/docs/v3.6/op-guide/runtime-configuration/"
	docsTuning   = "https://etcd.io/docs/v3.6/tuning/"
	docsLearner  = "https://etcd.io/docs/v3.6/learning/design-learner/"
	docsUpgrade  = "https://etcd.io/docs/v3.6/upgrades/"
	docsSecurity = "https://etcd.io/docs/v3.6/op-guide/security/"
	mixin        = "https://github.com/etcd-io/etcd/blob/main/contrib/mixin/mixin.libsonnet"
	issues       = "https://github.com/etcd-io/etcd/issues/"
)

var meaningCorrupt = meaning{
	"Members have different data. etcd refuses writes and linearizable reads until the alarm is disarmed. The alarm does not prove which member is wrong.",
	"Compare the members' hashes at one revision (:consistency); the one that differs from the majority is wrong. Replace it (remove it, wipe its data, add it again), then disarm.",
	"https://etcd.io/docs/v3.6/op-guide/data_corruption/",
}

// meanings are the explanations by kind. A test checks that none is missing.
var meanings = map[string]meaning{
	FoundNoQuorum: {
		"Nothing can be written, and linearizable reads fail: the API server returns errors. Committed data are not lost.",
		"Bring stopped members back first: their data is intact. Restore from a snapshot only when a majority is lost for good.",
		docsRecovery},
	FoundElsewhere: {
		"The etcd and the API server that fathom shows belong to different clusters.",
		"Choose the context of this etcd's cluster, or give the endpoints of the context's own etcd (--etcd-endpoints, ETCDCTL_ENDPOINTS), or none (--no-etcd).",
		"https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/"},
	FoundTwoClusters: {
		"It was bootstrapped or restored separately: two clusters with different data answer at the addresses of one. Clients see sometimes the one, sometimes the other.",
		"Find out which of the two has the right data, remove the other's endpoints from every client, then wipe its members and add them to the right one.",
		issues + "13093"},
	FoundTwoLeaders: {
		"Raft rules out two leaders in one term, so a member runs on the wrong data: restored, copied, or from a disk that lost a write.",
		"Stop writing clients if you can, take a snapshot of each side, and compare the members with HashKV.",
		"https://raft.github.io/raft.pdf"},
	FoundTermBack: {
		"A member's term never decreases, so its data was replaced by older data, or its disk lost a write.",
		"If nobody restored it, remove the member, wipe its data and add it again; check its disk.",
		"https://raft.github.io/raft.pdf"},
	FoundRevisionBack: {
		"Clients that had seen newer revisions still have objects that no longer exist: controllers act on a wrong state.",
		"After a restore, restart the API servers and controllers. Next time, restore with --bump-revision and --mark-compacted, so that clients list again.",
		issues + "16028"},
	FoundAppliedAhead: {
		"A member applies only committed entries. Whatever it has beyond them, the others may never have agreed to.",
		"Compare the members' hashes (:consistency). If this one differs, remove it, wipe its data and add it again.",
		issues + "13766"},
	FoundAlarm: {
		"An alarm stays until somebody disarms it, even when its cause is gone. With NOSPACE, etcd refuses writes and new leases; reads, deletes and compaction work, but not the API server's own compaction.",
		"For NOSPACE: compact, defragment each member, then disarm, in this order. The alarm of a removed member can be disarmed at once.",
		docsMaintain + "#space-quota"},
	FoundReads: {
		"The leader does not confirm this member's reads, even if /health says it is fine. Clients that read from it hang or get stale data.",
		"Check the round trip to its peers and the leader's load. If that does not help, restart this member.",
		issues + "22214"},
	FoundNoLeader: {
		"It returns old data to serializable reads and fails all others. It does not count for the quorum.",
		"Check the network between it and its peers (port 2380), their certificates, and its log.",
		docsTuning},
	FoundUnreachable: {
		"It has stopped, hangs, or cannot be reached from here. If its peers cannot reach it either, the cluster runs with one member less.",
		"If the others still have a quorum: look at its process and its log on its host. Do not rush to remove it: a member that comes back catches up by itself.",
		docsFAQ},
	FoundDenied: {
		"Authentication is on, and this user may not read the status. Before 3.5.32 and 3.6.12 only users with the role root may.",
		"Log in as a user with the role root: set ETCDCTL_USER=NAME:PASSWORD, or use a client certificate whose common name is such a user. In read-only mode only a certificate works.",
		"https://etcd.io/docs/v3.6/op-guide/authentication/rbac/"},
	FoundNearQuota: {
		"When the quota is reached, etcd raises the alarm NOSPACE and refuses writes: Kubernetes stands still.",
		"See what fills it (:space). Compact, then defragment one member after the other. If that is not enough, raise --quota-backend-bytes on every member (up to 8 GiB).",
		docsMaintain + "#space-quota"},
	FoundFragmented: {
		"etcd reuses free pages, but the file does not shrink, and all of it counts against the quota.",
		"Defragment one member after the other, the leader last: a member does not answer meanwhile.",
		docsMaintain + "#defragmentation"},
	FoundVersions: {
		"This is normal during a rolling upgrade, but should not last: the cluster is limited to the oldest version.",
		"Finish the upgrade, one member after the other, one minor version at a time.",
		docsUpgrade},
	FoundStorage: {
		"The storage has not been upgraded completely, or a downgrade is being prepared. Until then, new features are off.",
		"Look for a downgrade that was never finished (etcdctl downgrade cancel), and at the leader's log.",
		docsUpgrade},
	FoundStranger: {
		"It was removed, or belongs to another cluster, but still serves its old data.",
		"Stop it, remove its address from every client (--etcd-servers of the API server), and wipe its data before you add it again.",
		issues + "13196"},
	FoundLists: {
		"Members that disagree on the member list count different quorums. This happens after upgrades to 3.6, when removed members come back, and when one member was restored alone.",
		"The leader's list is right. If this member's list is not the same within minutes, remove the member, wipe its data and add it again.",
		issues + "20967"},
	FoundEven: {
		"An even number of members is no safer than one less: one more can fail, but one more is needed.",
		"Add a member, or remove one, so that the number is odd.",
		docsFAQ + "#why-an-odd-number-of-cluster-members"},
	FoundSingle: {
		"If it fails, nothing can be read or written, and its disk has the only copy. Defragmentation and upgrades interrupt the API server.",
		"Take snapshots and test that they can be restored (:backups). Where it matters, run three members.",
		docsFAQ + "#what-is-failure-tolerance"},
	FoundOneHost: {
		"If that host fails, all of them fail at once.",
		"Move all but one of them to other hosts.",
		docsFAQ},
	FoundUnstarted: {
		"It already counts for the quorum, but gives no vote until it runs.",
		"Start it with --initial-cluster-state=existing and the --initial-cluster that member add printed; or remove it.",
		docsReconf},
	FoundLearner: {
		"It should not be promoted yet. etcd itself would allow that even when it is hundreds of thousands of entries behind.",
		"Look at its disk and its network to the leader. If it needs one snapshot after another, raise --snapshot-count or reduce the load.",
		docsLearner},
	FoundLearnerReady: {
		"A learner has no vote and does not count for the quorum. Installers that fail halfway leave one behind.",
		"Promote it, or remove it if it was left behind.",
		docsLearner},
	FoundLag: {
		"It cannot keep up with the leader: its reads are old, and from 5000 entries on it refuses new requests.",
		"Look at its disk (fsync and commit p99), its processor, and its network to the leader.",
		docsFAQ + "#what-does-the-etcd-warning-apply-entries-took-too-long-mean"},
	FoundFsync: {
		"A member must write to its log before it answers. A leader that waits for its disk sends no heartbeats and loses the leadership. etcd needs less than 10 ms.",
		"See what else uses the disk. Give etcd its own SSD, or a higher I/O priority (ionice).",
		mixin},
	FoundCommit: {
		"etcd writes its database every 100 ms or 10,000 entries. If that is slow, all reads and writes are slow.",
		"Give etcd its own SSD, and see whether the database is large and fragmented (:members).",
		mixin},
	FoundRTT: {
		"Each write waits for a round trip to a majority. Near the heartbeat interval (100 ms) the leadership becomes unstable.",
		"Look at the network between the members; for members far apart raise --heartbeat-interval and --election-timeout on all of them.",
		docsTuning + "#time-parameters"},
	FoundCertificate: {
		"After that, no new connection works: clients and peers are refused one by one as their connections end.",
		"Renew it (kubeadm certs renew, or as your distribution does) and restart what does not reload it; etcd itself reads its files at each handshake.",
		docsSecurity},
	FoundCompaction: {
		"The API server compacts every five minutes (--etcd-compaction-interval). Until it does, every change stays in the database, which grows to its quota. The alarm NOSPACE prevents compaction.",
		"Look for alarms, and for \"compact\" in the API server's log; if no API server compacts, do it by hand.",
		"https://github.com/kubernetes/kubernetes/issues/94029"},
}
