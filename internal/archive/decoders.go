package archive

import (
	"bufio"
	"compress/bzip2"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

const (
	maxWindow   = 128 << 20 // enough for xz -9, zstd --ultra -22 and zstd --long
	maxXZBlocks = 100_000   // the decoder keeps an index record for each
)

var errWindow = refuse(fmt.Sprintf("decompression requires a window of more than %d MiB", maxWindow>>20))

func newDecoder(ctx context.Context, format Format, r io.Reader) (io.ReadCloser, error) {
	source := bufio.NewReaderSize(r, 64<<10)

	switch format {
	case Gzip:
		decoder, err := gzip.NewReader(source)
		return &paddedGzip{Reader: decoder, source: source}, err
	case Bzip2:
		return io.NopCloser(bzip2.NewReader(source)), nil
	case XZ:
		decoder, err := xz.NewReader(&xzGuard{ctx: ctx, source: source})
		return io.NopCloser(decoder), err
	default:
		decoder, err := zstd.NewReader(source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxWindow(maxWindow), zstd.WithDecoderMaxMemory(maxWindow))
		if err != nil {
			return nil, err
		}
		return decoder.IOReadCloser(), nil
	}
}

// paddedGzip reads concatenated gzip members, and skips the zeros with which a writer may fill its last block.
type paddedGzip struct {
	*gzip.Reader
	source *bufio.Reader
}

func (g *paddedGzip) Read(p []byte) (int, error) {
	for {
		g.Multistream(false)
		n, err := g.Reader.Read(p)
		if err == io.EOF {
			err = g.openNextMember()
		}
		if n > 0 || err != nil || len(p) == 0 {
			return n, err
		}
	}
}

func (g *paddedGzip) openNextMember() error {
	for {
		b, err := g.source.ReadByte()
		if err != nil {
			return err
		}
		if b != 0 {
			_ = g.source.UnreadByte() // cannot fail after ReadByte
			return g.Reset(g.source)
		}
	}
}

// classify blames the archive for a decoder's error, unless that came from the disk, a limit or the context.
func classify(err error) error {
	if _, fromDisk := errors.AsType[*fs.PathError](err); fromDisk {
		return err
	}
	for _, known := range []error{ErrDamaged, ErrRefused, io.ErrUnexpectedEOF, context.Canceled, context.DeadlineExceeded} {
		if errors.Is(err, known) {
			return err
		}
	}

	switch {
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return errWindow
	case errors.Is(err, zstd.ErrUnknownDictionary):
		return refuse("the zstd stream needs an external dictionary")
	default:
		return fmt.Errorf("%w: %v", ErrDamaged, err)
	}
}

// xzGuard checks each block header before the xz decoder sees it. The decoder allocates whatever dictionary a header
// asks for, up to 4 GiB, and has no option to limit that. It reads a header's size byte first and then the rest, so
// the guard looks for a header, identified by its CRC, at the start of each multi-byte read.
type xzGuard struct {
	ctx      context.Context
	source   *bufio.Reader
	previous byte
	tail     [2]byte // the last bytes that were not padding
	blocks   int
}

func (g *xzGuard) Read(p []byte) (int, error) {
	if len(p) > 1 {
		if err := g.checkBlockHeader(); err != nil {
			return 0, err
		}
	}

	n, err := g.source.Read(p)
	for _, b := range p[:n] {
		g.previous = b
		if b != 0 {
			g.tail = [2]byte{g.tail[1], b}
		}
	}

	if err == io.EOF && string(g.tail[:]) != "YZ" { // the decoder misses a truncation between blocks
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// peekBlockHeader returns the fields between a block header's size byte and its CRC, or nil if no header follows.
func (g *xzGuard) peekBlockHeader() []byte {
	rest, err := g.source.Peek(int(g.previous)*4 + 3)
	if err != nil || g.previous == 0 {
		return nil
	}

	fields := rest[:len(rest)-crc32.Size]
	sum := crc32.Update(crc32.ChecksumIEEE([]byte{g.previous}), crc32.IEEETable, fields)
	if sum != binary.LittleEndian.Uint32(rest[len(fields):]) {
		return nil
	}

	return fields
}

func (g *xzGuard) checkBlockHeader() error {
	const filterCount, hasCompressedSize, hasUncompressedSize, lzma2 = 0x03, 0x40, 0x80, 0x21

	fields := g.peekBlockHeader()
	if fields == nil {
		return nil
	}

	g.blocks++
	if g.blocks > maxXZBlocks {
		return refuse(fmt.Sprintf("the xz stream has more than %d blocks", maxXZBlocks))
	}

	flags := fields[0]
	filter := fields[1:] // after the optional sizes: ID, length of the properties, dictionary size
	for _, size := range []byte{hasCompressedSize, hasUncompressedSize} {
		if flags&size == 0 {
			continue
		}
		_, n := binary.Uvarint(filter)
		if n <= 0 {
			return errors.New("xz: invalid block size")
		}
		filter = filter[n:]
	}

	if flags&filterCount != 0 || len(filter) < 3 || filter[0] != lzma2 {
		return refuse("the xz stream uses a filter other than LZMA2")
	}

	dictionary, err := lzma.DecodeDictCap(filter[2])
	if dictionary > maxWindow {
		return errWindow
	}

	return errors.Join(err, g.ctx.Err())
}
