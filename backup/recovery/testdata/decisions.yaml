# This node runs the member a. A member is the host of its peer URL, followed by what is special about it:
#   serves: answers with a leader    answers: without one    ahead: has applied more    learner
#   name=: has no name    id-only    version=X    hash=X: serves, with the CORRUPT alarm    data=X: serves, with this hash
#   compacted=X: the same after another compaction    cause=X, degraded=X: the judge's verdict    times-out: refuses no connection
# A member that neither serves nor has a cause is unknown.
# A member that answers is at revision 100.
# listed is what a running member says. The source "own" is this member's database; unless given, it is damaged.
# A source's age is in seconds. undated: only its file has that age    unproved: its CA cannot be read

healthy:
  listed: [a serves, b serves]
  refusal: nothing to recover
a join is in progress:
  listed: [a serves, b learner name=]
  refusal: nothing to recover
a member is late in answering:
  listed: [a serves, b serves, c]
  refusal: nothing proves that c must be replaced. c's state is unknown
a member is stopped:
  listed: [a serves, b serves, c cause=unreachable]
  refusal: c is unreachable. Cure it.
a member hangs:
  listed: [a serves, b serves, c cause=hung]
  refusal: c is hung. Cure it.
a member's certificate has expired:
  listed: [a serves, b serves, c cause=certificate]
  refusal: c is certificate. Cure it.
a member is cut off:
  listed: [a serves, b serves, c answers cause=partitioned]
  refusal: c is partitioned. Cure it.
a member has a slow disk:
  listed: [a serves, b serves, c serves degraded=slow-disk]
  refusal: "nothing to recover: etcd has a quorum. c has a slow-disk. Cure it."
only the client ports are blocked:
  listed: [a serves, b, c]
  refusal: nothing proves that b and c must be replaced
the quorum is unknown:
  cause: no-quorum
  listed: [a answers, b, c]
  quorumUnknown: no read has succeeded yet
  refusal: the quorum is unknown
a member's machine is gone:
  listed: [a serves, b serves, c cause=machine-gone]
  want: {way: replace, drop: c}
a voter has never started:
  listed: [a serves, b serves, c name=]
  want: {way: replace, drop: "https://c:2380"}
too few would remain:
  listed: [a serves, b name=, c name=]
  refusal: only 1 of its 3 voting members would keep running

a diverged member is hashed first:
  listed: [a serves, b serves, c serves cause=diverged]
  refusal: c is diverged. Cure it.
its hash is the same:
  listed: [a data=1, b data=1, c data=1 cause=diverged]
  refusal: nothing proves that c must be replaced
its hash cannot be compared:
  listed: [a data=1, b data=1, c compacted=2 cause=diverged]
  refusal: nothing proves that c must be replaced
its hash comes from another version:
  listed: [a data=1, b data=1, c data=2 version=3.7.4 cause=diverged]
  refusal: nothing proves that c must be replaced
its hash differs:
  listed: [a data=1, b data=1, c data=2 cause=diverged]
  want: {way: replace, rejoin: c}
this member's hash differs:
  listed: [a data=2, b data=1, c data=1]
  want: {way: replace, rejoin: a}
a failed join has left a learner:
  listed: [a data=1, b data=1, c data=2, d learner name=]
  want: {way: replace, rejoin: c, drop: "https://d:2380"}
a running learner has the only place:
  listed: [a data=1, b data=1, c data=2, d learner serves]
  refusal: d is a running learner, and etcd allows only 1 learner
two learners are allowed:
  listed: [a data=1, b data=1, c data=2, d learner serves]
  flags: {max-learners: "2"}
  want: {way: replace, rejoin: c}
a diverged member has this member's name:
  listed: [a data=1, b data=1, c data=2 name=a]
  want: {way: replace, drop: "https://c:2380"}
a member that would stay is disconnected:
  listed: [a serves, b serves, c serves, d answers cause=partitioned, e cause=machine-gone]
  refusal: while d is not healthy. d is partitioned. Cure it.
a forgotten flag:
  listed: [a serves, b serves, c cause=machine-gone]
  flags: {force-new-cluster: ""}
  refusal: Remove the flag first

a snapshot is never restored over a quorum:
  listed: [a serves, b serves, c serves]
  sources: [{path: s.db, is: named}]
  refusal: nothing to recover
nor if it is preferred:
  listed: [a serves, b serves, c serves]
  preferSnapshot: true
  sources: [{path: s.db, is: named}]
  refusal: so --prefer-snapshot restores nothing
