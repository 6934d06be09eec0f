// Package logs shows the logs of a container, or of all pods that belong to something, as they are written.
package logs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/text"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/filter"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/podlogs"
)

// Bounds of the log that is kept for one pane.
const (
	logLines = 50_000
	logBytes = 32 << 20
)

// logsPane shows the log of a pod, or those of all pods of something, in the order of time.
type logsPane struct {
	views.Filtered
	env         *views.Env
	members     []*views.Member // nil unless the logs of several clusters are merged
	stream      logSource       // nil while it is closed
	opts        podlogs.Options
	containers  []string // that one can choose from
	matching    int      // pods, if these are several, with or without a log
	pods        int      // those that are followed
	waiting     int      // pods, or containers of a single one, that are not followed, as too many others are
	buffer               // on screen
	state       feed.State
	hasFocus    bool   // when it was last drawn
	dropped     uint64 // lines that the stream had no room for
	before      uint64 // lines that the ring had dropped when the stream began
	first       uint64 // number of the stream's first line in the ring
	unfinished  int64  // see podlogs.Stream.Unfinished
	names       logNames
	lines       lineFilter
	noMatch     safe.Text  // what to say once the filter has rejected every line
	unfiltered  text.Place // where the user was before the filter
	around      int        // see turnAround; -1: all lines
	onDisk      bool       // the log is read from the files on this node
	raw         bool       // lines are shown as they were written
	chosen      unfolded
	selected    pane.Object         // that it is linked to
	retried     []time.Time         // since that was selected
	forbiddenIn []string            // namespaces; see [logsPane.HasNothingFor]
	idle        string              // see whyIdle
	fields      map[string][]string // the chosen keys, by workload
	search      *logSearch          // whose results are shown while the stream goes on; nil if there is none
	masker      mask.Masker         // learns the pods whose logs are read
	revealEnds  time.Time           // zero while the lines are masked
}

// logSource is the log of one pod, or those of several.
type logSource interface {
	Drain(max int) []podlogs.Line
	Dropped() uint64
	Unfinished() int64
	Ended() bool
	State() feed.State
	Close()
}

// single reports whether this is the log of one pod.
func (p *logsPane) single() bool { return p.opts.Pod != "" }

// tailLines is how much of a log is read at first.
const tailLines = 500

// View is the view of the logs of pods, or of those of their previous runs.
func View(name string) views.View {
	v := views.View{Name: name, Object: true, Over: []keymap.Scope{"logs", keymap.Scroll}, Needs: views.Objects | views.Logs, FromHost: true, Open: newLogs}
	v.OpenMerged = newMergedLogs
	if name != "logs" {
		return v
	}
	v.Object, v.Help = false, "pod logs by namespace, labels or pod~PATTERN"
	v.OfObject = logsOfTyped
	v.OfSeveral = joinTyped
	v.CutArgs = cutPattern
	// turned is a key that switches something of the picture.
	turned := func(id keymap.Intent, keys, help string, turn func(*logsPane)) views.Key {
		return views.NewKey(id, keys, help, func(p *logsPane) tea.Cmd { turn(p); return nil })
	}
	v.Over, v.Keys = v.Over[1:], []views.Key{
		views.NewKey("logs.tail", "0", "tail the log", func(p *logsPane) tea.Cmd { return p.from(tailLines, 0) }).Overriding(),
		views.NewKey("logs.head", "1", "show from the beginning", func(p *logsPane) tea.Cmd { return p.from(-1, 0) }).Overriding(),
		sinceKey("2", time.Minute, "last minute"), sinceKey("3", 5*time.Minute, "last 5 minutes"), sinceKey("4", 15*time.Minute, "last 15 minutes"),
		sinceKey("5", 30*time.Minute, "last 30 minutes"), sinceKey("6", time.Hour, "last hour"), sinceKey("7", 3*time.Hour, "last 3 hours"),
		sinceKey("8", 12*time.Hour, "last 12 hours"), sinceKey("9", 24*time.Hour, "last 24 hours"),
		turned("logs.follow", "s", "pause or follow", func(p *logsPane) { p.follow(!p.view.Following()) }).Hinted(),
		views.NewKey("logs.search", "S", "search older", (*logsPane).searchOlder).Hinted(),
		views.NewKey("logs.previous", "p", "previous logs", (*logsPane).turnPrevious).Hinted(),
		views.NewKey("logs.save", "ctrl+s", "save", (*logsPane).save).Hinted(),
		turned("logs.timestamps", "t", "timestamps", func(p *logsPane) { p.view.SetTimes(!p.view.Times()) }),
		views.NewKey("logs.all-containers", "a", "all containers", (*logsPane).nextContainer).Hinted(),
		turned("logs.wrap", "w", "wrap", func(p *logsPane) { p.view.SetWrap(!p.view.Wrapped()) }).Hinted(),
		turned("logs.mark", "m", "insert marker", (*logsPane).mark),
		views.NewKey("logs.line", "enter", "fields", (*logsPane).unfold).Hinted(),
		views.NewKey("logs.fields", "F", "choose fields", (*logsPane).chooseFields),
		turned("logs.raw", "r", "toggle raw lines", func(p *logsPane) { p.raw = !p.raw; p.view.Repaint() }),
		views.NewKey("logs.reveal", "x", "reveal for 30 s", (*logsPane).reveal).Unmasking(),
		views.NewKey("logs.around", "A", "context lines around matches", (*logsPane).turnAround),
		views.NewKey("logs.copy", "c", "copy selected or latest records", (*logsPane).copy),
		turned("logs.clear", "C", "clear", func(p *logsPane) { p.ring.Clear(); p.sift() }),
	}
	return v
}

