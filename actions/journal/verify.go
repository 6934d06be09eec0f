package journal

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	"fathom/internal/figure"
)

// Report is the result of [Verify]. Texts from records are untrusted.
type Report struct {
	Path        string
	Records     int
	First, Last time.Time // stage timestamps of the first and last record
	// HeadSeq and HeadHash identify the last record. If they are stored elsewhere, they can later prove that nothing
	// before it was cut off or rewritten.
	HeadSeq  uint64
	HeadHash string
	// Faults are the places where the file was changed after it was written. It is empty if the chain is intact.
	Faults []Fault
	// Recovered are bytes that a crash left half-written, and that a later record accounts for.
	Recovered []Region
	// Torn are bytes at the end that are not a complete record and that no record accounts for yet. It is nil if there
	// are none.
	Torn *Region
	// Open are intents without an outcome, because fathom ended or could not write. It is unknown what happened to
	// these actions. They only have AuditID and Seq.
	Open []Event
	// MoreFaults, MoreRecovered and MoreOpen count those that are not listed, because there are too many.
	MoreFaults, MoreRecovered, MoreOpen int
}

// OK reports whether the chain is intact.
func (r Report) OK() bool { return len(r.Faults) == 0 }

// Fault is a place where the chain is broken.
type Fault struct {
	Line    int   // from 1
	Offset  int64 // in bytes
	Problem string
}

// Region is a range of bytes in the file.
type Region struct{ Offset, Bytes int64 }

// maxLine is the maximum length of a line, in bytes. Longer lines count as damage.
const maxLine = tailSize

// A file is searched so far for its first record. A crash leaves less than one line that is not a record.
const (
	maxForeignBytes = 16 * maxLine
	maxForeignLines = 100_000
)

func isForeign(bytes int64, lines int) bool {
	return bytes >= maxForeignBytes || lines >= maxForeignLines
}

// Verify reads a whole journal, and checks the format, the hashes, the order, and that every damaged byte is accounted
// for. It changes nothing. It only returns an error if reading fails or a large file is no journal; problems with the
// content are in the report.
func Verify(ctx context.Context, path string) (Report, error) {
	return VerifyWithProgress(ctx, path, func(int64, int64) {})
}

// VerifyWithProgress is like [Verify], and calls progress with the number of bytes read. total is 0 for a pipe.
func VerifyWithProgress(ctx context.Context, path string, progress func(done, total int64)) (Report, error) {
	f, size, err := openShared(ctx, path)
	if err != nil {
		return Report{}, fmt.Errorf("cannot verify the journal: %w", err)
	}
	defer f.Close()
	var from io.Reader = io.LimitReader(f, size)
	if info, err := f.Stat(); err == nil && !info.Mode().IsRegular() {
		from, size = f, 0
	}
	v := verifier{file: f, report: Report{Path: path}, open: map[string]uint64{}, damagedAt: -1}
	r := bufio.NewReaderSize(from, maxLine)
	for {
		line, err := r.ReadSlice('\n') // a line that is longer than a record comes in parts
		if len(line) == 0 && err == io.EOF {
			return v.end(), nil
		}
		if err == nil || err == io.EOF || errors.Is(err, bufio.ErrBufferFull) {
			err = cmp.Or(context.Cause(ctx), checkFormat(path, line), v.line(line))
		}
		if err != nil {
			return Report{}, fmt.Errorf("cannot verify the journal: %w", err)
		}
		if v.report.Records == 0 && isForeign(v.offset, v.lines) {
			return Report{}, fmt.Errorf("%s is not a journal: its first %s contain no record; "+
				"name a journal.jsonl or a file of --request-log", path, figure.Bytes(v.offset))
		}
		progress(v.offset, size)
	}
}

// maxListed is how many faults, recovered regions and open intents a report lists, so that its memory is bounded.
const maxListed = 10000

type verifier struct {
	file      *os.File
	report    Report
	prev      link
	lines     int
	offset    int64 // of the current line
	damagedAt int64 // where bytes begin that are not accounted for, or -1
	why       string
	open      map[string]uint64 // Seq by audit ID
}

