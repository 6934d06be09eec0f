package auditlog

import (
	"bytes"
	"sync"
)

// Decoding takes most of the time, so a few batches of lines are decoded ahead, side by side.
const (
	batchesAhead = 4
	batchBytes   = 256 << 10
	batchLines   = 1000
)

type record struct {
	line    []byte
	err     error // errOverlong, or why there are no more lines
	event   Event
	isEvent bool
}

func (r *record) isLast() bool { return r.err != nil && r.err != errOverlong }

type batch struct {
	decoder
	decoding sync.WaitGroup
	text     []byte
	records  []record
}

// fill reads the next lines and begins to decode them. It reports whether more may follow.
func (b *batch) fill(r *reader) (more bool) {
	if cap(b.text) != 2*batchBytes { // after a long line
		b.text = make([]byte, 0, 2*batchBytes)
	}
	clear(b.records)
	b.text, b.records = b.text[:0], b.records[:0]

	for more = true; more && len(b.text) < batchBytes && len(b.records) < batchLines; {
		line, err := r.nextRecord()
		start := len(b.text)
		b.text = append(b.text, bytes.TrimSpace(line)...)

		next := record{line: b.text[start:], err: err}
		if !r.search.found { // the next line must not be read without knowing that
			r.search.found = b.decode(next.line, &next.event)
		}
		b.records, more = append(b.records, next), !next.isLast()
	}

	b.decoding.Go(func() {
		for i := range b.records {
			b.records[i].isEvent = b.decode(b.records[i].line, &b.records[i].event)
		}
	})
	return more
}

// records yields the current file's lines in their order. Each is valid until the next.
func (r *reader) records(yield func(*record) bool) {
	more := true
	for i := range r.batches {
		more = more && r.batches[i].fill(r)
		defer r.batches[i].decoding.Wait()
	}

	for turn := 0; ; turn++ {
		b := &r.batches[turn%batchesAhead]
		b.decoding.Wait()

		for i := range b.records {
			if !yield(&b.records[i]) || b.records[i].isLast() {
				return
			}
		}
		more = more && b.fill(r)
	}
}
