package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// mergedList is one view in several clusters.
type mergedList struct {
	*list.Merged
	parts []*part
	ofAll pane.Ref // what each part opens
	open  bool

	summary    Summary
	duplicates []string
	printing   *printing // nil on a screen
}

// part is the view in one cluster.
type part struct {
	*views.Member
	rows *list.Constituent

	pane    pane.Pane  // nil until it could be created
	without feed.State // why there is none
	retry   time.Time
	started bool
	printed bool // it has all that print waits for
}

// retryEvery is how often a part is opened again whose kind is not known in its cluster.
const retryEvery = 250 * time.Millisecond

// listPane is a pane that embeds a list.
type listPane interface{ EmbeddedList() *list.Pane }

func newMergedList(env *views.Env, view *views.View, r pane.Ref) (pane.Pane, error) {
	p := &mergedList{ofAll: r, summary: Summary{Members: env.Members, Statuses: make([]Status, len(env.Members))}}

	if view.Asks { // the filter is its question
		r.Filter = ""
	} else {
		p.ofAll.Filter = ""
	}
	r.Where = nil // the parts apply it

	var columns []*list.Constituent
	for i, label := range LabelsOf(env.Members) {
		member := env.Members[i]
		column := &list.Constituent{Name: member.Name, Label: label, Style: member.Style}
		columns = append(columns, column)
		p.parts = append(p.parts, &part{Member: member, rows: column})
	}

	var err error
	p.Merged, err = list.NewMerged(env, r, list.Spec{Empty: p.describeEmpty, Above: p.drawNotes}, columns)
	if err != nil {
		return nil, err
	}

	p.createParts()
	return p, nil
}

// Ref implements Pane.
func (p *mergedList) Ref() pane.Ref {
	r := p.ofAll
	r.Filter = cmp.Or(r.Filter, p.Filter())
	return r
}

func (p *mergedList) createParts() {
	for i, part := range p.parts {
		if part.Err != nil || part.pane != nil || p.Env.Now().Before(part.retry) {
			continue
		}
		part.retry = p.Env.Now().Add(retryEvery)

		// Read first: if discovery ends just after the attempt, its failure does not mean that the kind is not served.
		discovered := part.Env.Resources()
		created, err := part.Catalog.Pane(p.ofAll)
		rows, isList := created.(listPane)

		switch {
		case err == nil && isList:
			part.pane = created
			p.Attach(i, rows.EmbeddedList())
			if p.open {
				created.Open()
			}
		case err == nil:
			part.without = created.State()
		case discovered == nil:
			part.without = part.Catalog.DiscoveryState()
		case !part.Catalog.ViewOf(p.ofAll).Rest:
			part.without = feed.State{Why: err.Error()}
		case part.Catalog.MayServe(p.ofAll.View):
			part.without = feed.State{Why: "discovery of its API group has failed"}
		default:
			part.without = feed.State{Phase: feed.Unsupported, Why: describeHomonym(discovered, p.ofAll.View)}
			part.retry = p.Env.Now().Add(20 * retryEvery)
		}
	}
}

// describeHomonym names the resource that a cluster has under the same name in another API group, if there is one.
func describeHomonym(served *cluster.Resources, resource string) string {
	plural, _, _ := strings.Cut(resource, ".")
	if other, ok := served.Lookup(plural); ok {
		return fmt.Sprintf("it has %s, not %s", other.FullName(), resource)
	}

	return ""
}

func (p *mergedList) eachPane(yield func(*part) bool) {
	for _, part := range p.parts {
		if part.pane != nil && !yield(part) {
			return
		}
	}
}

// Open implements Pane.
func (p *mergedList) Open() {
	p.open = true
	p.Merged.Open()

	for part := range p.eachPane {
		part.pane.Open()
		part.started = false
	}
}

// Close implements Pane.
func (p *mergedList) Close() {
	p.open = false
	p.Merged.Close()

	for part := range p.eachPane {
		part.pane.Close()
	}
}

