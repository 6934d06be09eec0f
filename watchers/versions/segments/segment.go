// Package segments is an append-only log of compressed blocks with checksums, in memory or in files. It frees space by
// dropping its oldest segments. It has one writer, and any number of readers in this process or others.
package segments

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// blockTarget trades compression against the cost of reading one record.
	blockTarget = 128 << 10
	// maxBlock leaves room for two versions of the largest object that a watch can send.
	maxBlock = 64 << 20
	// blockHeaderSize covers the payload's length and checksum, the time, the flags, and the header's checksum.
	blockHeaderSize = 4 + 4 + 8 + 1 + 4
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	order      = binary.LittleEndian
)

// Block is what is known of a block without reading it.
type Block struct {
	Last time.Time // of its last record; an empty block only proves that the writer was running
	Late bool      // it has a record that also concerns the previous segment
}

type sealedBlock struct {
	Block
	offset    int64
	size, sum uint32
	payload   []byte // nil if it is in the file
}

// Position is where a record begins.
type Position struct{ Block, Offset int32 }

// Segment is a sequence of blocks. Readers in the writer's process also see the block that is being filled.
type Segment struct {
	Header
	Number int64

	file  *os.File // nil in memory
	codec *codec

	mu       sync.Mutex
	sealed   []sealedBlock
	open     []byte
	opened   Block // zero if there is no open block
	size     int64 // of the header and the sealed blocks
	rawSize  int64 // of the sealed blocks, if this process wrote them
	unsynced bool
	unread   bool // the file may have blocks after size
}

// Append adds a record, which may be empty. The log does not delimit records.
func (s *Segment) Append(record []byte, at time.Time, late bool) (Position, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	position := Position{Block: int32(len(s.sealed)), Offset: int32(len(s.open))}
	s.open = append(s.open, record...)
	s.opened = Block{Last: at, Late: s.opened.Late || late}

	if len(s.open) < blockTarget {
		return position, nil
	}
	return position, s.seal()
}

func (s *Segment) seal() error {
	if s.opened.Last.IsZero() {
		return nil
	}

	payload := s.codec.encoder().EncodeAll(s.open, nil)
	block := sealedBlock{
		Block:  s.opened,
		offset: s.size + blockHeaderSize,
		size:   uint32(len(payload)),
		sum:    crc32.Checksum(payload, castagnoli),
	}

	if s.file == nil {
		block.payload = slices.Clone(payload) // without the spare capacity
	} else if _, err := s.file.WriteAt(append(block.encodeHeader(), payload...), s.size); err != nil {
		return err
	}

	s.sealed = append(s.sealed, block)
	s.size = block.offset + int64(block.size)
	s.rawSize += int64(len(s.open))
	s.unsynced = s.unsynced || len(s.open) > 0

	s.open = make([]byte, 0, min(len(s.open), blockTarget)*9/8) // readers may still have the old one
	s.opened = Block{}
	return nil
}

// Flush makes what was appended to a file durable.
func (s *Segment) Flush() error {
	if s.file == nil {
		return nil
	}

	s.mu.Lock()
	err := s.seal()
	unsynced := s.unsynced
	s.unsynced = false
	s.mu.Unlock()

	if err != nil || !unsynced {
		return err
	}
	return s.file.Sync()
}

func (b sealedBlock) encodeHeader() []byte {
	header := order.AppendUint32(order.AppendUint32(nil, b.size), b.sum)
	header = append(order.AppendUint64(header, uint64(b.Last.UnixNano())), 0)
	if b.Late {
		header[len(header)-1] = 1
	}

	return appendChecksum(header)
}

func appendChecksum(data []byte) []byte {
	return order.AppendUint32(data, crc32.Checksum(data, castagnoli))
}

func endsWithChecksum(data []byte) bool {
	end := len(data) - 4
	return crc32.Checksum(data[:end], castagnoli) == order.Uint32(data[end:])
}

// scan finds the blocks that another process has written. A segment ends before its first incomplete block.
func (s *Segment) scan() {
	if !s.unread {
		return
	}
	s.unread = false

	info, err := s.file.Stat()
	header := make([]byte, blockHeaderSize)

	for err == nil {
		if _, err = s.file.ReadAt(header, s.size); err != nil || !endsWithChecksum(header) {
			return
		}

		block := sealedBlock{
			Block:  Block{Last: time.Unix(0, int64(order.Uint64(header[8:]))), Late: header[16] == 1},
			offset: s.size + blockHeaderSize,
			size:   order.Uint32(header),
			sum:    order.Uint32(header[4:]),
		}
		if block.size > maxBlock || block.offset+int64(block.size) > info.Size() {
			return
		}

		s.sealed = append(s.sealed, block)
		s.size = block.offset + int64(block.size)
	}
}

// Len returns the number of blocks. The last one may still grow.
func (s *Segment) Len() int32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scan()

	if s.opened.Last.IsZero() {
		return int32(len(s.sealed))
	}
	return int32(len(s.sealed) + 1)
}

// Block describes one of the first [Segment.Len] blocks.
func (s *Segment) Block(i int32) Block {
	s.mu.Lock()
	defer s.mu.Unlock()

	if int(i) == len(s.sealed) {
		return s.opened
	}
	return s.sealed[i].Block
}

// End returns the last time at which the writer is known to have been running.
func (s *Segment) End() time.Time {
	if n := s.Len(); n > 0 {
		return s.Block(n - 1).Last
	}

	return s.Start
}

// Read returns the records of a block. The caller must not modify them.
func (s *Segment) Read(i int32) ([]byte, error) {
	s.mu.Lock()
	if int(i) == len(s.sealed) {
		defer s.mu.Unlock()
		return s.open, nil
	}
	block := s.sealed[i]
	s.mu.Unlock()

	if records := s.codec.cache.get(s.Number, i); records != nil || block.size == 0 {
		return records, nil
	}

	if s.file != nil {
		block.payload = make([]byte, block.size)

		switch _, err := s.file.ReadAt(block.payload, block.offset); {
		case errors.Is(err, os.ErrClosed):
			return nil, errors.New("this part of the recording has expired")
		case err != nil:
			return nil, fmt.Errorf("reading %s: %w", s.file.Name(), err)
		case crc32.Checksum(block.payload, castagnoli) != block.sum:
			return nil, fmt.Errorf("%s is corrupt at byte %d: checksum mismatch", s.file.Name(), block.offset)
		}
	}

	records, err := s.codec.decoder().DecodeAll(block.payload, nil)
	if err == nil {
		s.codec.cache.put(s.Number, i, records)
	}
	return records, err
}

// Size returns the bytes that the segment takes.
func (s *Segment) Size() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.unread {
		if info, err := s.file.Stat(); err == nil {
			return info.Size()
		}
	}
	return s.size
}

// Compressed estimates what records of some size take, from those that this process has appended.
func (s *Segment) Compressed(rawSize int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.rawSize == 0 {
		return 0
	}
	return int64(float64(rawSize) * min(1, float64(s.size)/float64(s.rawSize)))
}
