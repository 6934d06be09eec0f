package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/run"
)

// settleOn is like settle, but judges the state of the members.
func settleOn(ctx context.Context, c *cluster.Cluster, t actions.Target, judge func(context.Context, *quorum) (actions.Status, string, error)) (actions.Status, string, error) {
	return actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
		q, err := lookAt(ctx, c, t)
		if err != nil {
			return actions.Unknown, "", err
		}
		return judge(ctx, q)
	})
}

// settleMember is like settleOn for one member. If the member has disappeared, that does not show what happened.
func settleMember(ctx context.Context, c *cluster.Cluster, t actions.Target, judge func(*quorum, *member) (actions.Status, string)) (actions.Status, string, error) {
	return settleOn(ctx, c, t, func(_ context.Context, q *quorum) (actions.Status, string, error) {
		m, err := q.find(t)
		if err != nil {
			return actions.Unknown, t.String() + " is no longer a member", nil
		}
		status, text := judge(q, m)
		return status, text, nil
	})
}

// voting returns the members with a vote or, with onlyWell, those of them that respond and are in contact with the
// leader.
func (q *quorum) voting(onlyWell bool) []*member {
	return slices.DeleteFunc(slices.Clone(q.members), func(m *member) bool { return m.learner || onlyWell && (m.status == nil || q.apart(m)) })
}

// apart reports whether a member responds to us but does not follow the leader. It is then cut off from its peers and
// does not help the quorum. As long as nothing is written, it does not even lag. It returns false if there is no
// leader.
func (q *quorum) apart(m *member) bool {
	lead := q.leader()
	return lead != nil && m.status != nil && m.status.Leader != lead.id
}

// absent says which members, including learners, are not available to the others. It returns "" if all are.
func (q *quorum) absent() string {
	var parts []string
	if away := q.unreachable(); len(away) > 0 {
		parts = append(parts, names(away)+" cannot be reached")
	}
	if apart := slices.DeleteFunc(slices.Clone(q.members), func(m *member) bool { return !q.apart(m) }); len(apart) > 0 {
		has := " has"
		if len(apart) > 1 {
			has = " have"
		}
		parts = append(parts, names(apart)+has+" no contact with the leader")
	}
	return strings.Join(parts, ", and ")
}

// without returns the members except the one with this ID.
func without(ms []*member, id uint64) []*member {
	return slices.DeleteFunc(slices.Clone(ms), func(m *member) bool { return m.id == id })
}

// sender returns the member to which to send a request that concerns the cluster: the leader or, if that is the
// excluded member, the voter in contact with it that lags least. It returns nil if there is none.
func (q *quorum) sender(not uint64) *member {
	if l := q.leader(); l != nil && l.id != not {
		return l
	}
	return q.nearest(not)
}

// nearest returns the healthy voter that lags least, other than the excluded one, or nil if there is none.
func (q *quorum) nearest(not uint64) *member {
	ms := without(q.voting(true), not)
	if len(ms) == 0 {
		return nil
	}
	return slices.MinFunc(ms, func(a, b *member) int { return cmp.Or(cmp.Compare(q.lag(a), q.lag(b)), cmp.Compare(a.name, b.name)) })
}

// revision returns the latest revision that any member reports.
func (q *quorum) revision() int64 {
	var r int64
	for _, m := range q.members {
		if m.status != nil {
			r = max(r, m.status.Header.GetRevision())
		}
	}
	return r
}

// alarms returns the alarms in the status of any member.
func (q *quorum) alarms() []cluster.Alarm {
	var out []cluster.Alarm
	for _, m := range q.members {
		if m.status == nil {
			continue
		}
		for _, e := range m.status.Errors {
			if a, _ := cluster.ParseAlarm(e); a.Kind != pb.AlarmType_NONE && !slices.Contains(out, a) {
				out = append(out, a)
			}
		}
	}
	slices.SortFunc(out, func(a, b cluster.Alarm) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Member, b.Member))
	})
	return out
}

// raised returns the alarms of one kind.
func (q *quorum) raised(kind pb.AlarmType) []cluster.Alarm {
	return slices.DeleteFunc(q.alarms(), func(a cluster.Alarm) bool { return a.Kind != kind })
}

// whose names the member that an alarm concerns.
func (q *quorum) whose(a cluster.Alarm) string {
	if a.Member == 0 {
		return "an unspecified member"
	}
	for _, m := range q.members {
		if m.id == a.Member {
			return m.String()
		}
	}
	return fmt.Sprintf("removed member %x", a.Member)
}

// corrupt reports whether there is a CORRUPT alarm for this member. Every member's status contains the alarms of all
// members, so it does not matter who reports it.
func (q *quorum) corrupt(m *member) bool {
	return q.has(cluster.Alarm{Member: m.id, Kind: pb.AlarmType_CORRUPT})
}

// mismatched reports whether a member's hash has differed in a comparison, and has not matched since. The only voter has
// nobody to match, and its data is the cluster's.
func (q *quorum) mismatched(m *member) bool {
	return len(q.voting(false)) > 1 && q.etcd.IsMismatched(m.id)
}

func describeMismatch(m *member) string {
	return fmt.Sprintf("%s had different data than other members in the last hash comparison", m)
}

// refuseMismatched returns the refusal for a mismatched member. consequence says what is therefore not done.
func refuseMismatched(m *member, consequence string) error {
	return actions.Refuse("%s, so %s. Replace the member that differs, or compare again (:consistency)", describeMismatch(m), consequence)
}

// healthy returns the voters that a quorum can rely on: they follow the leader closely, and their data is not in doubt.
func (q *quorum) healthy() []*member {
	return slices.DeleteFunc(q.voting(true), func(m *member) bool { return q.lag(m) > maxLag || q.corrupt(m) || q.mismatched(m) })
}

// target returns the member as the target of a step.
func (m *member) target() actions.Target {
	t := actions.Target{Kind: "Member", Resource: "members", Name: m.name, Member: m.id, UID: fmt.Sprintf("%x", m.id)}
	if m.conn != nil {
		t.Endpoint = m.conn.Endpoint
	}
	if m.status != nil {
		t.Detail = map[string]string{detailDBSize: fmt.Sprint(m.status.DbSize)}
	}
	return t
}

// tryEvery is the pause between two attempts of await.
const tryEvery = 500 * time.Millisecond

// await repeats a plan until it is no longer refused, for a limited time. Use it to wait for a member that was
// unavailable for a moment and is catching up.
func await[T any](ctx context.Context, atMost time.Duration, plan func(context.Context) (T, error)) (T, error) {
	began := time.Now()
	for {
		v, err := plan(ctx)
		var conflict *actions.ConflictError
		if err == nil || errors.As(err, &conflict) || time.Since(began) >= atMost {
			return v, err
		}
		if !run.Sleep(ctx, tryEvery, nil) {
			return v, actions.Unsent(err)
		}
	}
}