// HostView is the log of a pod on this node, from the files of its kubelet.
func HostView() views.View {
	return views.View{Name: hostLogs, Object: true, Over: []keymap.Scope{"logs", keymap.Scroll}, Needs: views.Host, Open: newLogs}
}

const hostLogs = "host-logs"

// files returns the folder from which the log of a single pod is read, or "" if the API server has it.
func (p *logsPane) files() string {
	if r := p.env.Host.Report(); p.Opened.View == hostLogs && r != nil {
		return r.PodLogs[p.opts.Namespace+"/"+p.opts.Pod]
	}
	if p.env.Lacks(views.Logs) != nil || p.env.Hub.APIHealth().Down {
		return p.env.LogsOnHost(p.Opened.Object)
	}
	return ""
}

func newLogs(env *views.Env, r pane.Ref) (pane.Pane, error) {
	Scope(&r)
	p := &logsPane{env: env}
	p.buffer = p.newBuffer()
	p.aim(r)
	return p, p.SetFilter(r.Filter)
}

// aim sets whose logs the pane reads when it is next opened.
func (p *logsPane) aim(r pane.Ref) {
	p.Opened, p.containers, p.matching, p.pods, p.waiting = r, nil, 0, 0, 0
	p.opts = podlogs.Options{Namespace: r.Namespace, Tail: tailLines, Previous: r.View == "logs-previous", Masker: &p.masker}
	if r.Linked {
		p.opts.Tail = linkedTail
	}
	if r.Where == nil {
		p.opts.Namespace, p.opts.Pod = cmp.Or(r.Object.Namespace, r.Namespace), r.Object.Name
	}
	if r.Object.Containers != "" {
		p.containers = strings.Split(r.Object.Containers, ",")
	}
	if r.Object.Container != "" {
		p.opts.Containers = []string{r.Object.Container}
	}
}

func (p *logsPane) Open() {
	if p.stream != nil || p.search != nil {
		return
	}
	p.fields = p.env.Memory.LogFields()
	p.empty()
	if p.idle = p.whyIdle(); p.idle != "" {
		p.state = feed.State{Phase: feed.Live, Doing: "idle"}
		return
	}
	p.state = feed.State{Phase: feed.Connecting}
	if p.members != nil {
		p.stream = p.openMerged()
		return
	}
	dir := p.files()
	if p.onDisk = dir != "" || p.Opened.View == hostLogs; p.onDisk {
		p.stream = podlogs.OpenFiles(p.env.Group, dir, p.opts)
		return
	}
	p.stream = p.openIn(p.env.Hub)
}

func (p *logsPane) openIn(hub *watchers.Hub) logSource {
	switch o := p.setOptions(); {
	case podlogs.ArchiveOf(hub) != nil:
		o.Repeat = p.env.IsDemo()
		return podlogs.OpenReplay(hub, p.opts.Pod, o)
	case p.single():
		return podlogs.Open(hub, p.opts)
	default:
		return podlogs.OpenSet(hub, o)
	}
}

