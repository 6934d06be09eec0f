package views

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/actions/journal"
	"fathom/analysis/controlplane"
	"fathom/analysis/diagnosis"
	"fathom/analysis/forecast"
	"fathom/analysis/history"
	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/backup"
	"fathom/cluster"
	"fathom/internal/config/k9s"
	"fathom/internal/config/remember"
	"fathom/internal/drafts"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
	"fathom/watchers/stored"
	"fathom/watchers/thrift"
)

// Process is what belongs to a running fathom, and is the same for all clusters that it has open.
type Process struct {
	// LogIn lends the terminal to the credential plugins of some clusters, and returns an outcome for each. It may be nil.
	LogIn func([]*cluster.Cluster) []error

	Theme   *theme.Theme
	Now     func() time.Time
	Journal *journal.Journal // of the changes to all clusters
	Version string           // fathom's own, for the journal
	Thrift  thrift.Keeper    // tunes the garbage collector for all hubs
	// Clipboard is how text is copied. The zero value asks the terminal.
	Clipboard Clipboard
	// Notify says how the terminal announces a new incident, or the end of a rollout: one of [NotifyModes].
	Notify string
	// Printing means that there is no screen, and so no key to press.
	Printing bool
	// Patience limits reading and formatting. If zero, [ReadTimeout] does.
	Patience time.Duration
	// Edit opens a file in the user's editor, which takes over the terminal. It is nil in read-only mode, which starts no helper
	// processes.
	Edit func(ctx context.Context, file string) error

	// RecoverFlags make fathom recover follow the same rules as this fathom, and work in the same folder.
	RecoverFlags []string

	Commands      []Command                             // what can be typed after ":" besides views
	Filters       map[string]string                     // the user's names for filters of lists
	ContextGroups atomic.Pointer[cluster.ContextGroups] // commands read them
	PaneLayouts   atomic.Pointer[PaneLayouts]           // completion reads them
	Keys          atomic.Pointer[keymap.Map]            // as the user has bound them; nil without a screen
	Kubeconfig    string                                // the file, or several as in KUBECONFIG
}

// Env is one cluster at one point in time, and never becomes another. Each has its own [Catalog]. The Env of a context's
// present owns the connection, which saved states share; see [Env.OpenSaved]. What it can do, [Env.Lacks] says.
type Env struct {
	*Process
	present *Env // see Present
	// Members are the clusters of a merged source. Its Env has only these, a Process, a Group and a Memory, and is only passed to
	// [View.OpenMerged].
	Members []*Member

	Cluster   *cluster.Cluster
	Hub       *watchers.Hub   // nil without an origin of objects
	Source    *stored.Chooser // decides where the hub's objects come from; may be nil
	Raft      *raft.Monitor   // nil without etcd
	Host      *outage.Watcher // nil unless fathom runs on a control-plane node
	OfHost    bool            // the cluster is that node's
	NoHost    error           // why Host is nil, if that is known
	Runner    *actions.Runner
	Backups   *backup.Folder // nil: nobody watches one
	Group     *run.Group     // owns the watchers, and what panes start
	Changes   *run.Group     // owns the actions that run
	changed   sync.Once      // see EndChanges
	Sessions  pane.Sessions  // what goes on behind the panes of this context
	Inferred  history.Inferred
	OpenLists history.OpenLists
	diagnosis atomic.Pointer[diagnosis.Service]
	meters    *metrics.Meters
	metered   sync.Once

	keyChanges atomic.Uint64 // see KeyChanges
	// Resources returns the result of the last discovery without blocking. It is nil, or returns nil, if there is none yet.
	Resources func() *cluster.Resources
	// Resource finds a resource by any name that opens its list, and says whether it is namespaced. The catalog sets it.
	Resource func(name string) (o pane.Object, namespaced, ok bool)
	// ViewOf returns the name of the view that a word opens. The catalog sets it.
	ViewOf func(word string) string
	// Undiscovered returns the error for a command that needs discovery before that has answered. The screen then waits for it, and runs
	// the command again. The catalog sets it.
	// subject begins the message. instead, which may be empty, is what works without discovery.
	Undiscovered func(subject, instead string) error
	// Probe lets an Arg, which must not block, ask the cluster whether a claim holds. Until check has run, it returns an
	// error that makes the caller run it and resolve the command again. The catalog sets it.
	Probe func(claim string, check func(context.Context) bool) (bool, error)
	// Start runs a program of the user's in this context, and returns the end of what it has printed if it did not get the terminal. It is
	// nil in read-only mode.
	Start func(ctx context.Context, p Program) (output string, err error)

	// Aliases are the user's names for whole commands. HotKeys are keys for commands, and Plugins programs for objects. k9s has them for
	// each context.
	Aliases map[string]string
	HotKeys []k9s.HotKey
	Plugins []k9s.Plugin
	Layouts *Layouts // see Lay

	states     sync.Map // see StateOf
	monitoring monitoring
	rollouts   map[kinds.ObjectName]*Rollout // that are followed; only for the UI goroutine

	Memory *remember.Memory // what the user has set up in this context; nil remembers nothing
	Drafts drafts.Set       // texts that were typed for keys, but not written yet

	Candidates Candidates // for a comparison; only for the UI goroutine
}

