package kube

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/authors"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// Authors gives a list of changes their users. It reads the audit log once if --audit-log names one, and on each press of
// its key. A change's key must be its row's ID.
type Authors struct {
	env    *views.Env
	wanted bool               // a read is due once the list has its rows
	stop   context.CancelFunc // nil unless a read is running
	asked  atomic.Bool

	latest atomic.Pointer[authorsRead]
	shown  *authorsRead
}

type authorsRead struct {
	authors.Result // during a read, that of the one before
	percent        int
	done           bool
	err            error
}

// NewAuthors returns the authors of one pane.
func NewAuthors(env *views.Env) *Authors {
	a := &Authors{env: env, wanted: env.HasNamedAuditLog(), shown: &authorsRead{}}
	a.asked.Store(a.wanted)
	a.latest.Store(a.shown)

	return a
}

// AuthorsKey declares the key that reads the audit log.
func AuthorsKey[P interface{ Authors() *Authors }](id keymap.Intent) views.Key {
	key := views.NewKey(id, "U", "users", func(p P) tea.Cmd { return p.Authors().ask() }).Hinted()
	key.Usable = func(env *views.Env) bool { return env.LacksAuditLog() == nil }

	return key
}

func (a *Authors) ask() tea.Cmd {
	if err := a.env.LacksAuditLog(); err != nil {
		return views.Toast(err.Error(), true)
	}

	a.wanted = true
	return nil
}

// Sync reports whether there is news. changes is nil while the list is loading, and is called in the background.
func (a *Authors) Sync(rows *list.Pane, changes func(context.Context) []authors.Change) bool {
	if a.wanted && a.stop == nil && changes != nil {
		earlier := a.shown.Result
		a.wanted = false
		a.latest.Store(&authorsRead{Result: earlier})
		a.stop = a.env.Group.Start("reading the audit log", func(ctx context.Context) { a.read(ctx, changes, earlier) })
	}

	latest := a.latest.Load()
	if latest == a.shown {
		return false
	}

	if a.shown = latest; latest.done && a.stop != nil {
		a.stop()
		a.stop = nil
		a.asked.Store(latest.err == nil)

		rows.Arrange()
		rows.Requery()
	}
	return true
}

func (a *Authors) read(ctx context.Context, changes func(context.Context) []authors.Change, earlier authors.Result) {
	publish := func(read authorsRead) {
		if ctx.Err() == nil {
			a.latest.Store(&read)
		}
	}

	log, err := a.env.AuditLog()
	if err != nil {
		publish(authorsRead{done: true, err: err})
		return
	}

	asking, cancel := context.WithTimeout(ctx, views.ReadTimeout)
	defer cancel()

	progress := func(percent int) { publish(authorsRead{Result: earlier, percent: percent}) }
	if result, err := authors.Find(ctx, log, authors.Servers(asking, a.env.Hub), changes(asking), progress); err != nil {
		publish(authorsRead{done: true, err: err})
	} else {
		publish(authorsRead{done: true, Result: *result})
	}
}

// Close ends a read, which begins again when the pane is shown.
func (a *Authors) Close() {
	if a.stop != nil {
		a.stop()
		a.stop, a.wanted = nil, true
	}
}

// Print prints the rows once they have their users.
func (a *Authors) Print(rows *list.Pane, wide bool) (views.Printed, bool, error) {
	isPending := a.wanted || a.stop != nil
	if isPending && rows.State().Phase == feed.Live || a.shown.err != nil && a.env.HasNamedAuditLog() {
		return views.Printed{}, false, a.shown.err
	}

	return rows.Print(wide)
}

// DrawBelow says in the last lines of an area who made the selected change, and what the log covers. It returns the rest.
func (a *Authors) DrawBelow(area draw.Area, selected feed.Row) draw.Area {
	note := a.Note()
	if note == "" || area.H() < 8 {
		return area
	}

	height := 1 + min(len(draw.Wrap(note, area.W()-2)), area.H()/8)
	below := area.Sub(draw.Rect{X: 1, Y: area.H() - height, W: area.W() - 2, H: height})

	list.Sentence(below, 0, 1, theme.Default, ShortUser(a.describe(selected)))
	list.Sentence(below, 1, height-1, theme.Dim, note)

	return area.Sub(draw.Rect{W: area.W(), H: area.H() - height})
}

// Progress is for views.Progressor.
func (a *Authors) Progress() string {
	if a.stop == nil {
		return ""
	}

	return a.Note()
}

// Note says how far the read is, or what it covers. It is untrusted.
func (a *Authors) Note() string {
	switch {
	case a.stop != nil:
		return fmt.Sprintf("Reading the audit log: %d%%.", a.shown.percent)
	case a.shown.err != nil:
		return "Users are unknown: " + a.shown.err.Error() + "."
	default:
		return a.shown.Note
	}
}

func (a *Authors) of(row feed.Row) authors.Author { return a.latest.Load().Authors[row.ID()] }

// describe returns a sentence on who made the change in a row, which may be nil. It is untrusted.
func (a *Authors) describe(row feed.Row) string {
	if row == nil || a.shown.Authors == nil {
		return ""
	}

	switch author, searched := a.shown.Authors[row.ID()]; {
	case !searched:
		return "No user was looked up for this row; U reads the log again."
	case author.User != "":
		return "By " + author.User + "."
	case len(author.Candidates) > 0:
		return "Possibly by " + strings.Join(author.Candidates, " or ") + ": " + author.Doubt + "."
	default:
		return "User unknown: " + author.Doubt + "."
	}
}

// ShortUser abbreviates a user name for a cell.
func ShortUser(name string) string { return strings.ReplaceAll(name, "system:serviceaccount:", "sa:") }

// Columns returns the user's column, which is hidden until the log is read, and the candidates for JSON.
func (a *Authors) Columns() (user, candidates list.Column) {
	cell := func(row feed.Row) (string, theme.Style) {
		switch author := a.of(row); {
		case author.User != "":
			return author.User, theme.Default
		case len(author.Candidates) > 0: // the mark comes first, because a narrow column cuts the end
			return "? " + strings.Join(author.Candidates, ", "), theme.Dim
		default:
			return "-", theme.Dim
		}
	}

	user = list.Styled("USER", "user", cell).WithMin(8).WithWidth(14).WithMax(36).WithPriority(1)
	user.Hidden = func() bool { return !a.asked.Load() }
	user.Drawn = func(row feed.Row) string {
		text, _ := cell(row)
		return ShortUser(text)
	}

	candidates = list.Data("userCandidates", func(row feed.Row) any { return append([]string{}, a.of(row).Candidates...) })
	return user.JSON(func(row feed.Row) any { return a.of(row).User }), candidates
}
