package auditlog

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"fathom/internal/archive"
	"fathom/watchers/podlogs"
)

const (
	// longestLine has room for a request and a response of the API server's limit, 3 MiB each.
	longestLine = 8 << 20
	// mostForeignLines and mostForeignBytes are how far a file is searched for its first event.
	mostForeignLines = 5000
	mostForeignBytes = 64 << 20
	// mostHoleBytes is how many NUL bytes may precede it. Compressing or copying a log writes out the hole that copytruncate has left.
	mostHoleBytes = 2 << 30
	mostExpansion = 1000
)

// Options select what [Log.Read] reads.
type Options struct {
	Since    time.Time         // zero for everything
	Progress func(percent int) // called when that changes; may be nil
}

type reader struct {
	Options
	batches  [batchesAhead]batch
	visit    func(*Event)
	coverage Coverage
	policy   error       // names a policy among the files
	search   eventSearch // the current file
	lines    *bufio.Reader

	read, size int64
	percent    int
	earlier    earlierFiles
	hasOneFile bool
}

// Read calls visit for each event, in no particular order. The event is reused afterwards. It fails only if ctx ends or
// no file can be read; the coverage has all other problems.
func (l Log) Read(ctx context.Context, options Options, visit func(*Event)) (*Coverage, error) {
	r := &reader{Options: options, visit: visit, lines: bufio.NewReaderSize(nil, 1<<20), hasOneFile: len(l.Files) == 1}
	r.coverage = Coverage{Node: l.Node, Since: options.Since, renewals: map[string][]time.Time{}}
	began := time.Now()

	// All are opened first, because a rotation renames them.
	var files []*openFile
	for _, name := range l.Files {
		file, err := r.open(name)
		if file != nil {
			defer file.Close()
			files = append(files, file)
		}
		r.note(explain(err))
	}

	for _, file := range files {
		walker := archive.Walker{MaxBytes: max(file.size*mostExpansion, 1<<30), MaxZipEntries: 10_000, Nested: true}
		walker.Visit = func(f archive.File) error { return r.readFile(ctx, filepath.Base(file.Name()), f) }

		if err := walker.Walk(ctx, file, file.size); err != nil {
			r.note(fmt.Errorf("%s was not read to its end: %w", filepath.Base(file.Name()), err))
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}

	if why := cmp.Or(cmp.Or(r.coverage.Problems...), r.policy); why != nil && len(r.coverage.spans) == 0 {
		return nil, why
	}

	r.coverage.finish(began)
	return &r.coverage, nil
}

func (r *reader) note(problem error) {
	if errors.Is(problem, errPolicy) {
		r.policy = problem
	} else if problem != nil {
		r.coverage.Problems = append(r.coverage.Problems, problem)
	}
}

// openFile reports its progress.
type openFile struct {
	*os.File
	start  int64 // after the hole that logrotate's copytruncate leaves
	size   int64 // from there
	reader *reader
}

// open returns nil for a file that has nothing to read.
func (r *reader) open(name string) (*openFile, error) {
	file, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) { // it has just been compressed
		file, err = os.Open(name + ".gz")
	}
	if err != nil {
		return nil, err
	}

	info, err := file.Stat()
	isOld := err == nil && r.coverage.Node != "" && info.ModTime().Before(r.Since) // a copy may have any time
	if err != nil || isOld || info.Size() == 0 {
		return nil, cmp.Or(err, file.Close())
	}

	start, err := file.Seek(0, unix.SEEK_DATA)
	if errors.Is(err, unix.ENXIO) && info.Size() > 0 { // all of it is a hole
		_ = file.Close() // it was only read
		return nil, whyNoEvents(name, make([]byte, min(info.Size(), 64)))
	}
	if err != nil || start >= info.Size() { // it had no data, or the file system does not know
		start = 0
	}

	opened := &openFile{File: file, start: start, size: info.Size() - start, reader: r}
	r.size += opened.size
	return opened, nil
}

func (f *openFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(p, f.start+offset)

	r := f.reader
	r.read += int64(n)
	if percent := int(min(100, r.read*100/r.size)); percent != r.percent && r.Progress != nil {
		r.percent = percent
		r.Progress(percent)
	}

	return n, err
}