// Meters returns the readers of CPU and memory usage, which all panes share. It needs a Hub.
func (e *Env) Meters() *metrics.Meters {
	e.metered.Do(func() { e.meters = metrics.NewMeters(e.Hub, metrics.Interval) })
	return e.meters
}

// EndChanges ends the actions that run, and waits for at most [actions.EndsWithin] until their outcomes are in the journal.
func (e *Env) EndChanges() { e.changed.Do(func() { e.Changes.StopWithin(actions.EndsWithin) }) }

// Close ends everything that belongs to the context, with its saved states. It does not wait long for a watcher that hangs.
func (e *Env) Close() {
	e = e.Present()
	e.EndChanges()
	e.Group.StopWithin(350 * time.Millisecond)
	e.Cluster.Close()
}

// ReadTimeout limits what a pane reads on request, such as YAML or a page of keys.
const ReadTimeout = 10 * time.Second

func (e *Env) patience() time.Duration {
	if e.Patience > 0 {
		return e.Patience
	}
	return ReadTimeout
}

// Discovered returns the result of the last discovery if it has a resource with the name. Otherwise it asks again, because that may just
// have been defined.
func (e *Env) Discovered(ctx context.Context, name string) (*cluster.Resources, error) {
	if e.Resources != nil && e.Resources() != nil {
		last := e.Resources()
		if _, ok := last.Lookup(name); ok {
			return last, nil
		}
	}
	return e.Hub.Resources(ctx)
}

// Toast shows a message of one line.
func Toast(text string, bad bool) tea.Cmd {
	return func() tea.Msg { return pane.ToastMsg{Text: safe.String(text), Bad: bad} }
}

// Send returns a command that only delivers a message.
func Send(msg tea.Msg) tea.Cmd { return func() tea.Msg { return msg } }

// Open opens a view.
func Open(r pane.Ref) tea.Cmd { return Send(pane.OpenMsg{Ref: r}) }

// Refused says why an action is not allowed, or returns "" if it is or if that cannot be found out now.
func (e *Env) Refused(ctx context.Context, a actions.Action, t actions.Target) string {
	if d, err := e.Runner.Preflight(ctx, a, t); err == nil && !d.Allowed {
		return d.Reason
	}
	return ""
}

// Act performs an action about which there is nothing to ask, and says what came of it. The message is a bad one if nothing was done.
func (e *Env) Act(a actions.Action, input string, t actions.Target) tea.Msg {
	ctx, cancel := context.WithTimeout(e.Group.Context(), prepareTimeout)
	defer cancel()
	conf, err := e.Runner.Confirm(a, input, t)
	if err != nil {
		return Failed(err)
	}
	if why := e.Refused(ctx, a, t); why != "" {
		return pane.ToastMsg{Text: safe.String(why), Bad: true}
	}
	out := e.run(conf)[0]
	return pane.ToastMsg{Text: safe.String(out.Message), Bad: out.Status != actions.Done}
}

// Diagnosis returns the one diagnosis of the hub's objects.
func (e *Env) Diagnosis() *diagnosis.Service {
	if known := e.diagnosis.Load(); known == nil || known.Hub() != e.Hub {
		e.diagnosis.CompareAndSwap(known, diagnosis.New(e.Hub, e.Source).ComparingRollouts(forecast.Reviewers))
	}

	service := e.diagnosis.Load()
	service.ControlPlane().Consult(e.witnesses())
	return service
}

// ControlPlane returns the one judge of the API server, the scheduler and the controller manager. There must be a hub.
func (e *Env) ControlPlane() *controlplane.Monitor { return e.Diagnosis().ControlPlane() }

func (e *Env) witnesses() (w controlplane.Witnesses) {
	if e.Raft != nil && !e.isSaved() {
		w.Etcd = e.Raft
		if e.Cluster.ReachesControlPlane() {
			w.Greeter = e.Cluster
		}
	}
	if e.OfHost {
		w.Node = e.Host.Report
	}

	return w
}
