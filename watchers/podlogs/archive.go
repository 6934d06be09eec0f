package podlogs

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"fathom/internal/mask"
	"fathom/watchers"
)

// Archive is an origin that has saved logs along with its objects. It offers [watchers.Logs].
type Archive interface {
	// OpenLog returns a whole log, unmasked. Its lines may begin with timestamps.
	// The error for a missing log matches coverage.ErrNotCollected.
	OpenLog(namespace, pod, container string, previous bool) (io.ReadCloser, error)
}

// ArchiveOf returns the saved logs of a hub's origin, or nil.
func ArchiveOf(h *watchers.Hub) Archive {
	if archive, ok := h.Origin().(Archive); ok && h.Offers().Has(watchers.Logs) {
		return archive
	}

	return nil
}

// maskLead is how many skipped lines the masker still sees, because a tail may begin inside a private key.
const maskLead = 200

// savedLog reads the end of one log in an archive. It reads the log twice, so that it never holds more than a line.
type savedLog struct {
	line     Line // the current one; the caller sets its names
	previous bool

	skipped int64 // lines before the first that is wanted
	stamped bool  // all lines begin with a timestamp, so these are the kubelet's and not part of the text
	undated bool  // there are lines, and none has a timestamp

	body    io.ReadCloser
	reader  *lineReader
	secrets mask.Stream
	sequence
}

// open skips all but the last tail lines, if that is positive, and those before since. After success, close l.body.
func (l *savedLog) open(ctx context.Context, archive Archive, tail int64, since time.Time) error {
	body, err := archive.OpenLog(l.line.Namespace, l.line.Pod, l.line.Container, l.previous)
	if err != nil {
		return err
	}
	if err := errors.Join(l.findStart(ctx, body, tail, since), body.Close()); err != nil {
		return err
	}

	if l.body, err = archive.OpenLog(l.line.Namespace, l.line.Pod, l.line.Container, l.previous); err != nil {
		return err
	}
	l.reader = newLineReader(l.body)

	for left := l.skipped; left > 0; left-- {
		if left > maskLead {
			_, _, err = l.reader.next()
		} else {
			err = l.advance()
		}
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return errors.Join(err, l.body.Close())
		}
	}

	return nil
}

func (l *savedLog) findStart(ctx context.Context, body io.Reader, tail int64, since time.Time) error {
	var lines, dated int64
	tooOld := false // a line without a timestamp is as old as the one before it

	for reader := newLineReader(body); ; {
		line, _, err := reader.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}

		lines++
		if at, _ := splitOptionalTimestamp(line); !at.IsZero() {
			tooOld = (tooOld || dated == 0) && at.Before(since)
			dated++
		}
		if tooOld {
			l.skipped = lines
		}
	}

	if tail > 0 {
		l.skipped = max(l.skipped, lines-tail)
	}
	l.stamped = dated == lines
	l.undated = dated == 0 && lines > 0

	return nil
}

// advance reads and masks the next line, or returns io.EOF.
func (l *savedLog) advance() error {
	line, cut, err := l.reader.next()
	if err != nil {
		return err
	}

	at, text := splitOptionalTimestamp(line)
	l.line.Text = string(l.line.masked(&l.secrets, text))
	if !l.stamped {
		l.line.Text = string(line[:len(line)-len(text)]) + l.line.Text
	}

	l.line.Time = at
	l.line.Cut = cut
	l.stamp(&l.line)

	return nil
}

// splitOptionalTimestamp spares most lines without a timestamp the cost of a parse error.
func splitOptionalTimestamp(line []byte) (time.Time, []byte) {
	if len(line) <= len(time.DateOnly) || line[len(time.DateOnly)] != 'T' {
		return time.Time{}, line
	}

	return splitTimestamp(line)
}

// readTail is [Tail] for an archive.
func (l *savedLog) readTail(ctx context.Context, archive Archive, n int64) ([]Line, error) {
	if err := l.open(ctx, archive, n, time.Time{}); err != nil {
		return nil, err
	}
	defer l.body.Close()

	var lines []Line
	for range n {
		if err := l.advance(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return lines, err
		}

		l.line.Text = mask.Message(l.line.Text, maxTailLine)
		lines = append(lines, l.line)
	}

	return lines, nil
}
