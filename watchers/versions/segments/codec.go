package segments

import (
	"sync"

	"github.com/klauspost/compress/zstd"
)

// codec compresses and decompresses the blocks of a log. It allocates nothing before the first one.
type codec struct {
	encoder func() *zstd.Encoder
	decoder func() *zstd.Decoder
	cache   blockCache
}

func newCodec() *codec {
	return &codec{
		encoder: sync.OnceValue(func() *zstd.Encoder {
			e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), // valid options
				zstd.WithWindowSize(1<<19), zstd.WithLowerEncoderMem(true), zstd.WithEncoderCRC(false))
			return e
		}),
		decoder: sync.OnceValue(func() *zstd.Decoder {
			d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxBlock)) // valid options
			return d
		}),
	}
}

// blockCache has the blocks of a log that were decompressed last.
type blockCache struct {
	mu      sync.Mutex
	entries [8]cachedBlock
	next    int
}

type cachedBlock struct {
	segment int64
	block   int32
	records []byte
}

func (c *blockCache) get(segment int64, block int32) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, entry := range c.entries {
		if entry.segment == segment && entry.block == block {
			return entry.records
		}
	}
	return nil
}

func (c *blockCache) put(segment int64, block int32, records []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.entries[c.next] = cachedBlock{segment, block, records}
	c.next = (c.next + 1) % len(c.entries)
}
