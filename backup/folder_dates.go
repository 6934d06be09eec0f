package backup

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"fathom/backup/snapfile"
	"fathom/watchers/snapdate"
)

// datedAtOnce hides the latency of a network file system.
const datedAtOnce = 8

// dateFiles returns a row for each file, and reads only those that are new or have changed. It needs no worker, so
// read-only mode has the dates too.
func (f *Folder) dateFiles(ctx context.Context, files []snapfile.File) []*Row {
	known := map[string]*Row{}
	f.mu.Lock()
	for _, row := range f.rows {
		known[row.Path] = row
	}
	f.mu.Unlock()

	var reads errgroup.Group
	reads.SetLimit(datedAtOnce)

	rows := make([]*Row, len(files))
	for i, file := range files {
		row := &Row{File: file}
		rows[i] = row

		if before := known[file.Path]; before != nil && before.describes(file) {
			row.Date = before.Date
			continue
		}

		reads.Go(func() error {
			row.Date = snapdate.OfPath(ctx, file.Path, file.Modified, nil)
			return nil
		})
	}

	_ = reads.Wait() // a file that cannot be read is undated
	return rows
}

// describes compares the damage too, because a file may have become readable.
func (r *Row) describes(file snapfile.File) bool {
	return r.Size == file.Size && r.Modified.Equal(file.Modified) && r.Damage == file.Damage
}

func (r *Row) seemsComplete() bool { return !r.Part && r.Damage == "" }

func sortNewestFirst(rows []*Row) {
	slices.SortStableFunc(rows, func(a, b *Row) int {
		return cmp.Or(b.Date.Compare(a.Date), b.Modified.Compare(a.Modified))
	})
}
