package journal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"fathom/internal/figure"
	"fathom/internal/private"
)

// Line is a line of the journal that has not been parsed, which would take a hundred times as long as reading it. Quotes
// within texts are escaped, so no text can pass for a field.
type Line []byte

// Has reports whether the line contains a word.
func (l Line) Has(word string) bool { return bytes.Contains(l, []byte(word)) }

// Annotated reports whether the record has an annotation.
func (l Line) Annotated(key string) bool { return l.Has(key + `":"`) }

// Intent reports whether the record was written before its request was sent.
func (l Line) Intent() bool { return l.Has(`stage":"` + RequestReceived + `"`) }

// AuditID returns the audit ID of the record.
func (l Line) AuditID() string {
	_, rest, _ := bytes.Cut(l, []byte(`auditID":"`))
	id, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(id)
}

// Event parses the line. ok is false if it is damaged or does not match its hash. The chain is not checked; use [Verify]
// for that.
func (l Line) Event() (e Event, ok bool) {
	e, err := unseal(l)
	return e, err == nil
}

// Done returns the outcomes of past actions on an object, oldest first, or none if there is no journal.
func (j *Journal) Done(ctx context.Context, uid string) (out []Event, err error) {
	if uid == "" {
		return nil, nil
	}
	err = j.Backward(ctx, func(l Line) bool {
		if l.Has(uid) && !l.Intent() {
			if e, ok := l.Event(); ok && e.ObjectRef != nil && e.ObjectRef.UID == uid {
				out = append(out, e)
			}
		}
		return true
	})
	slices.Reverse(out)
	return out, err
}

// Backward calls more with each line, newest first, until it returns false. The line is only valid during the call.
func (j *Journal) Backward(ctx context.Context, more func(Line) bool) error {
	if j.none != nil {
		return nil
	}
	f, end, err := openShared(ctx, j.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot read the journal: %w", err)
	}
	defer f.Close()
	room := make([]byte, min(end, maxLine))
	size, lines, hasRecord := end, 0, false
	for end > 0 {
		if !hasRecord && isForeign(size-end, lines) {
			return fmt.Errorf("the last %s of the journal %s contain no record. "+
				"Move the file aside and inspect it; fathom will start a new journal", figure.Bytes(size-end), j.path)
		}
		from := max(0, end-maxLine)
		buf := room[:end-from]
		if _, err = f.ReadAt(buf, from); err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return fmt.Errorf("cannot read the journal %s: %w", j.path, err)
		}
		end = from
		if i := bytes.IndexByte(buf, '\n'); from > 0 && i >= 0 && i < len(buf)-1 { // the first line begins in the next piece
			buf, end = buf[i+1:], from+int64(i)+1
		}
		for _, line := range slices.Backward(bytes.Split(bytes.TrimSuffix(buf, []byte("\n")), []byte("\n"))) {
			if err := checkFormat(j.path, line); err != nil {
				return err
			}
			lines++
			if !hasRecord {
				_, hasRecord = Line(line).Event()
			}
			if !more(line) {
				return nil
			}
		}
	}
	return nil
}

// checkFormat returns a [*private.NewerError] if a newer fathom has written a line.
func checkFormat(path string, line Line) error {
	if line.Has(ownFormat) {
		return nil
	}
	return private.CheckFormat(path, line, Format)
}

// ownFormat is how a record of this format says so.
var ownFormat = fmt.Sprintf(`format":%d,"hash":`, Format)

// Newer returns a [*private.NewerError] if a newer fathom has written the last record, and otherwise nil.
func (j *Journal) Newer(ctx context.Context) error {
	if err, ok := errors.AsType[*private.NewerError](j.Backward(ctx, func(l Line) bool { _, whole := l.Event(); return !whole })); ok {
		return err
	}
	return nil
}

// openShared opens a journal for reading, and returns its size at a moment when nobody was writing. It keeps no lock:
// those bytes never change, and a long read must not hold up changes.
func openShared(ctx context.Context, path string) (*os.File, int64, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, LockWait)
	defer cancel()
	var info fs.FileInfo
	if err = lock(ctx, f, syscall.LOCK_SH); err == nil {
		info, err = f.Stat()
	}
	if err == nil {
		err = lock(ctx, f, syscall.LOCK_UN)
	}
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	return f, info.Size(), nil
}
