package podlogs

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"fathom/internal/mask"
	"fathom/internal/run"
)

// unattended is how long nobody has to have taken lines before a full queue drops the oldest ones and counts them. Until
// then, it blocks the reader. A visible pane therefore loses nothing, and a hidden one uses bounded memory.
const unattended = time.Second

// lineQueue is a bounded queue of log lines.
type lineQueue struct {
	maxLines, maxBytes int
	lossless           bool // it never counts as unattended

	mu      sync.Mutex
	lines   []Line // starting at head
	head    int
	bytes   int
	dropped uint64
	drained time.Time
	room    chan struct{}
}

func newLineQueue(lines, bytes int) *lineQueue {
	return &lineQueue{maxLines: lines, maxBytes: bytes, drained: time.Now(), room: make(chan struct{}, 1)}
}

func (q *lineQueue) full() bool {
	return len(q.lines)-q.head >= q.maxLines || q.bytes >= q.maxBytes
}

// put appends a line, dropping the oldest ones if the queue is full.
func (q *lineQueue) put(l Line) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.add(l)
}

func (q *lineQueue) add(l Line) {
	for q.full() && !q.lossless {
		q.bytes -= q.lines[q.head].size()
		q.lines[q.head] = Line{}
		q.head++
		q.dropped++
	}
	if q.head > q.maxLines/2 {
		n := copy(q.lines, q.lines[q.head:])
		clear(q.lines[n:])
		q.lines, q.head = q.lines[:n], 0
	}
	if len(q.lines) == cap(q.lines) { // append would copy a large queue five times as often
		q.lines = slices.Grow(q.lines, min(len(q.lines), q.maxLines/2))
	}
	q.lines = append(q.lines, l)
	q.bytes += l.size()
}

// putWait is like put for several lines, but first waits for room, unless the queue is unattended. It returns false if ctx has ended.
func (q *lineQueue) putWait(ctx context.Context, lines ...Line) bool {
	for {
		q.mu.Lock()
		wait := unattended - time.Since(q.drained)
		if q.lossless {
			wait = unattended
		}
		for len(lines) > 0 && (!q.full() || wait <= 0) {
			q.add(lines[0])
			lines = lines[1:]
		}
		q.mu.Unlock()
		if len(lines) == 0 {
			return ctx.Err() == nil
		}
		if !run.Sleep(ctx, wait, q.room) {
			return false
		}
	}
}

// attend records that somebody is taking lines, even if none came from this queue yet, and returns how many there are.
func (q *lineQueue) attend() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.drained = time.Now()
	return len(q.lines) - q.head
}

// oldest returns the sort time of the next line.
func (q *lineQueue) oldest() (at time.Time, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.head == len(q.lines) {
		return time.Time{}, false
	}
	return q.lines[q.head].order, true
}

// drainUntil moves lines that are not newer than end to out, up to its capacity. Growing out for one line that has
// just arrived would copy all others.
func (q *lineQueue) drainUntil(out []Line, end time.Time) []Line {
	q.mu.Lock()
	defer q.mu.Unlock()
	from := q.head
	for ; len(out) < cap(out) && q.head < len(q.lines) && !q.lines[q.head].order.After(end); q.head++ {
		out = append(out, q.lines[q.head])
		q.bytes -= q.lines[q.head].size()
	}
	clear(q.lines[from:q.head])
	if q.head == len(q.lines) {
		q.lines, q.head = q.lines[:0], 0
	}
	run.Wake(q.room)
	return out
}

func (q *lineQueue) droppedLines() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// lineReader reads lines of any length with bounded memory.
type lineReader struct {
	r    *bufio.Reader
	buf  []byte
	open bool // the last line had no line end, so there may be more of it
	// unfinished is how much has arrived of a line that is too long to keep, as long as its end has not.
	unfinished *atomic.Int64
}

func newLineReader(r io.Reader) *lineReader {
	return &lineReader{r: bufio.NewReaderSize(r, 32<<10), unfinished: new(atomic.Int64)}
}

// next returns the next line without its line end, and how many bytes of it were cut. The line is valid until the next
// call. A last line without a line end counts as a line.
func (l *lineReader) next() (line []byte, cut int, err error) {
	// Leave room for the timestamp in front of the text.
	const keep = MaxLine + 64
	l.buf = l.buf[:0]
	l.unfinished.Store(0)
	for {
		part, err := l.r.ReadSlice('\n')
		end := err == nil
		if end {
			part = bytes.TrimSuffix(part[:len(part)-1], []byte("\r"))
		}
		n := min(len(part), keep-len(l.buf))
		l.buf = append(l.buf, part[:n]...)
		if cut += len(part) - n; cut > 0 {
			l.unfinished.Store(int64(len(l.buf) + cut))
		}
		if cut > 0 && !errors.Is(err, bufio.ErrBufferFull) {
			words := mask.WholeWords(l.buf)
			l.buf, cut = words, cut+len(l.buf)-len(words)
		}
		switch {
		case end:
			return l.buf, cut, nil
		case errors.Is(err, bufio.ErrBufferFull):
		case errors.Is(err, io.EOF) && len(l.buf) > 0:
			l.open = true
			return l.buf, cut, nil
		default:
			return nil, 0, err
		}
	}
}

