package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Worker starts worker processes. These run fathom itself, with the hidden command for package worker.
type Worker struct {
	Command []string // program and arguments
	// Refused says why no process may be started, as in read-only mode. It is empty if that is allowed.
	Refused string
}

// Self returns the worker that runs the current program. It uses /proc, because the file may have been replaced since
// the program was started.
func Self(args ...string) Worker {
	program, err := os.Executable()
	if err != nil {
		return Worker{Refused: "cannot locate the fathom binary: " + err.Error()}
	}
	if _, err := os.Stat("/proc/self/exe"); err == nil {
		program = "/proc/self/exe"
	}
	return Worker{Command: append([]string{program}, args...)}
}

// DamageError means that a file has crashed the worker, or that the worker has found a problem in it.
type DamageError struct{ What string }

func (e *DamageError) Error() string { return e.What }

// grace is how long a worker may take to clean up and exit after its input has ended.
const grace = 5 * time.Second

// maxReply is the maximum length of a line in a worker's answer, in bytes. It may contain SampleSize keys, each of up
// to 1.5 MiB in theory.
const maxReply = 64 << 20

// process is a running worker.
type process struct {
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	out    *bufio.Reader
	errors *tail
	cancel context.CancelFunc
	wait   func() error // waits for the process to end; it can be called more than once
}

// start starts a worker and sends it a request. The worker ends with ctx or [process.stop].
func (w Worker) start(ctx context.Context, req Request) (*process, error) {
	if w.Refused != "" {
		return nil, errors.New(w.Refused)
	}
	if err := startedFrom.checkUnchanged(w.Command[0]); err != nil {
		return nil, err
	}
	line, err := json.Marshal(req)
	if err != nil {
		return nil, fmt.Errorf("starting a worker: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	p := &process{cmd: exec.CommandContext(ctx, w.Command[0], w.Command[1:]...), errors: &tail{}, cancel: cancel}
	// Remove variables that change what etcd's library does.
	p.cmd.Env = slices.DeleteFunc(os.Environ(), func(e string) bool { return strings.HasPrefix(e, "ETCD") })
	p.cmd.Stderr = p.errors // for the text of a panic; etcd's logs are discarded
	// Keep the terminal's signals from the worker. The parent handles Ctrl-C, and the worker ends with it.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p.cmd.WaitDelay, p.wait = grace, sync.OnceValue(p.cmd.Wait)
	var out io.ReadCloser
	if p.stdin, err = p.cmd.StdinPipe(); err == nil {
		out, err = p.cmd.StdoutPipe()
	}
	// When ctx ends, the worker is killed. If it has a scratch folder, its input is closed first, so that it can clean
	// up.
	if req.Dir != "" {
		p.cmd.Cancel = func() error { return p.stdin.Close() }
	}
	if err == nil {
		p.out = bufio.NewReaderSize(out, 64<<10)
		err = p.cmd.Start()
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("starting a worker: %w", err)
	}
	if _, err := p.stdin.Write(append(line, '\n')); err != nil {
		return nil, errors.Join(fmt.Errorf("sending a request to the worker: %w", err), p.stop())
	}
	return p, nil
}

// reply waits for the next reply. A *DamageError contains what the worker says about the file, or how the file has
// crashed it.
func (p *process) reply() (Reply, error) {
	var line []byte
	for {
		part, err := p.out.ReadSlice('\n')
		line = append(line, part...)
		if err == nil {
			break
		}
		if errors.Is(err, bufio.ErrBufferFull) && len(line) < maxReply {
			continue
		}
		if errors.Is(err, bufio.ErrBufferFull) {
			return Reply{}, fmt.Errorf("the worker's response exceeds the limit of %d MiB", maxReply>>20)
		}
		if errors.Is(err, io.EOF) {
			return Reply{}, workerFailure(p.died())
		}
		return Reply{}, fmt.Errorf("reading the worker's response: %w", err)
	}
	var r Reply
	if err := json.Unmarshal(line, &r); err != nil {
		return Reply{}, fmt.Errorf("reading the worker's response: %w", err)
	}
	if r.Err != "" {
		return r, workerFailure(r.Err)
	}
	return r, nil
}

// exhausted matches failures that are the machine's, and say nothing about the file.
var exhausted = regexp.MustCompile(`signal: (killed|terminated)|out of memory|cannot allocate memory|no space left on device|disk quota exceeded`)

// workerFailure returns a *DamageError, unless the worker was killed or ran out of memory or disk space.
func workerFailure(what string) error {
	if reason := exhausted.FindString(what); reason != "" {
		return fmt.Errorf("the worker could not finish (%s): free up memory, or use another --work-dir", reason)
	}

	return &DamageError{What: what}
}

// died says why the worker crashed, in a sentence.
func (p *process) died() string {
	err := p.wait()
	if why := p.errors.cause(); why != "" {
		return "the database is corrupt and etcd cannot read it: " + why
	}
	if err != nil {
		return fmt.Sprintf("the worker process exited: %v", err)
	}
	return "the worker process exited without a response"
}

// stop stops the worker and waits for it. It can be called more than once.
func (p *process) stop() error {
	_ = p.stdin.Close()
	timer := time.AfterFunc(grace, p.cancel)
	defer timer.Stop()
	err := p.wait()
	p.cancel()
	if _, ok := errors.AsType[*exec.ExitError](err); ok || errors.Is(err, context.Canceled) || errors.Is(err, os.ErrClosed) {
		return nil // its replies have already shown how it ended
	}
	return err
}

// tail keeps the beginning and the end of a worker's standard error.
type tail struct {
	mu  sync.Mutex
	buf []byte
}

const maxTail = 16 << 10

// Write implements io.Writer.
func (t *tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf = append(t.buf, b...)
	if len(t.buf) > 2*maxTail { // the first line of a panic is the important one, and there may be many goroutines
		t.buf = append(t.buf[:maxTail:maxTail], t.buf[len(t.buf)-maxTail:]...)
	}
	return len(b), nil
}

// cause returns the line that describes the panic or crash.
func (t *tail) cause() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for line := range bytes.Lines(t.buf) {
		s := strings.TrimSpace(string(line))
		for _, prefix := range []string{"panic: ", "fatal error: ", "unexpected fault address", "fathom: "} {
			if strings.HasPrefix(s, prefix) {
				return strings.TrimPrefix(s, "fathom: ")
			}
		}
	}
	return ""
}
