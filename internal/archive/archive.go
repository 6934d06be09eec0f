// Package archive streams the files in tar, zip, gzip, zstd, xz and bzip2, and in combinations of them, with bounded
// memory and expansion. It recognises formats by content, and writes nothing to disk.
package archive

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"fathom/internal/figure"
)

// Errors of a walk, for errors.Is. A truncated archive gives io.ErrUnexpectedEOF.
var (
	ErrDamaged = errors.New("the archive is corrupt")
	// ErrRefused is for an archive that may be intact, but is unsupported or exceeds a limit.
	ErrRefused = errors.New("extract it first")
)

func refuse(why string) error { return fmt.Errorf("%s: %w", why, ErrRefused) }

// ExpansionError reports that [Walker.MaxBytes] was exceeded. It matches [ErrRefused].
type ExpansionError struct{ Limit int64 }

func (e *ExpansionError) Error() string {
	return fmt.Sprintf("the archive expands to more than %s: %v", figure.Bytes(e.Limit), ErrRefused)
}

func (e *ExpansionError) Unwrap() error { return ErrRefused }

const maxLayers = 4

// Layer is one step of unpacking.
type Layer struct {
	Format Format `json:"format"`
	Entry  string `json:"entry,omitempty"` // the name in a tar or zip; untrusted, so never use it as a path
}

// File is a regular file in an archive. It can only be read during the call that receives it.
type File struct {
	*bufio.Reader
	Layers []Layer // outermost first
	Packed Format  // set if the file is itself an archive, which was not opened
}

// Name returns the file's path through all layers, or "" if it is in no tar or zip. It is untrusted.
func (f File) Name() string {
	name := ""
	for _, layer := range f.Layers {
		name = path.Join(name, strings.ReplaceAll(layer.Entry, `\`, "/")) // as Compress-Archive writes them
	}

	return name
}

// Walker reads one archive at a time.
type Walker struct {
	// MaxBytes limits the total output at each layer, including skipped data. Visit may raise it.
	MaxBytes int64
	// MaxZipEntries limits a zip's directory, which is held in memory.
	MaxZipEntries int
	// Nested also opens the entries of a tar or zip that are packed themselves. A zip needs random access, so it is
	// only opened as the outermost layer.
	Nested bool
	// Visit is called for each file, and need not read it. An error ends the walk and is returned unchanged.
	Visit func(File) error

	produced [maxLayers + 1]int64
}

// Walk visits the files of an archive. A plain file is visited with no layers.
func (w *Walker) Walk(ctx context.Context, r io.ReaderAt, size int64) error {
	clear(w.produced[:])

	switch format := Detect(r); {
	case format == Zip:
		return w.walkZip(ctx, r, size)
	case format != "" && !format.Supported():
		return refuse("compressed with " + string(format) + "; supported formats are tar, zip, gzip, zstd, xz and bzip2")
	default:
		return w.walkStream(ctx, io.NewSectionReader(r, 0, size), nil)
	}
}

func (w *Walker) walkStream(ctx context.Context, r io.Reader, layers []Layer) error {
	stream := bufio.NewReaderSize(&meter{ctx: ctx, walker: w, depth: len(layers), source: r}, headSize)
	head, err := stream.Peek(headSize)
	if err != nil && err != io.EOF {
		return err
	}

	format := detectHead(head)
	isEntry := len(layers) > 0 && layers[len(layers)-1].Entry != ""

	switch {
	case !format.Supported(), format == Zip, isEntry && !w.Nested:
		return w.Visit(File{Reader: stream, Layers: layers, Packed: format})
	case len(layers) == maxLayers:
		return refuse(fmt.Sprintf("the archive is nested more than %d layers deep", maxLayers))
	case format == Tar:
		return w.walkTar(ctx, stream, layers)
	}

	decoder, err := newDecoder(ctx, format, stream)
	if err != nil {
		return classify(err)
	}
	defer decoder.Close()

	return w.walkStream(ctx, decoder, append(slices.Clip(layers), Layer{Format: format}))
}

func (w *Walker) walkTar(ctx context.Context, r io.Reader, layers []Layer) error {
	entries := tar.NewReader(r)
	for {
		header, err := entries.Next()
		if err == io.EOF {
			_, err = io.Copy(io.Discard, r) // the compression's checksum comes last
			return err
		}
		if err != nil {
			return classify(err)
		}
		if header.Typeflag != tar.TypeReg && header.Typeflag != tar.TypeGNUSparse {
			continue
		}

		if err := w.walkStream(ctx, entries, append(slices.Clip(layers), Layer{Tar, header.Name})); err != nil {
			return err
		}
	}
}

func (w *Walker) walkZip(ctx context.Context, r io.ReaderAt, size int64) error {
	entries, err := readZipDirectory(r, size, w.MaxZipEntries)
	if err != nil {
		return err
	}

	const encrypted = 1
	for _, entry := range entries {
		if entry.Mode().IsDir() {
			continue
		}

		content, err := entry.Open()
		if err != nil || entry.Flags&encrypted != 0 {
			return refuse("the zip archive is encrypted or uses an unsupported compression method")
		}

		err = w.walkStream(ctx, content, []Layer{{Zip, entry.Name}})
		_ = content.Close() // it only repeats read errors
		if err != nil {
			return err
		}
	}

	return nil
}

// readZipDirectory bounds the bytes that archive/zip may read, because that loads every entry before it counts them.
func readZipDirectory(r io.ReaderAt, size int64, maxEntries int) ([]*zip.File, error) {
	const bytesPerEntry, trailer = 1 << 10, 128 << 10
	source := &budgetReaderAt{source: r, left: maxEntries*bytesPerEntry + trailer}

	directory, err := zip.NewReader(source, size)
	switch {
	case source.left < 0, err == nil && len(directory.File) > maxEntries:
		return nil, refuse(fmt.Sprintf("the zip archive contains more than %d files", maxEntries))
	case errors.Is(err, zip.ErrFormat): // the directory comes last
		return nil, io.ErrUnexpectedEOF
	case err != nil:
		return nil, classify(err)
	}

	source.unlimited = true
	return directory.File, nil
}

type budgetReaderAt struct {
	source    io.ReaderAt
	left      int
	unlimited bool
}

func (b *budgetReaderAt) ReadAt(p []byte, offset int64) (int, error) {
	if !b.unlimited {
		b.left -= len(p)
	}
	if b.left < 0 {
		return 0, ErrRefused
	}

	return b.source.ReadAt(p, offset)
}

// meter counts a layer's output against the limit, and classifies its errors. The first error is permanent.
type meter struct {
	ctx    context.Context
	walker *Walker
	depth  int
	source io.Reader
	err    error
}

func (m *meter) Read(p []byte) (int, error) {
	if m.err != nil {
		return 0, m.err
	}

	n, err := m.source.Read(p)
	m.walker.produced[m.depth] += int64(n)

	switch {
	case m.ctx.Err() != nil:
		m.err = m.ctx.Err()
		return 0, m.err
	case m.walker.produced[m.depth] > m.walker.MaxBytes:
		m.err = &ExpansionError{Limit: m.walker.MaxBytes}
		return 0, m.err
	case err == nil, err == io.EOF:
		m.err = err
	default:
		m.err = classify(err)
	}

	return n, m.err
}
