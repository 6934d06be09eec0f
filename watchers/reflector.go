package watchers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"

	"fathom/watchers/kinds"
)

// reflector reads a resource from an API server: first a list, and then watches, each starting where the previous one
// ended. Objects with a typed row are requested as protobuf, with the list and the first watch in one stream
// (WatchList, KEP-3157). Others are requested as Tables (KEP-2334).
type reflector struct {
	api   *apiServer
	part  *part
	to    *Sink
	key   Key
	dates dates // in a Table

	version   string // where the next watch starts; if empty, a list comes first
	tap       *tap   // from the last request
	throttles int    // consecutive 429 answers
	faults    int    // consecutive watches that failed or ended at once
	torn      int    // consecutive streamed lists that broke off
	paged     bool   // read the next list in pages
	unstream  bool   // read every list in pages: the server does not stream lists, but does not say so either
}

const (
	maxFaults = 5 // consecutive watches that fail or end at once, before everything is read again
	maxTorn   = 2 // consecutive streamed lists that break off, before the list is read in pages, which works over short connections
)

// Follow implements Origin.
func (a *apiServer) Follow(ctx context.Context, key Key, to *Sink) error {
	if to.reflector == nil {
		to.reflector = &reflector{api: a, part: to.part, to: to, key: key}
	}
	return to.reflector.follow(ctx)
}

// objects reports whether the resource is read as objects rather than as Tables.
func (r *reflector) objects() bool { return r.part.src.kind != nil }

func (r *reflector) follow(ctx context.Context) error {
	for {
		if r.version == "" {
			if r.unstream || r.paged || !r.objects() || r.api.cached() || r.api.isDistant(ctx) {
				if err := r.list(ctx); err != nil || r.version == "" {
					return err
				}
			} else if err := r.part.slot.take(ctx); err != nil {
				return err
			}
		}
		n, lasted, err := r.watch(ctx)
		r.api.discovery.noteFailure(r.key.GVR, err)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case apierrors.IsTooManyRequests(err):
			if err := r.throttled(ctx, err); err != nil {
				return err
			}
		case r.version == "":
			if again, err := r.unlisted(err); !again {
				return err
			}
		case isExpired(err):
			r.version = ""
		case isDenied(err) || isUnsupported(err): // a resource that can be listed but not watched is polled
			r.version = ""
			r.part.status.polled(r.api.hub.opt.Poll)
			return nil
		case err == nil && (n > 0 || lasted):
			r.faults = 0
		default:
			if err == nil || answered(err) { // an unreachable server says nothing about the version
				r.faults++
			}
			if r.faults > maxFaults || answered(err) && statusCode(err) < 500 {
				r.version = ""
			}
			return err
		}
		r.part.status.closed()
	}
}

// unlisted decides what to do after a streamed list that is incomplete.
func (r *reflector) unlisted(err error) (again bool, _ error) {
	switch {
	case r.unstream:
		return true, nil
	case errors.Is(err, errGaveWay):
		return false, nil
	case errors.Is(err, errTorn):
		r.torn++
		r.paged = r.torn >= maxTorn
	case answered(err) && !apierrors.IsUnauthorized(err): // reading it in pages shows whether only streaming is unsupported
		r.paged = true
		return true, nil
	}
	return false, err
}

