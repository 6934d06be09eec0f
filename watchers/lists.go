package watchers

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/internal/run"
	"fathom/watchers/encoded"
	"fathom/watchers/feed"
)

var (
	// errStalled ends a list that has stopped sending, so that others can use its slot.
	errStalled = errors.New("the API server is up, but the list request stalled")
	// errTorn is a streamed list whose connection broke.
	errTorn = errors.New("the connection was lost during the list request")
)

// Limits on retries before a list gives up or tries another way.
const (
	maxRestarts  = 2 // when the continue token expires; each time the pages are four times as large
	maxPageTries = 3 // for one page after the first
)

// page is one page of a list, as rows.
type page struct {
	rows []feed.Row
	metav1.ListMeta
}

// list reads all objects page by page. It keeps only rows, and never holds more than one page of objects.
//
// A continue token expires when etcd is compacted, after five to ten minutes, and the API server answers 410. The list
// then starts over with larger pages, because on a slow server most of the time is spent per request. The third time,
// it continues with the token in the answer, which refers to a newer revision. Every object is then shown, but the list
// mixes two points in time, and says so.
func (r *reflector) list(ctx context.Context) error {
	p, o := r.part, r.api.hub.opt
	defer p.slot.give()
	opt := metav1.ListOptions{Limit: o.PageSize}
	if r.api.cached() {
		opt.ResourceVersion = fromCache
	}
	r.to.List()
	restarts, tries, note := 0, 0, ""
	for {
		if err := p.slot.take(ctx); err != nil {
			return err
		}
		pg, err := r.fetch(ctx, &opt)
		r.api.discovery.noteFailure(r.key.GVR, err)
		switch {
		case err == nil:
			r.throttles, tries = 0, 0
			for _, row := range pg.rows {
				r.to.change(watch.Added, row)
			}
			if opt.Continue, opt.ResourceVersion = pg.Continue, ""; opt.Continue != "" {
				break
			}
			p.status.remark(note)
			r.to.replace()
			if r.version, r.paged, r.torn = pg.ResourceVersion, false, 0; r.version == "" { // without a version there can be no watch
				p.status.polled(o.Poll)
			}
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case apierrors.IsTooManyRequests(err):
			if err := r.throttled(ctx, err); err != nil {
				return err
			}
		case isExpired(err) && opt.Continue != "":
			next := inconsistent(err)
			if restarts++; restarts <= maxRestarts || next == "" && restarts <= 2*maxRestarts {
				opt.Continue = ""
				opt.Limit *= 4
				r.to.List()
				break
			}
			if next == "" {
				return err
			}
			opt.Continue = next
			note = "inconsistent list (continue token expired): some objects may already be deleted"
		case errors.Is(err, errGaveWay) || isExpired(err): // start over
			return nil
		case opt.Continue != "" && tries < maxPageTries && (!answered(err) || statusCode(err) >= 500):
			tries++
			p.slot.give()
			p.status.failed(err)
			if err := p.pause(ctx, o.BackoffMin<<tries); err != nil {
				return err
			}
		default:
			return err
		}
	}
}

// fetch reads one page. It fails if the server stops sending, or if the list has to give way to another.
func (r *reflector) fetch(ctx context.Context, opt *metav1.ListOptions) (page, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	ctx, r.tap = r.api.withTap(ctx)
	r.tap.list.Store(true)
	defer r.api.guard(r.tap, r.api.hub.opt.Stall, func() { cancel(errStalled) })()
	r.part.slot.onGiveWay(func() { cancel(errGaveWay) })
	pg, err := r.page(ctx, opt)
	if errors.Is(err, errObjects) {
		pg, err = r.page(ctx, opt)
	}
	return pg, because(ctx, err)
}

// page reads objects in protobuf or JSON, or a Table, and turns them into rows one by one.
func (r *reflector) page(ctx context.Context, opt *metav1.ListOptions) (pg page, err error) {
	body, err := r.send(ctx, "list", opt)
	if err != nil {
		return pg, err
	}
	defer body.Close()
	w, known := &wireTable{whole: r.part.src.fields.Load() != nil}, r.objects() || opt.Continue != ""
	learn := func() error {
		if known {
			return nil
		}
		known = true
		return r.learn(ctx, columnsOf(w))
	}
	object := func(obj []byte) error {
		if err := learn(); err != nil {
			return err
		}
		row, err := r.part.src.decode(obj)
		pg.rows = append(pg.rows, row)
		return err
	}
	in := bufio.NewReader(body)
	if first, _ := in.Peek(1); r.objects() && !encoded.IsJSON(first) {
		pg.ListMeta, err = readList(in, object)
	} else {
		err = readTable(in, w, func(printed *wireRow) error {
			if err := learn(); err != nil {
				return err
			}
			row, err := r.row(printed)
			pg.rows = append(pg.rows, row)
			return err
		}, object)
		if err == nil {
			err = learn() // the list is empty
		}
		pg.ListMeta = w.Metadata
	}
	if err != nil {
		return page{}, fmt.Errorf("listing %s: %w", r.key.resource(), err)
	}
	return pg, nil
}

// because returns the cause for which we cancelled a request, or else its error.
func because(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if cause := context.Cause(ctx); errors.Is(cause, errGaveWay) || errors.Is(cause, errStalled) || errors.Is(cause, errSilent) {
		return cause
	}
	return err
}

// inconsistent returns the continue token in a 410 answer, or "" if there is none.
func inconsistent(err error) string {
	var st apierrors.APIStatus
	if errors.As(err, &st) {
		return st.Status().Continue
	}
	return ""
}

// Limits on the wait after a 429.
const (
	throttleFloor = time.Second      // if the server does not say how long; doubled with each consecutive 429,
	throttleSteps = 4                // at most this many times, which makes 16 s
	throttleCap   = 60 * time.Second // a server may ask for an hour, but asking again after a minute does no harm
)

// throttled waits as long as the server asks for, and longer with each consecutive 429, because API priority and
// fairness always says one second. The list gives up its slot meanwhile. Every request here has MaxRetries(0):
// otherwise client-go would retry up to ten times without telling anybody.
func (r *reflector) throttled(ctx context.Context, err error) error {
	p := r.part
	p.slot.give()
	wait := time.Duration(r.tap.retryAfter.Load()) * time.Second
	if n, ok := apierrors.SuggestsClientDelay(err); ok {
		wait = max(wait, time.Duration(n)*time.Second)
	}
	wait = min(max(wait, throttleFloor<<min(r.throttles, throttleSteps)), throttleCap)
	r.throttles++
	wait += jitter(wait / 8) // never earlier than the server asked for
	p.status.throttle(time.Now().Add(wait))
	defer p.status.throttle(time.Time{})
	run.Sleep(ctx, wait, nil)
	return ctx.Err()
}
