package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/analysis/outage"
	"fathom/internal/finding"
	"fathom/watchers/host"
	"fathom/watchers/stored"
)

// decide chooses the way and the members' roles. It does no I/O.
func (p *Plan) decide(s *survey) error {
	failure := s.ownFailure()

	switch {
	case s.Store.QuorumUnknown != "":
		return fmt.Errorf("the quorum is unknown, so no recovery plan was created: %s. Run fathom recover again", s.Store.QuorumUnknown)
	case s.overwrites():
		return p.overwrite(s)
	case s.Store.Corrupt():
		return p.decideCorrupt(s)
	case s.hasQuorum() && s.request.PreferSnapshot && !s.mustReplaceSelf(failure):
		return errPreferredWithQuorum
	case ownMemberWorks(s.Report):
		return p.replaceOthers(s)
	case s.hasQuorum():
		return p.replaceSelf(s, failure)
	case failure == nil && s.lostQuorum() == "":
		return errors.New("no data corruption or quorum loss was detected, so no recovery plan was created. " +
			firstCause(s.Report) + " To restore a snapshot anyway: fathom recover --prefer-snapshot FILE")
	}

	if named := s.namedSource(); named != nil && !named.usable() {
		return s.refuseSource(named)
	}
	if err := s.checkNoPeerIsAhead(failure != nil); err != nil {
		return err
	}

	if failure == nil {
		return p.keepSurvivor(s)
	}
	if failure.Cause == outage.Exits {
		p.caution("No data corruption was detected, so a restore may lose writes without fixing anything.")
		return p.restore(s, failure.Why, s.namedSource())
	}

	chosen, err := s.chooseSource()
	if needed, ok := errors.AsType[SnapshotNeeded](err); ok {
		return SnapshotNeeded(failure.Why+" ") + needed
	}
	if err != nil {
		return fmt.Errorf("%s %w", failure.Why, err)
	}

	return p.restore(s, failure.Why, chosen)
}

// checkNoPeerIsAhead compares the members that answer without a leader with the best that this node has.
func (s *survey) checkNoPeerIsAhead(needsRestore bool) error {
	applied := s.ownSource().db.appliedIndex
	if own := s.Local(); own != nil {
		applied = max(applied, own.Applied)
	}

	var restorable int64
	if best, err := s.chooseSource(); err == nil {
		restorable = best.db.revision
	}

	for _, member := range slices.Concat(slices.DeleteFunc(answering(s.Store.Members), s.IsLocal), s.foreignPeers()) {
		if needsRestore && member.Revision >= restorable || !needsRestore && member.Applied > applied {
			return fmt.Errorf("%s is at least as up to date as this node and has revision %d: run fathom recover there",
				member.Label(), member.Revision)
		}
	}

	return nil
}

// foreignPeers are outside the member list of this node's member. If that has started empty, they have the cluster's data.
func (s *survey) foreignPeers() []host.Member {
	if s.Has(outage.DataLost) == nil {
		return nil
	}
	return s.Store.Strangers
}

// checkPeersHaveTheData recognises peers that started with an empty directory, and lead a cluster of their own.
func (s *survey) checkPeersHaveTheData(peers []host.Member) error {
	known := max(s.ownSource().db.revision, s.log.revision)
	where := "this member's data"
	if backup := s.newestBackup(); backup != nil && backup.db.revision > known {
		known = backup.db.revision
		where = backup.path
	}

	const advice = "Stop that cluster's control plane, then run fathom recover again"
	newest := slices.MaxFunc(peers, func(a, b host.Member) int { return cmp.Compare(a.Revision, b.Revision) })

	switch {
	case newest.Revision < known:
		return fmt.Errorf("the cluster on %s is at revision %d, but %s has revision %d. The running cluster has lost data. %s",
			labels(peers), newest.Revision, where, known, advice)
	case s.Store.Empty && s.Local() == nil:
		return fmt.Errorf("the cluster on %s has no workloads and does not list this member. %s", labels(peers), advice)
	default:
		return nil
	}
}

// lostQuorum describes a lost quorum, or returns "". An alarm can hide it among the causes.
func (s *survey) lostQuorum() string {
	if cause := s.Has(outage.NoQuorum); cause != nil {
		return cause.Why
	}

	if s.Store.QuorumLost() {
		return "etcd has no leader."
	}

	return ""
}

// ownFailure returns why this member cannot go on with its data directory, or nil.
func (s *survey) ownFailure() *outage.Cause {
	if cause := s.Has(outage.DataLost, outage.DataDamaged, outage.Removed); cause != nil {
		return cause
	}

	// Without the runtime or a current log, the files are the only evidence.
	answers := s.Local() != nil && s.Local().Answers
	if !answers && isCorrupt(s.ownSource().rejected) {
		return &outage.Cause{Finding: finding.Finding{Cause: outage.DataDamaged, Why: "etcd is not responding, and its database is corrupt."}}
	}

	// An exit for an unknown reason justifies only a recovery that was asked for.
	if exits := s.Has(outage.Exits); exits != nil && exits.Part == host.Etcd && s.namedSource() != nil {
		return exits
	}

	if answers || s.Has(outage.NoQuorum) != nil {
		return nil
	}
	if s.request.PreferSnapshot {
		return &outage.Cause{Finding: finding.Finding{Cause: outage.Exits, Why: "etcd is not responding."}}
	}

	return nil
}

func firstCause(r *outage.Report) string {
	if len(r.Causes) == 0 {
		return "No cause was found."
	}
	return r.Causes[0].Why
}

