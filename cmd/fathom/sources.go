package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/backup"
	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/internal/config/remember"
	"fathom/internal/drafts"
	"fathom/internal/moment"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/ui/term"
	"fathom/views"
	"fathom/views/kube/diagnose"
	"fathom/views/kube/states"
	"fathom/watchers/stored"
)

// reachPatience is how long another context may take to respond. Its login does not count.
const reachPatience = 10 * time.Second

// reach fails, and closes the cluster of another context, if that does not respond. opts and first are those with which
// fathom was started.
func reach(ctx context.Context, c *cluster.Cluster, opts cluster.Options, first *cluster.Recognition) error {
	if err := cluster.Reach(ctx, c); err != nil {
		c.Close()
		return err
	}

	c.TakeEtcd(ctx, opts.Etcd, first.Kube.State == cluster.Silent)
	return nil
}

// sources opens the dashboard's contexts and saved states, and closes those that are left at the end.
type sources struct {
	flags    *flags
	opts     cluster.Options
	first    func() *cluster.Recognition // of the first cluster; works after that has been closed
	files    stored.FileOptions
	process  *views.Process
	screen   *term.Screen
	sessions pane.Sessions
	group    *run.Group // owns the goroutines that close contexts, and the one that watches the configuration

	beforeScreen bool // the first views are being opened, so credential plugins can use the terminal

	// Only for the UI goroutine.
	started []*source
	focused *source

	mu        sync.Mutex
	connected []*source
	farewells []string // for stderr, once the terminal has been restored
}

// source is an open context or saved state. It implements pane.Lifecycle and pane.Pauser.
type source struct {
	*views.Catalog
	all     *sources
	env     *views.Env
	shown   *pane.Source
	present *source

	// Only for a context's present.
	texts  *drafts.Texts
	typed  []string // what has drafts from an earlier run
	closed sync.Once

	// Only for a context that was opened with a saved state.
	startWatchers func()        // nil once they run
	watching      chan struct{} // closed then
}

var (
	_ pane.Pauser   = (*source)(nil)
	_ pane.Traveler = (*source)(nil)
)

func (all *sources) crash(p run.Panic) { all.screen.Crash(p.Name, p.Value, p.Stack) }

func (all *sources) newSource(env *views.Env, cat *views.Catalog, state, label string) *source {
	name := pane.SourceName{Context: env.Cluster.Identity().Context, State: state}
	env.Sessions.PartOf(&all.sessions, name.Context)

	s := &source{Catalog: cat, all: all, env: env}
	s.present = s
	s.shown = &pane.Source{Opener: opener(cat, env.Group), Name: name, Label: label, Memory: env.Memory, Lifecycle: s}
	return s
}

// addContext makes a source of a context's present, and takes over its connection.
func (all *sources) addContext(env *views.Env, cat *views.Catalog) (*source, error) {
	f := all.flags
	c := env.Cluster
	id := c.Identity()

	env.Memory = f.memory(c)
	env.TryChosenNamespaces()
	env.ChoosePrometheus(env.Memory.Prometheus())
	env.Group.Go("saving preferences", func(ctx context.Context) {
		env.Memory.Run(ctx, func(err error) { fmt.Fprintln(f.log, err) })
	})

	s := all.newSource(env, cat, "", cmp.Or(id.Context, id.Server, "etcd"))
	s.shown.Namespace = f.namespace(c, env.Memory)
	if !c.ReadOnly() {
		env.Start = all.programStarter(c)
		s.texts = drafts.NewTexts(f.stateDir, id.Context+" "+id.Server)
		s.typed = env.Drafts.KeepIn(s.texts, env.Now())
	}

	all.mu.Lock()
	all.connected = append(all.connected, s)
	all.mu.Unlock()

	if all.group.Context().Err() != nil {
		s.disconnect()
		return nil, errors.New("fathom is shutting down")
	}
	return s, nil
}

// addPausedContext is like addContext for a context without watchers. It sends no request before [source.Resume].
func (all *sources) addPausedContext(env *views.Env) (*source, error) {
	env.Hub.Pause()
	s, err := all.addContext(env, all.flags.newCatalog(env))
	if err != nil {
		return nil, err
	}

	watch := app.PrepareWatch(env)
	backups := app.BackupOptions(env.Cluster, all.flags.backupDir, all.flags.workDir)
	s.startWatchers = func() {
		watch()
		env.Backups = backup.Watch(env.Group, backups)
	}

	s.watching = make(chan struct{})
	return s, nil
}

