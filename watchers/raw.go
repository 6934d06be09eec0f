package watchers

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"
)

// watchOpens is how long an API server may take to begin its answer to a watch.
const watchOpens = 15 * time.Second

// RawAPI lists and watches encoded objects, for those who keep versions and not rows. It uses the hub's connections.
type RawAPI struct{ *apiServer }

// RawAPI returns nil without an API server.
func (h *Hub) RawAPI() *RawAPI {
	if h.api == nil {
		return nil
	}

	return &RawAPI{h.api}
}

// List is always a consistent read, also while only the API server's cache could answer.
func (a *RawAPI) List(ctx context.Context, opt ListOptions) (Page, error) {
	done, err := a.scheduler.admit(ctx)
	if err != nil {
		return Page{}, err
	}

	page, err := a.listPage(ctx, opt, &metav1.ListOptions{FieldSelector: opt.Fields, Limit: opt.Limit, Continue: opt.Continue})
	done(err)

	return page, err
}

// Watch passes on the events after a resourceVersion, with bookmarks. An object is only valid during the call of take.
// It returns nil if the watch was open and has ended, so that another can go on from the last event.
func (a *RawAPI) Watch(ctx context.Context, opt ListOptions, version string, take func(watch.EventType, []byte) error) error {
	opt.Fields = ""
	return a.watch(ctx, opt, version, watchLimits{lifetime: 5*time.Minute + rand.N(5*time.Minute), silence: a.hub.opt.Silence}, take)
}

// watchLimits say when the server ends a watch, and after which silence fathom does.
type watchLimits struct{ lifetime, silence time.Duration }

func (a *apiServer) watch(
	ctx context.Context, opt ListOptions, version string, limits watchLimits, take func(watch.EventType, []byte) error,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	ctx, tap := a.withTap(ctx)
	params := metav1.ListOptions{
		Watch: true, ResourceVersion: version, AllowWatchBookmarks: true, LabelSelector: opt.Labels, FieldSelector: opt.Fields,
		TimeoutSeconds: new(int64(limits.lifetime.Seconds())),
	}

	timesOut := time.Now().Add(limits.lifetime)
	opened := a.guard(tap, watchOpens, func() { cancel(context.DeadlineExceeded) })
	req := a.at(opt.GVR, opt.Namespace).MaxRetries(0).
		SetHeader("Accept", strings.ReplaceAll(acceptFor(opt.GVR, opt.Form), "MetadataList", "Metadata")).
		SpecificallyVersionedParams(&params, scheme.ParameterCodec, schema.GroupVersion{Version: "v1"})
	body, err := a.stream(ctx, req, accessTo("watch", opt.GVR, opt.Namespace, onlyName(opt.Fields)), a.reviewAge(ctx))
	if opened(); err != nil {
		return because(ctx, err)
	}
	defer body.Close()
	defer a.guard(tap, limits.silence, func() { cancel(errSilent) })()

	events := 0
	err = readEvents(body, func(kind watch.EventType, obj []byte) error {
		if kind == watch.Error {
			return faultOf(obj)
		}

		events++
		return take(kind, obj)
	})
	if err == nil {
		a.discovery.noteEnd(opt.GVR, events, timesOut)
	}
	if errors.Is(err, errTorn) {
		return nil
	}
	return err
}

// LastHeard returns when the API server last answered on the connection that the watches use.
func (a *RawAPI) LastHeard() time.Time {
	heard := epoch.Add(time.Duration(a.heard.any.Load()))
	if beat := a.beat.health().LastOK; beat.After(heard) {
		return beat
	}

	return heard
}

// IsSilent reports whether heartbeats get no answer at all, so that watches may be held up too.
func (a *RawAPI) IsSilent() bool {
	health := a.beat.health()
	return health.Down && !health.Sick
}
