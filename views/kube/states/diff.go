package states

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/analysis/compare"
	"fathom/internal/figure"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/feed"
	"fathom/watchers/stored"
)

// DiffView compares two states.
func DiffView() views.View {
	return views.View{
		Name: "diff", Help: "compare times, files, revisions or contexts: diff A B", Title: "Differences", Whole: true, Asks: true, Across: true, Needs: views.Objects, Arg: diffArg,
		Keys: []views.Key{kube.RestoreKey("restore").Hinted()},
		Over: []keymap.Scope{keymap.Table}, Open: newDiff,
	}
}

const diffUsage = "usage: :diff A [B] [-n NAMESPACE]; A and B can be a time (14:05, 15m), dump, snapshot, etcd revision, context or \"now\". B defaults to \"now\""

// word is a word, or a text in quotes.
var word = regexp.MustCompile(`"(\\.|[^"\\])*"|'[^']*'|\S+`)

// diffArg puts the two states into the keys of a reference.
func diffArg(_ *views.Env, r *pane.Ref, typed string) error {
	r.Command = "" // it reads everything, so it does not open by itself at the next start
	var words []string
	for _, w := range word.FindAllString(typed, -1) {
		if plain, err := strconv.Unquote(w); err == nil && w[0] == '"' {
			w = plain
		} else if len(w) > 1 && w[0] == '\'' {
			w = strings.Trim(w, "'")
		}
		words = append(words, w)
	}
	if i := slices.Index(words, "-A"); i >= 0 {
		r.Namespace, words = pane.AllNamespaces, slices.Delete(words, i, i+1)
	}
	if i := slices.Index(words, "-n"); i >= 0 && i+1 < len(words) {
		r.Namespace, words = words[i+1], slices.Delete(slices.Clone(words), i, i+2)
	} else if len(words) == 3 {
		r.Namespace, words = words[2], words[:2]
	}
	if len(words) > 2 {
		return errors.New(diffUsage)
	}
	if len(words) > 0 {
		r.Object.Key, r.Object.OtherKey = words[0], append(words, stored.Now)[1]
	}
	if r.Namespace == pane.AllNamespaces {
		return nil
	}
	return views.CheckNamespaces(r.Namespace)
}

// Diff is the pane of the differences between two states.
type Diff struct {
	*beside[*compare.Difference]
	board  *feed.StaticSource
	result atomic.Pointer[comparison] // nil until it has begun
	stop   context.CancelFunc
	turn   sync.Mutex // so that a comparison that was stopped publishes nothing afterwards
}

// comparison is how far the states are compared. It is immutable.
type comparison struct {
	compare.Progress
	states [2]stored.State
	counts map[string]int // by change
	ended  time.Time
	err    error
}

func (c *comparison) origins() [2]watchers.Origin {
	return [2]watchers.Origin{c.states[0].Origin, c.states[1].Origin}
}

var changeStyles = map[string]theme.Style{compare.Added: theme.Good, compare.Removed: theme.Bad, compare.Changed: theme.Warn}

func byKind(a, b feed.Row) int {
	x, y := a.(*compare.Difference), b.(*compare.Difference)
	return cmp.Or(cmp.Compare(x.Of.Kind, y.Of.Kind), cmp.Compare(x.Namespace, y.Namespace), cmp.Compare(x.Name, y.Name))
}

func newDiff(env *views.Env, r pane.Ref) (_ pane.Pane, err error) {
	type R = *compare.Difference
	p := &Diff{beside: newBeside[R]("diff", detail.NewDiff(env)), board: feed.NewStaticSource(env.Group), stop: func() {}}
	p.read, p.note = p.lines, p.summary
	spec := list.Spec{
		One: "difference", Rows: p.board.Open, Order: byKind,
		Columns: []list.Column{
			list.Styled("CHANGE", "change", func(d R) (string, theme.Style) { return d.Change, changeStyles[d.Change] }).WithWidth(7).WithPriority(0),
			list.Word("KIND", "kind", func(d R) string { return d.Of.Kind }).WithMax(24).WithPriority(0),
			kube.NamespaceColumn(), list.NameColumn(),
			list.Word("WHAT", "what", func(d R) string { return strings.Join(d.What, ", ") }).Flex().WithMin(16),
			list.Data("resource", func(d R) any { return d.Of.FullName() }),
		},
		Empty: func(st feed.State) string {
			if text, _ := p.summary(); st.Doing == "" {
				return text
			}
			return "comparing…"
		},
	}
	if r.Object.Key == "" || env.Source == nil {
		spec.Usage = diffUsage
	} else {
		spec.Scope = r.Object.Key + " → " + r.Object.OtherKey
	}
	p.Pane, err = list.New(env, r, spec)
	return p, err
}

