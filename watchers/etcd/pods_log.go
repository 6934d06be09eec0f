package etcd

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"regexp"
	"strconv"
	"time"

	"fathom/cluster"
)

// raftLog is what a member's log says about Raft. Every change of its term or leader is logged, so the last such line
// is current (go.etcd.io/raft: raft.go, become*; node.go, run).
type raftLog struct {
	term   uint64 // 0 if no line has it
	leader uint64 // 0 if unknown or lost
	last   time.Time
	won    []Leadership // the elections that this member has won
}

var (
	stateLine  = regexp.MustCompile(`"msg":"([0-9a-f]+) became (follower|candidate|pre-candidate|leader) at term (\d+)"`)
	leaderLine = regexp.MustCompile(
		`"msg":"raft\.node: ([0-9a-f]+) (elected leader|changed leader from [0-9a-f]+ to|lost leader) ([0-9a-f]+) at term (\d+)"`)
)

// read applies the lines of a member that are newer than those before. They begin with the kubelet's timestamp.
func (l *raftLog) read(r io.Reader, member uint64) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 4<<20)
	known := l.last

	for lines.Scan() {
		stamp, text, _ := bytes.Cut(lines.Bytes(), []byte(" "))
		at, err := time.Parse(time.RFC3339Nano, string(stamp))
		if err != nil || !at.After(known) {
			continue
		}

		if l.last = at; bytes.Contains(text, []byte(" at term ")) {
			l.apply(string(text), at.Local(), member)
		}
	}

	return lines.Err()
}

func (l *raftLog) apply(text string, at time.Time, member uint64) {
	if found := stateLine.FindStringSubmatch(text); found != nil && found[1] == rowID(member, "") {
		l.term, _ = strconv.ParseUint(found[3], 10, 64)
		l.leader = 0
		if found[2] == "leader" {
			l.leader = member
			l.won = append(l.won[max(0, len(l.won)-TimelineLen):], Leadership{At: at, Term: l.term, Leader: member, Logged: true})
		}
	}

	if found := leaderLine.FindStringSubmatch(text); found != nil && found[1] == rowID(member, "") {
		l.term, _ = strconv.ParseUint(found[4], 10, 64)
		if l.leader, _ = strconv.ParseUint(found[3], 16, 64); found[2] == "lost leader" {
			l.leader = 0
		}
	}
}

// raftEpoch is what the metrics show of a member's term: if the term changes under a leader, so does this.
type raftEpoch struct {
	started, changes float64
	hasLeader, leads bool
}

func epochOf(r *reading) raftEpoch {
	return raftEpoch{r.started, r.values[nameLeaderChanges], r.values[nameHasLeader] > 0, r.values[nameIsLeader] > 0}
}

// agreesWith is false while the log lags behind the metrics, or is ahead of them.
func (l *raftLog) agreesWith(e raftEpoch, member uint64) bool {
	return (l.leader != 0) == e.hasLeader && (l.leader == member) == e.leads
}

const (
	logTail    = 2000 // lines that are tried before the whole log
	logTimeout = 15 * time.Second
	logAgain   = time.Minute
	logRetries = 3 // polls in which the log is read again if it does not explain a change
)

// logReader reads a pod's log when its metrics show a change, because the kubelet scans the whole file for each request.
type logReader struct {
	raftLog
	epoch   raftEpoch
	readAt  time.Time
	retries int
	why     string // why the term is unknown
}

// update returns the member's term and leader, which are 0 if unknown. r must have been read before the call.
func (l *logReader) update(ctx context.Context, f *cluster.EtcdForward, pod cluster.EtcdPod, r *reading) (term, leader uint64) {
	epoch := epochOf(r)
	if epoch != l.epoch {
		l.raftLog = raftLog{} // the line for this change may have been rotated away
		l.epoch, l.retries = epoch, logRetries
	}

	if l.retries > 0 || !epoch.hasLeader || time.Since(l.readAt) > logAgain {
		l.why, l.readAt = "", time.Now()
		l.retries = max(0, l.retries-1)

		if err := l.fetch(ctx, f, pod, r.member); err != nil {
			l.term, l.leader, l.last = 0, 0, time.Time{} // a part of the log would show an old term
			l.why = "cannot read the pod's log: " + cluster.Explain(err)
		} else if l.term != 0 && l.agreesWith(epoch, r.member) {
			l.retries = 0
		}
	}

	if l.term == 0 || !l.agreesWith(epoch, r.member) {
		return 0, 0
	}
	return l.term, l.leader
}

func (l *logReader) fetch(ctx context.Context, f *cluster.EtcdForward, pod cluster.EtcdPod, member uint64) error {
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()

	read := func(lines int) error {
		log, err := f.Log(ctx, pod, l.last, lines)
		if err != nil {
			return err
		}
		defer log.Close()
		return l.read(log, member)
	}

	first := l.last.IsZero()
	if err := read(logTail); err != nil || !first || l.term != 0 {
		return err
	}

	l.last = time.Time{}
	return read(0)
}