nor if this member is stopped:
  listed: [a cause=unreachable, b serves, c serves]
  preferSnapshot: true
  sources: [{path: s.db, is: named}]
  refusal: so --prefer-snapshot restores nothing
the running cluster is overwritten:
  listed: [a serves cause=member-behind, b serves, c cause=unreachable]
  overwrite: true
  sources: [{path: s.db, is: named}]
  want: {way: restore, source: s.db, rejoin: b and c, bump: 1000000000, saveFrom: b}
a member cannot be proved to be stopped:
  listed: [a serves, b serves, c times-out]
  overwrite: true
  sources: [{path: s.db, is: named}]
  refusal: c neither answers nor refuses connections
a damaged snapshot overwrites nothing:
  listed: [a serves]
  overwrite: true
  sources: [{path: s.db, is: named damaged}]
  refusal: s.db cannot be restored
there is no running cluster to overwrite:
  cause: no-quorum
  listed: [a answers, b, c]
  overwrite: true
  sources: [{path: s.db, is: named}]
  want: {way: restore, source: s.db, rejoin: b and c, bump: 1000000000}

an unexplained exit beside a quorum:
  cause: exits
  listed: [a cause=unreachable, b serves, c serves]
  sources: [{path: own}]
  refusal: a recovery would not help. a is unreachable. Cure it.
a truncated database beside a quorum:
  cause: exits
  listed: [a cause=unreachable, b serves, c serves]
  sources: [{path: own, is: truncated}]
  want: {way: replace, rejoin: a}
damaged beside a quorum:
  cause: data-damaged
  listed: [a, b serves, c serves]
  sources: [{path: s.db, is: named}]
  want: {way: replace, rejoin: a}
empty beside a quorum:
  cause: data-lost
  listed: [a serves, b serves, c serves]
  want: {way: replace, rejoin: a}
damaged, and a second member is down:
  cause: data-damaged
  listed: [a, b serves, c serves, d serves, e cause=unreachable]
  refusal: while e is not healthy. e is unreachable. Cure it.
damaged, and a second machine is gone:
  cause: data-damaged
  listed: [a, b serves, c serves, d serves, e cause=machine-gone]
  want: {way: replace, rejoin: a, drop: e}
empty beside a survivor with another cluster ID:
  cause: data-lost
  listed: [a serves]
  strangers: [b answers]
  sources: [{path: s.db, revision: 50}]
  refusal: b is at least as up to date
only the peer port is blocked:
  cause: no-quorum
  listed: [a answers, b serves, c serves]
  refusal: etcd has a leader on b and c
the cluster was recovered elsewhere:
  cause: no-quorum
  listed: [b serves]
  sources: [{path: own, revision: 90}]
  want: {way: replace, rejoin: a}
a peer has started an empty cluster:
  cause: no-quorum
  listed: [b serves]
  sources: [{path: own, revision: 9000}]
  refusal: the cluster on b is at revision 100, but this member's data has revision 9000
only a snapshot shows that the peer is empty:
  cause: data-damaged
  listed: [b serves]
  sources: [{path: s.db, revision: 9000}]
  refusal: but s.db has revision 9000

the survivor:
  cause: no-quorum
  listed: [a answers, b, c]
  want: {way: new-cluster, rejoin: b and c}
a majority runs without a quorum:
  cause: no-quorum
  listed: [a answers, b answers cause=partitioned, c cause=certificate]
  refusal: a, b and c are running, so no member has to be replaced. b is partitioned. Cure it.
a truncated database is no survivor:
  cause: no-quorum
  listed: [a, b answers, c]
  sources: [{path: own, is: truncated}]
  refusal: b is at least as up to date
the survivor's commit index was not synced:
  cause: no-quorum
  listed: [a answers, b, c]
  sources: [{path: own, is: ahead}]
  want: {way: restore, source: own, rejoin: b and c, bump: 1000000000}
the survivor will sync its commit index as it stops:
  cause: no-quorum
  listed: [a answers ahead, b, c]
  sources: [{path: own, is: ahead}]
  want: {way: new-cluster, rejoin: b and c}
not root:
  cause: data-damaged
  sources: [{path: own, is: forbidden}, {path: s.db}]
  refusal: run fathom with sudo
another survivor has more:
  cause: no-quorum
  listed: [a answers, b answers ahead]
  refusal: b is at least as up to date
damaged beside a survivor:
  cause: data-damaged
  listed: [a, b answers]
  refusal: b is at least as up to date
an intact database beside a survivor that lags:
  cause: data-damaged
  listed: [a, b answers, c]
  sources: [{path: own, revision: 200}]
  want: {way: restore, source: own, rejoin: b and c, bump: 1000000000}
