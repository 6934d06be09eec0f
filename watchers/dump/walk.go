package dump

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"fathom/internal/archive"
	"fathom/internal/figure"
)

// limits are far above a real must-gather of several GB. docs/reference/limits.md states them.
type limits struct {
	bytes      int64 // of an archive, expanded
	freeBytes  int64 // beyond these, an archive may only expand to ratio times its size
	ratio      int64
	files      int
	depth      int // of directories
	objects    int
	objectSize int

	// A file is given up after so much text without an object.
	foreignBytes int64 // more than objectSize
	foreignLines int   // outside of documents
}

var defaultLimits = limits{
	bytes: 100 << 30, freeBytes: 1 << 30, ratio: 500, files: 1_000_000, depth: 64, objects: 5_000_000, objectSize: 32 << 20,
	foreignBytes: 64 << 20, foreignLines: 100_000,
}

func exceeds(limit string) error {
	return fmt.Errorf("the dump exceeds the limit of %s: open a subdirectory or a single file", limit)
}

// file is a regular file of a dump.
type file struct {
	name   string // for messages
	path   string // for layouts: with the name of the dump's own directory
	inRoot bool   // it can be opened again by its name
	alone  bool   // it is the whole dump
	packed archive.Format
	*bufio.Reader
}

func (l *loader) walk(ctx context.Context, name string) error {
	if name == Stdin {
		return l.walkStream(ctx, l.options.Stdin)
	}

	input, err := os.Open(name)
	if err != nil {
		return err
	}
	defer input.Close()

	info, err := input.Stat()
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return l.walkDirectory(ctx, name)
	case info.Mode().IsRegular():
		return l.walkFile(ctx, input, info.Size(), info.Name())
	default:
		return l.walkStream(ctx, input)
	}
}

// walkStream reads a text as it comes. It copies an archive to a file first, since that may need random access or a second pass.
func (l *loader) walkStream(ctx context.Context, input io.Reader) error {
	limited := &io.LimitedReader{R: input, N: l.options.limits.bytes + 1}
	stream := bufio.NewReaderSize(limited, 64<<10)

	head, err := stream.Peek(stream.Size())
	switch {
	case err != nil && err != io.EOF:
		return err
	case l.isSnapshot(head):
		return ErrSnapshot
	case archive.Detect(bytes.NewReader(head)) != "":
		return l.walkCopy(ctx, stream)
	}

	err = l.readFile(ctx, file{name: "stdin", alone: true, Reader: stream})
	if limited.N == 0 {
		return exceeds(figure.Bytes(l.options.limits.bytes))
	}
	return err
}

func (l *loader) isSnapshot(head []byte) bool {
	return l.options.IsSnapshot != nil && l.options.IsSnapshot(head)
}

func (l *loader) walkCopy(ctx context.Context, stream io.Reader) error {
	copied, err := newUnnamedFile(l.options.WorkDir)
	if err != nil {
		return err
	}
	defer copied.Close()

	size, err := io.Copy(copied, stream)
	if err != nil {
		return workDirError(err)
	}

	return l.walkFile(ctx, copied, size, "stdin")
}

func (l *loader) walkFile(ctx context.Context, input io.ReaderAt, size int64, name string) error {
	read := func(f file) error {
		if f.name == "" {
			f.name = name
			f.alone = true
		}
		return l.readFile(ctx, f)
	}

	if err := l.walkArchive(ctx, input, size, archive.Walker{}, read); err != nil {
		return err
	}

	switch tarball, err := l.takeVeleroTarball(); {
	case err != nil:
		return err
	case tarball != "":
		return l.walkArchive(ctx, input, size, archive.Walker{Nested: true}, func(f file) error {
			if !strings.HasPrefix(f.name, tarball+"/") {
				return nil
			}
			return read(f)
		})
	case l.items == 0 && len(l.unopened) > 0: // a bundle inside the zip of a ticket system
		l.unopened = nil
		return l.walkArchive(ctx, input, size, archive.Walker{Nested: true}, read)
	default:
		return nil
	}
}