// Trim implements Trimmer.
func (p *mergedList) Trim(next bool) {
	p.Merged.Trim(next)

	for part := range p.eachPane {
		if trimmer, ok := part.pane.(pane.Trimmer); ok && !next {
			trimmer.Trim(next)
		}
	}
}

// Sync implements Pane.
func (p *mergedList) Sync() bool {
	changed := p.syncParts()
	p.Merge(p.state())

	changed = p.Merged.Sync() || changed
	p.followCursor()
	return changed
}

func (p *mergedList) syncParts() (changed bool) {
	p.createParts()

	for i, part := range p.parts {
		state := part.without
		if part.pane != nil {
			changed = part.pane.Sync() || changed
			state = part.pane.State()
		}

		status := StatusOf(part.Member, state)
		changed = changed || status != p.summary.Statuses[i]
		p.summary.Statuses[i] = status
		part.rows.Stale = !status.Phase.Answered()
	}

	if changed {
		p.Arrange() // a cluster may have got metrics, or lost them
	}

	duplicates := Duplicates(p.Env.Members)
	changed = changed || !slices.Equal(duplicates, p.duplicates)
	p.duplicates = duplicates

	return changed
}

// state adds to the summary's what the clusters that have answered are still doing, or lack.
func (p *mergedList) state() feed.State {
	state := p.summary.State()
	var lacking []string

	for i, part := range p.parts {
		if part.pane == nil || p.summary.Statuses[i].Phase != Live {
			continue
		}

		own := part.pane.State()
		state.Doing = cmp.Or(state.Doing, own.Doing)
		state.Lacks = max(state.Lacks, own.Lacks)
		if own.Partial {
			lacking = append(lacking, part.Name+": "+own.Why)
		}
	}

	if len(lacking) > 0 && !state.Partial {
		state.Partial, state.Why = true, strings.Join(lacking, "; ")
	}
	return state
}

// Start implements Starter.
func (p *mergedList) Start() tea.Cmd { return p.Follow() }

// Follow implements Follower. It also starts the parts that have been created since the last call.
func (p *mergedList) Follow() tea.Cmd {
	var cmds []tea.Cmd

	for part := range p.eachPane {
		cmds = append(cmds, pane.InMember(part.Source, part.start()))
		if follower, ok := part.pane.(pane.Follower); ok {
			cmds = append(cmds, pane.InMember(part.Source, follower.Follow()))
		}
	}

	return tea.Batch(cmds...)
}

func (p *part) start() tea.Cmd {
	starter, ok := p.pane.(pane.Starter)
	if p.started || !ok {
		return nil
	}

	p.started = true
	return starter.Start()
}

// Refresh implements Refresher.
func (p *mergedList) Refresh() tea.Cmd {
	var cmds []tea.Cmd

	for part := range p.eachPane {
		if refresher, ok := part.pane.(pane.Refresher); ok {
			cmds = append(cmds, pane.InMember(part.Source, refresher.Refresh()))
		}
	}

	return tea.Batch(cmds...)
}

// ReadAt implements Aged, with the oldest part.
func (p *mergedList) ReadAt() (oldest time.Time) {
	for part := range p.eachPane {
		if aged, ok := part.pane.(pane.Aged); ok && !aged.ReadAt().IsZero() && (oldest.IsZero() || aged.ReadAt().Before(oldest)) {
			oldest = aged.ReadAt()
		}
	}

	return oldest
}

// Title implements Pane.
func (p *mergedList) Title() pane.Title {
	title := p.Merged.Title()
	title.Caveat = p.caveat()

	for part := range p.eachPane {
		own := pane.TitleOf(part.pane)
		title.Name, title.Scope = own.Name, own.Scope
		break
	}

	for part := range p.eachPane {
		if part.pane.State().ReadIn != "" && !p.allHaveScope(title.Scope) {
			title.Scope = safe.Lit("readable namespaces")
			break
		}
	}

	if title.Count == "" {
		return title
	}

	title.Count += " in " + p.summary.Count()
	if stale := p.summary.CountStale(); stale > 0 {
		title.Count += fmt.Sprintf(" and %d stale", stale)
	}
	return title
}