the survivor has the NOSPACE alarm:
  cause: etcd-full
  listed: [a answers, b, c]
  want: {way: new-cluster, rejoin: b and c}
a mistyped snapshot:
  cause: no-quorum
  sources: [{path: typo.db, is: named damaged}]
  refusal: typo.db cannot be restored
a client URL for a peer URL:
  cause: no-quorum
  wal: [a, b]
  otherMembers: b=https://b:2379
  refusal: b has peer URL https://b:2380
partitioned and restarted on etcd 3.5:
  cause: no-quorum
  sources: [{path: own, members: [a, b name=, c name=], nodes: [b, c]}]
  want: {way: new-cluster, rejoin: b and c}
a member that never started:
  cause: no-quorum
  wal: [a, b name=]
  want: {way: new-cluster, drop: "https://b:2380"}
a former member has to be stopped too:
  cause: no-quorum
  wal: [a, b]
  flags: {initial-cluster: "a=https://a:2380,z=https://z:2380"}
  want: {way: new-cluster, rejoin: b, drop: z}
the survivor is a learner:
  cause: no-quorum
  wal: [a learner, b]
  sources: [{path: own}]
  want: {way: restore, source: own, rejoin: b, bump: 1000000000}
a snapshot is newer than the survivor:
  cause: no-quorum
  wal: [a, b]
  sources: [{path: own, age: 900, revision: 5}, {path: s.db, age: 60, revision: 50}]
  want: {way: restore, source: s.db, rejoin: b, bump: 1000000000}
a lost quorum proves another member:
  cause: no-quorum
  wal: [a]
  want: {way: new-cluster, doubt: "etcd has lost its quorum, which implies another voting member, but no current member list shows one"}
none against a lost quorum:
  cause: no-quorum
  otherMembers: None
  refusal: etcd has lost its quorum, so another member must exist
none against a Node:
  cause: data-damaged
  sources: [{path: own, members: [a], nodes: [b]}]
  otherMembers: none
  refusal: "b is also a member (evidence: Node)"
a list cannot leave a member out:
  cause: no-quorum
  wal: [a, b, c]
  otherMembers: b, d=https://d:2380
  want: {way: new-cluster, rejoin: "b, c and d"}
the node's own name is no list:
  cause: no-quorum
  otherMembers: a
  refusal: a is the local member
a list needs peer URLs:
  cause: no-quorum
  otherMembers: b=10.0.0.2
  refusal: is not in NAME=PEER-URL format
only IDs are left:
  cause: no-quorum
  wal: [a, b id-only]
  want: {way: new-cluster, doubt: the WAL has no peer URL for member 62}
fewer members are listed than there are IDs:
  cause: no-quorum
  wal: [a, b id-only, c id-only]
  otherMembers: b=https://b:2380
  refusal: the WAL has 2 members without a peer URL

a damaged WAL:
  cause: data-damaged
  sources: [{path: s.db, is: named, age: 60}, {path: own, members: [a]}]
  want: {way: restore, source: own, bump: 1000000000}
a snapshot has a time from the future:
  cause: data-damaged
  sources: [{path: s.db, age: -600, revision: 6}, {path: own, members: [a], revision: 306}]
  want: {way: restore, source: own, bump: 1000000000}
a restore without a diagnosis:
  cause: no-answer
  preferSnapshot: true
  sources: [{path: s.db, is: named}, {path: own, members: [a]}]
  want: {way: restore, source: s.db, bump: 1000000000}
the snapshot is preferred:
  cause: data-damaged
  preferSnapshot: true
  sources: [{path: s.db, is: named, age: 60}, {path: own, members: [a]}]
  want: {way: restore, source: s.db, bump: 1000000000}
an unread database is not a damaged one:
  cause: data-damaged
  sources: [{path: s.db, age: 60}, {path: own, is: unread}]
  refusal: own may be intact
the newest good file wins:
  cause: data-damaged
  wal: [a, b]
  sources:
  - {path: after-the-loss.db, is: empty, age: 1}
  - {path: staging.db, is: foreign, age: 2}
  - {path: alarm.db, is: corrupt, age: 3}
  - {path: upgrade, age: 60}
  - {path: old.db, age: 900}
  want: {way: restore, source: upgrade, rejoin: b, bump: 1000000000}
a higher revision from before a restore:
  cause: data-damaged
  wal: [a]
  sources: [{path: before.db, age: 900, revision: 5000}, {path: after.db, age: 60, revision: 50}]
  want: {way: restore, source: after.db, bump: 1000000000}