// follow follows the log or stays where it is, also once the filter is cleared.
func (p *logsPane) follow(on bool) {
	if p.view.SetFollow(on); p.search == nil {
		p.unfiltered = p.view.Place()
	}
}

// empty makes room for a stream, which begins with the tail again: nothing of it is dropped yet.
func (p *logsPane) empty() {
	p.ring.Clear()
	p.sift()
	p.names, p.writers = p.newNames(), writers{}
	p.fold()
	p.dropped, p.before, p.first = 0, p.ring.Dropped(), p.ring.End()
	p.follow(p.opts.Tail >= 0 || p.opts.Since > 0) // who reads the whole log begins with its first line
}

func (p *logsPane) Close() {
	p.revealUntil(time.Time{})
	p.idle = ""
	if p.search != nil {
		p.search.Cancel()
	}
	if p.stream != nil {
		p.stream.Close()
		p.stream = nil
	}
}

func (p *logsPane) reopen() {
	p.Close()
	p.leaveSearch()
	p.Open()
}

func (p *logsPane) Sync() bool {
	masked, changed := p.syncReveal(), p.syncStream()
	if p.search != nil {
		changed = p.syncSearch()
	}
	return changed || masked
}

func (p *logsPane) syncStream() bool {
	if p.idle != "" && p.idle != p.whyIdle() { // the API server is back
		p.reopen()
		return true
	}
	if p.stream == nil {
		return false
	}
	changed := false
	if st := p.stream.State(); st != p.state {
		p.state, changed = st, true
	}
	if d := p.stream.Dropped(); d != p.dropped {
		p.dropped, changed = d, true
	}
	if n := p.stream.Unfinished(); n != p.unfinished {
		p.unfinished, changed = n, true
	}
	changed = p.count() || changed
	// A linked pane without the focus leaves further lines to the frame that is drawn every second.
	isUrgent := !p.Opened.Linked || p.hasFocus || p.ring.Len() < linkedTail
	lines := p.stream.Drain(logLines)
	for _, l := range lines {
		p.take(l)
		changed = changed || isUrgent
	}
	podlogs.Recycle(lines)
	return changed || p.view.Filtering()
}

// count counts the pods and the containers, and reports whether there are others than before.
func (p *logsPane) count() bool {
	matching, pods, waiting, names := p.matching, p.pods, p.waiting, p.containers
	switch s := p.stream.(type) {
	case *podlogs.Set:
		p.matching = s.Matching()
		p.pods, p.waiting = s.Pods()
		p.containers = s.Containers()
	case *mergedLogs:
		p.matching, p.pods, p.waiting, p.containers = s.count()
	case *podlogs.Replay:
		if found := s.Summary(); found.Pods > 0 {
			p.matching = found.Pods
			p.containers = found.Containers
		}
	case *podlogs.Stream:
		if all, more := s.Containers(); len(p.opts.Containers) == 0 && len(all) > 0 {
			p.containers, p.waiting = all, more // with those of kubectl debug, which a list does not know
		}
	}
	return matching != p.matching || pods != p.pods || waiting != p.waiting || len(names) != len(p.containers)
}

// take adds a line. A note is drawn across the pane, so that nobody takes it for a line of the log.
func (p *logsPane) take(l podlogs.Line) {
	live := &p.buffer
	if p.search != nil {
		live = &p.search.live
	}
	if !l.Note {
		p.append(live, &l)
		return
	}
	live.ring.Append(text.Line{Marker: true, Text: p.noteText(l)})
}

func (p *logsPane) noteText(l podlogs.Line) string {
	note := l.Text
	if !p.single() && !strings.Contains(note, l.Pod) {
		note = l.Pod + ": " + note
	}
	if l.Context != "" {
		note = l.Context + ": " + note
	}
	return note
}

// prefixOf names the pod and the container that wrote a line.
func (p *logsPane) prefixOf(l podlogs.Line) []draw.Span {
	if p.single() {
		l.Namespace, l.Pod = "", ""
	}
	return p.names.prefix(&l)
}

// Line is a line of a log without its container.
func Line(l podlogs.Line) text.Line {
	out := text.Line{Time: l.Time.Local(), Text: l.Text, Unmasked: l.Unmasked}
	if l.Cut > 0 {
		out.Text += fmt.Sprintf(" (%s truncated)", figure.Bytes(int64(l.Cut)))
	}
	return out
}

