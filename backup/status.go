package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"time"

	"fathom/backup/snapfile"
	"fathom/watchers/snapdate"
)

// Status describes a snapshot file.
type Status struct {
	File        string    `json:"file"`
	Size        int64     `json:"size"`       // in bytes, including the checksum
	Modified    time.Time `json:"modified"`   // modification time of the file
	AsOf        time.Time `json:"asOf"`       // see [snapdate.Date.At]
	AsOfSource  string    `json:"asOfSource"` // see [snapdate.Date.Source]
	SHA256      string    `json:"sha256,omitempty"`
	Verified    bool      `json:"verified"`              // the contents match the checksum
	Problem     string    `json:"problem,omitempty"`     // what is wrong with it; untrusted
	Verdict     string    `json:"verdict"`               // Whole, Unverified or Damaged
	Compression string    `json:"compression,omitempty"` // the outermost format, such as "gzip" or "tar"; SHA256 is that of the unpacked database
	*Inside

	Date snapdate.Date `json:"-"`
}

// The verdicts of a status.
const (
	Whole      = "whole"
	Unverified = "unverified" // every page is sound, but there is no checksum, as in a member's own database
	Damaged    = "bad"
)

// Bad reports whether the file should not be relied on.
func (s *Status) Bad() bool { return s.Problem != "" }

// Read examines a snapshot: first the checksum and, if that is correct, the contents. inspect opens the database and
// returns a *DamageError if it is damaged, whose text goes into Problem. Read returns any other error if the file could
// not be read. A compressed snapshot is unpacked in a scratch folder in workDir meanwhile.
func Read(ctx context.Context, file, workDir string, inspect func(string) (Inside, error), progress func(done, total int64)) (Status, error) {
	s := Status{File: file, Verdict: Damaged, Compression: snapfile.Compression(file)}
	var unpackIn *scratch
	if s.Compression != "" {
		var err error
		if unpackIn, err = newScratch(workDir); err != nil {
			return s, err
		}
		defer unpackIn.Remove()
	}
	database, whole, err := verified(ctx, file, unpackIn, progress)
	if err != nil && !bad(err) {
		return s, err
	}
	st, serr := os.Stat(file)
	if serr != nil {
		return s, serr
	}
	s.Size, s.Modified, s.SHA256, s.Verified = st.Size(), st.ModTime(), hex.EncodeToString(whole.SHA256), err == nil

	s.Date = snapdate.OfPath(ctx, database, s.Modified, nil)
	s.AsOf = s.Date.At()
	s.AsOfSource = s.Date.Source()

	if err != nil {
		s.Problem = err.Error()
		if !errors.Is(err, snapfile.ErrNoSum) { // without a checksum, it may still be fine
			return s, nil
		}
		if snapfile.InProgress(database) { // etcd's library would wait for the lock for ever
			return s, fmt.Errorf("%s is in use by a running etcd: save a snapshot, or stop etcd first", file)
		}
	}
	in, err := inspect(database)
	if damage, ok := errors.AsType[*DamageError](err); ok {
		s.Problem = damage.What
		s.Verified = false
		return s, nil
	} else if err != nil {
		return s, err
	}
	if s.Inside, s.Verdict = &in, Whole; !s.Verified {
		s.Verdict = Unverified
	}
	return s, nil
}

// verified compares a snapshot with its checksum, and returns the file with its database: the snapshot itself or, if that
// is compressed, a file in s.
func verified(ctx context.Context, file string, s *scratch, progress func(done, total int64)) (string, snapfile.Whole, error) {
	if s == nil || snapfile.Compression(file) == "" {
		whole, err := snapfile.Verify(ctx, file, progress)
		return file, whole, err
	}
	database := s.path("unpacked.db")
	whole, err := snapfile.Unpack(ctx, file, database, progress)
	return database, whole, err
}

// Inspect asks a worker for the contents of a snapshot.
func (w Worker) Inspect(ctx context.Context, file string) (Inside, error) {
	p, err := w.start(ctx, Request{Op: OpInspect, File: file})
	if err != nil {
		return Inside{}, err
	}
	defer func() { _ = p.stop() }()
	r, err := p.reply()
	if ctx.Err() != nil { // the worker was stopped, which says nothing about the file
		return Inside{}, fmt.Errorf("inspection of %s aborted: %w", file, context.Cause(ctx))
	} else if err != nil {
		return Inside{}, err
	}
	return *r.Inside, nil
}
