package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
	"fathom/internal/run"
	"fathom/keymap"
)

// maxLeaseKeys is how many of a lease's keys the preview names. It counts all of them.
const maxLeaseKeys = 8

// revokeLease is critical, because it deletes all keys that are attached to the lease.
func revokeLease() actions.Action {
	return actions.Action{
		ID: "leases.revoke", Title: "Revoke lease", Verb: "leaserevoke", Etcd: true, Resources: []string{"leases"}, Risk: actions.Critical,
		Key:     keymap.Key{Keys: "ctrl+d ctrl+k", Help: "revoke the lease and delete its keys", Hint: true},
		Preview: previewRevokeLease, Do: doRevokeLease, Verify: verifyRevokeLease, Loses: lossOfEach(lossOfLease),
	}
}

// leaseID parses the lease ID in a target's UID, which is hexadecimal.
func leaseID(t actions.Target) (int64, error) {
	bits, err := strconv.ParseUint(t.UID, 16, 64) // clients may choose the ID, which can be negative
	id := int64(bits)
	if err != nil || id == 0 {
		return 0, actions.Unsent(fmt.Errorf("invalid lease ID %q: must be hexadecimal, as in etcdctl lease list", t.UID))
	}
	return id, nil
}

// readLease returns the remaining time and the keys of a lease, or nil if the lease no longer exists.
func readLease(ctx context.Context, c *cluster.Cluster, id int64) (*pb.LeaseTimeToLiveResponse, *cluster.Member, error) {
	return firstOf(ctx, c, fmt.Sprintf("lease %x", id), fmt.Sprintf("no etcd member could read lease %x (%%v): revoking requires a leader", id),
		func(ctx context.Context, m *cluster.Member) (*pb.LeaseTimeToLiveResponse, error) {
			resp, err := m.Lease().LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
			if errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseNotFound) || err == nil && resp.TTL < 0 {
				return nil, nil
			}
			return resp, err
		})
}

func previewRevokeLease(ctx context.Context, c *cluster.Cluster, t actions.Target, _ string) (impact.Notes, error) {
	id, err := leaseID(t)
	if err != nil {
		return nil, err
	}
	l, _, err := readLease(ctx, c, id)
	switch {
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		return nil, &actions.Refusal{Reason: "denied by etcd: " + err.Error()}
	case err != nil:
		return nil, err
	case l == nil:
		return nil, actions.Refuse("lease %x has already expired or been revoked", id)
	}
	return impact.Notes{
		impact.Plan.Says(fmt.Sprintf("Lease %x (%d s remaining, granted TTL %d s) will be revoked.", id, l.TTL, l.GrantedTTL)),
		impact.Warning.Says("The lease holder will lose its lock, leadership or service registration."),
	}, nil
}

// lossOfEach returns the safety check for leases, whose losses are independent of each other.
func lossOfEach(lose func(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (actions.Loss, error)) actions.LossCheck {
	return func(ctx context.Context, c *cluster.Cluster, query actions.LossQuery) []actions.Loss {
		losses := make([]actions.Loss, len(query.Targets))

		run.Each(context.Background(), run.MostAtOnce, query.Targets, func(i int, t actions.Target) {
			loss, err := lose(ctx, c, t, query.Input)
			if err == nil {
				losses[i] = loss
				return
			}

			// After a conflict, nothing is sent for this target.
			if _, isConflict := errors.AsType[*actions.ConflictError](err); !isConflict {
				losses[i].Unread = err
			}
		})

		return losses
	}
}

// lossOfLease names the keys that are deleted with a lease.
func lossOfLease(ctx context.Context, c *cluster.Cluster, t actions.Target, _ string) (loss actions.Loss, err error) {
	id, err := leaseID(t)
	if err != nil {
		return loss, err
	}

	l, _, err := readLease(ctx, c, id)
	if err != nil || len(l.GetKeys()) == 0 {
		return loss, err
	}

	var names []string
	kubernetes := 0
	for _, key := range l.Keys {
		names = append(names, string(key))
		if ofKubernetes(c, string(key)) {
			kubernetes++
		}
	}
	slices.Sort(names)

	loss.Facts = attachedKeys(l)
	loss.Lines = []string{fmt.Sprintf("%s will be deleted immediately, which cannot be undone: %s.", figure.Plural(len(names), "key"), figure.Some(names, maxLeaseKeys))}
	if kubernetes > 0 {
		text := "This includes %s owned by Kubernetes. The API server is bypassed: no finalizers, no audit logging."
		loss.Notes = impact.Notes{impact.Warning.Says(fmt.Sprintf(text, figure.Plural(kubernetes, "key")))}
	}

	return loss, nil
}

func attachedKeys(l *pb.LeaseTimeToLiveResponse) (facts impact.Facts) {
	for _, key := range l.Keys {
		text := fmt.Sprintf("Key %s was attached to lease %x.", key, l.ID)
		facts = append(facts, impact.Fact{Of: impact.Object{Kind: "Key", Name: string(key)}, Part: "deleted", Text: text})
	}

	return facts
}

func doRevokeLease(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
	id, err := leaseID(r.Target)
	if err != nil {
		return "", err
	}
	l, conn, err := readLease(ctx, c, id)
	if err != nil {
		return "", err
	}
	if l == nil {
		return "", &actions.ConflictError{Reason: fmt.Sprintf("lease %x has already expired or been revoked: nothing was sent", id)}
	}
	if err := r.Check(attachedKeys(l)); err != nil {
		return "", err
	}
	_, err = conn.Lease().LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: id})
	switch {
	case errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseNotFound):
		return "", &actions.ConflictError{Reason: fmt.Sprintf("lease %x no longer exists: nothing was changed", id)}
	case err != nil:
		return "", fmt.Errorf("error revoking lease %x via %s: %w", id, conn.Endpoint, rpctypes.Error(err))
	}
	return fmt.Sprintf("lease %x was revoked (%s deleted)", id, figure.Plural(len(l.Keys), "key")), nil
}

func verifyRevokeLease(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	id, err := leaseID(r.Target)
	if err != nil {
		return actions.Unknown, "", err
	}
	return actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
		l, _, err := readLease(ctx, c, id)
		switch {
		case err != nil:
			return actions.Unknown, "", err
		case l == nil:
			return actions.Done, fmt.Sprintf("lease %x no longer exists", id), nil
		}
		return actions.Unknown, fmt.Sprintf("lease %x still exists, with %d s left", id, l.TTL), nil
	})
}