// Start implements Starter. What was compared to its end stays.
func (p *Diff) Start() tea.Cmd {
	if c := p.result.Load(); c != nil && !c.ended.IsZero() {
		return nil
	}
	return p.Refresh()
}

// Refresh implements Refresher.
func (p *Diff) Refresh() tea.Cmd {
	p.turn.Lock()
	defer p.turn.Unlock()
	if p.stop(); p.Opened.Object.Key == "" || p.Env.Source == nil {
		return nil
	}
	p.text.Stop()
	p.text.ID = ""
	p.result.Store(nil)
	p.board.Set(feed.State{Phase: feed.Connecting, Doing: "opening"})
	of := p.Opened
	p.stop = p.Env.Group.Start("comparing", func(ctx context.Context) { p.compare(ctx, of) })
	return nil
}

// Acted implements Acted, because something may have been put back.
func (p *Diff) Acted(outcomes []actions.Outcome) tea.Cmd {
	return tea.Batch(p.Pane.Acted(outcomes), p.Refresh())
}

// Close implements Pane.
func (p *Diff) Close() {
	p.stop()
	p.beside.Close()
}

func (p *Diff) compare(ctx context.Context, r pane.Ref) {
	c := comparison{counts: map[string]int{}}
	tell := func(st feed.State, rows []*compare.Difference) {
		p.turn.Lock()
		defer p.turn.Unlock()
		if now := c; ctx.Err() == nil {
			now.counts = maps.Clone(c.counts)
			p.result.Store(&now)
			p.board.Put(st, feed.AsRows(rows)...)
		}
	}
	for i, word := range []string{r.Object.Key, r.Object.OtherKey} {
		if c.err == nil {
			c.states[i], c.err = p.Env.Source.State(ctx, word, p.Env.History().StateAt)
		}
	}
	if c.err == nil {
		c.err = compare.States(ctx, p.Env.Group, c.origins(), r.Namespace, func(found []*compare.Difference, far compare.Progress) {
			for _, d := range found {
				if r.Where == nil || r.Where.Match(d) {
					c.counts[d.Change]++
				}
			}
			c.Progress = far
			tell(feed.State{Phase: feed.Live, Doing: fmt.Sprintf("%d/%d kinds", far.Read, far.All)}, found)
		})
	}
	c.ended = p.Env.Now()
	if c.err != nil {
		tell(feed.State{Phase: feed.Unsupported, Why: c.err.Error()}, nil)
	} else if c.Unread != nil {
		tell(feed.State{Phase: feed.Live, Partial: true, Why: "not compared: " + figure.Some(c.Unread, 4)}, nil)
	} else {
		tell(feed.State{Phase: feed.Live}, nil)
	}
}

// ReadAt implements Aged.
func (p *Diff) ReadAt() time.Time {
	if c := p.result.Load(); c != nil {
		return c.ended
	}
	return time.Time{}
}

// summary says what the words of the first column mean here, and how many there are of each.
func (p *Diff) summary() (string, theme.Style) {
	c := p.result.Load()
	if c == nil || c.err != nil {
		return "", theme.Dim
	}
	a, b := c.states[0].Name, c.states[1].Name
	text := fmt.Sprintf("From %s to %s: %d removed, %d added, %d changed, %s unchanged.",
		a, b, c.counts[compare.Removed], c.counts[compare.Added], c.counts[compare.Changed], figure.Count(c.Same))
	if len(c.counts) == 0 && c.Unproven == nil {
		text = fmt.Sprintf("%s compared: no differences between %s and %s.", figure.Plural(c.Same, "object"), a, b)
	}
	if only := p.Opened.Where; only != nil { // the unchanged objects are those of the whole namespace
		text = fmt.Sprintf("%s from %s to %s: %d removed, %d added, %d changed.",
			only.Label, a, b, c.counts[compare.Removed], c.counts[compare.Added], c.counts[compare.Changed])
	}
	if doubt := c.describeMasked(); doubt != "" {
		text += " " + doubt + "."
	}
	if c.Unread != nil {
		return text + " Not compared: " + strings.Join(c.Unread, "; ") + ".", theme.Warn
	}
	if c.Unproven != nil {
		return text, theme.Warn
	}
	return text, theme.Dim
}