func (p *Plan) caution(text string) { p.Careful = strings.TrimSpace(p.Careful + " " + text) }

func (p *Plan) decideCorrupt(s *survey) error {
	const why = "etcd has raised the CORRUPT alarm."

	majority := agreeingMajority(s.Store.Members, s.hashes)
	if majority == nil && s.namedSource() != nil {
		return p.restore(s, why+" No hash is shared by a majority of voting members.", s.namedSource())
	}
	if majority == nil {
		return SnapshotNeeded(why + " No hash is shared by a majority of voting members, so the correct data cannot be identified. " +
			"Start the members that are down, or specify a snapshot from before the alarm")
	}

	hash := s.hashes[majority[0].ID]
	p.Disarm = true
	p.Why = fmt.Sprintf("%s %s agree on hash %d at revision %d.", why, labels(majority), hash.hash, hash.revision)
	if err := p.replace(s, s.outvoted(majority)); err != nil {
		return fmt.Errorf("%s %w", why, err)
	}
	if len(p.Lost) > 0 {
		p.Loses = "Data that exists only on " + labels(p.Lost) + ". The majority's data is kept."
	}

	return nil
}

// addLeaving lets a member rejoin only under a name of its own, which --initial-cluster needs.
func (p *Plan) addLeaving(member host.Member, rejoins bool) {
	taken := slices.ContainsFunc(slices.Concat(p.leaving(), p.Stay), func(m host.Member) bool { return m.Name == member.Name })
	if taken || member.Name == p.Self.Name || member.Name == p.Node {
		member.Name = ""
	}

	if rejoins && member.Name != "" {
		p.Lost = append(p.Lost, member)
	} else {
		p.Dropped = append(p.Dropped, member)
	}
}

// leavePeers is for the ways that start a cluster from this node alone.
func (p *Plan) leavePeers(s *survey) {
	p.MembershipDoubt = s.membership.doubt()

	for _, other := range s.membership.addressed() {
		p.addLeaving(other.Member, !other.former)
	}

	if len(s.running) > 0 {
		p.caution("etcd or the API server is still responding on " + labels(s.running) + ". Run fathom recover --plan there first.")
	}
	if others := p.leaving(); len(others) > 0 && !p.overwrites() {
		p.caution("If this node is only partitioned from " + labels(others) + ", the cluster may still be serving writes there. " +
			"Fix the network instead: this plan would discard those writes.")
	}
}

const laggingCommit = "The WAL's commit index is behind the database, so this plan restores the database. " +
	"Using --force-new-cluster would leave rejoining members with inconsistent data."

// commitLagsDatabase is common after a power loss: etcd syncs the commit index only with the next entry, or as it stops.
func (s *survey) commitLagsDatabase() bool {
	commit := s.log.commit
	if own := s.Local(); own != nil {
		commit = max(commit, own.Applied)
	}

	return commit < s.ownSource().db.appliedIndex
}

func (s *survey) backupMayBeNewer() bool {
	backup := s.newestBackup()
	if backup == nil {
		return false
	}

	own := s.ownSource()
	return backup.db.revision > own.db.revision || backup.postdates(own)
}

// keepSurvivor plans for a lost quorum on a member whose data is intact.
func (p *Plan) keepSurvivor(s *survey) error {
	why := s.lostQuorum()
	if err := s.checkQuorumIsGone(); err != nil {
		return err
	}

	// --force-new-cluster keeps a member's role and peer URL as they are stored. A restore writes them anew.
	if self := s.membership.storedSelf; self != nil && (self.IsLearner || !self.SharesPeerURL(p.Self)) {
		return p.restore(s, why, s.ownSource())
	}

	// The member may have bootstrapped from an empty directory, or have been partitioned for longer than a snapshot is old.
	if best := s.newestBackup(); best != nil && best == s.sources[0] && s.namedSource() == nil {
		if rival := s.findRival(best); rival != nil {
			return SnapshotNeeded(why+" ") + describeRivals(best, rival)
		}
	}
	if s.backupMayBeNewer() {
		if chosen, err := s.chooseSource(); err == nil && chosen.kind != ownDatabase {
			return p.restore(s, why, chosen)
		}
	}
	if s.request.PreferSnapshot {
		return p.restore(s, why, s.namedSource())
	}
	if s.ownSource().hasAlarm(pb.AlarmType_CORRUPT) {
		return fmt.Errorf("%s This member's database has a CORRUPT alarm, so its data may be corrupt. "+
			"Start the other members, or restore a snapshot: fathom recover --prefer-snapshot FILE", why)
	}

	if s.commitLagsDatabase() {
		p.caution(laggingCommit)
		return p.restore(s, why, s.ownSource())
	}

	if own := s.ownSource(); own.empty || errors.Is(own.rejected, stored.ErrNoCluster) {
		p.caution("This member's database has no workloads, so the new cluster would be empty. Use another node, or specify a snapshot.")
	}

	p.cautionIfKeysAreMissing(s.ownSource())
	p.cautionIfFull(s.ownSource())

	p.Way = NewCluster
	p.Why = why
	p.Does = "Start a new cluster from a copy of " + p.Self.Name + "'s data, with --force-new-cluster. " +
		"If etcd does not stop cleanly, the plan falls back to restoring this member's database."
	p.Revision = s.revision + revisionMargin // for that case
	p.Loses = "Writes that only the other members had committed. To avoid data loss, restart those members instead."
	p.leavePeers(s)

	return nil
}