// caveat has what each cluster's own list would say in its border.
func (p *mergedList) caveat() coverage.Caveat {
	var marks, texts []string

	for part := range p.eachPane {
		if own := part.pane.Title().Caveat; own.Mark != "" {
			marks, texts = append(marks, part.Name+": "+own.Mark), append(texts, part.Name+": "+own.Text)
		}
	}

	return coverage.Caveat{Mark: strings.Join(marks, "; "), Text: strings.Join(texts, " ")}
}

func (p *mergedList) allHaveScope(scope safe.Text) bool {
	for part := range p.eachPane {
		if pane.TitleOf(part.pane).Scope.String() != scope.String() {
			return false
		}
	}

	return true
}

// describeEmpty says that there are no rows only of the clusters that have answered.
func (p *mergedList) describeEmpty(state feed.State) string {
	missing := len(p.summary.Missing())

	switch {
	case missing == len(p.parts):
		return "no cluster has answered yet"
	case missing > 0:
		return fmt.Sprintf("none found in %s; %s unknown", p.summary.Count(), figure.IsAre(missing, "cluster"))
	case state.Doing != "" || state.Phase != feed.Live:
		return "none found yet"
	case state.Partial:
		return "none found in the data that could be read"
	default:
		return "none found in " + p.summary.Count()
	}
}

type note struct {
	text  string
	style theme.Style
}

// notes names the clusters that have something to report, together if it is the same.
func (p *mergedList) notes() []note {
	var notes []note
	var texts []string
	names := map[string][]string{}

	for i, status := range p.summary.Statuses {
		if status.Phase == "" || status == (Status{Phase: Live}) || status == (Status{Phase: Connecting}) { // the frame counts these
			continue
		}

		text, style := status.Describe(p.Env.Now()), status.Phase.Style()
		if status.Phase == Live {
			text, style = status.Why, theme.Warn
		}

		if names[text] == nil {
			texts = append(texts, text)
			notes = append(notes, note{style: style})
		}
		names[text] = append(names[text], p.parts[i].rows.Label)
	}

	for i, text := range texts {
		notes[i].text = strings.Join(names[text], ", ") + ": " + text
	}
	for _, text := range p.duplicates {
		notes = append(notes, note{text, theme.Warn})
	}

	return notes
}

func (p *mergedList) drawNotes(a draw.Area) int {
	notes := p.notes()
	if most := max(2, a.H()/6); len(notes) > most {
		more := note{fmt.Sprintf("and %d more; :fleet lists every cluster", len(notes)-most+1), theme.Dim}
		notes = append(notes[:most-1], more)
	}

	padded := document.Padded(a)
	for y, note := range notes {
		padded.Glyph(0, y, note.style, p.Env.Theme.StateGlyph(note.style))
		padded.Text(2, y, note.style, safe.Bounded(note.text, list.MaxCell).Truncate(padded.W()-2))
	}

	return len(notes)
}

// leastForDetails is the height from which a part's details are shown below the rows.
const leastForDetails = 16

// Draw implements Pane.
func (p *mergedList) Draw(a draw.Area, focused bool) {
	switch details := p.selectedDetails(); {
	case details != nil && details.DetailsExpanded():
		details.DrawDetails(a, focused)
	case details != nil && a.H() >= leastForDetails:
		rows := a.H() * 3 / 5
		p.Merged.Draw(a.Sub(draw.Rect{W: a.W(), H: rows}), focused)
		details.DrawDetails(a.Sub(draw.Rect{Y: rows, W: a.W(), H: a.H() - rows}), false)
	default:
		p.Merged.Draw(a, focused)
	}
}
