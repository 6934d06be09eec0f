package host

import (
	"context"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"fathom/watchers/snapdate"
)

// Snapshot is a file in the snapshot directory of k3s or RKE2. Its contents are not verified.
type Snapshot struct {
	File string
	Date snapdate.Date
}

// newestSnapshot usually reads one file, because no data is newer than its file.
func (h *Host) newestSnapshot(ctx context.Context) (newest Snapshot) {
	dir := h.Rancher.SnapshotDir
	if dir == "" {
		return newest
	}

	local := h.follow(dir)
	for _, info := range listSnapshots(local) {
		if info.ModTime().Before(newest.Date.At()) {
			break
		}

		date := snapdate.OfPath(ctx, path.Join(local, info.Name()), info.ModTime(), nil)
		if date.Compare(newest.Date) > 0 {
			newest = Snapshot{File: path.Join(dir, info.Name()), Date: date}
		}
	}

	return newest
}

// listSnapshots returns the last modified file first.
func listSnapshots(dir string) (files []fs.FileInfo) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		name := entry.Name()
		info, err := entry.Info()
		if err != nil || strings.HasPrefix(name, ".") || strings.HasSuffix(name, ".part") {
			continue
		}
		if info.Mode().IsRegular() && info.Size() > 0 {
			files = append(files, info)
		}
	}

	slices.SortStableFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	return files
}
