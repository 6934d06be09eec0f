package stored

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/cluster"
	"fathom/internal/moment"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/collect"
)

// The words for a source. Any other names a file.
const (
	API  = "api"
	Etcd = "etcd"
	Auto = "auto" // the API server while it answers, and otherwise etcd
)

const (
	// Patience is for how long the API server may not answer before objects are read from etcd.
	Patience   = 5 * time.Second
	lookEvery  = 200 * time.Millisecond
	datedEvery = 5 * time.Second
	askWithin  = 2 * time.Second // an etcd that hangs must not delay the return to the API server for long
)

// Chooser decides from where the hub of a cluster takes its objects, and opens other states to compare with.
type Chooser struct {
	present   *Chooser  // nil unless this is the result of OpenSaved
	held      *heldFile // nil unless it shows a file
	cluster   *cluster.Cluster
	hub       *watchers.Hub
	group     *run.Group
	files     FileOptions
	collector *collect.Collector // nil unless EnableCollection was called
	etcd      *Origin            // nil without one
	dataDir   dataDirSource
	api       *watchers.APIHistory // nil without an API server
	onlyAPI   atomic.Bool          // the user has chosen the API server, also for the past
	runtime   atomic.Pointer[Origin]
	began     time.Time
	cur       atomic.Pointer[Choice]
	opening   atomic.Pointer[string]

	mu   sync.Mutex // held while the choice changes, and guards open
	open []opened
}

// Choice is where the objects come from. It is immutable.
type Choice struct {
	From    *Origin   // nil: the API server
	Auto    bool      // fathom has chosen
	Written time.Time // for a running etcd: about when the control plane last wrote to it; may be zero
	Offer   bool      // the API server does not answer and etcd does, but the user has to decide
}

// Name names the origin in a sentence.
func (c *Choice) Name() string {
	if c.From == nil {
		return "the API server"
	}

	return c.From.String()
}

// NewChooser returns a chooser that leaves the hub with its API server. It closes what it opens when the group ends.
func NewChooser(g *run.Group, c *cluster.Cluster, h *watchers.Hub, o FileOptions) *Chooser {
	ch := &Chooser{cluster: c, hub: h, group: g, files: o, began: time.Now()}
	ch.files.Doing = ch.reportWAL
	ch.api = watchers.NewAPIHistory(h)
	if e := c.Etcd(); e != nil {
		ch.etcd = OfEtcd(e, o.Keys)
		ch.etcd.can.guardsSecrets = !c.Options().Demo // the sample's are placeholders
		ch.etcd.sameAPI = ch.sameAPI
		ch.etcd.keepHistory(ch.files, ch.findDataDir)
	}
	ch.cur.Store(&Choice{})
	g.Go("choosing the source", func(ctx context.Context) {
		for dated := (time.Time{}); run.Sleep(ctx, lookEvery, nil); {
			ch.look(ctx, &dated)
		}
		if ch.etcd != nil {
			ch.etcd.Close()
		}
		ch.dataDir.close()
		ch.mu.Lock()
		defer ch.mu.Unlock()
		for _, o := range ch.open {
			o.close()
		}
	})
	return ch
}

// LastResort names the pods that are shown if neither the API server nor etcd has ever answered.
func (ch *Chooser) LastResort(pods func() []*corev1.Pod) { ch.runtime.Store(ofRuntime(pods)) }

// Choice returns where the objects come from now. A nil chooser has the API server.
func (ch *Chooser) Choice() *Choice {
	if ch == nil {
		return &Choice{}
	}
	return ch.cur.Load()
}

// Opening says how far a file has been read that is being opened, or returns "".
func (ch *Chooser) Opening() string {
	if ch == nil || ch.opening.Load() == nil {
		return ""
	}
	return *ch.opening.Load()
}

// IsSaved reports whether a source at a revision is a state of the past.
func IsSaved(source string, revision int64) bool {
	return revision != 0 || source != "" && source != API && source != Etcd && source != Auto
}

// Choose reads the cluster's present from [API], [Etcd] or [Auto].
func (ch *Chooser) Choose(source string) error {
	next := &Choice{Auto: source == Auto}

	switch {
	case source == API && ch.hub.API() == nil:
		return watchers.ErrNoKube
	case source == API, source == Auto && ch.hub.API() != nil:
	case ch.etcd == nil:
		return errNoEtcd
	default:
		next.From = ch.etcd
	}

	ch.onlyAPI.Store(source == API)
	ch.set(nil, next)
	return nil
}

// OpenSaved opens a file, or an earlier revision of a file, of [Etcd] or of the context's history, until owner ends.
// The result always has that state as its choice: do not call its Choose or Bridge.
func (ch *Chooser) OpenSaved(ctx context.Context, owner *run.Group, source string, revision int64, find Finder) (*Chooser, error) {
	if source == earlier {
		return ch.Travel(ctx, owner, moment.Target{Revision: revision}, find)
	}

	origin, held, err := ch.openStore(ctx, owner, source)
	if err == nil && revision != 0 {
		origin, err = origin.findRevision(ctx, revision)
	}
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}

	return ch.showing(origin, held), nil
}

