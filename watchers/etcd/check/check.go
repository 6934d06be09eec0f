// Package check tests whether an etcd cluster keeps its guarantees. On request, it compares the data of its members
// ([Checker.CompareHashes]). In addition, it always keeps a small watch open on every member, at hardly any cost, and
// checks every event against the guarantees on which Kubernetes relies ([Checker.Live]). It never writes anything.
// Problems become findings of the [etcd.Watcher].
package check

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers/etcd"
)

// timing contains the intervals and timeouts. Tests use shorter ones.
type timing struct {
	adopt    time.Duration // interval for updating the list of members
	progress time.Duration // interval between progress requests
	hung     time.Duration // timeout of a progress request
	retry    time.Duration // interval between attempts to watch
	denied   time.Duration // the same if access is denied
	silent   time.Duration // how long a member that responds may be without a watch before that is a finding
}

var usual = timing{adopt: 2 * time.Second, progress: 10 * time.Second, hung: 5 * time.Second, retry: 2 * time.Second, denied: time.Minute,
	silent: 30 * time.Second}

// Checker checks one etcd cluster.
type Checker struct {
	watcher *etcd.Watcher
	etcd    *cluster.Etcd
	group   *run.Group
	timing  timing
	since   time.Time

	mu       sync.Mutex
	gen      uint64
	canaries map[string]*canary   // by row ID of the member
	able     map[uint64]time.Time // since when a member has responded and known a leader, so that it can send its changes
	counts   [numRules]uint64     // checks made by canaries that have ended
	breaches []Breach             // newest last, at most maxBreaches
	broken   uint64               // total number of breaches
	reach    reach
	firsts   firsts
	live     *Live
	liveGen  uint64

	hashMu   sync.Mutex
	hash     *HashRun
	stopHash context.CancelFunc
	// mismatched are the members whose hash has differed and not matched since, and mismatch the last run that found any.
	mismatched []uint64
	mismatch   *HashRun
}

// maxBreaches is how many breaches are kept.
const maxBreaches = 32

// New starts the live checks. They end with Close, or with the group.
func New(g *run.Group, w *etcd.Watcher) *Checker { return newChecker(g, w, usual) }

func newChecker(g *run.Group, w *etcd.Watcher, t timing) *Checker {
	c := &Checker{watcher: w, etcd: w.Etcd(), group: g.Child(), timing: t, since: time.Now(), canaries: map[string]*canary{}, able: map[uint64]time.Time{}}
	c.group.Go("etcd: live checks", c.adopt)
	return c
}

// Close ends the checks and waits for their goroutines.
func (c *Checker) Close() { c.group.Stop() }

// adopt makes sure that each member that can be watched has a canary, and reports the findings.
func (c *Checker) adopt(ctx context.Context) {
	defer c.dismiss(nil)
	for run.Sleep(ctx, c.timing.adopt, nil) {
		s := c.watcher.Snapshot()
		if !s.Polled || s.Kine {
			continue
		}
		c.dismiss(s)
		for _, m := range s.Members {
			// Learners do not serve watches (server/etcdserver/api/v3rpc/interceptor.go).
			if member, ok := c.etcd.Member(m.Endpoint); ok && m.Reachable && m.MemberID != 0 && !m.IsLearner {
				c.hire(m, member)
			}
		}
		c.report()
	}
}

// hire starts a canary, unless the member already has one.
func (c *Checker) hire(m *etcd.MemberRow, member *cluster.Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.canaries[m.ID()]; ok {
		return
	}
	a := &canary{checker: c, member: member, group: c.group.Child(), LiveMember: LiveMember{ID: m.MemberID, Name: m.GetName(), Why: "connecting", Since: time.Now()}}
	c.canaries[m.ID()] = a
	c.gen++
	a.group.Go("etcd: canary on "+member.Endpoint, a.run)
}

// dismiss stops the canaries whose member is no longer in the snapshot with the same endpoint. If the snapshot is nil,
// it stops all of them.
func (c *Checker) dismiss(s *etcd.Snapshot) {
	var gone []*canary
	c.mu.Lock()
	for id, a := range c.canaries {
		if s != nil && slices.ContainsFunc(s.Members, func(m *etcd.MemberRow) bool { return m.ID() == id && m.Endpoint == a.member.Endpoint }) {
			continue
		}
		gone = append(gone, a)
		for r := range numRules {
			c.counts[r] += a.counts[r]
		}
		delete(c.canaries, id)
		delete(c.able, a.ID)
		c.gen++
	}
	c.mu.Unlock()
	for _, a := range gone {
		a.group.Stop()
	}
}

