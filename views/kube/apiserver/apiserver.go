// Package apiserver draws :apiserver: the load of an API server from its metrics, and its clients from the audit log.
package apiserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/moment"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/apimetrics"
	"fathom/watchers/feed"
)

// Name is the view's.
const Name = "apiserver"

// clients is the section that reads the audit log. The others are tables of the metrics.
const clients = "clients"

var sections = []string{
	string(apimetrics.Requests), string(apimetrics.Priorities), string(apimetrics.Webhooks), string(apimetrics.Watches), string(apimetrics.Etcd),
	clients,
}

// View declares :apiserver.
func View() views.View {
	return views.View{
		Name: Name, Help: "API server load: requests, priority levels, webhooks, etcd and top clients", Title: "API server",
		Bare: true, Expensive: true, Arg: parseArgument, Words: completeSection, Over: []keymap.Scope{keymap.Table}, Open: open,
		Keys: []views.Key{
			views.NewKey("apiserver.section", "&", "next section", (*sectionPane).showNext).Hinted(),
			views.NewKey("apiserver.bottleneck", "b", "go to bottleneck", (*sectionPane).showBottleneck).Hinted(),
			views.NewKey("apiserver.clients", "U", "top clients", func(p *sectionPane) tea.Cmd { return p.switchTo(clients) }).Hinted(),
		},
	}
}

// parseArgument accepts [SECTION] [--since TIME] [FILTER].
func parseArgument(env *views.Env, ref *pane.Ref, typed string) (err error) {
	words := strings.Fields(strings.Replace(typed, "--since=", "--since ", 1))
	if len(words) > 0 && slices.Contains(sections, strings.ToLower(words[0])) {
		ref.Mode, words = strings.ToLower(words[0]), words[1:]
	}

	if len(words) > 0 && words[0] == "--since" {
		text, filter, _ := strings.Cut(strings.Join(words[1:], " "), " /")
		ref.Filter = filter
		return SetSince(ref, text, env.Now())
	}

	filter, isFilter := strings.CutPrefix(strings.Join(words, " "), "/")
	if !isFilter && filter != "" && ref.Mode == "" {
		return fmt.Errorf(":apiserver has no section %s; use %s, or /FILTER", words[0], strings.Join(sections, ", "))
	}

	ref.Filter = filter
	return nil
}

// SetSince applies the flag --since.
func SetSince(ref *pane.Ref, text string, now time.Time) (err error) {
	if ref.Mode = cmp.Or(ref.Mode, clients); ref.Mode != clients {
		return errors.New("--since applies to the section clients: metrics have no history")
	}
	if ref.Since, err = moment.Parse(text, now); err != nil {
		return fmt.Errorf("--since: %w", err)
	}

	ref.SinceText = text
	return nil
}

func completeSection(_ context.Context, _ *views.Env, before []string) []string {
	if len(before) > 0 {
		return nil
	}

	return sections
}

// page is what a section shows beside its rows. It is immutable, and its texts are untrusted.
type page struct {
	headline string
	style    theme.Style
	facts    string
	graphs   []chart.Graph

	bottleneck apimetrics.Key
	readAt     time.Time // of an audit log
	printable  bool
	err        error
}

// board passes pages and rows from a section's goroutine to its pane.
type board struct {
	rows *feed.StaticSource
	page atomic.Pointer[page]
	// measured is the last response that had metrics. It outlives a closed pane, as its rows do.
	measured atomic.Pointer[measurement]
}

// sectionPane shows one section at a time.
type sectionPane struct {
	*list.Pane
	board *board
	shown *page
	stop  context.CancelFunc // nil while the pane is closed
}

func lacks(env *views.Env, section string) error {
	if section == clients {
		return env.LacksAuditLog()
	}

	return env.Lacks(views.APIServer)
}

func open(env *views.Env, ref pane.Ref) (pane.Pane, error) {
	if ref.Mode == "" && env.HasNamedAuditLog() {
		ref.Mode = clients
	}
	ref.Mode = cmp.Or(ref.Mode, sections[0])

	if err := lacks(env, ref.Mode); err != nil {
		return views.Unavailable(env, ref, err.Error()), nil
	}

	p := &sectionPane{shown: &page{}}
	return p, p.build(env, ref)
}

