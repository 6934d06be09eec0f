package podlogs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
)

const (
	maxReplayedLogs = 512 // each takes a buffer, and in a directory an open file
	minSharedTail   = 20  // lines of each container, however many pods share the tail
)

// Replay reads logs from an [Archive] once, in the order of time. Logs without timestamps come first, one after the
// other. It sends no request. Its methods are safe for concurrent use.
type Replay struct {
	g       *run.Group
	hub     *watchers.Hub
	opt     SetOptions
	queue   *lineQueue
	summary atomic.Pointer[ReplaySummary]
	done    atomic.Bool

	repeated []Line // only for its goroutine
}

// ReplaySummary says what a [Replay] has found.
type ReplaySummary struct {
	State      feed.State // Unsupported if no log was collected, and Partial if only some were
	Pods       int        // that match
	Containers []string   // of all these pods
	Logs       int        // that are read
	Skipped    int64      // older lines that were not asked for
	Undated    bool       // a log has no timestamps
	Repeats    bool
}

// OpenReplay starts reading the saved logs of a pod or, if that is empty, of a set of pods. It does not block.
// Since counts back from the time of the saved state. [ArchiveOf] the hub must not be nil.
func OpenReplay(h *watchers.Hub, pod string, opt SetOptions) *Replay {
	r := &Replay{g: h.Group(), hub: h, opt: opt, queue: newLineQueue(logLines, logBytes)}
	r.summary.Store(&ReplaySummary{State: feed.State{Phase: feed.Connecting, Doing: "reading"}})

	r.g.Go("saved logs", func(ctx context.Context) {
		defer r.done.Store(true)

		found := ReplaySummary{State: feed.State{Phase: feed.Live}}
		if err := r.run(ctx, pod, &found); err != nil {
			gap := watchers.GapOf("logs", err)
			found.State = feed.State{Phase: feed.Unsupported, Why: watchers.Explain(err), Lacks: gap.Level, Collected: gap.Collected}
		}
		found.Repeats = len(r.repeated) > 0
		r.summary.Store(&found)
		r.repeat(ctx)
	})

	return r
}

func (r *Replay) run(ctx context.Context, pod string, found *ReplaySummary) error {
	list, err := listContainers(ctx, r.hub, pod, r.opt)
	if err != nil {
		return err
	}

	containers := list.containers
	found.Pods, found.State = list.pods, list.state

	seen := map[string]bool{}
	for _, c := range containers {
		if !seen[c.name] {
			seen[c.name] = true
			found.Containers = append(found.Containers, c.name)
		}
	}

	logs, err := r.openLogs(ctx, containers, found)
	for _, log := range logs {
		defer log.body.Close()
	}
	if err != nil {
		return err
	}

	return r.mergeLogs(ctx, logs, containers)
}

// openLogs also returns the logs that are open if it fails.
func (r *Replay) openLogs(ctx context.Context, containers []listedContainer, found *ReplaySummary) ([]*savedLog, error) {
	var since time.Time
	if r.opt.Since > 0 {
		since = r.hub.Now().Add(-r.opt.Since)
	}

	tail := sharedTail(r.opt.Tail, found.Pods)

	var logs []*savedLog
	var missing, lacks []string
	for _, c := range containers {
		if r.opt.Container != "" && c.name != r.opt.Container {
			continue
		}
		if len(logs) == maxReplayedLogs {
			lacks = append(lacks, fmt.Sprintf("only the first %d logs are shown: select fewer pods", maxReplayedLogs))
			break
		}

		names := Line{Namespace: c.namespace, Pod: c.pod, Container: c.name, Only: c.only || r.opt.Container != ""}
		log := &savedLog{line: names, previous: r.opt.Previous, secrets: mask.Stream{Known: r.opt.Masker}}

		switch err := log.open(ctx, ArchiveOf(r.hub), tail, since); {
		case err == nil:
			logs = append(logs, log)
			found.Skipped += log.skipped
			found.Undated = found.Undated || log.undated
		case !errors.Is(err, coverage.ErrNotCollected):
			return logs, fmt.Errorf("reading the log of %s/%s: %w", c.pod, c.name, err)
		case c.restarted || !r.opt.Previous:
			missing = append(missing, c.pod+"/"+c.name)
		}
	}
	found.Logs = len(logs)

	if len(missing) > 0 {
		err := fmt.Errorf("logs %w: %s", coverage.Uncollected("").Err(), figure.Some(missing, 1))
		if len(logs) == 0 {
			return nil, err
		}
		lacks = append(lacks, err.Error())
	}
	if found.State.Partial {
		lacks = append(lacks, found.State.Why)
	}
	if len(lacks) > 0 {
		found.State = feed.State{Phase: feed.Live, Partial: true, Lacks: coverage.NotCollected, Why: strings.Join(lacks, "; ")}
	}

	return logs, nil
}

func sharedTail(tail int64, pods int) int64 {
	if tail > 0 && pods > 1 {
		return max(tail/int64(pods), minSharedTail)
	}

	return tail
}

// mergeLogs queues the lines of all logs, the oldest first.
func (r *Replay) mergeLogs(ctx context.Context, logs []*savedLog, containers []listedContainer) error {
	var waiting []*savedLog // by their current lines, the oldest last

	advance := func(log *savedLog) error {
		if err := log.advance(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("reading the log of %s/%s: %w", log.line.Pod, log.line.Container, err)
		}

		i := len(waiting)
		for i > 0 && waiting[i-1].line.order.Before(log.line.order) {
			i--
		}
		waiting = slices.Insert(waiting, i, log)
		return nil
	}

	for _, log := range slices.Backward(logs) {
		if err := advance(log); err != nil {
			return err
		}
	}

	for len(waiting) > 0 {
		oldest := waiting[len(waiting)-1]
		waiting = waiting[:len(waiting)-1]

		r.noteForRepeat(oldest.line, containers)
		if !r.queue.putWait(ctx, oldest.line) {
			return ctx.Err()
		}
		if err := advance(oldest); err != nil {
			return err
		}
	}

	return nil
}

// Drain is like [Stream.Drain].
func (r *Replay) Drain(max int) []Line {
	return r.queue.drainUntil(make([]Line, 0, min(max, r.queue.attend())), endOfTime)
}

// Dropped is like [Stream.Dropped].
func (r *Replay) Dropped() uint64 { return r.queue.droppedLines() }

// Unfinished is always 0, because no line has to be waited for.
func (r *Replay) Unfinished() int64 { return 0 }

// Ended reports whether all lines have been read and drained.
func (r *Replay) Ended() bool {
	if !r.done.Load() {
		return false
	}

	_, more := r.queue.oldest()
	return !more
}

// Summary is complete once its State is no longer Connecting.
func (r *Replay) Summary() ReplaySummary { return *r.summary.Load() }

// State is Connecting until all lines have been read.
func (r *Replay) State() feed.State { return r.Summary().State }

// Close ends the replay and waits for its goroutine.
func (r *Replay) Close() { r.g.Stop() }
