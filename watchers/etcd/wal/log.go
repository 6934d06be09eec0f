// Package wal recovers the history of etcd's keys from a member's write-ahead log, which outlives compactions.
//
// The log has requests, not results: no entry says whether it succeeded, or which revision it got. [Log.Replay] evaluates the
// requests from a known state, as etcd did. [Log.Infer] needs no such state, and derives the outcomes from the revisions that
// later requests compare with. Either result counts only if it ends in a state that etcd confirms.
//
// Files are only read, and never locked. Values stay in the files, and are read again on request.
package wal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Options say how a log is read. Each may be nil.
type Options struct {
	// Clock returns the time at which a value was written, or zero if it does not tell. Entries have no time of their own.
	Clock    func(key, value []byte) time.Time
	Progress func(done, total int64) // in bytes
}

// Log is an index of the newest committed entries that have no gap between them. It is safe for concurrent use.
type Log struct {
	// Gap says why earlier entries in the files are left out. It is empty if none are.
	Gap string

	files   []*os.File
	first   uint64 // the Raft index of entries[0]
	entries []entry
	terms   []termStart
	keys    []string // by keyID

	lastBatch atomic.Pointer[transaction] // see readValue
}

// termStart is the first entry of a term.
type termStart struct{ term, index uint64 }

// Election is the start of a Raft term.
type Election struct {
	Term uint64
	At   time.Time // by the first clock reading after it; zero if there is none
}

// Read indexes the files in a member's wal directory. The member may be running. Close the result.
func Read(ctx context.Context, dir string, options Options) (*Log, error) {
	files, total, err := openFiles(dir)
	if err != nil {
		return nil, err
	}

	r := &logReader{Log: &Log{files: files}, options: options, ids: map[string]keyID{}, total: total}
	for i := range files {
		if err := r.readFile(ctx, i); err != nil {
			r.Close()
			return nil, err
		}
	}

	r.truncate(r.commit + 1)
	if len(r.entries) == 0 {
		r.Close()
		return nil, fmt.Errorf("%s has no committed entries: %s", dir, cmp.Or(r.Gap, "the WAL is empty"))
	}

	return r.Log, nil
}

// openFiles opens all files before any is read, because a running member deletes the oldest.
func openFiles(dir string) (files []*os.File, size int64, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, 0, err
	}

	for _, entry := range entries {
		if !entry.Type().IsRegular() || !strings.HasSuffix(entry.Name(), ".wal") {
			continue
		}

		file, err := os.Open(filepath.Join(dir, entry.Name()))
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			closeFiles(files)
			return nil, 0, err
		}

		files = append(files, file)
		if info, err := file.Stat(); err == nil {
			size += info.Size()
		}
	}

	if len(files) == 0 {
		return nil, 0, fmt.Errorf("%s has no WAL files", dir)
	}
	return files, size, nil
}

func closeFiles(files []*os.File) {
	for _, file := range files {
		_ = file.Close() // it was only read
	}
}

// Close closes the files. Histories of the log can no longer read values.
func (l *Log) Close() { closeFiles(l.files) }

// Follows reports whether the log has all entries after a Raft index.
func (l *Log) Follows(index uint64) bool { return index+1 >= l.first && index < l.end() }

// end returns the index after the last entry.
func (l *Log) end() uint64 { return l.first + uint64(len(l.entries)) }

// Began returns the first clock reading, or zero.
func (l *Log) Began() time.Time { return firstReading(l.entries, 0) }

func firstReading(entries []entry, after int64) time.Time {
	for _, e := range entries {
		if e.clock > after {
			return time.Unix(e.clock, 0)
		}
	}

	return time.Time{}
}

// Elections returns the terms that began within the log, oldest first.
func (l *Log) Elections() []Election {
	var elections []Election

	for _, start := range l.terms[1:] {
		since := l.entries[start.index-l.first:]
		if since[0].clock != 0 { // otherwise it is the cluster's start
			elections = append(elections, Election{Term: start.term, At: firstReading(since, since[0].clock)})
		}
	}

	return elections
}

// termAt returns the term of an entry that the log has.
func (l *Log) termAt(index uint64) uint64 {
	for _, start := range slices.Backward(l.terms) {
		if start.index <= index {
			return start.term
		}
	}

	return 0
}

// logReader builds a Log.
type logReader struct {
	*Log
	options Options
	ids     map[string]keyID

	// damage is a gap only if a valid record follows. At the end it is a torn write, which was never acknowledged.
	damage      string
	commit      uint64
	clock       int64
	checksum    uint32 // at the end of the previous file
	done, total int64
}

// progressEvery is the number of records between two reports.
const progressEvery = 4096