// walkArchive adds the dump's limits to a walker. A file that is in no tar or zip has no name.
func (l *loader) walkArchive(ctx context.Context, input io.ReaderAt, size int64, walker archive.Walker, read func(file) error) error {
	limit := l.options.limits
	walker.MaxBytes = min(limit.bytes, max(limit.freeBytes, limit.ratio*size))
	walker.MaxZipEntries = limit.files

	walker.Visit = func(entry archive.File) error {
		head, _ := entry.Peek(entry.Size()) // the next read repeats an error
		if l.isSnapshot(head) {
			return ErrSnapshot
		}

		name := entry.Name()
		if err := l.countFile(name); err != nil {
			return err
		}
		return read(file{name: name, path: name, packed: entry.Packed, Reader: entry.Reader})
	}

	err := walker.Walk(ctx, &progressReader{ReaderAt: input, total: size, report: l.progress}, size)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the archive is truncated: copy it again")
	}
	return err
}

func (l *loader) countFile(name string) error {
	const maxPath = 4096
	limit := l.options.limits
	l.files++

	switch {
	case l.files > limit.files:
		return exceeds(figure.Plural(limit.files, "file"))
	case strings.Count(name, "/") > limit.depth:
		return exceeds(fmt.Sprintf("%d directory levels", limit.depth))
	case len(name) > maxPath:
		return exceeds(fmt.Sprintf("%d bytes per file path", maxPath))
	default:
		return nil
	}
}

func (l *loader) walkDirectory(ctx context.Context, dir string) (err error) {
	if l.root, err = os.OpenRoot(dir); err != nil {
		return err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}

	names, err := l.listDirectory(ctx)
	if err != nil {
		return err
	}

	for i, name := range names {
		l.progress(int64(i), int64(len(names)))
		if err := l.readFromDirectory(ctx, file{name: name, path: path.Join(filepath.Base(dir), name), inRoot: true}); err != nil {
			return err
		}
	}

	tarball, err := l.takeVeleroTarball()
	if tarball == "" {
		return err
	}
	if err := l.walkArchiveInRoot(ctx, tarball); err != nil {
		return fmt.Errorf("%q: %w", tarball, err)
	}

	return nil
}

func (l *loader) walkArchiveInRoot(ctx context.Context, name string) error {
	input, err := l.root.Open(name)
	if err != nil {
		return err
	}
	defer input.Close()

	info, err := input.Stat()
	if err != nil {
		return err
	}

	return l.walkArchive(ctx, input, info.Size(), archive.Walker{}, func(f file) error {
		f.name = path.Join(name, f.name)
		return l.readFile(ctx, f)
	})
}

// listDirectory leaves out links, devices and pipes.
func (l *loader) listDirectory(ctx context.Context) (names []string, err error) {
	err = fs.WalkDir(l.root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			l.unreadable(name, err)
		case entry.Type().IsRegular():
			names = append(names, name)
		case entry.Type() == fs.ModeSymlink && hasObjectExtension(name):
			l.unreadable(name, errors.New("symlinks are not followed"))
		}

		return l.countFile(name)
	})

	return names, err
}

func (l *loader) readFromDirectory(ctx context.Context, f file) error {
	content, err := l.root.Open(f.name)
	if err != nil {
		l.unreadable(f.name, err)
		return nil
	}
	defer content.Close()

	f.packed = archive.Detect(content)
	f.Reader = bufio.NewReader(content)

	return l.readFile(ctx, f)
}

func (l *loader) progress(done, total int64) {
	percent := done * 100 / max(total, 1)

	if l.options.Progress != nil && percent != l.percent {
		l.percent = percent
		l.options.Progress(done, total)
	}
}

type progressReader struct {
	io.ReaderAt
	done, total int64
	report      func(done, total int64)
}

func (r *progressReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(p, offset)
	r.done = min(r.total, r.done+int64(n))
	r.report(r.done, r.total)

	return n, err
}