func (c *comparison) describeMasked() string {
	if c == nil || c.Masked == 0 {
		return ""
	}

	text := figure.Plural(c.Masked, "masked value") + " could not be compared"
	if c.Unproven != nil {
		text += ", and may differ in " + figure.Some(slices.Sorted(slices.Values(c.Unproven)), 4)
	}

	return text
}

// Doubt is for print.
func (p *Diff) Doubt() string { return cmp.Or(p.Pane.Doubt(), p.result.Load().describeMasked()) }

// lines returns the difference of an object, with secrets masked.
func (p *Diff) lines(ctx context.Context, d *compare.Difference) ([]string, error) {
	c := p.result.Load()
	if c == nil {
		return nil, nil
	}
	both, err := d.Essences(ctx, c.origins())
	if err != nil {
		return nil, err
	}
	name := d.Of.Kind + " " + strings.TrimPrefix(d.Namespace+"/"+d.Name, "/")
	head := []string{"--- " + name + " in " + c.states[0].Name, "+++ " + name + " in " + c.states[1].Name}
	return append(head, document.DiffLines(codec.Diff("", both[0], both[1], codec.Options{Err: ctx.Err}), 0)...), nil
}

// Print implements Printer. It waits until all kinds are compared.
func (p *Diff) Print(wide bool) (views.Printed, bool, error) {
	if c, st := p.result.Load(), p.State(); c != nil && c.err != nil {
		return views.Printed{}, false, c.err
	} else if p.Opened.Object.Key != "" && st.Doing != "" {
		return views.Printed{}, false, nil
	}
	return p.Pane.Print(wide)
}

// Outcome says, once it was printed, whether the states differ, and whether all kinds could be compared. Masked
// values that may differ leave the outcome open only if nothing else differs.
func (p *Diff) Outcome() (differ, complete bool) {
	c := p.result.Load()
	differ = len(c.counts) > 0
	isOpen := !differ && c.Unproven != nil

	return differ, c.Unread == nil && !isOpen
}

// WriteAll writes the difference of each object, once the list was printed.
func (p *Diff) WriteAll(ctx context.Context, w io.Writer) error {
	for _, r := range slices.SortedFunc(slices.Values(p.board.Rows()), byKind) {
		lines, err := p.lines(ctx, r.(*compare.Difference))
		if err != nil {
			lines = []string{"# " + r.ID() + ": " + err.Error()}
		}
		if err := views.WriteLines(w, "\n"+strings.Join(lines, "\n")+"\n"); err != nil {
			return err
		}
	}
	return nil
}

// PutBack puts objects back from the state that is not this cluster's present, or else from the first.
func (p *Diff) PutBack() tea.Cmd {
	c, rows := p.result.Load(), p.picked()
	if c == nil || len(rows) == 0 {
		return views.Toast(p.NoRow(), true)
	}
	side, lacks := 0, compare.Added
	if c.states[0].Present {
		side, lacks = 1, compare.Removed
	}
	from := c.states[side]
	var picks []kube.Pick
	for _, d := range rows {
		if d.Change == lacks {
			return views.Toast(fmt.Sprintf("nothing to restore: %s %s is not in %s. A restore never deletes objects", d.Of.Kind, d.Name, from.Name), true)
		}
		picks = append(picks, kube.PickIn(from.Origin, d.In[side], d.Namespace, d.Name))
	}
	if o, ok := from.Origin.(*stored.Origin); ok && !o.Saved.IsZero() {
		from.Name = kube.SavedState(o)
	}
	return kube.Restore(p.Env, from.Name, picks...)
}
