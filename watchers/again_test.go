package watchers

import (
	"context"
	"errors"
	"testing"
	"time"

	"fathom/internal/run"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// breaking is an origin whose connections break at once.
type breaking struct {
	Origin
	sinks chan *Sink
}

func (b breaking) Follow(_ context.Context, _ Key, to *Sink) error {
	b.sinks <- to
	return errors.New("the connection is lost")
}

// After a lost connection, a watch continues where it ended. If the cluster is another one by then, everything is read anew,
// also by a list that is waiting for its next attempt.
func TestReadAgainFromAnotherCluster(t *testing.T) {
	g := run.NewGroup(t.Context(), func(p run.Panic) { t.Errorf("%s: %v", p.Name, p.Value) })
	defer g.Stop()
	o := breaking{sinks: make(chan *Sink)}
	h := NewHubOf(g, o, Options{BackoffMin: time.Hour, BackoffMax: time.Hour})
	defer h.Open(Key{GVR: kinds.Pods()}, feed.Query{}).Close()
	first := <-o.sinks
	h.Kick()
	if <-o.sinks != first {
		t.Error("it does not continue after a lost connection")
	}
	h.ReadAgain()
	if <-o.sinks == first {
		t.Error("it continues with what it knows of the old cluster")
	}
}