func (all *sources) programStarter(c *cluster.Cluster) func(context.Context, views.Program) (string, error) {
	f := all.flags
	if f.wantsDemo { // a program would use the real kubeconfig
		return func(context.Context, views.Program) (string, error) { return "", views.ErrDemo }
	}

	route := c.Route()
	if id := c.Identity(); !slices.Contains(filepath.SplitList(f.kubeconfig()), id.Source) { // such as a node's admin.conf
		route = readRoute(f.kubeconfig(), id.Context)
	}

	return func(ctx context.Context, p views.Program) (string, error) {
		if flag := f.otherIdentity(); flag != "" {
			return "", fmt.Errorf("%s was not started: --%s cannot be passed to external commands. Start fathom without that flag", p.Argv[0], flag)
		}

		out, err := startProgram(ctx, all.screen, c, f.kubeconfig(), route, p)
		if running, ok := errors.AsType[*actions.StillRunningError](err); ok {
			all.mu.Lock()
			defer all.mu.Unlock()
			all.farewells = append(all.farewells, fmt.Sprintf("fathom: %s: %s\n", running, safe.String(strings.Join(p.Argv, " "))))
		}
		return out, err
	}
}

// addSaved makes a source of a saved state that was opened from this context.
func (s *source) addSaved(env *views.Env, state string) *source {
	env.Memory = s.env.Memory
	if env.Dump() != nil {
		env.Memory = nil // the catalog would give the default namespace a key
	}

	cat := s.Of(env)
	if env.Dump() != nil {
		env.Memory = newDumpMemory(env.CollectedNamespaces())
	}

	saved := s.all.newSource(env, cat, state, env.DescribeSource())
	saved.present = s
	saved.shown.Present = s.shown
	saved.shown.Foreign = env.Dump() != nil
	saved.shown.Past = env.Past() != nil
	return saved
}

// newDumpMemory returns settings that end with the dump, which is often another cluster's.
func newDumpMemory(namespaces []string) *remember.Memory {
	const namespaceKeys = 9

	m := &remember.Memory{}
	for _, name := range namespaces[:min(len(namespaces), namespaceKeys)] {
		m.Favour(name)
	}

	return m
}

// inheritNamespace makes a dump that is opened with :source stay in the current namespace, if it has that.
func (s *source) inheritNamespace(from *source) {
	if !from.shown.Foreign {
		from = from.present
	}

	if collects(s.env, from.shown.Namespace) {
		s.shown.Namespace = from.shown.Namespace
	}
}

// Connect implements pane.Lifecycle.
func (s *source) Connect(ctx context.Context, name string) (*pane.Source, error) {
	return s.all.connect(ctx, name)
}

func (all *sources) openAndLogIn(ctx context.Context, opts cluster.Options) (*cluster.Cluster, error) {
	c, err := cluster.Open(opts)
	if err != nil {
		return nil, err
	}
	if c.HasPlugin() && ctx.Err() == nil {
		if err := lendForLogin(ctx, all.screen, []*cluster.Cluster{c})[0]; err != nil {
			c.Close()
			return nil, err
		}
	}

	return c, nil
}

func (all *sources) connect(ctx context.Context, name string) (*pane.Source, error) {
	c, err := all.openAndLogIn(ctx, all.opts.WithContext(name))
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, reachPatience)
	defer cancel()

	if err := reach(ctx, c, all.opts, all.first()); err != nil {
		return nil, err
	}
	c.ForwardEtcd(ctx)
	return all.wire(ctx, c)
}

// wire makes a source of a connection, once its resources are known.
func (all *sources) wire(ctx context.Context, c *cluster.Cluster) (*pane.Source, error) {
	env, err := app.WireFrom(all.screen.Context(), all.process, c, app.Source{Name: stored.Auto, Files: all.files, Lasting: true}, all.crash)
	if err != nil {
		return nil, err
	}
	next, err := all.addContext(env, all.flags.catalog(env))
	if err != nil {
		return nil, err
	}

	next.AwaitDiscovery(ctx)
	return next.shown, nil
}

// Choose implements pane.Lifecycle.
func (s *source) Choose(ctx context.Context, word string) (*pane.Source, string, error) {
	env, message, err := states.Choose(ctx, s.env, word)
	if err != nil {
		return nil, "", err
	}

	return s.sourceOf(ctx, env, word), message, nil
}

// Travel implements pane.Traveler.
func (s *source) Travel(ctx context.Context, target moment.Target) (*pane.Source, string, error) {
	env, message, err := states.Travel(ctx, s.env, target)
	if err != nil {
		return nil, "", err
	}

	var word string
	if env != s.present.env {
		word = env.Source.Word()
	}

	return s.sourceOf(ctx, env, word), message, nil
}

// sourceOf returns the context's present or a new saved state, once its resources are known.
func (s *source) sourceOf(ctx context.Context, env *views.Env, state string) *pane.Source {
	if env == s.present.env {
		if s.present.DiscoveryDeferred() {
			s.present.AwaitDiscovery(ctx)
		}
		return s.present.shown
	}

	saved := s.present.addSaved(env, state)
	saved.AwaitDiscovery(ctx)
	return saved.shown
}

