package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/cluster"
)

// Verdict is the result of comparing hashes, for one member or for all.
type Verdict uint8

// The verdicts. Unknown does not mean that all is well, but that etcd's rules do not allow a conclusion
// (server/etcdserver/corrupt.go).
const (
	Unknown Verdict = iota
	Same            // the same as all others that could be compared
	Partly          // only for all members: no differences, but not every voter could be compared
	Differs         // for a member: it differs from a majority of the voters, which agree; for all: at least one member differs
	Apart           // the members differ and no majority agrees, so it is unknown which of them are right
)

// Phase is the phase of a member in a run.
type Phase uint8

// The phases of a member.
const (
	Waiting Phase = iota // it has not been asked yet
	Hashing              // it reads its key space
	Answered
	Failed // Why contains the reason
)

// MemberHash is the result for one member.
type MemberHash struct {
	ID       uint64
	Name     string // untrusted text
	Endpoint string
	Version  string // untrusted text
	Leader   bool
	Learner  bool // it has no vote, and etcd does not let it answer

	Phase           Phase
	Began           time.Time     // when the request was sent
	Took            time.Duration // until the answer or failure
	Revision        int64         // latest revision when the run began; 0 if unknown
	Hash            uint32
	CompactRevision int64

	Verdict Verdict
	Why     string // for Unknown, Differs and Apart; untrusted
}

// HashRun is a comparison of the hashes of all members, either finished or in progress. It is immutable.
type HashRun struct {
	Began    time.Time
	Ended    time.Time // zero while it is running
	Canceled bool
	// Revision is the revision at which all members are compared: the lowest latest revision of the voters when the run
	// began, so that each of them has it. It is 0 if it could not be determined.
	Revision int64
	Voters   int
	Members  []MemberHash // in the order in which they are asked; the leader is last
	Verdict  Verdict
	Text     string // the verdict as a sentence; untrusted
}

// Running reports whether the run is still in progress.
func (r *HashRun) Running() bool { return r.Ended.IsZero() }

// judge determines the verdicts. Two hashes are only comparable if they were computed at the same revision and with the
// same compact revision (etcd issue 13839 and corrupt.go). Everything else is unknown. A member only counts as
// different if a majority of all voters agrees against it. With less than that, the members that agree may be the ones
// that are wrong.
func (r *HashRun) judge() {
	compared := r.comparable()
	counts := map[uint32]int{}
	for _, m := range compared {
		counts[m.Hash]++
	}
	var best uint32
	for h, n := range counts {
		if n > counts[best] {
			best = h
		}
	}
	majority := cluster.Majority(r.Voters)
	switch {
	case len(compared) == 0:
		r.Verdict, r.Text = Unknown, "unknown: no member returned its hash"
	case r.Voters == 1:
		r.Verdict, r.Text = Unknown, "unknown: with a single member there is nothing to compare, and corruption would go unnoticed"
	case len(compared) == 1:
		compared[0].Verdict, compared[0].Why = Unknown, "no other member to compare with"
		r.Verdict, r.Text = Unknown, fmt.Sprintf("unknown: only %s returned a usable hash, so there is nothing to compare", compared[0].Name)
	case len(counts) == 1:
		for _, m := range compared {
			m.Verdict = Same
		}
		r.Verdict, r.Text = Same, fmt.Sprintf("all %d voters have the same data at revision %d", r.Voters, r.Revision)
		if len(compared) < r.Voters {
			r.Verdict = Partly
			r.Text = fmt.Sprintf("%d of %d voters have the same data at revision %d; the others could not be compared", len(compared), r.Voters, r.Revision)
		}
	case counts[best] >= majority:
		var wrong []string
		for _, m := range compared {
			m.Verdict = Same
			if m.Hash != best {
				m.Verdict, m.Why = Differs, fmt.Sprintf("%d of %d voters report a different hash", counts[best], r.Voters)
				wrong = append(wrong, m.Name)
			}
		}
		r.Verdict = Differs
		r.Text = fmt.Sprintf("the hash of %s differs from the majority (%d of %d voters) at revision %d", strings.Join(wrong, ", "), counts[best], r.Voters, r.Revision)
	default:
		for _, m := range compared {
			m.Verdict, m.Why = Apart, "no hash has a majority, so it is unclear which member is correct"
		}
		r.Verdict = Apart
		r.Text = fmt.Sprintf("member data is inconsistent at revision %d; no hash has a majority, so it is unclear which member is correct", r.Revision)
	}
	if r.Verdict == Differs || r.Verdict == Apart {
		r.Text += r.versionsNote()
	}
}

// mismatchedAfter returns the members that count as mismatched after this run, given those before it. Only agreeing with
// a majority clears a member: two that are wrong in the same way may be the only ones that answered.
func (r *HashRun) mismatchedAfter(before []uint64) (ids []uint64) {
	agreeing := 0
	for _, m := range r.Members {
		if m.Verdict == Same {
			agreeing++
		}
	}

	for _, m := range r.Members {
		differs := m.Verdict == Differs || m.Verdict == Apart
		withMajority := m.Verdict == Same && agreeing >= cluster.Majority(r.Voters)
		remains := slices.Contains(before, m.ID) && !withMajority && r.Voters > 1
		if differs || remains {
			ids = append(ids, m.ID)
		}
	}

	return ids
}

// comparable returns the voters whose hashes can be compared: the largest group with the same compact revision. It sets
// Why for the others.
func (r *HashRun) comparable() []*MemberHash {
	groups := map[int64][]*MemberHash{}
	for i := range r.Members {
		m := &r.Members[i]
		m.Verdict = Unknown
		if m.Phase == Answered && !m.Learner {
			groups[m.CompactRevision] = append(groups[m.CompactRevision], m)
			m.Why = ""
		}
	}
	var best []*MemberHash
	for _, g := range groups {
		if len(g) > len(best) || len(g) == len(best) && g[0].CompactRevision > best[0].CompactRevision {
			best = g
		}
	}
	for rev, g := range groups {
		if rev == best[0].CompactRevision {
			continue
		}
		for _, m := range g {
			m.Why = fmt.Sprintf("a compaction ran during the comparison (compact revision %d on this member, %d on others); compare again", rev, best[0].CompactRevision)
		}
	}
	slices.SortStableFunc(best, func(a, b *MemberHash) int { return cmp.Compare(a.Name, b.Name) })
	return best
}

// versionsNote returns a warning if members have versions that compute different hashes for the same data.
func (r *HashRun) versionsNote() string {
	versions := map[string]bool{}
	for _, m := range r.Members {
		if m.Phase == Answered {
			versions[m.Version] = true
		}
	}
	if len(versions) < 2 {
		return ""
	}
	return ". The members are running different versions, which can produce different hashes after a compaction (etcd issue 18337). " +
		"Compare again when all members run the same version"
}