// Draw implements Pane. Why there is no log stands in its place.
func (p *logsPane) Draw(a draw.Area, focused bool) {
	const least = 4 // lines from which on one is for the state
	p.hasFocus = focused
	a = document.Padded(a)
	p.view.SetNow(p.env.Now())
	p.view.SetPinHeads(p.Opened.Linked)
	p.view.SetEmpty(p.whyNoMatch())
	if p.search != nil {
		p.drawSearch(a, focused)
		return
	}
	if p.ring.Len() == 0 {
		text, style := p.none()
		list.Sentence(a, 0, a.H(), style, text)
		return
	}
	a = a.Sub(draw.Rect{W: a.W(), H: a.H() - p.drawLine(a, focused)})
	if a.H() < least {
		p.view.Draw(a, focused)
		return
	}
	p.view.Draw(a.Sub(draw.Rect{W: a.W(), H: a.H() - 1}), focused)
	text, style := p.about() // how much is below the screen is known now
	if hinted := kube.JoinDotted(text, p.keyHint()); safe.String(hinted).Width() <= a.W() && focused {
		text = hinted
	}
	a.Text(0, a.H()-1, style, safe.Bounded(text, a.W()))
}

// whyNoMatch denies a match only when the lines that were asked for have arrived.
func (p *logsPane) whyNoMatch() safe.Text {
	found, saved := p.replayed()
	if isReading := saved && !found.Repeats && !p.ended(); isReading {
		return safe.Lit("searching…")
	}

	return p.noMatch
}

// SetFilter implements Filterer.
func (p *logsPane) SetFilter(expr string) error {
	f, err := parseLineFilter(expr)
	if err != nil {
		return err
	}
	whole, err := filter.Parse(expr)
	if err != nil {
		return err
	}
	if p.search != nil && whole.String() != p.Expr.String() { // its results say nothing about another filter
		p.leaveSearch()
	}
	if p.Expr.IsEmpty() {
		p.unfiltered = p.view.Place()
	}
	p.Expr, p.lines = whole, f
	p.noMatch = safe.Sprintf("no loaded line matches /%s%s", whole, p.filterAdvice())
	p.sift()
	if whole.IsEmpty() {
		p.view.Return(p.unfiltered)
	}
	p.view.SetHighlight(f.text.Places())
	return nil
}

func (p *logsPane) Do(in keymap.Intent) tea.Cmd {
	if p.chosen.open && (in == keymap.PageDown || in == keymap.PageUp) {
		document.Scroll(p.chosen.view, in)
		return nil
	}
	document.Scroll(p.view, in)
	return nil
}

// sinceKey is a key that shows the last part of a log.
func sinceKey(keys string, d time.Duration, last string) views.Key {
	return views.NewKey(keymap.Intent("logs.since-"+keys), keys, last, func(p *logsPane) tea.Cmd { return p.from(-1, d) }).Overriding()
}

// from reads the log again: its last lines, or those of some time. A tail of -1 is everything.
func (p *logsPane) from(tail int64, since time.Duration) tea.Cmd {
	p.opts.Tail, p.opts.Since = tail, since
	p.reopen()
	return nil
}

// mark draws a line below what has come so far.
func (p *logsPane) mark() {
	now := p.env.Now()
	p.ring.Append(text.Line{Marker: true, Time: now, Text: now.Format("15:04:05")})
}

// turnPrevious shows the logs of the previous runs, or those of the current ones again.
func (p *logsPane) turnPrevious() tea.Cmd {
	p.opts.Previous = !p.opts.Previous
	switch p.Opened.View {
	case "logs":
		p.Opened.View = "logs-previous"
	case "logs-previous":
		p.Opened.View = "logs"
	}
	p.reopen()
	return nil
}

// nextContainer goes round: all containers, then each one alone.
func (p *logsPane) nextContainer() tea.Cmd {
	if len(p.containers) < 2 {
		return nil
	}
	i := -1
	if len(p.opts.Containers) == 1 {
		i = slices.Index(p.containers, p.opts.Containers[0])
	}
	if i+1 < len(p.containers) {
		p.opts.Containers = []string{p.containers[i+1]}
	} else {
		p.opts.Containers = nil
	}
	p.reopen()
	return nil
}