this member's database is from before a restore:
  cause: data-damaged
  sources: [{path: own, members: [a], age: 90000, revision: 5000}, {path: after.db, age: 60, revision: 50}]
  want: {way: restore, source: after.db, bump: 1000000000}
the survivor is from before a restore:
  cause: no-quorum
  wal: [a, b]
  sources: [{path: own, age: 90000, revision: 5000}, {path: after.db, age: 60, revision: 50}]
  want: {way: restore, source: after.db, rejoin: b, bump: 1000000000}
a newer file of unknown ownership has other members:
  cause: data-damaged
  wal: [a]
  sources: [{path: x.db, is: unproved, members: [x], age: 1, revision: 5000}, {path: s.db, members: [a], age: 60, revision: 50}]
  want: {way: restore, source: s.db, bump: 1000000000}
a newer file of unknown ownership has the same members:
  cause: data-damaged
  wal: [a]
  sources: [{path: x.db, is: unproved, members: [a], age: 1, revision: 60}, {path: s.db, members: [a], age: 60, revision: 50}]
  want: {way: restore, source: x.db, bump: 1000000000}
undated files whose times and revisions agree:
  cause: data-damaged
  wal: [a]
  sources: [{path: new.db, is: undated, age: 1, revision: 60}, {path: old.db, is: undated, age: 60, revision: 50}]
  want: {way: restore, source: new.db, bump: 1000000000}
undated files whose times and revisions disagree:
  cause: data-damaged
  sources: [{path: thu.db, is: undated, age: 1, revision: 50}, {path: fri.db, is: undated, age: 2, revision: 60}]
  refusal: cannot tell which backup is the newest
undated files that are newer than the survivor:
  cause: no-quorum
  wal: [a, b]
  sources:
  - {path: own, age: 900, revision: 5}
  - {path: thu.db, is: undated, age: 1, revision: 50}
  - {path: fri.db, is: undated, age: 2, revision: 60}
  refusal: cannot tell which backup is the newest
a named file wins over other backups:
  cause: data-damaged
  wal: [a]
  sources: [{path: upgrade, age: 60}, {path: old.db, is: named, age: 900}]
  want: {way: restore, source: old.db, bump: 1000000000}
a second restore:
  cause: data-damaged
  wal: [a]
  seen: 1000000700
  sources: [{path: s.db, revision: 500}]
  want: {way: restore, source: s.db, bump: 2000000200}
files written after a loss prove nothing:
  cause: data-damaged
  wal: [a]
  sources: [{path: own, is: empty, members: [a]}, {path: s.db, age: 60, members: [a, b]}]
  want:
    way: restore
    source: s.db
    rejoin: b
    bump: 1000000000
    doubt: no other member is reachable, and neither the database nor the WAL has the cluster's current member list
nothing to restore:
  cause: data-damaged
  refusal: "fathom found nothing to restore (own: damaged)"
a snapshot from a newer etcd:
  cause: data-lost
  sources: [{path: s.db, is: named, storage: 3.7.0}]
  refusal: cannot read
an unknown exit:
  cause: exits
  sources: [{path: s.db}]
  refusal: no recovery plan was created
an unknown exit, with a truncated database:
  cause: exits
  wal: [a]
  sources: [{path: s.db, age: 60}, {path: own, is: truncated}]
  want: {way: restore, source: s.db, bump: 1000000000}
an unknown exit, with a named file:
  cause: exits
  sources: [{path: s.db, is: named, age: 60}, {path: own, members: [a]}]
  want: {way: restore, source: s.db, bump: 1000000000}

this member differs:
  cause: data-damaged
  listed: [a hash=1, b hash=2, c hash=2]
  want: {way: replace, rejoin: a, disarm: true}
a member without a hash is not wiped:
  cause: data-damaged
  listed: [a hash=1, b hash=1, c cause=unreachable]
  refusal: while c is not healthy
an alarm that has outlived its member:
  cause: data-damaged
  listed: [a hash=1, b hash=1, c hash=1]
  want: {way: replace, disarm: true}
no majority agrees:
  cause: data-damaged
  listed: [a hash=1, b hash=2, c]
  refusal: No hash is shared by a majority
one member is no majority:
  cause: data-damaged
  listed: [a hash=1]
  refusal: No hash is shared by a majority
no majority, with a named file:
  cause: data-damaged
  listed: [a hash=1, b hash=2]
  sources: [{path: s.db, is: named}]
  want: {way: restore, source: s.db, rejoin: b, bump: 1000000000}
