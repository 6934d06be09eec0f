package podlogs

import (
	"context"
	"slices"
	"time"

	"fathom/internal/run"
)

// repeatEvery is the time between two lines of a repeated log.
const repeatEvery = 700 * time.Millisecond

// noteForRepeat keeps a line of a ready pod. The log of any other has ended, and its end is what matters.
func (r *Replay) noteForRepeat(line Line, containers []listedContainer) {
	wroteIt := func(c listedContainer) bool { return c.ready && c.namespace == line.Namespace && c.pod == line.Pod }

	if r.opt.Repeat && !r.opt.Previous && slices.ContainsFunc(containers, wroteIt) {
		r.repeated = append(r.repeated, line)
	}
}

// repeat queues the kept lines again and again, until ctx ends.
func (r *Replay) repeat(ctx context.Context) {
	for i := 0; len(r.repeated) > 0 && run.Sleep(ctx, repeatEvery, nil); i++ {
		line := r.repeated[i%len(r.repeated)]
		line.Time = time.Now()
		line.order = line.Time

		r.queue.putWait(ctx, line)
	}
}
