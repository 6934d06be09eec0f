package actions

import (
	"context"
	"errors"
	"testing"

	"fathom/cluster"
)

func TestCheckBeforeSending(t *testing.T) {
	set := Target{Resource: "statefulsets", Name: "db", UID: "u"}
	first, second := ClaimTarget("shop", "data-db-1"), ClaimTarget("shop", "data-db-2")
	loses := Loss{Lines: []string{"PVCs will be deleted"}, AtRisk: []Target{set}}
	named := announcement{losses: true, objects: []Target{set}, claims: []Target{first}}

	for name, c := range map[string]struct {
		said   announcement
		now    Loss
		claims []Target
		stops  bool
	}{
		"still harmless":  {},
		"as announced":    {said: named, now: loses, claims: []Target{first}},
		"one more PVC":    {said: named, now: loses, claims: []Target{first, second}, stops: true},
		"another object":  {said: announcement{losses: true}, now: loses, stops: true},
		"the check fails": {now: Loss{Unread: errors.New("forbidden"), AtRisk: []Target{set}}, stops: true},
	} {
		check := func(context.Context, *cluster.Cluster, LossQuery) []Loss {
			c.now.Claims = c.claims
			return []Loss{c.now}
		}

		confirmation := &Confirmation{action: Action{Loses: check}, announced: map[string]announcement{set.UID: c.said}}
		if err := new(Runner).unannounced(t.Context(), confirmation, set); (err != nil) != c.stops {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
