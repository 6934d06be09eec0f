package recovery

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/watchers/host"
)

// A member is only replaced on proof that its data is useless. Any other cause has a cure that keeps the data.

const ifLostForGood = "If a member's data is damaged, run fathom recover on its node. " +
	"If it is lost for good, remove it in :members first"

// describeCauses gives the judge's cause and next step for each member.
func describeCauses(members []host.Member) string {
	var sentences []string
	for _, member := range members {
		if text := strings.TrimSpace(member.Verdict.Why + ". " + member.Verdict.Next); !slices.Contains(sentences, text) {
			sentences = append(sentences, text)
		}
	}

	return strings.Join(sentences, " ")
}

func membersWhere(members []host.Member, keep func(host.Member) bool) []host.Member {
	return slices.DeleteFunc(slices.Clone(members), func(m host.Member) bool { return !keep(m) })
}

// isGone reports whether a member has no data to come back with: it never started, or its machine was deleted.
func isGone(m host.Member) bool {
	return !m.Answers && (m.Name == "" || m.Verdict.Cause == raft.MachineGone)
}

// outvoted returns the members whose hash is proved to differ from the majority's.
func (s *survey) outvoted(majority []host.Member) []host.Member {
	if len(majority) == 0 {
		return nil
	}

	agreed := s.hashes[majority[0].ID]
	return membersWhere(s.Store.Members, func(m host.Member) bool {
		hash, isHashed := s.hashes[m.ID]
		// Versions may hash the same data differently after a compaction (etcd issue 18337).
		isHashedAlike := hash.compactRevision == agreed.compactRevision && m.Version == majority[0].Version
		isComparable := isHashedAlike || s.Store.Corrupt() // which stops compactions
		return isHashed && isComparable && hash != agreed
	})
}

// replaceOthers plans for a quorum that includes this member.
func (p *Plan) replaceOthers(s *survey) error {
	majority := agreeingMajority(s.Store.Members, s.hashes)
	diverged := s.outvoted(majority)

	// A learner that has not started yet may be a kubeadm join in progress, and costs no fault tolerance.
	gone := membersWhere(s.Store.Members, func(m host.Member) bool { return isGone(m) && (!m.IsLearner || m.Name != "") })
	if len(diverged) == 0 && len(gone) == 0 {
		return s.explainWhyNoReplacement()
	}

	if err := p.replace(s, diverged); err != nil {
		return err
	}

	p.Why = describeCauses(gone)
	if len(diverged) > 0 {
		hash := s.hashes[majority[0].ID]
		p.Why = strings.TrimSpace(fmt.Sprintf("The data on %s differs: %s agree on hash %d at revision %d. %s",
			labels(diverged), labels(majority), hash.hash, hash.revision, p.Why))
		p.Loses = "Data that exists only on " + labels(diverged) + ". The majority's data is kept."
	}

	return nil
}

func (s *survey) explainWhyNoReplacement() error {
	started := membersWhere(s.Store.Members, func(m host.Member) bool { return m.Name != "" })

	if unhealthy := membersWhere(started, func(m host.Member) bool { return !m.Verdict.Healthy }); len(unhealthy) > 0 {
		return fmt.Errorf("etcd has a quorum, and nothing proves that %s must be replaced. %s %s",
			labels(unhealthy), describeCauses(unhealthy), ifLostForGood)
	}
	if degraded := membersWhere(started, func(m host.Member) bool { return m.Verdict.Faulty }); len(degraded) > 0 {
		return fmt.Errorf("%w: etcd has a quorum. %s", ErrNothing, describeCauses(degraded))
	}

	return fmt.Errorf("%w: etcd has a quorum. To restore deleted objects from a snapshot, run fathom --source FILE", ErrNothing)
}

// mustReplaceSelf reports whether this member cannot rejoin with its data. An unexplained exit does not prove that.
func (s *survey) mustReplaceSelf(failure *outage.Cause) bool {
	return failure != nil && failure.Cause != outage.Exits || s.Local() == nil
}

