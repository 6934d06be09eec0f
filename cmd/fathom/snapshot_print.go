package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	xterm "github.com/charmbracelet/x/term"

	"fathom/backup"
	"fathom/internal/figure"
	"fathom/internal/plain"
	"fathom/internal/run"
	"fathom/internal/safe"
	backupviews "fathom/views/etcd/backup"
)

// progress shows the progress of an operation on a terminal, in one line that is overwritten.
type progress struct {
	w    io.Writer // nil if the output is not a terminal
	last time.Time
	what string
	wide int
	stop func()
}

func newProgress(f *os.File) *progress {
	if !xterm.IsTerminal(f.Fd()) {
		return &progress{}
	}
	return &progress{w: f}
}

// step returns the function that shows the progress of a step.
func (p *progress) step(what string) func(done, total int64) {
	return func(done, total int64) {
		if p.w == nil || what == p.what && time.Since(p.last) < 100*time.Millisecond {
			return
		}
		p.last, p.what = time.Now(), what
		s := what
		if total > 0 {
			s += fmt.Sprintf(" %d%% of %s", 100*done/total, figure.Bytes(total))
		}
		pad := strings.Repeat(" ", max(0, p.wide-len(s)))
		p.wide = len(s)
		fmt.Fprintf(p.w, "\r%s%s", safe.String(s), pad)
	}
}

// follow shows the progress of an operation that does not report it, by calling look until end.
func (p *progress) follow(what string, look func() (done, total int64)) {
	if p.w == nil {
		return
	}
	g := run.NewGroup(context.Background(), nil)
	show := p.step(what)
	g.Go("progress", func(ctx context.Context) {
		for on := true; on; on = run.Sleep(ctx, 200*time.Millisecond, nil) {
			show(look())
		}
	})
	p.stop = g.Stop
}

// end removes the line.
func (p *progress) end() {
	if p.stop != nil {
		p.stop()
		p.stop = nil
	}
	if p.w != nil && p.wide > 0 {
		fmt.Fprintf(p.w, "\r%s\r", strings.Repeat(" ", p.wide))
		p.wide, p.what = 0, ""
	}
}

// savedStatus is the output of save and status.
type savedStatus struct {
	backup.Status
	Member   string `json:"member,omitempty"` // the member from which it was taken
	MemberID string `json:"memberID,omitempty"`
}

// printStatus prints the status of a snapshot. It returns the exit code as an error if the snapshot is bad.
func printStatus(s savedStatus, out string) error {
	var err error
	if out == "json" {
		s.Inside = withoutSample(s.Inside)
		err = printJSON(s)
	} else {
		var rows [][]string
		line := func(name, format string, args ...any) {
			rows = append(rows, []string{name, fmt.Sprintf(format, args...)})
		}
		line("file", "%s", s.File)
		if s.Member != "" {
			line("from", "%s", s.Member)
		}
		line("saved", "%s", s.Date.Format(time.RFC3339))
		line("size", "%s (%d bytes)", figure.Bytes(s.Size), s.Size)
		if s.Compression != "" {
			line("packed", "with %s", s.Compression)
		}
		if in := s.Inside; in != nil {
			line("revision", "%d", in.Revision)
			line("keys", "%d (%d revisions stored, history since revision %d)", in.Keys, in.Revisions, in.CompactRevision)
			line("hash", "%08x (as in etcdutl snapshot status)", in.Hash)
			line("hashKV", "%08x (as in etcdctl endpoint hashkv --rev %d)", in.HashKV, in.At())
			line("storage", "%s", cmp.Or(in.StorageVersion, "older than etcd 3.6"))
			var names []string
			for _, m := range in.Members {
				names = append(names, cmp.Or(m.Name, m.ID))
			}
			line("members", "%s", strings.Join(names, ", "))
		}
		if s.SHA256 != "" {
			line("sha256", "%s", s.SHA256)
		}
		switch {
		case s.Verdict == backup.Unverified:
			line("verdict", "UNVERIFIED: %s", backupviews.NoChecksum)
		case s.Bad():
			line("verdict", "BAD: %s", s.Problem)
		default:
			line("verdict", "whole: checksum matches and all database pages are valid")
		}
		fmt.Fprint(stdout, plain.Table(rows...))
	}
	return cmp.Or(err, gate{}.end(answer{hasFailed: s.Bad()}))
}

// withoutSample removes the sampled keys, which only the drill needs.
func withoutSample(in *backup.Inside) *backup.Inside {
	if in == nil {
		return nil
	}
	out := *in
	out.Sample = nil
	return &out
}

func printJSON(v any) error {
	enc := json.NewEncoder(stdout)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// printReport prints the result of a drill. It returns the exit code as an error if the snapshot is bad.
func printReport(r backup.Report, out string) error {
	var err error
	if out == "json" {
		r.Inside = withoutSample(r.Inside)
		err = printJSON(r)
	} else {
		var rows [][]string
		for _, c := range r.Checks {
			rows = append(rows, []string{string(c.Verdict), c.Name, c.Text})
		}
		fmt.Fprintf(stdout, "%s%s\n", plain.Table(rows...), safe.String(backupviews.DrillVerdict(r)))
	}
	return cmp.Or(err, gate{}.end(answer{hasFailed: r.Verdict != backup.Passed}))
}
