package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/analysis/outage"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/watchers/host"
	"fathom/watchers/stored"
)

// decide chooses the way and the members' roles. It does no I/O.
func (p *Plan) decide(s *survey) error {
	failure := s.ownFailure()

	switch {
	case s.Store.Corrupt():
		return p.decideCorrupt(s)
	case ownMemberWorks(s.Report):
		return p.replaceSilent(s)
	case len(s.quorumPeers()) > 0:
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

	for _, member := range slices.DeleteFunc(answering(s.Store.Members), s.IsLocal) {
		if needsRestore && member.Revision >= restorable || !needsRestore && member.Applied > applied {
			return fmt.Errorf("%s is at least as up to date as this node and has revision %d: run fathom recover there",
				member.Label(), member.Revision)
		}
	}

	return nil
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

	all := voters(s.Store.Members)
	if len(all) > 0 && !s.Store.Quorum() && len(answering(all)) < cluster.Majority(len(all)) {
		return "etcd has no leader."
	}

	return ""
}

// ownFailure returns why this member cannot go on with its data directory, or nil.
func (s *survey) ownFailure() *outage.Cause {
	if cause := s.Has(outage.DataLost, outage.DataDamaged, outage.Removed); cause != nil {
		return cause
	}

	// An exit for an unknown reason justifies only a recovery that is lossless, or that was asked for.
	exits := s.Has(outage.Exits)
	if exits != nil && exits.Part == host.Etcd && (s.namedSource() != nil || len(s.quorumPeers()) > 0) {
		return exits
	}

	// Without the runtime or a current log, the files are the only evidence.
	if own := s.Local(); own != nil && own.Answers || s.Has(outage.NoQuorum) != nil {
		return nil
	}
	if isCorrupt(s.ownSource().rejected) {
		return &outage.Cause{Finding: finding.Finding{Cause: outage.DataDamaged, Why: "etcd is not responding, and its database is corrupt."}}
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
	p.replaceAllBut(s, majority)
	if len(p.Lost) > 0 {
		p.Loses = "Data that exists only on " + labels(p.Lost) + ". The majority's data is kept."
	}

	return nil
}

func (p *Plan) replaceSilent(s *survey) error {
	p.replaceAllBut(s, answering(s.Store.Members))

	// A learner that has not started yet may be a kubeadm join in progress, and costs no fault tolerance.
	if len(p.Lost) == 0 && len(voters(p.Dropped)) == 0 {
		return fmt.Errorf("%w: etcd has a quorum. To restore deleted objects from a snapshot, run fathom --source FILE", ErrNothing)
	}

	p.Why = "No response from " + labels(p.leaving()) + ". If a member can be restarted with its data, do that instead."
	return nil
}

func (p *Plan) replaceSelf(s *survey, failure *outage.Cause) error {
	peers := s.quorumPeers()

	switch {
	case failure != nil:
		p.Why = failure.Why
	case s.Local() == nil:
		p.Why = p.Self.Name + " is no longer in the member list reported by " + labels(peers) + "."
	default:
		return fmt.Errorf("etcd has a leader on %s, and no corruption was detected on this member, so a recovery would not help. "+
			"Check the connection to the peer URLs. %s", labels(peers), firstCause(s.Report))
	}

	if err := s.checkPeersHaveTheData(peers); err != nil {
		return err
	}

	p.replaceAllBut(s, slices.DeleteFunc(answering(s.Store.Members), s.IsLocal))
	return nil
}

// replaceAllBut removes every member that does not stay, because etcd before 3.7 adds none while one is disconnected.
func (p *Plan) replaceAllBut(s *survey, stay []host.Member) {
	p.Way = Replace
	p.Stay = stay

	if !slices.ContainsFunc(stay, s.IsLocal) {
		self := p.Self
		if own := s.Local(); own != nil {
			self.ID = own.ID
		}
		p.Lost = append(p.Lost, self)
	}

	for _, member := range s.Store.Members {
		if !s.IsLocal(member) && !slices.ContainsFunc(stay, member.SharesPeerURL) {
			p.addLeaving(member, true)
		}
	}

	if len(s.running) > 0 {
		p.caution("etcd is accepting connections on " + labels(s.running) + " and may just be starting, slow or hung. Check its logs first.")
	}

	var does []string
	if len(p.Dropped) > 0 {
		does = append(does, "Remove "+labels(p.Dropped)+".")
	}
	if len(p.Lost) > 0 {
		does = append(does, fmt.Sprintf("Replace %s: remove the member, add it as a learner, and let it sync from %s.",
			labels(p.Lost), labels(stay)))
	}
	if p.Disarm {
		does = append(does, "Disarm the alarm.")
	}

	p.Does = strings.Join(does, " ")
	p.Loses = "Nothing: the remaining members have quorum and all data."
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
	if others := p.leaving(); len(others) > 0 {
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

// keepSurvivor plans for a lost quorum on a member whose data is intact.
func (p *Plan) keepSurvivor(s *survey) error {
	why := s.lostQuorum()

	// --force-new-cluster keeps a member's role and peer URL as they are stored. A restore writes them anew.
	if self := s.membership.storedSelf; self != nil && (self.IsLearner || !self.SharesPeerURL(p.Self)) {
		return p.restore(s, why, s.ownSource())
	}

	// The member may have bootstrapped from an empty directory, or have been partitioned for longer than a snapshot is old.
	if backup := s.newestBackup(); backup != nil && backup.db.revision > s.ownSource().db.revision {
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