func (v *verifier) line(raw []byte) error {
	v.lines++
	start := v.offset
	v.offset += int64(len(raw))
	text := raw
	if text[len(text)-1] == '\n' {
		text = text[:len(text)-1]
	}
	e, err := parse(text)
	if err != nil {
		if v.damagedAt < 0 {
			v.damagedAt, v.why = start, err.Error()
		}
		return nil
	}
	if v.damagedAt >= 0 {
		ok, err := v.accounts(e, start)
		if err != nil {
			return err
		}
		if !ok {
			v.fault(v.damagedAt, fmt.Sprintf("%d bytes of invalid data (%s) have no matching recovery record", start-v.damagedAt, v.why))
		}
		v.damagedAt = -1
	} else if e.Verb == verbRecover {
		v.fault(start, "unexpected recovery record: the damaged data it refers to was removed")
	}
	switch {
	case e.Seq != v.prev.seq+1:
		v.fault(start, fmt.Sprintf("record %d follows record %d: records were removed, repeated or reordered", e.Seq, v.prev.seq))
	case e.Prev != v.prev.hash:
		v.fault(start, fmt.Sprintf("hash chain broken at record %d: the previous record was modified", e.Seq))
	}
	v.prev = link{seq: e.Seq, hash: e.Hash}
	v.count(e)
	return nil
}

// accounts reports whether e is the recovery record for the damaged bytes that end at end. If these do not end with an
// LF, the writer has added one.
func (v *verifier) accounts(e Event, end int64) (bool, error) {
	n, err := strconv.ParseInt(e.Annotations[annotationBytes], 10, 64)
	have := end - v.damagedAt
	if e.Verb != verbRecover || err != nil || e.Annotations[annotationOffset] != strconv.FormatInt(v.damagedAt, 10) || (n != have && n != have-1) || n < 0 {
		return false, nil
	}
	h := sha256.New()
	if _, err := io.Copy(h, io.NewSectionReader(v.file, v.damagedAt, n)); err != nil {
		return false, err
	}
	if hex.EncodeToString(h.Sum(nil)) != e.Annotations[annotationSHA256] {
		return false, nil
	}
	list(&v.report.Recovered, &v.report.MoreRecovered, Region{Offset: v.damagedAt, Bytes: n})
	if n == have {
		// The bytes ended with an LF, so they were complete lines. A crash does not leave these behind, but an editor
		// does.
		v.fault(v.damagedAt, fmt.Sprintf("a recovery record shows that %d bytes were modified after they were written (%s)", n, v.why))
	}
	return true, nil
}

func (v *verifier) count(e Event) {
	v.report.Records++
	if v.report.First.IsZero() {
		v.report.First = e.StageTimestamp.Time
	}
	v.report.Last = e.StageTimestamp.Time
	switch e.Stage {
	case RequestReceived:
		if v.open[e.AuditID] = e.Seq; len(v.open) > 2*maxListed {
			v.settle(maxListed)
		}
	case ResponseComplete:
		delete(v.open, e.AuditID)
	}
}

func (v *verifier) fault(offset int64, problem string) {
	list(&v.report.Faults, &v.report.MoreFaults, Fault{Line: v.lines, Offset: offset, Problem: problem})
}

// settle reports the intents without an outcome as open, except for the newest, whose outcome may still follow.
func (v *verifier) settle(newest int) {
	ids := slices.SortedFunc(maps.Keys(v.open), func(a, b string) int { return cmp.Compare(v.open[a], v.open[b]) })
	for _, id := range ids[:len(ids)-newest] {
		list(&v.report.Open, &v.report.MoreOpen, Event{AuditID: id, Seq: v.open[id]})
		delete(v.open, id)
	}
}

// list adds a finding to a list, or only counts it if that is full.
func list[T any](all *[]T, more *int, one T) {
	if len(*all) < maxListed {
		*all = append(*all, one)
	} else {
		*more++
	}
}

func (v *verifier) end() Report {
	v.report.HeadSeq, v.report.HeadHash = v.prev.seq, v.prev.hash
	if v.damagedAt >= 0 {
		v.report.Torn = &Region{Offset: v.damagedAt, Bytes: v.offset - v.damagedAt}
		// A crash can only damage the last line. Other lines that are not records were inserted or changed.
		if last := v.lastLineAt(); last != v.damagedAt {
			v.fault(v.damagedAt, "invalid records at the end of the journal: "+v.why)
		}
	}
	v.settle(0)
	return v.report
}

// lastLineAt returns where a last line without an LF begins, or -1 if the file ends with an LF.
func (v *verifier) lastLineAt() int64 {
	n := min(v.offset, tailSize)
	buf := make([]byte, n)
	if _, err := v.file.ReadAt(buf, v.offset-n); err != nil || n == 0 || buf[n-1] == '\n' {
		return -1
	}
	_, start := lastLine(buf)
	return v.offset - n + int64(start)
}
