package etcd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
	"fathom/cluster"
	"fathom/keymap"
)

// detailNextName is the key in Target.Detail for a suggested name for a new member, which matches those of the others.
const detailNextName = "nextName"

// addLearner adds a member without a vote. It first receives the data, and is promoted when it has caught up, so that
// it does not count for the quorum before it can contribute.
func addLearner() actions.Action {
	return actions.Action{
		ID: "etcd.add-learner", Title: "Add member as learner", Verb: "memberadd", Etcd: true, Resources: []string{"etcd"},
		Key:  keymap.Key{Keys: "a", Help: "add a member as learner"},
		Risk: actions.Reversible, Exclusive: true,
		Input: &actions.Input{
			Prompt:  "Name and peer URL of the new member (NAME=URL, more URLs with commas)",
			Example: "etcd-9=https://10.0.0.9:2380",
			Initial: func(t actions.Target) string { return t.Detail[detailNextName] + "=https://" },
			Check: func(_ actions.Target, s string) error {
				_, _, err := parseNewMember(s)
				return err
			},
		},
		Preview: previewAddLearner, Do: doAddLearner, Verify: verifyAddLearner,
	}
}

// maxLearners is the default of etcd's --max-learners (--experimental-max-learners before 3.6).
const maxLearners = 1

func planAddLearner(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (q *quorum, name string, urls []string, err error) {
	if name, urls, err = parseNewMember(input); err != nil {
		return nil, "", nil, actions.Unsent(err)
	}
	if q, err = lookAt(ctx, c, t); err != nil {
		return nil, "", nil, err
	}
	var learners []*member
	for _, m := range q.members {
		if m.learner {
			learners = append(learners, m)
		}
	}
	switch used := q.usedBy(urls, 0); {
	case len(learners) >= maxLearners:
		err = actions.Refuse("%s is a learner already: etcd takes one at a time; promote it when it has caught up, or remove it, first", names(learners))
	case q.absent() != "":
		err = actions.Refuse("%s: do not add members to an unhealthy cluster; bring it back or remove it first", q.absent())
	case q.leader() == nil:
		err = errNoLeader
	case used != nil:
		err = actions.Refuse("%s has this peer URL already: the new member needs one of its own", used)
	case slices.ContainsFunc(q.members, func(m *member) bool { return m.name == name }):
		err = actions.Refuse("a member named %s exists already: choose another name", name)
	}
	return q, name, urls, err
}

func previewAddLearner(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) ([]string, error) {
	q, name, urls, err := planAddLearner(ctx, c, t, input)
	if err != nil {
		return nil, err
	}
	lines := []string{
		fmt.Sprintf("%s will be added as a learner at %s: it receives all data, but has no vote and does not count for the quorum.", name, strings.Join(urls, ", ")),
		"Its command line is shown afterwards, to be started on its host with an empty data folder. When it has caught up, promote it (p).",
		"The leader sends it a snapshot first, which loads the leader's disk and network if the database is large.",
	}
	if s := q.scheme(); s != "" && !strings.HasPrefix(urls[0], s+"://") {
		lines = append(lines, fmt.Sprintf("The other members' peer URLs begin with %s://, this one does not. Is that right?", s))
	}
	return lines, nil
}

func doAddLearner(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
	q, name, urls, err := planAddLearner(ctx, c, r.Target, r.Input)
	if err != nil {
		return "", err
	}
	at := q.sender(0)
	resp, err := at.conn.Cluster().MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: urls, IsLearner: true})
	if err != nil {
		return "", fmt.Errorf("add %s through %s: %w", name, at, reconfiguration(err))
	}
	return q.added(name, resp.Member.GetID(), urls), nil
}

// added tells the user how to continue.
func (q *quorum) added(name string, id uint64, urls []string) string {
	return fmt.Sprintf("%s was added as learner %x; it has not been started yet\n", name, id) +
		"# To start it on its host, with an empty data folder. Folders and TLS files are\n# named as kubeadm does: take those that the other members have.\n" +
		q.commandLine(name, id, urls)
}

// reconfiguration explains errors of membership changes that are hard to understand.
func reconfiguration(err error) error {
	err = rpctypes.Error(err)
	switch err {
	case rpctypes.ErrUnhealthy:
		return fmt.Errorf("%w (etcd wants all members connected for 5 seconds before it changes the membership: wait a moment, look at :members, and try again)", err)
	case rpctypes.ErrMemberNotEnoughStarted:
		return fmt.Errorf("%w (etcd counts members that were added and never started: start or remove them first)", err)
	case rpctypes.ErrTooManyLearners:
		return fmt.Errorf("%w (its --max-learners)", err)
	}
	return err
}

func verifyAddLearner(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	name, urls, _ := parseNewMember(r.Input) // it was checked before
	return settleOn(ctx, c, r.Target, func(_ context.Context, q *quorum) (actions.Status, string, error) {
		if m := q.usedBy(urls, 0); m != nil {
			return actions.Done, q.added(name, m.id, urls), nil
		}
		return actions.Unknown, "no member has the peer URL " + strings.Join(urls, ", "), nil
	})
}
