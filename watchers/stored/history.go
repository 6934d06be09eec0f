package stored

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers/etcd/wal"
)

// History is the past of a cluster, as far as etcd, its WAL and its snapshots have it. It is immutable.
type History struct {
	// Origin has the cluster at every revision of the spans; see [Origin.At]. If it is nil, Why says why.
	Origin *Origin
	Why    string // untrusted text: "etcd is not connected"

	Spans     []Span   // oldest first; one may begin later than the one before ends
	Notes     []string // sentences on what limits the reach; untrusted text
	Elections []Election

	// Ends is zero unless the cluster has gone on since, because the history is from its data directory and not from etcd.
	Ends time.Time
	// Interim means that a data directory stands in for an etcd that does not answer. Ask again for later changes.
	Interim bool
}

// Election is the start of a Raft term that the WAL records.
type Election = wal.Election

// Span is a range of revisions from one source.
type Span struct {
	Name         string // untrusted text: "etcd", "the WAL", "backup.db and the WAL"
	From, To     int64
	Since, Until time.Time // estimates; zero if there are no leases to go by
	// Exact means that every object is known. Otherwise each write is, but not always the version that it replaced.
	Exact bool
	// Restore is empty unless a restore of etcd has begun the span. It is a sentence without its full stop.
	Restore string
}

// History returns the history of what the chooser shows. It reads the WAL, unless that is loaded and still connects to
// etcd's own history, so call it only on the user's request. [Chooser.Opening] reports the progress.
// If there is an etcd but it cannot be read, that is a gap in the context's [coverage.Ledger].
func (ch *Chooser) History(ctx context.Context) (*History, error) {
	if ch == nil {
		return &History{Why: "etcd is not connected"}, nil
	}
	if from := ch.Choice().From; from != nil && !from.Saved.IsZero() {
		return from.History(ctx)
	}

	history, err := ch.runningHistory(ctx)
	if history != nil && history.Origin != nil || ctx.Err() != nil {
		return history, ctx.Err()
	}

	fromFiles, filesErr := ch.dataDirHistory(ctx)
	switch {
	case fromFiles != nil && err != nil:
		return fromFiles.standingInFor(err), nil
	case fromFiles != nil:
		return fromFiles, nil
	case err != nil:
		history = &History{Why: RecordUnreadHistory(ctx, err)}
	}

	if filesErr != nil {
		history.Notes = []string{fmt.Sprintf("The WAL was not read: %v.", filesErr)}
	}
	return history, ctx.Err()
}

// standingInFor returns a copy that says why it is not etcd's own history.
func (h *History) standingInFor(cause error) *History {
	note := fmt.Sprintf("etcd cannot be read (%v), so its data directory is used.", cause)
	_, denied := errors.AsType[deniedError](cause)

	interim := *h
	interim.Notes = slices.Concat(h.Notes, []string{note})
	interim.Interim = !denied
	return &interim
}

// WhyNotRunning says why the running etcd must not be asked for the past of an object that is shown, or returns "".
func (ch *Chooser) WhyNotRunning(ctx context.Context) string {
	if ch == nil || ch.etcd == nil || ch.standsIn() {
		return ""
	}

	from := ch.Choice().From
	isSaved := from != nil && !from.Saved.IsZero()
	if from == ch.etcd || isSaved {
		return ""
	}
	if ch.impersonates() {
		return bypassesImpersonation
	}

	if ch.cluster.Recognize(ctx); ch.cluster.Recognition().Verdict() == cluster.Different {
		return "this etcd belongs to another cluster"
	}
	return ""
}

const bypassesImpersonation = "reading etcd would bypass impersonation"

