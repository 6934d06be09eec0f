package keys

import (
	"context"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/internal/run"
)

// readAhead reads the earlier states of a key in parallel. Only a state tells the revision of the one before it. So it
// estimates from the latest writes which revisions a page will span, divides these into lanes, and follows each lane by itself.
// A wrong estimate costs time or reads, but never a revision: [readAhead.read] asks for what is missing.
type readAhead struct {
	states []keyState // newest first

	// These describe the writes that were passed since the last fill.
	writes         int64
	newest, oldest int64 // revisions
	created        int64 // of the oldest
}

// keyState is the answer to a read at any revision from since to until.
type keyState struct {
	since, until int64
	response     *pb.RangeResponse
	source       Source
}

// leastWrites is how many writes an estimate needs, and how many a lane has to be worth.
const leastWrites = 4

func (a *readAhead) has(revision int64) bool {
	return len(a.states) > 0 && a.states[0].since <= revision && revision <= a.states[0].until
}

// read returns a key at a revision. Revisions must not increase from call to call, except that the first may be 0.
func (a *readAhead) read(ctx context.Context, k *Reader, key string, revision int64) (r *pb.RangeResponse, src Source, err error) {
	if a.has(revision) {
		r, src = a.states[0].response, a.states[0].source
	} else {
		r, src, err = k.rangeOn(ctx, &pb.RangeRequest{Key: []byte(key), Revision: revision})
	}
	if err != nil || len(r.Kvs) == 0 {
		*a = readAhead{}
		return r, src, err
	}

	kv := r.Kvs[0]
	if a.writes == 0 {
		a.newest = kv.ModRevision
	}
	a.writes++
	a.oldest = kv.ModRevision
	a.created = kv.CreateRevision
	a.states = slices.DeleteFunc(a.states, func(s keyState) bool { return s.since >= kv.ModRevision })

	return r, src, nil
}

// fill reads about as many states as are wanted, from a revision backwards, unless it has that one.
func (a *readAhead) fill(ctx context.Context, k *Reader, key string, from int64, wanted int) {
	lanes := make([][]keyState, min(run.MostAtOnce, wanted/leastWrites))
	if !k.Paced() || a.has(from) || a.writes < leastWrites || len(lanes) < 2 {
		return
	}

	floor := max(a.created, 1)
	if len(a.states) > 0 { // this is the rest of an unfinished lane
		floor = max(floor, a.states[0].until+1)
	}

	perLane := wanted / len(lanes)
	span := max(1, (a.newest-a.oldest)*int64(perLane)/(a.writes-1))

	run.Each(ctx, len(lanes), lanes, func(i int, _ []keyState) {
		at := from - int64(i)*span
		last := max(at-span+1, floor)

		// A lane with far more writes or bytes than expected is left unfinished.
		for size := 0; at >= last && len(lanes[i]) < 3*perLane && size < maxHistoryBytes/len(lanes); {
			r, src, err := k.rangeOn(ctx, &pb.RangeRequest{Key: []byte(key), Revision: at})
			if err != nil || len(r.Kvs) == 0 { // read reports that when it gets there
				return
			}

			kv := r.Kvs[0]
			lanes[i] = append(lanes[i], keyState{since: kv.ModRevision, until: at, response: r, source: src})
			size += len(kv.Value)
			at = kv.ModRevision - 1
		}
	})

	*a = readAhead{states: append(slices.Concat(lanes...), a.states...)}
}
