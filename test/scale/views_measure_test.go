//go:build scale

package scale

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/actions/journal"
	"fathom/test/kit/pty"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

// rowTimeout ends a row that would take the whole run's time.
const rowTimeout = 3 * time.Minute

// sample is what one process took.
type sample struct {
	cpu, wall       time.Duration
	peak            int64
	requests, chain int
}

// rowResult is a row at one size.
type rowResult struct {
	sample
	peer *sample
}

// measure runs a row and its peer. It returns false if the row has failed the test.
func (r *viewsRun) measure(row viewRow) (rowResult, bool) {
	flags, env := r.connect(row.source)
	requestLog := filepath.Join(r.t.TempDir(), "requests.jsonl")
	args := slices.Concat(r.expand(row.line), flags, []string{"--request-log", requestLog})

	var result rowResult
	var err error
	switch row.mode {
	case onScreen:
		result.sample, err = r.loadOnScreen(row, flags, env, requestLog)
	case printed:
		result.sample, err = runToEnd(r.fathomPath, slices.Concat([]string{"print"}, args, []string{"--timeout", rowTimeout.String()}), env, row.exit)
	default:
		result.sample, err = runToEnd(r.fathomPath, args, env, row.exit)
	}
	if err != nil {
		r.t.Errorf("%s: %v", row.name(), err)
		return result, false
	}

	result.requests, result.chain = r.countRequests(requestLog)
	result.peer = r.measurePeer(row, env)
	return result, true
}

func (r *viewsRun) measurePeer(row viewRow, env []string) *sample {
	isComparable := row.mode != onScreen && slices.Contains(on(fromAPI, fromNode, fromLogAPI, fromNothing), row.source)
	if row.peer == "" || !isComparable {
		return nil
	}

	words := r.expand(row.peer)
	if words[0] == "etcdctl" {
		words[0] = testcluster.Binary(r.t, "etcdctl")
	}
	if _, err := exec.LookPath(words[0]); err != nil {
		r.note("SKIPPED: %s, because %s is not in PATH", row.peer, words[0])
		return nil
	}

	took, err := runToEnd(words[0], words[1:], env, 0)
	if err != nil {
		r.t.Errorf("%s: %v", row.peer, err)
		return nil
	}
	return &took
}

// outputHead keeps the start of an output, and discards the rest.
type outputHead []byte

func (h *outputHead) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), 1000-len(*h))]...)
	return len(p), nil
}

func runToEnd(program string, args, env []string, wantedExit int) (sample, error) {
	ctx, cancel := context.WithTimeout(context.Background(), rowTimeout)
	defer cancel()

	var stdout, stderr outputHead
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = env
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr

	began := time.Now()
	if err := cmd.Start(); err != nil {
		return sample{}, err
	}

	peak := make(chan int64)
	go func() { peak <- watchPeak(ctx, cmd.Process.Pid) }()
	_ = cmd.Wait() // the exit code says more
	took := sample{wall: time.Since(began), cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	cancel()
	took.peak = <-peak

	if *scaleShow {
		fmt.Printf("%s\n%s\n", stdout, stderr)
	}
	if cmd.ProcessState.ExitCode() != wantedExit {
		return took, fmt.Errorf("%s, want exit status %d: %s", cmd.ProcessState, wantedExit, stderr)
	}
	return took, nil
}

// watchPeak polls, because the Maxrss of a child is at least that of this process, which holds the whole cluster.
func watchPeak(ctx context.Context, pid int) (peak int64) {
	for {
		select {
		case <-ctx.Done():
			return peak
		case <-time.After(10 * time.Millisecond):
		}

		if now, err := memoryOf(pid); err == nil {
			peak = now.Peak
		}
	}
}

// countRequests also returns the longest chain: the most requests of which each was sent after the one before was answered.
func (r *viewsRun) countRequests(requestLog string) (requests, chain int) {
	records, err := os.ReadFile(requestLog)
	if errors.Is(err, fs.ErrNotExist) { // a command that cannot send any
		return 0, 0
	}
	testactions.Must(r.t, err)

	// The answers are logged in order, and always taking the first that fits gives the longest chain.
	var answered time.Time
	for record := range bytes.Lines(records) {
		var event journal.Event
		testactions.Must(r.t, json.Unmarshal(record, &event))
		if event.Annotations[journal.AnnotationFate] != journal.Sent {
			continue
		}

		requests++
		if !event.RequestReceivedTimestamp.Before(answered) {
			chain++
			answered = event.StageTimestamp.Time
		}
	}
	return requests, chain
}

// idleKey asks fathom to count up in the window title once its focused pane has loaded.
const idleKey = "\x1b[24;8~"

// The idle key covers only the first rows of the focused pane. What goes on after them shows in a frame's corner, or in a pane.
var (
	cornerState  = regexp.MustCompile(`─ \S [^─]*─╮`)
	finalState   = regexp.MustCompile(`^─ \S (live|saved state|waiting)`)       // a log waits for its kubelet
	progressText = regexp.MustCompile(`loading…|still reading|Esc to stop[^.]`) // with a full stop, it is an instruction
)

func isStillLoading(screen string) bool {
	isWorking := func(corner string) bool { return !finalState.MatchString(corner) }
	return progressText.MatchString(screen) || slices.ContainsFunc(cornerState.FindAllString(screen, -1), isWorking)
}

// screenArgs opens a view with -c, since some have the name of a command.
func screenArgs(words []string) []string {
	firstFlag := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "-") })
	if firstFlag < 0 {
		firstFlag = len(words)
	}
	return append([]string{"-c", strings.Join(words[:firstFlag], " ")}, words[firstFlag:]...)
}

