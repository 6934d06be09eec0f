package snapfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/internal/safe"
)

// MaxFiles is how many files in a folder are examined.
const MaxFiles = 5000

// backupName matches the names of archives that are listed although fathom cannot tell what they hold.
var backupName = regexp.MustCompile(`(?i)\.db\b|etcd|snap|backup`)

// File describes a snapshot in a folder without opening its database.
type File struct {
	Name        string // relative to the folder; untrusted
	Path        string
	Size        int64 // in bytes
	Total       int64 // if Part: the size when it is complete; 0 if unknown
	Modified    time.Time
	Mode        fs.FileMode
	Sum         bool   // it ends with a checksum
	Part        bool   // an unfinished save, running or aborted
	Writing     bool   // if Part: a process is writing it
	Compression string // such as "gzip"; empty if there is none
	Damage      string // an obvious problem; empty if there is none
}

// List returns the snapshots in a folder, the last modified first, and the number of other files. That is not the order
// of their data: see package snapdate. It does not search subfolders, and ignores files that disappear meanwhile.
func List(dir string) (files []File, others int, err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, 0, fmt.Errorf("reading the backup directory: %w", err)
	}
	defer d.Close()
	entries, err := d.ReadDir(MaxFiles + 1)
	if err != nil && len(entries) == 0 && !errors.Is(err, io.EOF) {
		return nil, 0, fmt.Errorf("reading the backup directory %s: %w", dir, err)
	}
	if len(entries) > MaxFiles {
		return nil, 0, fmt.Errorf("the backup directory %s contains more than %d files: use a dedicated directory for snapshots", dir, MaxFiles)
	}
	return lookAt(dir, entries)
}

// lookAt examines the entries of a folder. If they disappear because the folder does, it returns an error, because that
// is different from an empty folder.
func lookAt(dir string, entries []fs.DirEntry) (files []File, others int, err error) {
	for _, e := range entries {
		if e.IsDir() {
			continue
		}
		f, ok := look(dir, e.Name())
		if !ok {
			if _, err := os.Lstat(f.Path); !errors.Is(err, fs.ErrNotExist) {
				others++
			} else if _, err := os.Stat(dir); err != nil {
				return nil, 0, fmt.Errorf("reading the backup directory: %w", err)
			}
			continue
		}
		files = append(files, f)
	}
	slices.SortFunc(files, func(a, b File) int { return cmp.Or(b.Modified.Compare(a.Modified), strings.Compare(a.Name, b.Name)) })
	return files, others, nil
}

// Look examines a single file. ok is true if it is a snapshot.
func Look(path string) (f File, ok bool) { return look(filepath.Split(path)) }

// look examines a file. ok is true if it is a snapshot or was meant to become one.
func look(dir, name string) (File, bool) {
	f := File{Name: name, Path: filepath.Join(dir, name), Part: strings.HasSuffix(name, PartSuffix)}
	file, err := Open(f.Path)
	if err != nil {
		named := strings.HasSuffix(strings.TrimSuffix(name, PartSuffix), ".db")
		st, serr := os.Stat(f.Path)
		if !named || serr != nil || !st.Mode().IsRegular() {
			return f, false
		}
		f.Size, f.Modified, f.Mode, f.Damage = st.Size(), st.ModTime(), st.Mode(), "cannot be opened: "+reason(err)
		return f, true
	}
	defer file.Close()
	st, err := file.Stat()
	if err != nil {
		return f, false
	}
	f.Size, f.Modified, f.Mode, f.Sum = st.Size(), st.ModTime(), st.Mode(), HasSum(st.Size())
	if f.Compression = compression(file); f.Compression != "" {
		f.Sum = false
		ok := f.lookInArchive(file)
		return f, ok
	}
	h, err := ReadHeader(file)
	if f.Part {
		if err == nil {
			f.Total = h.Size + SumSize
		}
		f.Writing = InProgress(f.Path)
		return f, err == nil || f.Size == 0 || f.Writing
	}
	if errors.Is(err, ErrNotSnapshot) {
		if strings.HasSuffix(name, ".db") { // its name says so
			f.Damage = reason(err)
			return f, true
		}
		return f, false
	}
	w := Whole{Header: h, FileSize: f.Size}
	if err == nil {
		err = w.length(name)
	}
	if err != nil && !errors.Is(err, ErrNoSum) {
		f.Damage = reason(err)
	}
	return f, true
}

// reason returns the cause in an error, without the operation and the file name.
func reason(err error) string {
	for _, known := range []error{errSQLite, ErrNotSnapshot, ErrCut, ErrNoSum, ErrSum, ErrArchive, ErrExists, fs.ErrPermission} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	return err.Error()
}

// Name returns a file name for a snapshot of a cluster: "prod-20260821T143005Z.db". Names sort by time.
func Name(cluster string, at time.Time) string {
	return safe.FileName(cmp.Or(cluster, "etcd")) + "-" + at.UTC().Format("20060102T150405Z") + ".db"
}

// Progress returns how many bytes of the snapshot that is being written to path exist, and how many there will be, or 0
// if that is unknown.
func Progress(path string) (done, total int64) {
	f, ok := look(filepath.Dir(path), filepath.Base(path)+PartSuffix)
	if !ok {
		return 0, 0
	}
	return f.Size, f.Total
}
