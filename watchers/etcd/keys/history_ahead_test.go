package keys

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"fathom/internal/run"
	"fathom/test/kit/testetcd"
)

const roundTrip = 100 * time.Millisecond // of a bubble's clock

type distantMember struct{ *testetcd.Server }

func (m distantMember) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	run.Sleep(ctx, roundTrip, nil)
	return m.Server.Range(ctx, r)
}

func TestHistoryIsReadInParallel(t *testing.T) {
	const writes, pages = 350, 3 // the end would need a watch, which a bubble does not have

	for name, c := range map[string]struct {
		othersBefore          func(write int, random *rand.Rand) int
		mostInChain, mostSent int
	}{
		"alone":     {func(int, *rand.Rand) int { return 0 }, 45, 330},
		"at random": {func(_ int, random *rand.Rand) int { return random.IntN(8) }, 80, 400},
		"in bursts": {func(write int, _ *rand.Rand) int { return 200 * (write % 50 / 49) }, 130, 400},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, random := testetcd.Start(t), rand.New(rand.NewPCG(1, 2))

			var want []int64
			for write := range writes {
				for range c.othersBefore(write, random) {
					s.Set("/other", "x")
				}
				want = append(want, s.Set("/k", "v"))
			}
			slices.Reverse(want)

			reader := serve(t, nil, func(g *grpc.Server) { pb.RegisterKVServer(g, distantMember{s}) })

			began := time.Now()
			history := reader.History("/k")

			var revisions []Revision
			for range pages {
				page, err := history.Next(t.Context(), 100)
				if err != nil {
					t.Fatal(err)
				}
				revisions = append(revisions, page.Revisions...)
			}
			chain := int(time.Since(began) / roundTrip)

			if !slices.EqualFunc(revisions, want[:100*pages], func(r Revision, revision int64) bool { return r.Revision == revision }) {
				t.Errorf("%s: got %s", name, said(revisions))
			}
			sent, _ := s.Ranges()
			t.Logf("%s: %d reads, in a chain of %d", name, len(sent), chain)
			if chain > c.mostInChain || len(sent) > c.mostSent {
				t.Errorf("%s: want at most %d reads, in a chain of %d", name, c.mostSent, c.mostInChain)
			}
		})
	}
}

func TestHistoryReadInParallelEndsAtTheCompaction(t *testing.T) {
	s := testetcd.Start(t)
	for write := range 150 {
		if s.Set("/k", "v"); write == 100 {
			s.Delete("/k")
		}
	}
	s.CompactTo(50)

	revisions, end := walk(t, NewReader(openEtcd(t, s)).History("/k"), 100)
	for i, r := range revisions {
		if r.Revision != s.Revision()-int64(i) || r.Deleted != (r.Revision == 103) {
			t.Fatalf("got %s", said(revisions))
		}
	}
	if len(revisions) != 103 || end.Compacted != 50 {
		t.Errorf("got %d revisions, and the end %+v", len(revisions), end)
	}
}