func (r *logReader) readFile(ctx context.Context, number int) error {
	file := r.files[number]
	name := filepath.Base(file.Name())
	decoder := etcdwal.NewDecoderAdvanced(true, fileutil.NewFileReader(file))
	record := &walpb.Record{}

	for count := 0; ; count++ {
		at := location{file: uint16(number), offset: decoder.LastOffset(), checksum: decoder.LastCRC()}
		if count%progressEvery == 0 {
			if err := r.report(ctx, at.offset); err != nil {
				return err
			}
		}

		err := decoder.Decode(record)
		at.size = uint32(decoder.LastOffset() - at.offset)

		switch {
		case err == nil && record.GetType() == etcdwal.CrcType:
			if number > 0 && record.GetCrc() != r.checksum {
				r.damage = cmp.Or(r.damage, "a WAL file before "+name+" is missing or damaged")
			}
			decoder.UpdateCRC(record.GetCrc())
			continue
		case err == nil:
			if r.takeRecord(record, at) != nil {
				r.damage = name + " has a record that cannot be decoded"
			}
			continue
		case errors.Is(err, walpb.ErrCRCMismatch): // checksums are chained, so the next record can be verified
			r.damage = name + " has a corrupt record"
			decoder.UpdateCRC(record.GetCrc())
			continue
		case !errors.Is(err, io.EOF):
			r.damage = name + " has a corrupt record"
		}

		r.done += at.offset
		r.checksum = at.checksum
		return nil
	}
}

func (r *logReader) report(ctx context.Context, offset int64) error {
	if r.options.Progress != nil {
		r.options.Progress(r.done+offset, r.total)
	}

	return ctx.Err()
}

func (r *logReader) takeRecord(record *walpb.Record, at location) error {
	if r.damage != "" {
		r.discard(r.damage)
		r.damage = ""
	}

	switch record.GetType() {
	case etcdwal.EntryType:
		return r.takeEntry(record.GetData(), at)

	case etcdwal.StateType:
		state := &raftpb.HardState{}
		if err := proto.Unmarshal(record.GetData(), state); err != nil {
			return err
		}
		r.commit = state.GetCommit()

	case etcdwal.SnapshotType:
		snapshot := &walpb.Snapshot{}
		if err := proto.Unmarshal(record.GetData(), snapshot); err != nil {
			return err
		}

		// A member's own snapshots are of entries that it has. After one from the leader, its last entries may be wrong.
		index := snapshot.GetIndex()
		if index >= r.end() || index >= r.first && r.termAt(index) != snapshot.GetTerm() {
			r.discard("this member fell behind, and received a snapshot from the leader instead of the entries")
		}
	}

	return nil
}

func (r *logReader) takeEntry(data []byte, at location) error {
	raft, ok := parseRaftEntry(data)
	if !ok {
		return errors.New("invalid entry")
	}

	if raft.index > r.end() {
		r.discard(fmt.Sprintf("Raft entries %d to %d are missing", r.end(), raft.index-1))
	}

	r.truncate(raft.index) // a new leader replaces entries that were not committed
	if len(r.entries) == 0 {
		r.first = raft.index
	}
	if len(r.terms) == 0 || r.terms[len(r.terms)-1].term != raft.term {
		r.terms = append(r.terms, termStart{term: raft.term, index: raft.index})
	}

	e := entry{at: at}
	if write, ok := parseConditionalWrite(raft.request); ok {
		e.kind, e.compared, e.lease = write.kind, write.compared, write.lease
		e.key = r.intern(write.key)
		r.readClock(write)
	} else if len(raft.request) > 0 {
		e.kind = otherRequest
	}

	e.clock = r.clock
	r.entries = append(r.entries, e)
	return nil
}

func (r *logReader) readClock(write conditionalWrite) {
	if r.options.Clock == nil {
		return
	}

	if at := r.options.Clock(write.key, write.value); !at.IsZero() {
		r.clock = max(r.clock, at.Unix())
	}
}

func (r *logReader) intern(key []byte) keyID {
	id, known := r.ids[string(key)]
	if !known {
		id = keyID(len(r.keys))
		r.keys = append(r.keys, string(key))
		r.ids[r.keys[id]] = id
	}

	return id
}

// truncate drops the entries from an index on.
func (r *logReader) truncate(index uint64) {
	if index >= r.end() {
		return
	}

	r.entries = r.entries[:max(index, r.first)-r.first]
	r.terms = slices.DeleteFunc(r.terms, func(start termStart) bool { return start.index >= index })
}

// discard drops the entries before a gap, because nothing connects them to etcd's present.
func (r *logReader) discard(why string) {
	if len(r.entries) > 0 {
		r.Gap = why
		r.truncate(r.first)
	}
}
