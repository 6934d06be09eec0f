// Package dumpfile writes the archive of fathom dump: a cluster's objects, log tails and kubelet configurations, with
// secrets masked. Package dump declares the layout, and reads it.
package dumpfile

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/version"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/dump"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

const (
	secretsResource = "secrets"
	eventsResource  = "events"
)

// Options say what is collected.
type Options struct {
	Selection     string             // of namespaces; empty for the whole cluster
	OwnNamespaces []string           // tried if listing namespaces is forbidden
	LogLines      int64              // of each container; 0 for no logs
	Strict        bool               // also mask configuration that is not known to be secret
	Version       string             // fathom's
	Progress      func(doing string) // may be nil; never called concurrently
}

// Result says what an archive holds and lacks.
type Result struct {
	Objects, Logs, Kubelets int
	Gaps                    []coverage.Gap
	Masked                  mask.Summary
}

// collector is one run of [Write].
type collector struct {
	Options
	reader   watchers.Reader
	client   *cluster.REST
	archive  *archive
	held     heldPages
	exporter *mask.Exporter
	stop     context.CancelCauseFunc // fails all further reads

	namespaces []string // those that are selected and known
	logs       []dump.LogName
	nodes      []string

	kinds, kindsBegun int
	timeouts          int       // of lists in a row
	timedOutAt        time.Time // the last of them
}

// Write writes an archive. A read that fails, also because ctx has ended, is a gap in a valid archive. After an error,
// the output is useless. Without a client, only objects are collected.
func Write(ctx context.Context, to io.Writer, from watchers.Reader, client *cluster.REST, o Options) (Result, error) {
	served, err := from.Resources(ctx)
	if err != nil {
		return Result{}, err
	}

	ctx, ledger := coverage.Track(ctx)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	c := &collector{Options: o, reader: from, client: client, archive: newArchive(to, from.Now(), stop), stop: stop}
	if err := c.findNamespaces(ctx); err != nil {
		return Result{}, err
	}

	c.exporter = mask.NewExporter(o.Strict)

	var result Result
	index := c.newIndex(ctx, served)
	stages := collectionOrder(served.List)
	c.kinds = len(slices.Concat(stages...))

	for _, stage := range stages {
		index.Resources = append(index.Resources, c.collectResources(ctx, stage)...)
	}
	for _, indexed := range index.Resources {
		result.Objects += indexed.Objects
	}
	index.CollectedAt = from.Now().UTC().Truncate(time.Second)

	c.exporter.LearnMasked()
	if err := c.held.writeTo(c.archive, c.exporter); err != nil {
		return Result{}, err
	}

	if client != nil {
		result.Logs = c.collectLogs(ctx)
		result.Kubelets = c.collectKubelets(ctx)
	}

	text, err := json.MarshalIndent(index, "", "  ")
	if err != nil {
		return Result{}, err
	}
	c.archive.add(dump.IndexFile, append(text, '\n'))

	result.Gaps = ledger.Gaps()
	for i, gap := range result.Gaps {
		result.Gaps[i].Why = c.exporter.Text(gap.Why)
	}
	result.Masked = c.exporter.Summary()

	return result, c.archive.close()
}

func (c *collector) report(format string, args ...any) {
	if c.Progress != nil {
		c.Progress(fmt.Sprintf(format, args...))
	}
}

func (c *collector) newIndex(ctx context.Context, served *cluster.Resources) dump.Index {
	index := dump.Index{Format: dump.IndexFormat, Fathom: c.Version}

	for _, failure := range served.Partial {
		if group, _, _ := strings.Cut(failure.GroupVersion, "/"); !isMetricsGroup(group) {
			index.Undiscovered = append(index.Undiscovered, failure.GroupVersion)
			coverage.Record(ctx, scan.DiscoveryGap(failure))
		}
	}

	ctx, cancel := context.WithTimeout(coverage.Untracked(ctx), watchers.RequestTimeout)
	defer cancel()

	if system := c.reader.Get(ctx, kinds.Namespaces(), "", metav1.NamespaceSystem); system.Found() {
		index.ClusterUID = string(system.Object.GetUID())
	}

	if c.client != nil {
		var info version.Info
		if text, err := c.client.Core().Get().AbsPath("/version").DoRaw(ctx); err == nil && json.Unmarshal(text, &info) == nil {
			index.ServerVersion = info.GitVersion
		}
	}

	return index
}

func isMetricsGroup(group string) bool { return strings.HasSuffix(group, "metrics.k8s.io") }

// collectionOrder leaves out what is not stored, and the second name of events. Secrets come first, because their
// values are masked in everything else, and events follow the objects that they quote. Leases come last, so that they
// have not expired at the collection time. Each of these stages is read after the one before.
func collectionOrder(served []cluster.Resource) [][]cluster.Resource {
	var secrets, others, events, leases []cluster.Resource

	for _, r := range served {
		switch name := r.FullName(); {
		case isMetricsGroup(r.Group), name == "componentstatuses", name == "events.events.k8s.io":
		case name == "leases.coordination.k8s.io":
			leases = append(leases, r)
		case name == secretsResource:
			secrets = append(secrets, r)
		case name == eventsResource:
			events = append(events, r)
		default:
			others = append(others, r)
		}
	}

	return [][]cluster.Resource{secrets, others, events, leases}
}

// findNamespaces fails for a selection that is mistyped, or cannot be resolved.
func (c *collector) findNamespaces(ctx context.Context) error {
	read := c.reader.List(coverage.Untracked(ctx), watchers.Query{GVR: kinds.Namespaces()}, watchers.AsMetas(func(m *kinds.Meta) {
		if watchers.Selects(c.Selection, m.Name) {
			c.namespaces = append(c.namespaces, m.Name)
		}
	}))

	switch {
	case read.Err == nil:
	case strings.Contains(c.Selection, "*"):
		return fmt.Errorf("could not list namespaces to match %s (%s): specify exact names", c.Selection, watchers.GapOf(read.Resource, read.Err).Why)
	case c.Selection == "":
		c.namespaces = append(c.namespaces, c.OwnNamespaces...)
	default:
		c.namespaces = watchers.Named(c.Selection)
	}

	slices.Sort(c.namespaces)
	c.namespaces = slices.Compact(c.namespaces)

	for part := range strings.SplitSeq(c.Selection, ",") {
		if part != "" && !slices.ContainsFunc(c.namespaces, func(name string) bool { return watchers.Selects(part, name) }) {
			return fmt.Errorf("namespace %s not found; see fathom print namespaces", part)
		}
	}

	return nil
}