// Start implements pane.Lifecycle.
func (s *source) Start() tea.Cmd {
	config := &s.all.flags.config
	s.all.started = append(s.all.started, s)
	config.apply(s.env)
	if s.shown.Foreign && s != s.all.focused {
		s.inheritNamespace(s.all.focused)
	}
	if s.present != s {
		return nil
	}

	cmds := []tea.Cmd{s.onceWatching(config.checkRules(s.env))}
	if s.startWatchers == nil { // a file may have namespaces that the cluster has lost
		cmds = append(cmds, s.ForgetNamespaces(), s.OfferReadable(), s.all.flags.startRecording(s.env), diagnose.AnnounceIncidents(s.env, s.shown.Namespace))
	}
	if len(s.typed) > 0 {
		cmds = append(cmds, views.Toast("draft for "+strings.Join(s.typed, ", ")+" saved: press e on the object to resume", false))
	}
	return tea.Batch(cmds...)
}

// onceWatching delays a command until the context's watchers run.
func (s *source) onceWatching(cmd tea.Cmd) tea.Cmd {
	if cmd == nil || s.startWatchers == nil {
		return cmd
	}

	return func() tea.Msg {
		select {
		case <-s.watching:
			return cmd()
		case <-s.env.Group.Context().Done():
			return nil
		}
	}
}

// Resume implements pane.Pauser.
func (s *source) Resume() {
	if s.env.Hub != nil {
		s.env.Hub.Resume()
	}
	if s.startWatchers == nil {
		return
	}

	s.startWatchers()
	s.startWatchers = nil
	close(s.watching)
}

// Pause implements pane.Pauser.
func (s *source) Pause() {
	if s.env.Hub != nil {
		s.env.Hub.Pause()
	}
}

// Focus implements pane.Lifecycle. Each context can have its colour and its k9s skin.
func (s *source) Focus() {
	f := s.all.flags
	was := f.config.chosenTheme(f.theme, s.all.focused.env.Cluster.Identity())
	s.all.focused = s

	f.config.paint(s.env)
	if name := f.config.chosenTheme(f.theme, s.env.Cluster.Identity()); name != was {
		s.env.Theme.Use(name)
	}
}

// Close implements pane.Lifecycle.
func (s *source) Close() {
	s.all.started = slices.DeleteFunc(s.all.started, func(other *source) bool { return other == s })

	if s.present != s {
		s.env.Group.Cancel()
		return
	}
	s.all.group.Go("closing a context", func(context.Context) { s.disconnect() })
}

// disconnect closes a context, once the outcomes of its actions are in the journal.
func (s *source) disconnect() {
	s.closed.Do(func() {
		s.env.Close()

		farewell := nodeShellsLeft(s.env.Runner)
		if typed := s.env.Drafts.OnDisk(); len(typed) > 0 && s.all.group.Context().Err() != nil {
			farewell += fmt.Sprintf("fathom: your edit of %s was not applied. The draft is kept for a week: press e on the object to resume.\n",
				safe.String(strings.Join(typed, ", ")))
		}
		if s.texts != nil {
			s.texts.Close()
		}

		s.all.mu.Lock()
		defer s.all.mu.Unlock()
		s.all.farewells = append(s.all.farewells, farewell)
		s.all.connected = slices.DeleteFunc(s.all.connected, func(other *source) bool { return other == s })
	})
}

// inEachContext calls do for all open contexts at once, and waits for it.
func (all *sources) inEachContext(do func(*source)) {
	all.mu.Lock()
	connected := slices.Clone(all.connected)
	all.mu.Unlock()

	g := run.NewGroup(context.Background(), all.crash)
	defer g.Stop()
	for _, s := range connected {
		g.Go("ending a context", func(context.Context) { do(s) })
	}
}

func (all *sources) endChanges() { all.inEachContext(func(s *source) { s.env.EndChanges() }) }

// closeAll closes every context, and tells the user what they have left behind.
func (all *sources) closeAll() {
	all.group.Cancel()
	all.inEachContext((*source).disconnect)
	all.group.StopWithin(overtime) // the configuration may be on a file system that hangs

	all.mu.Lock()
	defer all.mu.Unlock()
	fmt.Fprint(os.Stderr, strings.Join(all.farewells, ""))
}

// envs returns what a changed configuration applies to, beginning with the source in the header.
func (all *sources) envs() []*views.Env {
	envs := []*views.Env{all.focused.env}
	for _, s := range all.started {
		if s != all.focused {
			envs = append(envs, s.env)
		}
	}

	return envs
}
