// Package dump reads the objects and logs in a cluster dump: kubectl's output, a support bundle, a Velero backup, or
// the archive of fathom dump. One reader finds the objects in any JSON or YAML file. The table in layouts.go adds what
// each tool's paths say about them.
//
// A dump is untrusted. Nothing is written to a path that it names, and no link in it is followed. Its content is copied
// to one temporary file without a name; only an index stays in memory.
package dump

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/coverage"
)

// Stdin is the path that names standard input.
const Stdin = "-"

// Errors of [Open], for errors.Is.
var (
	ErrNoObjects = errors.New("no Kubernetes objects found")
	ErrSnapshot  = errors.New("this is an etcd snapshot")
)

// Options say how a dump is opened.
type Options struct {
	BuiltIn  []cluster.Resource      // the resources that need no CRD, each in the version that fathom reads
	WorkDir  string                  // for the temporary file; the system's directory if empty
	Progress func(done, total int64) // may be nil
	Stdin    io.Reader               // read if the path is [Stdin]
	// IsSnapshot looks at the first bytes of each file in an archive. If it is true, Open returns [ErrSnapshot].
	IsSnapshot func(head []byte) bool
	// OnFile is called with the untrusted name of each file, from one goroutine. It may be nil.
	OnFile func(name string)

	limits *limits // nil except in tests
}

// Dump is an open dump. It does not change, and is safe for concurrent use. All its strings are untrusted.
type Dump struct {
	Format        Format
	Collected     time.Time
	TimeEstimated bool        // the dump has no record of its time, so Collected is its newest timestamp
	ServerVersion string      // "v1.32.2+k3s1"; empty if unknown
	ClusterUID    string      // of the kube-system namespace; empty if unknown
	Resources     []*Resource // all that are known to exist, whether collected or not; built-in ones first
	Namespaces    []string    // all that are known to exist, sorted
	Problems      []Problem   // sorted by file
	// Discovered means that a custom resource that is not among Resources did not exist.
	Discovered bool
	// WithoutStatuses means that statuses were removed, so that an empty one says nothing.
	WithoutStatuses bool

	byName     map[schema.GroupResource]*Resource
	logs       map[LogName]attachment
	kubelets   map[kubeletAnswer]attachment
	sharedUIDs *sharedUIDs // nil in most dumps
	spool      *spool
	root       *os.Root // nil unless the dump is a directory
}

// Problem is a file that could not be read completely. What it should have held counts as not collected.
type Problem struct{ File, Why string }

// LogName identifies a container's log.
type LogName struct {
	Namespace, Pod, Container string
	Previous                  bool
}

type kubeletAnswer struct{ node, endpoint string }

// Open reads a file, an archive, a directory or [Stdin]. Close the result.
func Open(ctx context.Context, path string, o Options) (*Dump, error) {
	spool, err := newSpool(o.WorkDir)
	if err != nil {
		return nil, err
	}

	o.limits = cmp.Or(o.limits, &defaultLimits)
	d := &Dump{spool: spool, logs: map[LogName]attachment{}, kubelets: map[kubeletAnswer]attachment{}}
	l := &loader{Dump: d, options: o}

	if err = l.load(ctx, path); err == nil {
		err = l.assemble()
	}
	if err != nil {
		d.Close()
		return nil, err
	}

	return d, nil
}

// Close frees the temporary file.
func (d *Dump) Close() {
	d.spool.close()
	if d.root != nil {
		_ = d.root.Close() // it was only read
	}
}

// Resource returns a resource, or nil if it is not known to exist.
func (d *Dump) Resource(name schema.GroupResource) *Resource { return d.byName[name] }

// LogCount returns how many container logs there are.
func (d *Dump) LogCount() int { return len(d.logs) }

// KubeletCount returns how many answers of kubelets there are.
func (d *Dump) KubeletCount() int { return len(d.kubelets) }

// Log opens a log, unmasked. Its lines may begin with timestamps. A missing log is [coverage.ErrNotCollected].
func (d *Dump) Log(name LogName) (io.ReadCloser, error) {
	log, ok := d.logs[name]
	if !ok {
		return nil, fmt.Errorf("the log was %w", coverage.ErrNotCollected)
	}

	return d.openAttachment(log)
}

// Kubelet opens a kubelet's answer to "configz" or "stats/summary". A missing one is [coverage.ErrNotCollected].
func (d *Dump) Kubelet(node, endpoint string) (io.ReadCloser, error) {
	answer, ok := d.kubelets[kubeletAnswer{node, endpoint}]
	if !ok {
		return nil, fmt.Errorf("the kubelet's %s was %w", endpoint, coverage.ErrNotCollected)
	}

	return d.openAttachment(answer)
}
