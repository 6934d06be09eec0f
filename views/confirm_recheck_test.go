package views

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"fathom/actions"
	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/internal/impact"
	"fathom/internal/testutil/testviews"
	"fathom/ui/pane"
)

func TestLateAnswerCountsReadyPodsAgain(t *testing.T) {
	web := impact.Object{Kind: "Deployment", Namespace: "shop", Name: "web"}
	calm := []impact.Workload{{Object: web, Fate: impact.Replaced, Now: 3, Lowest: 2}}
	down := []impact.Workload{{Object: web, Fate: impact.Replaced, Now: 1, Lowest: 0}}

	env := envOf(t, testviews.OpenObjects(t, false, nil, func(*cluster.Options) {}))
	env.Runner = actions.NewRunner(env.Cluster, journal.New(filepath.Join(t.TempDir(), "journal.jsonl")), "test", nil)

	change := pane.ActMsg{Targets: []actions.Target{{Kind: "Pod", Namespace: "shop", Name: "web-0"}}}
	change.Action.Loses = func(context.Context, *cluster.Cluster, actions.LossQuery) []actions.Loss {
		return []actions.Loss{{OfAll: impact.Impact{Workloads: down}}}
	}

	earlier := env.Now().Add(-time.Minute)
	for name, c := range map[string]struct {
		shown shownWorkloads
		want  string
	}{
		"worse":       {shownWorkloads{calm, earlier}, "Expect downtime: Deployment shop/web will have no ready pod."},
		"as shown":    {shownWorkloads{down, earlier}, ""},
		"still fresh": {shownWorkloads{calm, env.Now().Add(time.Hour)}, ""},
	} {
		if got := (&Catalog{env: env}).whatWorsened(change, "", &c.shown); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