// watch reads the events after the current version. Without a version, it first reads a streamed list. n is the number
// of events after the list, and lasted means that the watch was open long enough for events to arrive.
func (r *reflector) watch(ctx context.Context) (n int, lasted bool, err error) {
	p, o, listing := r.part, r.api.hub.opt, r.version == ""
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	ctx, r.tap = r.api.withTap(ctx)
	unguard := func() {}
	defer func() { unguard() }()
	expect := func(limit time.Duration, why error) {
		unguard()
		unguard = r.api.guard(r.tap, limit, func() { cancel(why) })
	}
	timeout := int64(300 + rand.IntN(300)) // random, as in client-go's reflectors, so that watches do not all end at once
	timesOut := time.Now().Add(time.Duration(timeout) * time.Second)
	opt := metav1.ListOptions{Watch: true, ResourceVersion: r.version, AllowWatchBookmarks: true, TimeoutSeconds: &timeout}
	if listing {
		opt.SendInitialEvents, opt.ResourceVersionMatch = new(true), metav1.ResourceVersionMatchNotOlderThan
		r.to.List()
		r.tap.list.Store(true)
		p.slot.onGiveWay(func() { cancel(errGaveWay) })
		expect(o.Stall, errStalled)
	} else {
		expect(o.Silence, errSilent)
	}
	body, err := r.send(ctx, "watch", &opt)
	if err != nil {
		return 0, false, because(ctx, err)
	}
	defer body.Close()
	opened := time.Now()
	r.throttles = 0
	if listing {
		expect(o.Stall/3, errStalled)
	} else {
		p.status.opened()
	}
	var changing time.Time // when the first event after the list arrived
	err = readEvents(body, func(kind watch.EventType, obj []byte) error {
		n++
		switch {
		case kind == watch.Error:
			return faultOf(obj)
		case kind == watch.Bookmark:
			version, end := bookmark(obj)
			switch {
			case !listing:
				r.version = cmp.Or(version, r.version)
				p.status.bookmark()
			case end:
				listing, r.version, r.torn = false, version, 0
				r.tap.list.Store(false)
				expect(o.Silence, errSilent)
				p.slot.give()
				n, opened = 0, time.Now()
				r.to.Listed()
			}
			return nil
		case listing && kind != watch.Added:
			// The end of a streamed list may be slightly newer than its rows.
			if changing.IsZero() {
				changing = time.Now()
			} else if time.Since(changing) > o.Stall/3 {
				return errStalled
			}
		}
		version, err := r.event(kind, obj)
		if err != nil {
			r.faults++
		} else if !listing {
			r.version = cmp.Or(version, r.version)
		}
		return err
	})
	lasted, err = time.Since(opened) >= time.Second, because(ctx, err)
	switch {
	case listing && errors.Is(err, errStalled): // a server or proxy that does not support streamed lists and does not say so
		r.unstream = true
	case listing && !answered(err) && !errors.Is(err, errGaveWay):
		err = errTorn
	case errors.Is(err, errSilent):
		p.status.silent(o.Silence, r.tap.last())
		lasted, err = true, nil
	case errors.Is(err, errTorn): // continue from the current version
		err = nil
	case err == nil:
		r.api.discovery.noteEnd(r.key.GVR, n, timesOut)
	}
	return n, lasted, err
}

// event processes a changed object or Table, and returns its version.
func (r *reflector) event(kind watch.EventType, obj []byte) (version string, err error) {
	if !r.objects() {
		w := &wireTable{}
		if err := json.Unmarshal(obj, w); err != nil {
			return "", fmt.Errorf("cannot decode watch event: %w", err)
		}
		if w.Kind == "Table" {
			if r.part.src.fields.Load() != nil {
				w.keepObjects(obj)
			}
			for i := range w.Rows {
				row, err := r.row(&w.Rows[i])
				if err != nil {
					return "", fmt.Errorf("cannot decode watch event: %w", err)
				}
				r.to.change(kind, row)
				r.to.report(kind, row, nil)
				version = row.ResourceVersion
			}
			return cmp.Or(w.Metadata.ResourceVersion, version), nil
		}
	}
	row, err := r.part.src.decode(obj)
	if err != nil {
		return "", err
	}
	r.to.change(kind, row)
	r.to.report(kind, row, obj)
	return kinds.MetaOf(row).ResourceVersion, nil
}

// Accept headers: for objects in protobuf, and for Tables. Servers that support neither return plain objects.
const (
	acceptObjects = "application/vnd.kubernetes.protobuf,application/json"
	acceptTable   = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"
)

func (r *reflector) send(ctx context.Context, verb string, opt *metav1.ListOptions) (io.ReadCloser, error) {
	if r.part != r.part.src.main { // the namespace is fathom's own guess
		ctx = InBackground(ctx)
	}

	access := accessTo(verb, r.key.GVR, r.key.Namespace, cmp.Or(r.key.Name, onlyName(r.key.Fields)))
	return r.api.stream(ctx, r.request(opt), access, r.api.hub.opt.DeniedRetry)
}

// request starts a list or watch request. Without MaxRetries(0), client-go would retry up to ten times after a 429
// without telling anybody.
func (r *reflector) request(opt *metav1.ListOptions) *rest.Request {
	some := *opt
	if some.FieldSelector = r.key.Fields; r.key.Name != "" {
		some.FieldSelector = fields.OneTermEqualSelector(metav1.ObjectNameField, r.key.Name).String()
	}
	req := r.api.at(r.key.GVR, r.key.Namespace).MaxRetries(0).SpecificallyVersionedParams(&some, scheme.ParameterCodec, schema.GroupVersion{Version: "v1"})
	switch {
	case r.objects():
		return req.SetHeader("Accept", acceptFor(r.key.GVR, Compact))
	case r.dates.objects || r.part.src.fields.Load().Outside():
		req.Param("includeObject", "Object")
	default:
		req.Param("includeObject", "Metadata")
	}
	return req.SetHeader("Accept", acceptTable)
}
