package watchers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/feed"
)

// kindsOnly is an origin that only tells which kinds there are.
type kindsOnly struct {
	Origin
	kinds []cluster.Resource
	down  *atomic.Bool // nil: it always answers
}

func (o kindsOnly) Resources(context.Context) (*cluster.Resources, error) {
	if o.down != nil && o.down.Load() {
		return nil, errors.New("no answer")
	}
	return &cluster.Resources{List: o.kinds, Partial: []cluster.GroupFailure{{GroupVersion: "custom.example.com/v1"}}}, nil
}

// A list is not complete before the API server has said which kinds there are. Groups that it does not know are named.
func TestTurnsWithoutKinds(t *testing.T) {
	g := run.NewGroup(t.Context(), nil)
	defer g.Stop()
	down := &atomic.Bool{}
	down.Store(true)
	turns := &Turns{Hub: &Hub{origin: kindsOnly{kinds: []cluster.Resource{{Name: "widgets", Kind: "Widget"}}, down: down}}, Forget: func(string) {}}
	turns.Look = func(context.Context, cluster.Resource) (bool, error) { return false, nil }
	if _, err := turns.kinds(t.Context()); err == nil {
		t.Error("kinds without an answer")
	}
	if st := turns.Progress(feed.State{Phase: feed.Live}); st.Doing == "" {
		t.Errorf("complete without kinds: %+v", st)
	}
	down.Store(false)
	g.Go("turns", func(ctx context.Context) { turns.Run(ctx, func() {}) })
	within(t, func() string {
		return fmt.Sprintf("complete, but for a group; %+v", turns.Progress(feed.State{Phase: feed.Live}))
	}, func() bool {
		return turns.Progress(feed.State{Phase: feed.Live}).Why == "could not read all custom.example.com/v1"
	})
}

// A kind that changes while it is read is read again, and one that cannot be read is named.
func TestTurns(t *testing.T) {
	g := run.NewGroup(t.Context(), nil)
	defer g.Stop()
	h := &Hub{origin: kindsOnly{kinds: []cluster.Resource{{Name: "widgets", Kind: "Widget"}, {Name: "secrets", Kind: "Secret"}}}}
	var mu sync.Mutex
	var read []string
	turns := &Turns{Hub: h, Forget: func(string) {}}
	turns.Look = func(_ context.Context, r cluster.Resource) (bool, error) {
		mu.Lock()
		defer mu.Unlock()
		if read = append(read, r.Name); len(read) == 1 {
			turns.Soon(schema.GroupResource{Resource: r.Name})
		}
		if r.Name == "secrets" {
			return false, apierrors.NewForbidden(schema.GroupResource{Resource: r.Name}, "", errors.New("no"))
		}
		return false, nil
	}
	g.Go("turns", func(ctx context.Context) { turns.Run(ctx, func() {}) })
	within(t, func() string { return "widgets are read again" }, func() bool {
		mu.Lock()
		defer mu.Unlock()
		return slices.Equal(read, []string{"widgets", "secrets", "widgets"})
	})
	if st := turns.Progress(feed.State{Phase: feed.Live}); !st.Partial || st.Why != "could not read all custom.example.com/v1, secrets" {
		t.Errorf("%+v", st)
	}
}