// runningHistory applies the rules for etcd as a source.
func (ch *Chooser) runningHistory(ctx context.Context) (*History, error) {
	chosen := ch.etcd != nil && ch.Choice().From == ch.etcd
	if !chosen && ch.etcd != nil && !ch.standsIn() {
		ch.cluster.Recognize(ctx)
	}

	switch {
	case ch.etcd == nil:
		return &History{Why: "etcd is not connected"}, nil
	case chosen || ch.standsIn():
		return ch.etcd.History(ctx)
	case ch.impersonates():
		return &History{Why: bypassesImpersonation}, nil
	}

	if ch.cluster.Recognition().Verdict() != cluster.Different {
		if err := ch.etcd.Probe(ctx); coverage.LevelOf(err) == coverage.Failed { // which is why it is not known
			return nil, err
		}
	}
	return &History{Why: "this etcd may belong to another cluster"}, nil
}

// RecordUnreadHistory notes a gap in the context's [coverage.Ledger], and returns the text for [History.Why].
func RecordUnreadHistory(ctx context.Context, err error) (why string) {
	gap := coverage.Gap{Resource: "etcd history", Level: coverage.LevelOf(err), Why: err.Error()}
	if _, denied := errors.AsType[deniedError](err); denied {
		gap.Level = coverage.Forbidden
	}

	coverage.Record(ctx, gap)
	return "etcd cannot be read (" + err.Error() + ")"
}

// LoadedHistory returns the last result of [Chooser.History] if that had an origin, and otherwise nil. It does no I/O.
func (ch *Chooser) LoadedHistory() *History {
	if ch == nil {
		return nil
	}
	if from := ch.Choice().From; from != nil && !from.Saved.IsZero() {
		return from.archive.loadedHistory()
	}

	if ch.etcd != nil && (ch.Choice().From == ch.etcd || ch.standsIn()) {
		if history := ch.etcd.archive.loadedHistory(); history != nil {
			return history
		}
	}
	return ch.dataDir.loaded.Load()
}

// History returns the history of a running etcd or of a file, whatever revision the origin is at.
func (o *Origin) History(ctx context.Context) (*History, error) {
	if o.archive == nil {
		return &History{Why: o.Name + " has no history"}, nil
	}

	return o.archive.history(ctx)
}

// WithLoadedWAL returns the origin with the revisions of its WAL, if that has been read. It does no I/O. The origin may be nil.
func (o *Origin) WithLoadedWAL() *Origin {
	if o == nil || o.archive.loadedHistory() == nil {
		return o
	}

	extended := *o.archive.loadedHistory().Origin
	extended.Revision, extended.Saved = o.Revision, o.Saved
	return &extended
}

// describe returns the history of a database with an index of its WAL, which may be empty.
func (a *archive) describe(ctx context.Context, index *walIndex, compacted, newest int64) *History {
	h := &History{Origin: a.database, Notes: index.notes, Elections: index.elections}

	if past := index.history; past != nil {
		h.Origin = a.withWAL

		if past.From < past.ExactFrom {
			h.Spans = append(h.Spans, Span{Name: "the WAL", From: past.From, To: past.ExactFrom})
		}
		if past.ExactFrom < past.To {
			h.Spans = append(h.Spans, Span{Name: index.exactName(), From: past.ExactFrom, To: past.To, Exact: true})
		}
	}
	h.Spans = append(h.Spans, Span{Name: a.database.Name, From: max(compacted, 1), To: newest, Exact: true})

	for i := range h.Spans {
		span := &h.Spans[i]
		span.Since = h.Origin.firstWritten(ctx, span.From, span.To)
		span.Until = h.Origin.Written(ctx, span.To)
	}

	if first := &h.Spans[0]; first.From > 1 {
		if first.Restore = h.Origin.describeRestore(ctx, first.From); first.Restore != "" {
			h.Notes = slices.Concat(h.Notes, []string{first.Restore + "."})
		}
	}

	return h
}

// firstWritten returns the time of the first revision in a range that has one. A new cluster has no leases at first.
func (o *Origin) firstWritten(ctx context.Context, from, to int64) time.Time {
	if first := o.Written(ctx, from); !first.IsZero() {
		return first
	}

	first := o.Written(ctx, to)
	for !first.IsZero() && from+1 < to {
		middle := (from + to) / 2
		if at := o.Written(ctx, middle); at.IsZero() {
			from = middle
		} else {
			first, to = at, middle
		}
	}

	return first
}
