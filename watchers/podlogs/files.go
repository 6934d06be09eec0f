package podlogs

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// lookAgain is how often a file is looked at for new lines.
const lookAgain = 250 * time.Millisecond

// OpenFiles is like [Open], for the folder in which the kubelet of this node keeps the logs of a pod. It needs no API server.
func OpenFiles(owner *run.Group, dir string, opt Options) *Stream {
	opt.Health = func() watchers.Health { return watchers.Health{} }
	s := &Stream{g: owner.Child(), opt: opt, state: feed.State{Phase: feed.Connecting, Since: time.Now()}}
	s.g.Go("logs in "+dir, func(context.Context) {
		names := opt.Containers
		entries, err := os.ReadDir(dir)
		for i := 0; len(opt.Containers) == 0 && i < min(len(entries), maxLogStreams); i++ {
			names = append(names, entries[i].Name())
		}
		if err != nil || len(names) == 0 {
			s.setState(nil, feed.State{Phase: feed.Unsupported, Why: cmp.Or(err, errors.New("no container has been started")).Error()})
			return
		}
		s.begin(names, len(names))
		for _, p := range s.followed() {
			s.g.Go("log of "+p.name, func(ctx context.Context) { s.followFiles(ctx, p, filepath.Join(dir, p.name)) })
		}
	})
	return s
}

// Runs returns the logs in the folder of a container, the oldest first. Each is named after its number of restarts.
func Runs(dir string) []string {
	number := func(file string) int { n, _ := strconv.Atoi(strings.TrimSuffix(filepath.Base(file), ".log")); return n }
	entries, _ := os.ReadDir(dir)
	var files []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".log") {
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}
	slices.SortFunc(files, func(a, b string) int { return cmp.Compare(number(a), number(b)) })
	return files
}

// LastWritten returns when a container of a pod was last started or its log rotated, or zero.
func LastWritten(dir string) (at time.Time) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().After(at) {
			at = info.ModTime()
		}
	}
	return at
}

// ParseCRI parses a line of such a log: "TIME stderr F TEXT". P in place of F says that the text goes on in the next line
// (k8s.io/cri-client, pkg/logs).
func ParseCRI(line []byte) (at time.Time, text []byte, partial, ok bool) {
	at, rest := splitTimestamp(line)
	_, rest, _ = bytes.Cut(rest, []byte(" "))
	tag, text, _ := bytes.Cut(rest, []byte(" "))
	return at, text, bytes.HasPrefix(tag, []byte("P")), !at.IsZero()
}

// followFiles reads the newest run of a container, and those that follow it.
func (s *Stream) followFiles(ctx context.Context, p *logPart, dir string) {
	runs := Runs(dir)
	if s.opt.Previous {
		runs = runs[:max(0, len(runs)-1)]
	}
	if len(runs) == 0 {
		s.finish(p, "")
		return
	}
	file, tail := runs[len(runs)-1], s.opt.Tail
	for {
		next, err := s.readFile(ctx, p, file, tail)
		switch {
		case err != nil:
			s.setState(p, feed.State{Phase: feed.Unsupported, Why: err.Error()})
			return
		case s.opt.Previous:
			s.end(p, "end of the previous log")
			return
		case next == "":
			s.end(p, "the kubelet has removed this log")
			return
		case next != file:
			s.note(p, p.name+" restarted")
		}
		file, tail = next, -1
	}
}

// readFile follows a file until another takes its place, which it returns. That has the same name if the log was rotated.
func (s *Stream) readFile(ctx context.Context, p *logPart, file string, tail int64) (next string, err error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	opened, _ := f.Stat()
	s.setState(p, feed.State{Phase: feed.Live, Since: time.Now(), Why: "read from this node's disk"})
	r := &fileReader{Reader: bufio.NewReaderSize(f, 2*MaxLine), line: Line{Namespace: s.opt.Namespace, Pod: s.opt.Pod, Container: p.name, Only: s.only()}}
	r.secrets.Known = s.opt.Masker
	if s.opt.Since > 0 {
		r.since = time.Now().Add(-s.opt.Since)
	}
	for over := s.opt.Previous; ; tail = -1 {
		lines, more := r.lines(tail)
		p.put(ctx, lines...)
		if p.hold(0); over && !more {
			return next, nil
		}
		if !more && !run.Sleep(ctx, lookAgain, nil) || ctx.Err() != nil {
			return "", ctx.Err()
		}
		if runs := Runs(filepath.Dir(file)); len(runs) > 0 && !over {
			now, err := os.Stat(runs[len(runs)-1])
			next, over = runs[len(runs)-1], err == nil && !os.SameFile(opened, now)
		} else if _, err := os.Stat(filepath.Dir(file)); err != nil {
			next, over = "", true
		}
	}
}

// fileReader reads the lines of a log that may still grow.
type fileReader struct {
	*bufio.Reader
	line       Line
	since      time.Time
	begun, own []byte // of a line of the file whose end is not there yet; of a line of the container
	secrets    mask.Stream
	err        error // of the last read
}

// lines returns the last tail lines of those that are there or, if tail is not positive, the next ones. more is whether others follow at once.
func (r *fileReader) lines(tail int64) (lines []Line, more bool) {
	for tail > 0 || len(lines) < 1000 {
		part, err := r.ReadSlice('\n')
		if r.begun = append(r.begun, part[:min(len(part), max(0, 2*MaxLine-len(r.begun)))]...); errors.Is(err, bufio.ErrBufferFull) {
			continue
		} else if r.err = err; err != nil {
			return lines, !errors.Is(err, io.EOF) && len(part) > 0
		}
		at, text, partial, ok := ParseCRI(bytes.TrimSuffix(r.begun, []byte("\n")))
		kept := min(len(text), MaxLine-len(r.own))
		r.own, r.line.Cut, r.begun = append(r.own, text[:kept]...), r.line.Cut+len(text)-kept, r.begun[:0]
		if ok && partial {
			continue
		}
		if r.line.Cut > 0 {
			words := mask.WholeWords(r.own)
			r.own, r.line.Cut = words, r.line.Cut+len(r.own)-len(words)
		}
		if r.line.Time, r.line.Text = at, string(r.line.masked(&r.secrets, r.own)); ok && !at.Before(r.since) {
			lines = append(lines, r.line)
		}
		if r.own, r.line.Cut = r.own[:0], 0; tail > 0 && int64(len(lines)) > tail {
			lines = lines[1:]
		}
	}
	return lines, true
}
