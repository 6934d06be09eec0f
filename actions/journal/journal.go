// Package journal records every change made with fathom, as JSON lines with the field names of Kubernetes audit events
// (audit.k8s.io/v1). Records are synced to disk before and after each change, and linked by hashes.
//
// The hashes reveal if a record was changed, inserted, or removed from the middle. They cannot reveal that the end of
// the file was cut off, or that somebody with write access has rewritten the whole file. To detect that, store the head
// that [Verify] reports somewhere else.
package journal

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"fathom/internal/private"
)

// tailSize is how much of the end of the file is read to find the last record, in bytes. Records are much smaller.
const tailSize = 1 << 20

// LockWait is how long to wait for another fathom that is writing a record.
const LockWait = 2 * time.Second

// Journal appends records to a file. It does not keep the file open, so it is safe for concurrent use by goroutines and
// processes, and starts a new file if the old one was moved.
type Journal struct {
	path string
	none error // why there is no folder for the journal

	mu      sync.Mutex
	digests map[string]Digests // by audit ID
}

// New returns a journal that is stored in a file. It does not access the file before the first record or
// [Journal.Check].
func New(path string) *Journal { return &Journal{path: path} }

// Default returns the journal in fathom's state folder. If there is no such folder, all writes fail with the reason.
func Default() *Journal {
	path, err := DefaultPath()
	return &Journal{path: path, none: err}
}

// DefaultPath returns the path of journal.jsonl in the folder that [private.StateDir] returns.
func DefaultPath() (string, error) {
	dir, err := private.StateDir(os.Getenv)
	if err != nil {
		return "", fmt.Errorf("cannot determine the journal path: %w", err)
	}
	return filepath.Join(dir, "journal.jsonl"), nil
}

// Path returns the path of the file.
func (j *Journal) Path() string { return j.path }

// Check reports whether a record could be written now, without writing one. It creates the file (0600) and its folder
// (0700) if necessary, and removes the permissions of other users.
func (j *Journal) Check(ctx context.Context) error {
	f, err := j.openLocked(ctx)
	if err != nil {
		return err
	}
	defer f.Close()
	_, _, err = tail(f)
	return err
}

// Append links e to the last record, writes it, and syncs it to disk. It returns the record as written. If it fails,
// part of the record may be in the file; the next record then accounts for these bytes.
func (j *Journal) Append(ctx context.Context, e Event) (Event, error) {
	f, err := j.openLocked(ctx)
	if err != nil {
		return Event{}, err
	}
	defer f.Close() // this also releases the lock
	last, damage, err := tail(f)
	if err == nil {
		e, err = appendTo(f, e, last, damage)
	}
	if err != nil {
		return Event{}, err
	}
	if err := f.Sync(); err != nil {
		return Event{}, fmt.Errorf("cannot sync the journal %s to disk: %w", j.path, err)
	}
	return e, nil
}

// appendTo writes a record to a locked file that ends with last, and then with the damage.
func appendTo(f *os.File, e Event, last link, damage damage) (Event, error) {
	var out []byte
	if damage.newline {
		out = append(out, '\n')
	}
	if damage.bytes > 0 {
		now := MicroTime{time.Now()}
		rec, line, err := seal(Event{
			Stage: ResponseComplete, Verb: verbRecover,
			RequestReceivedTimestamp: now, StageTimestamp: now,
			ResponseStatus: &ResponseStatus{Status: "Failure", Message: "invalid data after the last complete record: " +
				"a write was interrupted, or the file was modified. The original content is unknown"},
			Annotations: map[string]string{
				annotationOffset: strconv.FormatInt(damage.offset, 10),
				annotationBytes:  strconv.FormatInt(damage.bytes, 10),
				annotationSHA256: damage.sha256,
			},
		}, last)
		if err != nil {
			return Event{}, err
		}
		last = link{seq: rec.Seq, hash: rec.Hash}
		out = append(append(out, line...), '\n')
	}
	e, line, err := seal(e, last)
	if err != nil {
		return Event{}, err
	}
	out = append(append(out, line...), '\n')
	if _, err := f.Write(out); err != nil {
		return Event{}, fmt.Errorf("cannot write the journal %s: %w", f.Name(), err)
	}
	return e, nil
}

// link is the end of the chain, to which the next record is linked.
type link struct {
	seq  uint64
	hash string
}

// damage describes the bytes after the last complete record.
type damage struct {
	offset, bytes int64
	sha256        string
	newline       bool // there is no LF at the end of the file
}

// tail finds the last complete record, searching from the end of the file.
func tail(f *os.File) (link, damage, error) {
	info, err := f.Stat()
	if err != nil {
		return link{}, damage{}, fmt.Errorf("cannot read the journal %s: %w", f.Name(), err)
	}
	size := info.Size()
	if size == 0 {
		return link{}, damage{}, nil
	}
	from := max(0, size-tailSize)
	buf := make([]byte, size-from)
	if _, err := io.ReadFull(io.NewSectionReader(f, from, size-from), buf); err != nil {
		return link{}, damage{}, fmt.Errorf("cannot read the journal %s: %w", f.Name(), err)
	}
	d := damage{newline: buf[len(buf)-1] != '\n'}
	end := len(buf)
	for end > 0 {
		line, start := lastLine(buf[:end])
		if start == 0 && from > 0 {
			break // the beginning of this line was not read
		}
		if err := checkFormat(f.Name(), line); err != nil {
			return link{}, damage{}, err
		}
		if e, err := parse(line); err == nil {
			d.account(buf, from, end)
			return link{seq: e.Seq, hash: e.Hash}, d, nil
		}
		end = start
	}
	if from > 0 {
		return link{}, damage{}, fmt.Errorf("the last %d bytes of the journal %s contain no complete record. "+
			"Move the file aside and inspect it; fathom will start a new journal", len(buf), f.Name())
	}
	d.account(buf, 0, 0)
	return link{}, d, nil
}

// account records buf[end:], which begins at offset from in the file, as damage.
func (d *damage) account(buf []byte, from int64, end int) {
	rest := buf[end:]
	if len(rest) == 0 {
		return
	}
	sum := sha256.Sum256(rest)
	d.offset, d.bytes, d.sha256 = from+int64(end), int64(len(rest)), hex.EncodeToString(sum[:])
}

// lastLine returns the last line of b without its LF, and where it begins.
func lastLine(b []byte) (line []byte, start int) {
	end := len(b)
	if b[end-1] == '\n' {
		end--
	}
	start = end
	for start > 0 && b[start-1] != '\n' {
		start--
	}
	return b[start:end], start
}