// replaceSelf plans for a quorum without this member.
func (p *Plan) replaceSelf(s *survey, failure *outage.Cause) error {
	peers := s.quorumPeers()

	switch {
	case !s.mustReplaceSelf(failure):
		return fmt.Errorf("etcd has a leader on %s, and no corruption was detected on this member, so a recovery would not help. %s %s "+
			"To replace the member anyway, remove it in :members first", labels(peers), describeCauses([]host.Member{*s.Local()}), firstCause(s.Report))
	case failure != nil && failure.Cause != outage.Exits:
		p.Why = failure.Why
	default:
		p.Why = p.Self.Name + " is no longer in the member list reported by " + labels(peers) + "."
	}

	if err := s.checkPeersHaveTheData(peers); err != nil {
		return err
	}

	return p.replace(s, membersWhere(s.Store.Members, s.IsLocal))
}

// replace lets some members rejoin without their data, and this one too if it is not listed. It also removes those that
// are gone. All others must be connected, because etcd before 3.7 adds no member otherwise.
func (p *Plan) replace(s *survey, useless []host.Member) error {
	isUseless := func(m host.Member) bool { return slices.ContainsFunc(useless, m.SharesPeerURL) }

	p.Way = Replace
	p.Stay = membersWhere(s.Store.Members, func(m host.Member) bool { return !isUseless(m) && !isGone(m) })

	if own := s.Local(); own == nil || isUseless(*own) {
		self := p.Self
		if own != nil {
			self.ID = own.ID
		}
		p.Lost = append(p.Lost, self)
	}

	for _, member := range s.Store.Members {
		if !s.IsLocal(member) && (isUseless(member) || isGone(member)) {
			p.addLeaving(member, !isGone(member))
		}
	}

	if unreliable := membersWhere(p.Stay, func(m host.Member) bool { return !p.reliesOn(m) }); len(unreliable) > 0 {
		return fmt.Errorf("the membership cannot be changed safely while %s is not healthy. %s %s",
			labels(unreliable), describeCauses(unreliable), ifLostForGood)
	}

	p.describeReplacement(s)
	return nil
}

// reliesOn reports whether a member that stays counts as healthy. The CORRUPT alarm can blame the wrong member, so the
// plan's own comparison of hashes then takes the place of the judge's doubt.
func (p *Plan) reliesOn(m host.Member) bool { return m.Verdict.Healthy || p.Disarm && m.Leader != 0 }

func (p *Plan) describeReplacement(s *survey) {
	if len(s.running) > 0 {
		p.caution("etcd is accepting connections on " + labels(s.running) + " and may just be starting, slow or hung. Check its logs first.")
	}

	var does []string
	if len(p.Dropped) > 0 {
		does = append(does, "Remove "+labels(p.Dropped)+".")
	}
	if len(p.Lost) > 0 {
		does = append(does, fmt.Sprintf("Replace %s: remove the member, add it as a learner, and let it sync from %s.",
			labels(p.Lost), labels(p.Stay)))
	}
	if p.Disarm {
		does = append(does, "Disarm the alarm.")
	}

	p.Does = strings.Join(does, " ")
	p.Loses = "Nothing: the remaining members have quorum and all data."
}

// stillRunning are the causes of a member whose process runs, although it may not answer.
var stillRunning = []string{raft.Certificate, raft.Hung, raft.Partitioned, raft.StalledDisk, raft.Starved, raft.ClientUnreachable,
	raft.NotAnswering, raft.StateStarting}

// checkQuorumIsGone refuses a new cluster while a majority is running: its quorum returns once the cause is fixed.
func (s *survey) checkQuorumIsGone() error {
	all := voters(s.Store.Members)
	running := membersWhere(all, func(m host.Member) bool { return m.Answers || slices.Contains(stillRunning, m.Verdict.Cause) })
	if len(running) < max(2, cluster.Majority(len(all))) || s.request.PreferSnapshot {
		return nil
	}

	faulty := membersWhere(all, func(m host.Member) bool { return m.Verdict.Faulty })
	return errors.New("etcd has no quorum, but " + labels(running) + " are running, so no member has to be replaced. " +
		describeCauses(faulty) + " To start a new cluster anyway, stop the other members first")
}
