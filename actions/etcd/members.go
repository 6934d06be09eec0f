package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
	"fathom/cluster"
)

// maxLag is how many Raft entries a member may be behind the leader and still become leader or be defragmented. A
// healthy member is a few entries behind, idle or busy. Thousands mean that it is still catching up, perhaps by
// applying a snapshot.
const maxLag = 1000

// member is the current state of one etcd member.
type member struct {
	id      uint64
	name    string
	learner bool
	peers   []string           // its peer URLs
	clients []string           // its client URLs; empty until it has started
	conn    *cluster.Member    // nil if none of our connections reaches it
	status  *pb.StatusResponse // nil if it did not answer
	err     error              // why it did not answer
	quota   int64              // in bytes; 0 if unknown, and before [quorum.readQuotas]
}

func (m *member) String() string { return actions.MemberName(m.name, m.id) }

// quorum is the current state of an etcd cluster: its members, read linearizably, and the status of each.
type quorum struct {
	etcd    *cluster.Etcd
	members []*member
}

// lookAt asks all members in parallel, each with its own deadline. It fails if no member can return the member list
// linearizably, or if an action on the whole cluster (t) was confirmed for a different one.
func lookAt(ctx context.Context, c *cluster.Cluster, t actions.Target) (*quorum, error) {
	conns, err := etcdOf(c)
	if err != nil {
		return nil, err
	}
	answers := askAll(ctx, conns)
	list, clusterID, err := listMembers(ctx, answers)
	if ctx.Err() == context.Canceled { // we cancelled, so a missing answer says nothing about the members
		return nil, actions.Unsent(fmt.Errorf("cannot query etcd members: %w", ctx.Err()))
	}
	if err != nil {
		if why := withoutQuorum(answers, err); why != "" {
			return nil, &actions.Refusal{Reason: why}
		}
		return nil, actions.Unsent(err)
	}
	if answers, err = learn(ctx, c, answers, list); err != nil {
		return nil, err
	}
	if id := fmt.Sprintf("%x", clusterID); t.Member == 0 && id != t.UID {
		return nil, &actions.ConflictError{Reason: fmt.Sprintf("the endpoints now belong to etcd cluster %s, but you confirmed this change for %s: nothing was sent", id, t)}
	}
	q := &quorum{etcd: c.Etcd()}
	for _, l := range list {
		m := &member{id: l.ID, name: l.Name, learner: l.IsLearner, peers: l.PeerURLs, clients: l.ClientURLs, err: errors.New("no configured endpoint belongs to this member")}
		for _, a := range answers {
			if a.Said != nil && a.Said.Header.GetMemberId() == m.id {
				m.conn, m.status, m.err = a.From, a.Said, nil
				break
			}
			if a.Said == nil && slices.Contains(l.ClientURLs, a.From.Endpoint) {
				m.conn, m.err = a.From, a.Err
			}
		}
		q.members = append(q.members, m)
	}
	return q, nil
}

// lookAtMember is like lookAt, for an action on one member.
func lookAtMember(ctx context.Context, c *cluster.Cluster, t actions.Target) (*quorum, *member, error) {
	q, err := lookAt(ctx, c, t)
	if err != nil {
		return nil, nil, err
	}
	m, err := q.find(t)
	return q, m, err
}

// learn connects to the members in the list that none of the given endpoints reaches, and adds their answers.
func learn(ctx context.Context, c *cluster.Cluster, answers []answer, list []*pb.Member) ([]answer, error) {
	for _, m := range list {
		if _, err := c.Etcd().AddEndpoints(m.ClientURLs...); err != nil {
			return nil, actions.Unsent(err)
		}
	}
	return append(answers, askAll(ctx, c.Etcd().Members()[len(answers):])...), nil
}

// answer is the status of a member.
type answer = cluster.Answer[*pb.StatusResponse]

func askAll(ctx context.Context, conns []*cluster.Member) []answer {
	answers := make([]answer, len(conns))
	for a := range cluster.Statuses(ctx, conns) {
		answers[slices.Index(conns, a.From)] = a
	}
	return answers
}

// withoutQuorum explains that nothing can be done because members respond but there is no quorum. It returns "" if the
// problem is a different one: nobody responds, or access is denied.
func withoutQuorum(answers []answer, err error) string {
	up := 0
	for _, a := range answers {
		if a.Said != nil {
			up++
		}
	}
	if up == 0 || cluster.IsDenied(err) || strings.Contains(err.Error(), "permission denied") {
		return ""
	}
	return fmt.Sprintf("etcd has no quorum: %d of %d endpoints are reachable, but none can serve a linearizable member list. "+
		"Nothing can be changed until quorum is restored", up, len(answers))
}

