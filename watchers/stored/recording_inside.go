package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	packed "fathom/internal/archive"
	"fathom/internal/figure"
	"fathom/internal/private"
	"fathom/watchers/dump"
	"fathom/watchers/versions"
)

const (
	recordingScratch = "fathom-recording-"

	mostPackedFiles = 10_000
	// A recording is compressed already, so its archive hardly expands.
	mostExpansion = 10
	freeExpansion = 1 << 30
)

// holdsRecording reports whether a directory is a recording, or the parent of one.
func holdsRecording(dir string) bool {
	entries, _ := os.ReadDir(dir) // a file has none
	isRecording := func(entry fs.DirEntry) bool {
		return entry.IsDir() && versions.IsRecording(filepath.Join(dir, entry.Name()))
	}

	return versions.IsRecording(dir) || slices.ContainsFunc(entries, isRecording)
}

// recordingsInside are the directories of the recordings in an archive, or below a directory. They are untrusted.
type recordingsInside []string

func (r *recordingsInside) note(file string) {
	if versions.IsManifestName(path.Base(file)) {
		*r = append(*r, path.Dir(file))
	}
}

// open returns the only recording in a source. Several may be of different clusters, so the user has to choose.
func (r recordingsInside) open(ctx context.Context, source, workDir string) (*Origin, error) {
	if source == dump.Stdin {
		return nil, errors.New("a recording cannot be read from stdin: save its archive to a file")
	}

	dirs := slices.Compact(slices.Sorted(slices.Values(r)))
	has := fmt.Sprintf("%s has %s (%s)", source, figure.Plural(len(dirs), "recording"), figure.Some(dirs, 5))

	switch info, err := os.Stat(source); {
	case err != nil:
		return nil, err
	case info.IsDir() && len(dirs) == 1:
		return OfRecording(filepath.Join(source, dirs[0]))
	case info.IsDir():
		return nil, fmt.Errorf("%s: name one, such as %s", has, filepath.Join(source, dirs[0]))
	case len(dirs) > 1:
		return nil, fmt.Errorf("%s: extract it, and name one", has)
	}

	origin, err := openPackedRecording(ctx, source, dirs[0], cmp.Or(workDir, os.TempDir()))
	if _, isOfDisk := errors.AsType[*fs.PathError](err); isOfDisk {
		return nil, fmt.Errorf("unpacking %s: %w; choose another directory with --work-dir", source, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}

	return origin, nil
}

func openPackedRecording(ctx context.Context, source, dir, workDir string) (*Origin, error) {
	private.Sweep(workDir, recordingScratch)
	scratch, err := private.NewScratch(workDir, recordingScratch)
	if err != nil {
		return nil, err
	}
	defer scratch.Remove() // the store keeps its files open

	copied := filepath.Join(scratch.Dir, "unpacked", filepath.Base(source)) // a recording is named after its directory
	if err := os.MkdirAll(copied, 0o700); err != nil {
		return nil, err
	}
	if err := unpackRecording(ctx, source, dir, copied); err != nil {
		return nil, err
	}

	recording, err := versions.OpenRecording(copied, "")
	if err != nil {
		return nil, err
	}

	return lastStateOf(recording)
}

// unpackRecording copies a recording's own files from one directory of an archive.
func unpackRecording(ctx context.Context, source, dir, to string) error {
	input, err := os.Open(source)
	if err != nil {
		return err
	}
	defer input.Close()

	info, err := input.Stat()
	if err != nil {
		return err
	}

	files := 0
	walker := packed.Walker{MaxBytes: max(freeExpansion, mostExpansion*info.Size()), MaxZipEntries: mostPackedFiles, Nested: true}

	walker.Visit = func(entry packed.File) error {
		name := path.Base(entry.Name())
		if path.Dir(entry.Name()) != dir || !versions.IsFileName(name) {
			return nil
		}
		if files++; files > mostPackedFiles {
			return fmt.Errorf("the recording has more than %d files: %w", mostPackedFiles, packed.ErrRefused)
		}

		output, err := os.OpenFile(filepath.Join(to, name), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}

		_, err = io.Copy(output, entry)
		return cmp.Or(err, output.Close())
	}

	return walker.Walk(ctx, input, info.Size())
}