// more reports whether the next line has already arrived.
func (l *lineReader) more() bool {
	arrived, _ := l.r.Peek(l.r.Buffered())
	return bytes.IndexByte(arrived, '\n') >= 0
}

// lineBatch has the lines that have arrived together. Their texts share one piece of memory.
type lineBatch struct {
	lines []Line
	text  []byte
	ends  []int // of the lines in text
}

func (b *lineBatch) add(l Line, text []byte) {
	b.text = append(b.text, text...)
	b.lines, b.ends = append(b.lines, l), append(b.ends, len(b.text))
}

// take returns the lines and empties the batch. They are valid until the next call of add.
func (b *lineBatch) take() []Line {
	lines, text, from := b.lines, string(b.text), 0
	for i, end := range b.ends {
		lines[i].Text, from = text[from:end], end
	}
	b.lines, b.text, b.ends = b.lines[:0], b.text[:0], b.ends[:0]
	return lines
}

// splitTimestamp splits a line into the server's timestamp and the text.
func splitTimestamp(line []byte) (time.Time, []byte) {
	stamp, text, _ := bytes.Cut(line, []byte(" "))
	at, err := time.Parse(time.RFC3339Nano, string(stamp))
	if err != nil {
		return time.Time{}, line
	}
	return at, text
}

// logPosition records how far a log was read: the last timestamp, and how many lines had each timestamp within its
// second. To resume, the follower requests that whole second again and skips as many lines of each timestamp as it has
// seen, so that no line is repeated or lost.
//
// If the last line had no line end when the stream ended, it is sent again in full, in case there was more of it. A
// line without a timestamp does not come from the container: it is the kubelet saying why it stops reading, which it
// repeats on every stream.
type logPosition struct {
	secrets mask.Stream // masks secrets in the lines that are read
	opened  bool        // a stream has been open at least once
	whole   bool        // the log is read from its first line, not from its tail
	first   time.Time   // time of the first line that was read
	joined  bool        // the last lines seen came again, so nothing is missing between the two streams
	since   time.Time   // when the last stream was opened; zero if none was
	last    time.Time
	second  []int64       // times of the lines seen in the second of last, in nanoseconds since 1970
	skip    map[int64]int // how many lines of each time are still to be skipped, while lines that were seen come again
	openAt  int64         // time of the line without a line end, in nanoseconds since 1970; 0 if there is none
	openN   int           // its length in bytes
	said    string        // the last line without a timestamp; empty once others have come since
}

// resume prepares for a stream that was opened again.
func (p *logPosition) resume() {
	p.joined = false
	p.skip = make(map[int64]int, len(p.second))
	for _, at := range p.second {
		p.skip[at]++
	}
}

// seen records a line of n bytes and returns whether it was seen before. open means that it had no line end. A line
// without a timestamp is always new.
func (p *logPosition) seen(at time.Time, n int, open bool) bool {
	if at.IsZero() {
		return false
	}
	k := at.UnixNano()
	if p.first.IsZero() {
		p.first = at
	}
	if p.skip[k] > 0 {
		p.joined = true
		p.skip[k]--
		if p.openAt != k || p.skip[k] > 0 || n <= p.openN {
			return true
		}
		p.openAt, p.openN = 0, 0
		if open {
			p.openAt, p.openN = k, n
		}
		return false // already counted
	}
	if open {
		p.openAt, p.openN = k, n
	}
	if at.Unix() > p.last.Unix() {
		p.second, p.skip = p.second[:0], nil
	}
	if at.Unix() >= p.last.Unix() {
		p.second = append(p.second, k)
	}
	if at.After(p.last) {
		p.last = at
	}
	return false
}

// repeats reports whether a line without a timestamp repeats what the previous stream ended with.
func (p *logPosition) repeats(at time.Time, text []byte) bool {
	return at.IsZero() && p.said != "" && string(text) == p.said
}

// say records a line that is shown.
func (p *logPosition) say(at time.Time, text []byte) {
	if p.said = ""; at.IsZero() {
		p.said = string(text)
	}
}

// missing says what is missing between the last line before an interruption and the first line after it. The server
// sends the second of the last line again; if it does not, the log was rotated in between.
func (p *logPosition) missing(last, next time.Time) string {
	if p.joined || last.IsZero() || next.IsZero() {
		return ""
	}
	if n := int((next.Sub(last) + time.Second - 1) / time.Second); n > 1 {
		return fmt.Sprintf("; up to %ds of logs may be missing", n)
	}
	return "; up to 1s of logs may be missing"
}
