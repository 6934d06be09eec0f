package ui

import (
	"testing"
	"time"

	"fathom/internal/coverage"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

func TestOnlyATenantsNormalStateIsNoWarning(t *testing.T) {
	someNamespaces := feed.State{Phase: feed.Live, Partial: true, Lacks: coverage.Forbidden, SomeNamespaces: true, ReadIn: coverage.ReadableOf([]string{"shop"})}
	someKinds := feed.State{Phase: feed.Live}.With(coverage.Gap{Resource: "roles", Level: coverage.Forbidden})
	stale := someNamespaces
	stale.Phase = feed.Stale

	for name, c := range map[string]struct {
		state     feed.State
		selection string
		want      bool
	}{
		"all that may be read":           {someNamespaces, "", true},
		"a named namespace is forbidden": {someNamespaces, "shop,vault", false},
		"kinds in a namespace":           {someKinds, "shop", true},
		"kinds in the whole cluster":     {someKinds, "", false},
		"a read has failed":              {someNamespaces.With(coverage.Gap{Resource: "events", Level: coverage.Failed}), "", false},
		"stale":                          {stale, "", false},
	} {
		if got := isTenantsGap(c.state, c.selection); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestATenantsGapLeavesRoomForTheWayBack(t *testing.T) {
	const why = "could not read all certificatesigningrequests, clusterroles, roles (forbidden)"

	s, w := previewScreen(t, 80, 24)
	w.list.state = feed.State{Phase: feed.Live, Partial: true, Lacks: coverage.Forbidden, Why: why}
	s.passes(time.Second)
	s.mustShow(t, "partly forbidden (?)", "esc pods shop")

	s.press("?")
	s.mustShow(t, "Partly forbidden: could not read all")
	s.press("esc")

	w.list.state.Lacks = coverage.Failed
	s.passes(time.Second)
	s.mustShow(t, "could not read all certificatesigningrequests")
}

func TestACutReasonStillSaysForbidden(t *testing.T) {
	var gaps []coverage.Gap
	for _, resource := range []string{"nodes", "persistentvolumes", "storageclasses.storage.k8s.io", "volumeattachments.storage.k8s.io"} {
		gaps = append(gaps, coverage.Gap{Resource: resource, Level: coverage.Forbidden, Why: "forbidden"})
	}

	s, w := previewScreen(t, 80, 24)
	w.list.ref.Namespace = pane.AllNamespaces
	w.list.state = feed.State{Phase: feed.Live}.With(gaps...)
	s.passes(time.Second)
	s.mustShow(t, "partly forbidden: could not read all nodes, persistentvolumes")

	w.list.state = feed.State{Phase: feed.Live}.With(append(gaps, coverage.Gap{Resource: "events", Level: coverage.Failed, Why: "503"})...)
	s.passes(time.Second)
	s.mustShow(t, "─ could not read all events (503)")
}
