package etcd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"fathom/actions"
	"fathom/cluster"
	"fathom/keymap"
)

// healthWait is how long a step of a rolling operation waits for all members to be healthy again after the previous
// step.
const healthWait = 30 * time.Second

// defragmentAll defragments every member, one at a time, as etcd-defrag does (github.com/ahrtr/etcd-defrag): first the
// followers, then the leader, after moving the leadership to another member. It stops at the first unhealthy member.
func defragmentAll(wait time.Duration) actions.Action {
	return actions.Action{
		ID: "etcd.defragment-all", Title: "Defragment all members", Verb: "rolling-defragment", Etcd: true, Resources: []string{"etcd"},
		Key:  keymap.Key{Keys: "F", Help: "defragment all members, one after the other"},
		Risk: actions.Reversible, Exclusive: true, Preview: previewDefragmentAll,
		Steps: func(ctx context.Context, c *cluster.Cluster, r actions.Request) ([]actions.Step, error) {
			q, err := planDefragmentAll(ctx, c, r.Target)
			if err != nil {
				return nil, err
			}
			return q.rolling(wait), nil
		},
	}
}

// planDefragmentAll reads the current state. Every member has to be present and healthy, because an absent one would be
// left out.
func planDefragmentAll(ctx context.Context, c *cluster.Cluster, t actions.Target) (*quorum, error) {
	q, err := lookAt(ctx, c, t)
	if err != nil {
		return nil, err
	}
	if absent := q.absent(); absent != "" {
		return nil, &actions.Refusal{Reason: absent + ": each member is unavailable in turn, so all must be healthy; bring it back or remove it first"}
	}
	return q, q.mayPause("one member after the other")
}

// order returns the members in the order of a rolling operation: the followers by name, then the leader.
func (q *quorum) order() []*member {
	lead, ms := q.leader(), q.voting(false)
	slices.SortFunc(ms, func(a, b *member) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.id, b.id)) })
	if i := slices.Index(ms, lead); i >= 0 {
		ms = append(slices.Delete(ms, i, i+1), lead)
	}
	return ms
}

// rolling returns the steps for defragmenting all members.
func (q *quorum) rolling(wait time.Duration) []actions.Step {
	var steps []actions.Step
	for _, m := range q.order() {
		if m == q.leader() && len(q.voting(false)) > 1 {
			steps = append(steps, moveAway(m, wait))
		}
		steps = append(steps, actions.Step{
			Title: "Defragment " + m.String(), Verb: "defragment", Target: m.target(), Timeout: wait + defragTimeout, Expect: defragTakes(m.status.DbSizeInUse),
			Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
				return defragmentInTurn(ctx, c, r, wait)
			},
			Verify: verifyDefragment,
		})
	}
	return steps
}

// defragmentInTurn waits until all members are healthy, defragments one, and waits until it serves requests again.
func defragmentInTurn(ctx context.Context, c *cluster.Cluster, r actions.Request, wait time.Duration) (string, error) {
	m, err := await(ctx, wait, func(ctx context.Context) (*member, error) {
		q, m, err := planDefragment(ctx, c, r.Target)
		switch {
		case err != nil:
			return nil, err
		case q.absent() != "":
			return nil, &actions.Refusal{Reason: q.absent() + " any more: the others are left alone"}
		case q.leader() == m && len(q.voting(false)) > 1:
			return nil, &actions.ConflictError{Reason: fmt.Sprintf("%s became the leader while the others were defragmented: somebody else works on this cluster, or there was an election; check the members and start again", m)}
		}
		return m, nil
	})
	if err != nil {
		return "", err
	}
	return m.defragment(ctx)
}

// moveAway moves the leadership from a member to the voter that lags least.
func moveAway(from *member, wait time.Duration) actions.Step {
	return actions.Step{
		Title: "Move the leadership away from " + from.String(), Verb: "moveleader", Target: from.target(), Timeout: wait + actions.WriteTimeout,
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			p, err := await(ctx, wait, func(ctx context.Context) (transfer, error) { return planMoveAway(ctx, c, r.Target) })
			if err != nil {
				return "", err
			}
			if p.from == nil {
				return fmt.Sprintf("%s leads, so nothing had to be sent", p.to), nil
			}
			return p.send(ctx, c)
		},
		Verify: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
			return settleLeader(ctx, c, r.Target, false)
		},
	}
}

// planMoveAway returns a transfer without from if the member is no longer the leader.
func planMoveAway(ctx context.Context, c *cluster.Cluster, t actions.Target) (transfer, error) {
	q, err := lookAt(ctx, c, t)
	if err != nil {
		return transfer{}, err
	}
	lead := q.leader()
	switch {
	case lead == nil:
		return transfer{}, &actions.Refusal{Reason: "no reachable member is the leader now, so there is no leadership to move"}
	case lead.id != t.Member:
		return transfer{to: lead}, nil
	}
	to := q.nearest(lead.id)
	switch {
	case to == nil:
		return transfer{}, actions.Refuse("no other voter than %s answers and is in contact with it: the leadership cannot be moved", lead)
	case q.lag(to) > maxLag:
		return transfer{}, actions.Refuse("every other voter is far behind (%s by %s): let them catch up first", to, entries(q.lag(to)))
	}
	return transfer{from: lead, to: to, lag: q.lag(to)}, nil
}

func previewDefragmentAll(ctx context.Context, c *cluster.Cluster, t actions.Target, _ string) ([]string, error) {
	q, err := planDefragmentAll(ctx, c, t)
	if err != nil {
		return nil, err
	}
	var free, takes int64
	for _, m := range q.voting(false) {
		free += max(0, m.status.DbSize-m.status.DbSizeInUse)
		takes += int64(defragTakes(m.status.DbSizeInUse))
	}
	return append([]string{
		fmt.Sprintf("The databases of %d members will be rewritten, one after the other: %s. This frees about %s in all and takes %s.",
			len(q.voting(false)), q.inWords(), bytes(free), about(time.Duration(takes))),
		"While a member is rewritten, all reads and writes on it wait. Before each one, fathom checks all members again, and stops if one is not healthy or cannot be reached.",
	}, q.pauseLines()...), nil
}

// inWords describes the order of a rolling operation: "etcd-2, etcd-3, then etcd-1, which leads, after the leadership
// has been moved away".
func (q *quorum) inWords() string {
	ms := q.order()
	if last := len(ms) - 1; last > 0 && ms[last] == q.leader() {
		return fmt.Sprintf("%s, and last %s, the leader, once another member leads", names(ms[:last]), ms[last])
	}
	return names(ms)
}

// pauseLines explain the consequences if the cluster cannot do without a single member.
func (q *quorum) pauseLines() []string {
	switch len(q.voting(false)) {
	case 1:
		return []string{"It is the only member: the whole of Kubernetes waits for it."}
	case 2:
		return []string{"There are two members, so no write is accepted anywhere while one of them is away."}
	}
	return nil
}
