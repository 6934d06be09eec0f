package dump

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/klauspost/compress/s2"
	"golang.org/x/sync/errgroup"

	"fathom/internal/figure"
)

// loader fills a dump. One goroutine cuts the files into items, and workers index these.
type loader struct {
	*Dump
	options Options
	queue   chan *batch
	mu      sync.Mutex // guards what the workers add to lists

	// Only for the goroutine that reads.
	records
	lists        []*list
	unopened     []string // archives inside the dump
	unassigned   []unassignedLog
	backup       *list // the record beside a Velero tarball
	files, items int
	percent      int64
	batch        *batch
	buffered     *bufio.Reader // the current file
	documents    *bufio.Reader // the same without its logs
	compressor   *s2.Writer
}

// list is one document of a file: a List, an array, or a single object.
type list struct {
	file  string
	place place

	apiVersion, kind string // of a List
	selfLink         string
	isList           bool
	paged            bool // it is one page of several

	entries   []entry
	manifests int   // items that no API server has stored
	err       error // why items are missing
}

// item is the text of what may be an object.
type item struct {
	of    *list
	text  []byte
	line  int // where it begins if it is YAML, and otherwise 0
	order int
}

// batch is what a worker takes at once. It is reused, or else a dump's whole size would become garbage.
type batch struct {
	items []item
	texts []byte
}

var batches = sync.Pool{New: func() any { return &batch{} }}

func newBatch() *batch {
	b := batches.Get().(*batch)
	b.items = b.items[:0]
	b.texts = b.texts[:0]

	return b
}

const (
	maxWorkers = 4
	batchBytes = 128 << 10
)

func (l *loader) load(ctx context.Context, name string) error {
	group, ctx := errgroup.WithContext(ctx)
	l.queue = make(chan *batch, maxWorkers)
	l.batch = newBatch()
	l.buffered = bufio.NewReaderSize(nil, 64<<10)
	l.documents = bufio.NewReaderSize(nil, 64<<10)

	for range min(runtime.GOMAXPROCS(0), maxWorkers) {
		group.Go(l.indexItems)
	}
	group.Go(func() error {
		defer close(l.queue)
		return cmp.Or(l.walk(ctx, name), l.sendBatch(ctx))
	})

	return cmp.Or(group.Wait(), l.spool.flush())
}

// enqueue copies the text of an item.
func (l *loader) enqueue(ctx context.Context, it item) error {
	l.items++
	it.order = l.items

	b := l.batch
	b.texts = append(b.texts, it.text...)
	it.text = slices.Clip(b.texts[len(b.texts)-len(it.text):])
	b.items = append(b.items, it)

	switch {
	case l.items > l.options.limits.objects:
		return exceeds(figure.Plural(l.options.limits.objects, "object"))
	case len(b.texts) >= batchBytes:
		return l.sendBatch(ctx)
	default:
		return nil
	}
}

func (l *loader) sendBatch(ctx context.Context) error {
	select {
	case l.queue <- l.batch:
		l.batch = newBatch()
	case <-ctx.Done():
	}

	return context.Cause(ctx)
}

// fail keeps the same error whichever worker comes first.
func (l *loader) fail(of *list, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if of.err == nil || err.Error() < of.err.Error() {
		of.err = err
	}
}

func (l *loader) unreadable(name string, err error) {
	if inPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = inPath.Err
	}

	l.lists = append(l.lists, &list{file: name, place: locate(name), err: err})
}

// readFile returns only errors that end the whole dump.
func (l *loader) readFile(ctx context.Context, f file) (err error) {
	if l.options.OnFile != nil {
		l.options.OnFile(f.name)
	}

	at := locate(f.path)
	l.recognize(at, f.path)

	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case at.role == ignored:
	case f.packed != "":
		if mayHoldObjects.MatchString(f.name) {
			l.unopened = append(l.unopened, f.name)
		}
	case at.role == containerLog, at.role == podLog:
		err = l.readLog(f, at)
	case at.role == kubeletFile:
		l.kubelets[kubeletAnswer{at.node, at.endpoint}], err = l.attachFile(f)
	case at.record != nil:
		err = l.readRecord(f, at)
	default:
		err = l.readObjects(ctx, f, at)
	}

	return err
}

func (l *loader) attachFile(f file) (attachment, error) {
	if f.inRoot {
		return attachment{path: f.name}, nil
	}

	return l.attach(func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	})
}

var mayHoldObjects = regexp.MustCompile(`(?i)\.((json|ya?ml|tar)\.\w+|tar|tgz|zip)$`)

func hasObjectExtension(name string) bool {
	extension := strings.ToLower(path.Ext(name))
	return extension == ".json" || extension == ".yaml" || extension == ".yml"
}

func (l *loader) readObjects(ctx context.Context, f file, at place) error {
	l.buffered.Reset(asUTF8(f.Reader))
	f.Reader = l.buffered

	head, _ := f.Peek(lookahead) // the next read repeats an error
	if endsLinesWithCR(head) {
		f.Reader = bufio.NewReader(crToLF{l.buffered})
		head, _ = f.Peek(lookahead)
	}

	switch {
	case f.alone, hasObjectExtension(f.name), beginsAsDump.Match(head):
		search := &objectSearch{text: &withoutLogs{loader: l, text: f.Reader}, limits: l.options.limits}
		l.documents.Reset(search)
		s := &splitter{loader: l, file: f.name, place: at, search: search}
		return s.splitFile(ctx, &textReader{buffer: l.documents, line: 1})
	case l.mayBeCollectorLog(f):
		return l.readLog(f, at)
	default:
		return nil
	}
}