// Present returns the chooser of the context from which a saved state was opened, or else ch itself.
func (ch *Chooser) Present() *Chooser { return cmp.Or(ch.present, ch) }

// showing returns the chooser of a saved state. held is its file, or nil.
func (ch *Chooser) showing(origin *Origin, held *heldFile) *Chooser {
	saved := &Chooser{present: ch.Present(), held: held, cluster: ch.cluster, hub: ch.hub, files: ch.files, etcd: ch.etcd}
	saved.cur.Store(&Choice{From: origin})
	return saved
}

func (ch *Chooser) openStore(ctx context.Context, owner *run.Group, source string) (*Origin, *heldFile, error) {
	switch {
	case source == API || source == Auto:
		return nil, nil, errors.New("reading a past revision requires etcd, a snapshot or a data directory as the source")
	case source == Etcd && ch.etcd == nil:
		return nil, nil, errNoEtcd
	case source == Etcd:
		return ch.etcd, nil, nil
	}

	path, info, err := findFile(source)
	if err != nil {
		return nil, nil, err
	}
	file, err := ch.readFile(ctx, path, info.Name())
	if err != nil {
		return nil, nil, err
	}

	held := &heldFile{origin: file, typed: source}
	return file, held, held.holdFor(owner)
}

// Bridge takes the objects from etcd, whosever it is, until the API server answers again.
func (ch *Chooser) Bridge() error {
	if ch.etcd == nil {
		return errNoEtcd
	}
	ch.onlyAPI.Store(false)
	ch.set(nil, &Choice{From: ch.etcd, Auto: true})
	return nil
}

var errNoEtcd = errors.New("no etcd was found; pass --etcd-endpoints, --etcd-cacert, --etcd-cert and --etcd-key")

// set changes the choice, unless was is not nil and no longer the present one.
func (ch *Chooser) set(was, next *Choice) {
	ch.mu.Lock()
	defer ch.mu.Unlock()
	before := ch.cur.Load()
	if was != nil && was != before {
		return
	}
	switch {
	case next.From == before.From:
	case next.From == nil:
		ch.hub.Use(ch.hub.API())
	default:
		ch.hub.Use(next.From)
	}
	ch.cur.Store(next)
}

// look turns to etcd while the API server does not answer, and back. dated is when it last asked for the time of etcd's last write.
func (ch *Chooser) look(ctx context.Context, dated *time.Time) {
	was, h := ch.cur.Load(), ch.hub.APIHealth()
	next := *was
	asking, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	switch {
	case !was.Auto || ch.hub.API() == nil || ch.etcd == nil:
	case !h.Down:
		next = Choice{Auto: true}
	case was.From != ch.etcd && time.Since(later(h.LastOK, ch.began)) >= Patience-lookEvery:
		answers := ch.etcd.Probe(asking) == nil
		next.Offer = answers && !ch.standsIn()
		if answers && !next.Offer {
			next.From = ch.etcd
		} else {
			if last := ch.runtime.Load(); last != nil && h.LastOK.IsZero() && !ch.impersonates() && last.Probe(asking) == nil {
				next.From = last
			}
			defer run.Sleep(ctx, time.Second, nil)
		}
	}
	if next.From != nil && next.From == ch.etcd && time.Since(*dated) >= datedEvery {
		*dated = time.Now()
		next.Written = cmp.Or(ch.etcd.Written(asking, 0), next.Written)
	}
	if next != *was {
		ch.set(was, &next)
	}
}

// impersonates reports whether the user wants to see what another user sees, by a flag or in a kubeconfig.
func (ch *Chooser) impersonates() bool {
	f := ch.cluster.Options().Flags
	return f != nil && f.Impersonate != nil && *f.Impersonate != "" || strings.Contains(ch.cluster.Identity().User, " as ")
}

// standsIn reports whether etcd may be read in place of the API server without being asked for. It shows everything to everybody.
func (ch *Chooser) standsIn() bool {
	v := ch.cluster.Recognition().Verdict()
	return !ch.impersonates() && (v == cluster.Same || v != cluster.Different && ch.cluster.OnOneNode())
}

// Running returns the running etcd as an origin, or nil. It may be that of another cluster than the API server's.
func (ch *Chooser) Running() *Origin { return ch.etcd }

// Open opens a file for the caller alone, who closes it.
func (ch *Chooser) Open(ctx context.Context, path string) (*Origin, error) {
	return OfFile(ctx, path, FileOptions{Prefix: ch.files.Prefix, WorkDir: ch.files.WorkDir})
}