// openLoaded opens a row's view, presses its keys, and returns when the last pane has loaded.
func (r *viewsRun) openLoaded(row viewRow, flags, env []string) (*pty.Terminal, error) {
	args := append(screenArgs(r.expand(row.line)), flags...)
	term, err := pty.Start(r.fathomPath, args, pty.Options{Cols: 200, Rows: 60, Sync: true, Env: env})
	testactions.Must(r.t, err)
	if _, err := term.Wait(rowTimeout, "the first frame", func(s *pty.Screen) bool { return s.Alternate }); err != nil {
		return term, err
	}

	var before string
	for i, key := range append([]string{""}, strings.Split(row.keys, "")...) {
		if err := term.Send(key + idleKey); err != nil {
			return term, err
		}

		var top string
		_, err := term.Wait(rowTimeout, "the loaded pane", func(s *pty.Screen) bool {
			top = s.Row(1) + s.Row(2)
			return strings.HasSuffix(s.Title, fmt.Sprintf("[idle %d]", i+1)) && !isStillLoading(s.String())
		})
		if err != nil {
			return term, err
		}
		if top == before {
			return term, fmt.Errorf("the key %q has no effect:\n%s", key, term.Text())
		}
		before = top
	}
	return term, nil
}

func (r *viewsRun) loadOnScreen(row viewRow, flags, env []string, requestLog string) (sample, error) {
	term, err := r.openLoaded(row, append(flags, "--request-log", requestLog), env)
	screen := &dash{t: r.t, term: term}
	if err != nil {
		return sample{}, errors.Join(err, term.Close())
	}
	defer screen.close()

	took := sample{wall: time.Since(term.Started), cpu: r.cpuOfScreen(term), peak: screen.memory().Peak}
	if *scaleShow {
		fmt.Println(term.Text())
	}
	return took, nil
}

func (r *viewsRun) cpuOfScreen(term *pty.Terminal) time.Duration {
	cpu, err := cpuOf(term.PID())
	testactions.Must(r.t, err)
	return cpu
}

// measureIdle has all screens open at once, since each has to rest for as long as fathom takes to read unwatched kinds again.
func (r *viewsRun) measureIdle(rows []viewRow) {
	screens := map[string]*dash{}
	for _, row := range rows {
		flags, env := r.connect(row.source)
		term, err := r.openLoaded(row, flags, env)
		if err != nil {
			r.t.Errorf("%s: %v", row.name(), errors.Join(err, term.Close()))
			continue
		}

		screens[row.name()] = &dash{t: r.t, term: term}
		defer screens[row.name()].close()
	}
	if len(screens) == 0 {
		return
	}

	<-time.After(settle)
	before := map[string]time.Duration{}
	for name, screen := range screens {
		before[name] = r.cpuOfScreen(screen.term)
	}

	<-time.After(*scaleIdle)
	for name, screen := range screens {
		r.results[name] = rowResult{cpu: r.cpuOfScreen(screen.term) - before[name], wall: *scaleIdle, peak: screen.memory().Peak}
	}
}