func (p *sectionPane) build(env *views.Env, ref pane.Ref) (err error) {
	p.board = &board{rows: feed.NewStaticSource(env.Group)}

	spec := clientsSpec()
	if ref.Mode != clients {
		spec = tables[apimetrics.Table(ref.Mode)].spec(env)
	}

	spec.Rows, spec.Above = p.board.rows.Open, p.drawAbove
	spec.Empty = func(state feed.State) string {
		if state.Phase == feed.Live {
			return spec.None
		}
		return cmp.Or(state.Why, state.Doing, "reading /metrics…")
	}

	p.Pane, err = list.New(env, ref, spec)
	p.Table.FollowTop(func() int { return 0 })

	return err
}

// Open implements pane.Pane. Metrics are read only until Close, and an audit log only once.
func (p *sectionPane) Open() {
	p.Pane.Open()
	if p.stop != nil {
		return
	}

	env, board, ref := p.Env, p.board, p.Opened
	p.stop = env.Group.Start("reading the API server's load", func(ctx context.Context) {
		if ref.Mode != clients {
			board.pollMetrics(ctx, env, apimetrics.Table(ref.Mode))
		} else if last := board.page.Load(); last == nil || !last.printable {
			board.readClients(ctx, env, ref)
		}
	})
}

// Close implements pane.Pane.
func (p *sectionPane) Close() {
	if p.stop != nil {
		p.stop()
		p.stop = nil
	}

	p.Pane.Close()
}

// Refresh implements pane.Refresher.
func (p *sectionPane) Refresh() tea.Cmd {
	p.Close()
	p.board.page.Store(nil)
	p.Open()

	return nil
}

// Sync implements pane.Pane.
func (p *sectionPane) Sync() bool {
	before := p.shown
	p.shown = cmp.Or(p.board.page.Load(), before)

	if p.shown.printable && !before.printable { // so that print waits for the rows of this page
		p.Requery()
	}
	return p.Pane.Sync() || p.shown != before
}

func (p *sectionPane) switchTo(section string) tea.Cmd {
	if err := lacks(p.Env, section); err != nil {
		return views.Toast(err.Error(), true)
	}
	if section == p.Opened.Mode {
		return nil
	}

	ref := p.Opened
	ref.Mode, ref.Filter, ref.Command = section, "", views.OwnCommand(Name)+" "+section

	p.Close()
	p.shown = &page{}
	_ = p.build(p.Env, ref) // only a filter can be invalid
	p.Open()

	return nil
}

// showNext passes over the clients, because the audit log is read only on request.
func (p *sectionPane) showNext() tea.Cmd {
	metrics := sections[:len(sections)-1]
	return p.switchTo(metrics[(slices.Index(metrics, p.Opened.Mode)+1)%len(metrics)])
}

func (p *sectionPane) showBottleneck() tea.Cmd {
	if p.Idle("apiserver.bottleneck") {
		return views.Toast("no bottleneck has been identified", false)
	}

	p.Table.MoveTo(idOf(p.shown.bottleneck))
	return p.switchTo(string(p.shown.bottleneck.Table))
}

// Idle implements pane.Idler.
func (p *sectionPane) Idle(intent keymap.Intent) bool {
	switch intent {
	case "apiserver.bottleneck":
		return p.shown.bottleneck.Table == ""
	case "apiserver.section":
		return lacks(p.Env, sections[0]) != nil
	case "apiserver.clients", keymap.Enter:
		return p.Opened.Mode == clients
	default:
		return false
	}
}

// Title implements pane.Pane.
func (p *sectionPane) Title() pane.Title {
	title := p.Pane.Title()
	title.Scope = safe.String(p.Opened.Mode)

	return title
}

// ReadAt implements pane.Aged.
func (p *sectionPane) ReadAt() time.Time { return p.shown.readAt }

// Print implements views.Printer.
func (p *sectionPane) Print(wide bool) (views.Printed, bool, error) {
	if !p.shown.printable {
		return views.Printed{}, false, p.shown.err
	}

	out, ready, err := p.Pane.Print(wide)
	out.Lead = p.shown.headline

	return out, ready, err
}

// Doubt says on stderr which period and server the rows cover.
func (p *sectionPane) Doubt() string { return p.shown.facts }

// Progress implements views.Progressor.
func (p *sectionPane) Progress() string {
	if p.Opened.Mode != clients {
		return ""
	}

	return p.State().Doing
}
