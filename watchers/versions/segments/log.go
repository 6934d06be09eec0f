package segments

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// magic begins each file. Its last byte is the version of the format.
const magic = "fathom-segment\x00\x01"

const (
	ownerSize  = 16
	headerSize = len(magic) + ownerSize + 3*8 + 4
)

// Header is fixed when a segment begins.
type Header struct {
	Start    time.Time
	Epoch    int64 // revisions are only comparable within one
	Revision int64 // the newest at the start
}

// Log is a sequence of segments. It is safe for concurrent use.
type Log struct {
	dir, suffix string // empty in memory
	prefix      []byte // of its own files: the magic and the owner
	codec       *codec

	mu       sync.Mutex
	segments []*Segment // replaced, never modified
	highest  int64      // the highest number in use, also by a foreign file
}

// NewLog returns an empty log in memory.
func NewLog() *Log { return &Log{codec: newCodec()} }

// OpenLog opens the files NUMBER.suffix in a directory. It neither reads nor deletes those of another owner.
func OpenLog(dir, suffix, owner string) (*Log, error) {
	sum := sha256.Sum256([]byte(owner))
	log := &Log{dir: dir, suffix: "." + suffix, prefix: append([]byte(magic), sum[:ownerSize]...), codec: newCodec()}

	return log, log.Refresh()
}

// Refresh finds what another process has written and deleted since the log was opened.
func (l *Log) Refresh() error {
	entries, err := os.ReadDir(l.dir)
	if err != nil {
		return err
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	known := map[int64]*Segment{}
	for _, segment := range l.segments {
		known[segment.Number] = segment
	}

	var found []*Segment
	for _, entry := range entries { // sorted by name, and so by number
		number, _ := strconv.ParseInt(strings.TrimSuffix(entry.Name(), l.suffix), 10, 64)
		if number <= 0 || entry.Name() != l.nameOf(number) {
			continue
		}
		l.highest = max(l.highest, number)

		segment := known[number]
		if segment == nil && entry.Type().IsRegular() {
			if segment, err = l.openSegment(number); err != nil {
				return err
			}
		}
		if segment != nil {
			segment.mu.Lock()
			segment.unread = true
			segment.mu.Unlock()

			found = append(found, segment)
			delete(known, number)
		}
	}

	for _, deleted := range known {
		_ = deleted.file.Close() // it was only read
	}
	l.segments = found

	return nil
}

func (l *Log) nameOf(number int64) string { return fmt.Sprintf("%010d%s", number, l.suffix) }

// openSegment returns nil for a file that is gone, or has no valid header of this log.
func (l *Log) openSegment(number int64) (*Segment, error) {
	file, err := os.Open(filepath.Join(l.dir, l.nameOf(number)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	header := make([]byte, headerSize)
	_, err = file.ReadAt(header, 0)
	fields, own := bytes.CutPrefix(header, l.prefix)
	if err != nil || !own || !endsWithChecksum(header) {
		return nil, file.Close()
	}

	segment := &Segment{Number: number, file: file, codec: l.codec, size: int64(headerSize)}
	segment.Start = time.Unix(0, int64(order.Uint64(fields)))
	segment.Epoch = int64(order.Uint64(fields[8:]))
	segment.Revision = int64(order.Uint64(fields[16:]))

	return segment, nil
}

// Segments returns the segments, oldest first. The caller must not modify the slice.
func (l *Log) Segments() []*Segment {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.segments
}

// Begin adds a segment. Append to no other afterwards.
func (l *Log) Begin(header Header) (*Segment, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.highest++
	segment := &Segment{Header: header, Number: l.highest, codec: l.codec, size: int64(headerSize)}

	if l.dir != "" {
		if err := l.createFile(segment); err != nil {
			return nil, err
		}
	}

	l.segments = append(slices.Clip(l.segments), segment)
	return segment, nil
}

func (l *Log) createFile(segment *Segment) (err error) {
	path := filepath.Join(l.dir, l.nameOf(segment.Number))
	if segment.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		return err
	}

	header := slices.Clone(l.prefix)
	for _, field := range []int64{segment.Start.UnixNano(), segment.Epoch, segment.Revision} {
		header = order.AppendUint64(header, uint64(field))
	}

	if _, err = segment.file.Write(appendChecksum(header)); err != nil {
		_ = segment.file.Close()
		_ = os.Remove(path) // without a header, it would never expire
	}
	return err
}

// Size returns the bytes that all segments take.
func (l *Log) Size() (size int64) {
	for _, segment := range l.Segments() {
		size += segment.Size()
	}

	return size
}

// Expire drops the oldest segments until the rest fits a size, and none began before a time. It keeps the newest.
func (l *Log) Expire(maxSize int64, before time.Time) error {
	size := l.Size()

	l.mu.Lock()
	defer l.mu.Unlock()

	for len(l.segments) > 1 && (size > maxSize || l.segments[0].Start.Before(before)) {
		oldest := l.segments[0]
		size -= oldest.Size()

		if oldest.file != nil {
			if err := os.Remove(oldest.file.Name()); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			_ = oldest.file.Close() // its content no longer matters
		}
		l.segments = slices.Clone(l.segments[1:])
	}

	return nil
}

// Close closes the files without flushing them.
func (l *Log) Close() {
	for _, segment := range l.Segments() {
		if segment.file != nil {
			_ = segment.file.Close() // Flush has reported what failed
		}
	}
}