// listMembers returns the members and the ID of the cluster.
func listMembers(ctx context.Context, answers []answer) ([]*pb.Member, uint64, error) {
	var errs []error
	for _, a := range answers {
		if a.Said == nil {
			errs = append(errs, fmt.Errorf("%s: %w", a.From.Endpoint, a.Err))
			continue
		}
		if a.Said.IsLearner {
			continue // learners do not serve linearizable reads
		}
		ctx, cancel := context.WithTimeout(ctx, actions.ReadTimeout)
		resp, err := a.From.Client().MemberList(ctx)
		cancel()
		if err == nil {
			return resp.Members, resp.Header.GetClusterId(), nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", a.From.Endpoint, err))
	}
	return nil, 0, fmt.Errorf("cannot list etcd members: linearizable read failed on all members: %w", errors.Join(errs...))
}

// find returns the member that a target identifies.
func (q *quorum) find(t actions.Target) (*member, error) {
	for _, m := range q.members {
		if m.id == t.Member {
			return m, nil
		}
	}
	return nil, &actions.ConflictError{Reason: fmt.Sprintf("%s is no longer a member of this etcd cluster: nothing was sent", t)}
}

// leader returns the member that reports itself as leader, in the highest term that any member reports, or nil if there
// is none.
func (q *quorum) leader() *member {
	var term uint64
	for _, m := range q.members {
		if m.status != nil {
			term = max(term, m.status.RaftTerm)
		}
	}
	for _, m := range q.members {
		if m.status != nil && m.status.Leader == m.id && m.status.RaftTerm == term {
			return m
		}
	}
	return nil
}

// lag returns how many entries the member still has to apply, out of those that any member knows to be committed.
func (q *quorum) lag(m *member) uint64 {
	var commit uint64
	for _, o := range q.members {
		if o.status != nil {
			commit = max(commit, o.status.RaftIndex)
		}
	}
	if m.status == nil || m.status.RaftAppliedIndex >= commit {
		return 0
	}
	return commit - m.status.RaftAppliedIndex
}

func (q *quorum) unreachable() []*member {
	return slices.DeleteFunc(slices.Clone(q.members), func(m *member) bool { return m.status != nil })
}

func entries(n uint64) string {
	if n == 1 {
		return "1 entry"
	}
	return fmt.Sprintf("%d entries", n)
}

func names(ms []*member) string {
	out := make([]string, len(ms))
	for i, m := range ms {
		out[i] = m.String()
	}
	return strings.Join(out, ", ")
}

// errNoLeader refuses requests that need a Raft proposal.
var errNoLeader = actions.Refuse("etcd has no leader and cannot accept changes: wait for the election to complete")

// etcdOf returns the members behind all known endpoints.
func etcdOf(c *cluster.Cluster) ([]*cluster.Member, error) {
	if c.Etcd() == nil {
		return nil, actions.Unsent(errors.New("no etcd connection: set --etcd-endpoints, --etcd-cacert, --etcd-cert and --etcd-key"))
	}
	return c.Etcd().Members(), nil
}

// firstOf asks all members in parallel and returns the first successful answer. It also returns the member that gave
// it, which is a good one to send a write to, because it has just shown that it reaches the others. If none succeeds,
// none turns the errors into the text of a [actions.Refusal].
func firstOf[T any](ctx context.Context, c *cluster.Cluster, what, none string, ask func(context.Context, *cluster.Member) (T, error)) (T, *cluster.Member, error) {
	type reply struct {
		got    T
		denied error
	}
	var nothing T
	members, err := etcdOf(c)
	if err != nil {
		return nothing, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, actions.ReadTimeout)
	defer cancel()
	r, from, err := cluster.First(ctx, members, func(ctx context.Context, m *cluster.Member) (reply, error) {
		got, err := ask(ctx, m)
		if err = rpctypes.Error(err); errors.Is(err, cluster.ErrReadOnly) || errors.Is(err, rpctypes.ErrPermissionDenied) {
			return reply{denied: err}, nil
		}
		return reply{got: got}, err
	})
	switch {
	case err == nil && r.denied == nil:
		return r.got, from, nil
	case err == nil:
		return nothing, nil, actions.Unsent(fmt.Errorf("read %s: %w", what, r.denied))
	case ctx.Err() == context.Canceled: // we cancelled, so a missing answer says nothing about the members
		return nothing, nil, actions.Unsent(fmt.Errorf("read %s: %w", what, ctx.Err()))
	}
	return nothing, nil, actions.Refuse(none, err)
}