var (
	errOverlong = errors.New("the line is too long")
	errNoEvent  = errors.New("no event so far")
)

// eventSearch reads a file, and fails with errNoEvent if its first event comes too late.
type eventSearch struct {
	file  io.Reader
	hole  int64 // leading NUL bytes
	read  int64 // after them
	found bool
}

func (s *eventSearch) Read(p []byte) (int, error) {
	isTooLate := s.read >= mostForeignBytes || s.hole >= mostHoleBytes
	if !s.found && isTooLate {
		return 0, errNoEvent
	}

	n, err := s.file.Read(p)
	if s.read == 0 && bytes.Count(p[:n], []byte{0}) == n {
		s.hole += int64(n)
	} else {
		s.read += int64(n)
	}

	return n, err
}

// nextLine returns a line that is valid until the next call.
func (r *reader) nextLine() ([]byte, error) {
	line, err := r.lines.ReadSlice('\n')

	if errors.Is(err, bufio.ErrBufferFull) {
		line = slices.Clone(line)
		for errors.Is(err, bufio.ErrBufferFull) {
			var more []byte
			if more, err = r.lines.ReadSlice('\n'); len(line) <= longestLine {
				line = append(line, more...)
			}
		}
	}

	switch {
	case err != nil && (err != io.EOF || len(line) == 0):
		return nil, err
	case len(line) > longestLine:
		return nil, errOverlong
	default:
		return bytes.TrimRight(line, "\r\n"), nil
	}
}

// nextRecord also unwraps a container's log, where --audit-log-path=- writes. Its stderr has the server's own log.
func (r *reader) nextRecord() (record []byte, err error) {
	for {
		line, err := r.nextLine()
		if err != nil || len(line) == 0 || line[0] == '{' {
			return line, err
		}

		_, text, partial, isCRI := podlogs.ParseCRI(line)
		switch prefix := line[:len(line)-len(text)]; {
		case isCRI && bytes.Contains(prefix, []byte(" stderr ")):
			continue
		case !isCRI || !bytes.Contains(prefix, []byte(" stdout ")):
			return bytes.TrimLeft(line, "\ufeff\x00"), nil // logrotate's copytruncate leaves a hole
		case len(record) <= longestLine:
			record = append(record, text...)
		}

		if !partial && len(record) > longestLine {
			return nil, errOverlong
		} else if !partial {
			return record, nil
		}
	}
}

func (r *reader) readFile(ctx context.Context, name string, file archive.File) error {
	entry := file.Name()
	if strings.HasPrefix(filepath.Base(entry), "._") { // macOS keeps a file's attributes in such an entry
		return nil
	}
	if entry != "" {
		name = entry + " in " + name
	}

	r.search = eventSearch{file: file}
	r.lines.Reset(&r.search)
	head, _ := r.lines.Peek(64 << 10)
	head = slices.Clone(head)

	var (
		found   span
		hashes  []uint64
		lines   int
		failure error
	)
	isOnlyFile := r.hasOneFile && entry == ""

	for record := range r.records {
		if record.isLast() {
			failure = record.err
		}
		if failure != nil || ctx.Err() != nil || found.from.IsZero() && lines >= mostForeignLines {
			break
		}

		lines++
		switch event := &record.event; {
		case record.err == errOverlong:
			found.skip(&found.overlong)
		case len(record.line) == 0:
		case !record.isEvent:
			found.skip(&found.torn)
		default:
			found.add(event)
			if r.earlier.have(record) {
				continue
			}

			if !isOnlyFile {
				hashes = append(hashes, hashOf(record))
			}
			if r.coverage.addRenewal(event); !event.At.Before(r.Since) {
				r.visit(event)
			}
		}
	}

	switch {
	case !found.from.IsZero():
		r.earlier.add(found, hashes)
		r.coverage.spans = append(r.coverage.spans, found)
	case found.torn+found.overlong > 0, lines >= mostForeignLines, failure == errNoEvent:
		r.note(whyNoEvents(name, head))
	}

	if failure == io.EOF || failure == errNoEvent {
		return nil
	}
	return failure
}