// add stores breaches and reports them. The caller must not hold c.mu.
func (c *Checker) add(a *canary, bs []Breach) {
	if len(bs) == 0 {
		return
	}
	c.mu.Lock()
	c.broken += uint64(len(bs))
	a.Breaches += len(bs)
	c.breaches = append(c.breaches, bs...)
	c.breaches = c.breaches[max(0, len(c.breaches)-maxBreaches):]
	c.gen++
	c.mu.Unlock()
	c.report()
}

// The kinds of findings.
const (
	FoundHash   = "hash-mismatch"
	FoundBreach = "watch-promise-broken"
	FoundSilent = "watch-silent"
	FoundLate   = "watch-late"
)

// lateWarning is how much later than on the fastest member events may arrive before that is a finding.
const lateWarning = time.Second

// report reports the findings to the watcher.
func (c *Checker) report() {
	s := c.watcher.Snapshot()
	fs := c.hashFindings()
	live := c.Live()
	type at struct {
		member uint64
		rule   Rule
	}
	seen := map[at]bool{}
	for _, b := range live.Breaches { // newest first
		if seen[at{b.Member, b.Rule}] {
			continue
		}
		seen[at{b.Member, b.Rule}] = true
		fs = append(fs, etcd.Finding{Member: fmt.Sprintf("%x", b.Member), Finding: finding.Finding{Cause: FoundBreach, Severity: finding.Critical, Since: b.At,
			Why:     fmt.Sprintf("a watch on %s violated a guarantee (%s): %s", b.Name, b.Rule, b.Text),
			Meaning: words[b.Rule].meaning,
			Next:    "Save the evidence in :consistency, check :findings for known bugs in this version, and restart the API servers to rebuild their watch caches.",
			Source:  "https://etcd.io/docs/latest/learning/api_guarantees/"}})
	}
	now := time.Now()
	for _, m := range live.Members {
		i, ok := s.Find(fmt.Sprintf("%x", m.ID))
		able := c.couldTell(m.ID, ok && s.Members[i].Reachable && s.Members[i].LeaderID != 0, now)
		if able.IsZero() || m.Denied {
			continue
		}
		switch {
		case !m.Watching && now.Sub(m.Since) > c.timing.silent && now.Sub(able) > c.timing.silent:
			fs = append(fs, etcd.Finding{Member: fmt.Sprintf("%x", m.ID), Finding: finding.Finding{Cause: FoundSilent, Severity: finding.Warning, Since: m.Since,
				Why:     fmt.Sprintf("%s is reachable, but its watch is not delivering events: %s", m.Name, m.Why),
				Meaning: "Clients that watch this member, such as an API server, are not receiving updates.",
				Next:    "Check the member's log and load, or point the API server at another member."}})
		case m.Watching && m.Late > lateWarning:
			fs = append(fs, etcd.Finding{Member: fmt.Sprintf("%x", m.ID), Finding: finding.Finding{Cause: FoundLate, Severity: finding.Warning, Since: now,
				Why:     fmt.Sprintf("watch events from %s arrive %s later than from the fastest member", m.Name, m.Late.Round(10*time.Millisecond)),
				Meaning: "The member is slow to apply or send events, so its watch clients act on stale data.",
				Next:    "Check the member's lag, disk latency (WAL fsync, backend commit) and slow watchers."}})
		}
	}
	c.watcher.Report("check", fs)
}

// couldTell returns since when a member has been able to send its changes, or zero if it cannot do so now. After a
// restart or a time without a leader, its watch returns a little later than its status.
func (c *Checker) couldTell(member uint64, now bool, at time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !now {
		delete(c.able, member)
		return time.Time{}
	}
	if c.able[member].IsZero() {
		c.able[member] = at
	}
	return c.able[member]
}

// hashFindings returns the finding of a mismatch that no later comparison has cleared.
func (c *Checker) hashFindings() []etcd.Finding {
	c.hashMu.Lock()
	h := c.mismatch
	c.hashMu.Unlock()
	if h == nil {
		return nil
	}
	f := etcd.Finding{Finding: finding.Finding{Cause: FoundHash, Severity: finding.Critical, Since: h.Ended, Why: h.Text,
		Meaning: "Member data is inconsistent: reads return different results on different members. Raft does not repair this.",
		Source:  "https://etcd.io/docs/latest/op-guide/data_corruption/",
		Next:    "Save a snapshot of every member first. If corruption checks are enabled, do not restart any member. Compare keys to find the member with the correct data, then replace the others."}}
	if h.Verdict == Differs {
		f.Next = "Save a snapshot from a member in the majority. Then replace the inconsistent member: remove it, delete its data directory, add it as a learner, then promote it. Do not restart that member with its current data: " +
			"startup will fail if corruption checks are enabled."
		for _, m := range h.Members {
			if m.Verdict == Differs {
				f.Member = fmt.Sprintf("%x", m.ID)
			}
		}
	}
	return []etcd.Finding{f}
}
