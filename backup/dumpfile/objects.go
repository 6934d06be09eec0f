package dumpfile

import (
	"cmp"
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/dump"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// maxTimeouts is how many resources in a row may time out before the rest is given up.
const maxTimeouts = 3

var errServerSilent = errors.New("the API server has stopped responding")

// kindsAtOnce is low, because each kind that waits for its turn holds up to two pages of whole objects.
const kindsAtOnce = 8

// collectResources requests kinds in parallel, but takes their objects in order, so that the archive and its masks do not
// depend on which response comes first.
func (c *collector) collectResources(ctx context.Context, resources []cluster.Resource) []dump.IndexedResource {
	indexed := make([]dump.IndexedResource, len(resources))
	done := make([]chan struct{}, len(resources))
	for i := range done {
		done[i] = make(chan struct{})
	}

	begin := func(i int) {
		if i == len(resources) {
			return
		}
		if resources[i].FullName() == eventsResource {
			c.exporter.LearnMasked()
		}

		c.kindsBegun++
		c.reportKind(resources[i].FullName())
	}

	begin(0)
	run.Each(context.Background(), kindsAtOnce, resources, func(i int, r cluster.Resource) {
		defer close(done[i])

		indexed[i] = c.collectResource(ctx, r, func() {
			if i > 0 {
				<-done[i-1]
			}
		})
		begin(i + 1)
	})

	return indexed
}

func (c *collector) reportKind(what string) { c.report("%d/%d kinds: %s", c.kindsBegun, c.kinds, what) }

// collectResource must not change the collector before awaitTurn has returned.
func (c *collector) collectResource(ctx context.Context, r cluster.Resource, awaitTurn func()) dump.IndexedResource {
	indexed := dump.IndexedResource{
		Group: r.Group, Version: r.Version, Resource: r.Name, Kind: r.Kind, ShortNames: r.ShortNames, Namespaced: r.Namespaced,
	}
	if c.Selection != "" {
		indexed.Error = "limited by --namespace"
	}

	began := time.Now()
	pages := &pageWriter{held: &c.held, exporter: c.exporter, resource: r.FullName()}

	covered, err := c.readResource(coverage.Untracked(ctx), r, func(o *unstructured.Unstructured) {
		awaitTurn()
		o.SetGroupVersionKind(r.GVK()) // masking goes by the kind
		c.noteAttachments(r, o)

		if r.FullName() == secretsResource {
			pages.holdSecret(o.Object)
		} else if pages.add(o.Object); pages.objects%pageObjects == 0 {
			c.reportKind(figure.Count(pages.objects) + " " + r.FullName())
		}
	})

	awaitTurn()
	pages.addHeldSecrets()
	pages.flush()

	indexed.Objects = pages.objects
	if pages.err == nil {
		indexed.Complete = err == nil && c.Selection == ""
		indexed.Namespaces = covered
	}

	if err = cmp.Or(pages.err, err); err != nil {
		indexed.Error = c.exporter.Text(c.recordFailure(ctx, r, began, err).Why)
	} else {
		c.timeouts = 0
	}

	return indexed
}

func (c *collector) recordFailure(ctx context.Context, r cluster.Resource, began time.Time, err error) coverage.Gap {
	gap := watchers.GapOf(r.FullName(), cmp.Or(context.Cause(ctx), err))

	lookup, cancel := context.WithTimeout(ctx, cluster.CallTimeout)
	defer cancel()
	gap.Optional = gap.Fails() && scan.IsAggregated(lookup, c.reader, r)
	coverage.Record(ctx, gap)

	// Lists that have waited at the same time count as one.
	if gap.Fails() && errors.Is(err, context.DeadlineExceeded) && !began.Before(c.timedOutAt) {
		c.timedOutAt = time.Now()
		if c.timeouts++; c.timeouts == maxTimeouts {
			c.stop(errServerSilent)
		}
	}

	return gap
}

// readResource returns the namespaces that it has listed one by one, and the worst error.
func (c *collector) readResource(ctx context.Context, r cluster.Resource, take func(*unstructured.Unstructured)) (covered []string, worst error) {
	if c.Selection == "" {
		delivered := false
		worst = c.reader.List(ctx, watchers.Query{GVR: r.GVR()}, watchers.AsObjects(func(o *unstructured.Unstructured) {
			delivered = true
			take(o)
		})).Err

		if delivered || coverage.LevelOf(worst) != coverage.Forbidden {
			return nil, worst
		}
	}

	for _, namespace := range c.namespaces {
		var err error

		switch {
		case r.GVR() == kinds.Namespaces():
			err = c.readNamespace(ctx, namespace, take)
		case r.Namespaced:
			err = c.reader.List(ctx, watchers.Query{GVR: r.GVR(), Namespace: namespace}, watchers.AsObjects(take)).Err
			if err == nil {
				covered = append(covered, namespace)
			}
		}

		if coverage.LevelOf(err) > coverage.LevelOf(worst) {
			worst = err
		}
		if errors.Is(err, context.DeadlineExceeded) {
			break
		}
	}

	return covered, worst
}

func (c *collector) readNamespace(ctx context.Context, name string, take func(*unstructured.Unstructured)) error {
	ctx, cancel := context.WithTimeout(ctx, watchers.RequestTimeout)
	defer cancel()

	lookup := c.reader.Get(ctx, kinds.Namespaces(), "", name)
	if lookup.Found() {
		take(lookup.Object)
	}

	return lookup.Err
}
