package podlogs

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster/typed"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/watchers"
)

// logSilence is how long a kubelet may send nothing of a log that is not followed.
const logSilence = 30 * time.Second

var (
	errNotStarted    = errors.New("not started, so there is no log")
	errNoPreviousRun = errors.New("no previous run")
	errRemoved       = errors.New("the kubelet has no such container, so there is no log")
	errSilentKubelet = fmt.Errorf("no response for %v", logSilence)
)

// Target is the pods of one cluster whose logs a [Scan] reads.
type Target struct {
	Context string // see [Line]
	Hub     *watchers.Hub
	Err     error      // why there is no Hub
	Pod     string     // if empty, Pods selects them
	Pods    SetOptions // only the selection counts, not the range
	Dir     string     // if set, the kubelet's directory of Pod is read instead of Hub
}

// logRequest is a part of one run's log.
type logRequest struct {
	listedContainer
	previous bool
	since    time.Time
	tail     int64 // all lines unless positive
}

// lineFunc takes the time and the texts of a line, and returns false to end the read.
type lineFunc func(*Line) bool

// Check returns an error if the pods cannot be listed, or none of them has the chosen container.
func (t *Target) Check(ctx context.Context) error {
	_, err := t.list(ctx)
	return err
}

func (t *Target) list(ctx context.Context) (containerList, error) {
	list, err := t.listAll(ctx)
	if err != nil || t.Pods.Container == "" || len(list.containers) == 0 {
		return list, err
	}

	var chosen []listedContainer
	var names []string
	for _, container := range list.containers {
		if names = append(names, container.name); container.name == t.Pods.Container {
			container.only = true
			chosen = append(chosen, container)
		}
	}

	if list.containers = chosen; len(chosen) == 0 {
		slices.Sort(names)
		return list, fmt.Errorf("no container is named %s: use %s", t.Pods.Container, figure.Some(slices.Compact(names), 5))
	}
	return list, nil
}

func (t *Target) listAll(ctx context.Context) (containerList, error) {
	if t.Err != nil {
		return containerList{}, t.Err
	}
	if t.Dir == "" {
		return listContainers(ctx, t.Hub, t.Pod, t.Pods)
	}

	list := containerList{pods: 1}
	entries, err := os.ReadDir(t.Dir)

	for _, entry := range entries {
		list.containers = append(list.containers, listedContainer{
			namespace: t.Pods.Namespace, pod: t.Pod, name: entry.Name(),
			restarted: len(Runs(filepath.Join(t.Dir, entry.Name()))) > 1, only: len(entries) == 1,
		})
	}

	return list, err
}

func (t *Target) read(ctx context.Context, r logRequest, take lineFunc) error {
	switch {
	case t.Dir != "":
		return t.readFile(r, take)
	case ArchiveOf(t.Hub) != nil:
		return t.readArchive(ctx, r, take)
	case t.Hub.Client() == nil:
		return watchers.ErrNoKube
	case r.unscheduled: // the API server would return an empty log
		return errNotStarted
	default:
		return t.readKubelet(ctx, r, take)
	}
}

func (t *Target) readFile(r logRequest, take lineFunc) error {
	runs := Runs(filepath.Join(t.Dir, r.name))

	switch {
	case len(runs) == 0:
		return errNotStarted
	case r.previous && len(runs) == 1:
		return errNoPreviousRun
	case r.previous:
		runs = runs[:len(runs)-1]
	}

	file, err := os.Open(runs[len(runs)-1])
	if err != nil {
		return err
	}
	defer file.Close()

	reader := &fileReader{Reader: bufio.NewReaderSize(file, 2*MaxLine), since: r.since, secrets: mask.Stream{Known: t.Pods.Masker}}
	for {
		lines, _ := reader.lines(r.tail)
		for _, line := range lines {
			if !take(&line) {
				return nil
			}
		}

		if errors.Is(reader.err, io.EOF) {
			return nil
		} else if reader.err != nil {
			return reader.err
		}
	}
}

func (t *Target) readArchive(ctx context.Context, r logRequest, take lineFunc) error {
	log := savedLog{line: Line{Namespace: r.namespace, Pod: r.pod, Container: r.name}, previous: r.previous}
	log.secrets.Known = t.Pods.Masker
	if err := log.open(ctx, ArchiveOf(t.Hub), r.tail, r.since); err != nil {
		return err
	}
	defer log.body.Close()

	for {
		err := log.advance()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil || !take(&log.line) {
			return err
		}
	}
}

func (t *Target) readKubelet(ctx context.Context, r logRequest, take lineFunc) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	silence := time.AfterFunc(logSilence, func() { cancel(errSilentKubelet) })
	defer silence.Stop()

	body, err := typed.CoreV1(t.Hub.Client()).Pods(r.namespace).GetLogs(r.pod, r.options()).Stream(ctx)
	if err == nil {
		defer body.Close()
		err = readStamped(timedReader{body, silence}, t.Pods.Masker, take)
	}

	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}

	return classifyRefusal(err)
}

// classifyRefusal goes by the messages of the kubelet's validateContainerLogStatus, which sets no status reasons.
func classifyRefusal(err error) error {
	if !apierrors.IsBadRequest(err) {
		return err
	}

	switch message := err.Error(); {
	case strings.Contains(message, "previous terminated container"):
		return errNoPreviousRun
	case strings.Contains(message, "is waiting to start"):
		return errNotStarted
	case strings.Contains(message, `" is terminated`), strings.Contains(message, `" is not available`): // evicted or rejected
		return errRemoved
	default:
		return err
	}
}

func (r logRequest) options() *corev1.PodLogOptions {
	options := &corev1.PodLogOptions{Container: r.name, Previous: r.previous, Timestamps: true}
	if r.tail > 0 {
		options.TailLines = &r.tail
	}
	if !r.since.IsZero() {
		options.SinceTime = &metav1.Time{Time: r.since}
	}

	return options
}

func readStamped(body io.Reader, known *mask.Masker, take lineFunc) error {
	secrets := mask.Stream{Known: known}
	stamped := false
	var line Line

	for reader := newLineReader(body); ; {
		written, cut, err := reader.next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}

		line.Time, written = splitTimestamp(written)
		line.Text, line.Cut = string(line.masked(&secrets, written)), cut
		if line.Time.IsZero() && isKubeletError(line.Text, reader.open, stamped) {
			return errors.New(line.Text)
		}

		stamped = stamped || !line.Time.IsZero()
		if !take(&line) {
			return nil
		}
	}
}

// timedReader runs its timer only while it waits for the server, and not while the server waits for it.
type timedReader struct {
	body    io.Reader
	silence *time.Timer
}

func (r timedReader) Read(p []byte) (int, error) {
	r.silence.Reset(logSilence)
	defer r.silence.Stop()

	return r.body.Read(p)
}
