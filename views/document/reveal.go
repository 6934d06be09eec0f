package document

import (
	"errors"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/watchers/etcd/keys"
)

// RevealFor is how long a revealed value stays visible.
const RevealFor = 30 * time.Second

// NoRevealInReadOnly answers a key that would reveal something.
const NoRevealInReadOnly = "masked values cannot be revealed in read-only mode"

const revealIntent keymap.Intent = "text.reveal"

// RevealKey reveals all values of a Secret and, if it is pressed again, or in any other text, one masked value at a time.
func RevealKey() views.Key {
	return views.NewKey(revealIntent, "x", "reveal for 30 s", func(p documented) tea.Cmd { return p.doc().revealNext() }).Hinted().Unmasking()
}

// revealNext reveals the next masked value for a while, and masks the previous one again.
func (d *Document) revealNext() tea.Cmd {
	switch {
	case d.Env.Cluster.ReadOnly():
		return views.Toast(NoRevealInReadOnly, true)
	case len(d.names) == 0:
		return views.Toast("nothing is masked here", false)
	}
	next := d.names[(slices.Index(d.names, d.Revealed)+1)%len(d.names)]
	d.hide()
	d.Revealed, d.fresh = next, true
	return d.Refresh()
}

// Reveal makes the document reveal what [RevealKey] would, as soon as it is read, if at is true.
func (d *Document) Reveal(at bool) {
	d.atOnce = at
	d.Opened.Reveal = false // whoever comes back asks again
}

// hide masks the revealed value again, and drops the answer of a read that would reveal one.
func (d *Document) hide() {
	if d.Revealed == "" {
		return
	}
	d.seq++
	d.live.reading = false
	d.Revealed, d.value, d.fresh, d.lines, d.At = "", "", false, lines{}, d.plainAt
	d.view.SetLines(nil)
	if !d.plainAt.IsZero() {
		d.show(d.plain)
	}
}

// revealedLine paints a line of a text with revealed values. The decoded ones stand out, although they are comments.
func revealedLine(s string) []draw.Span {
	for _, note := range []string{mask.DecodedNote, mask.DecodedLine} {
		if value, ok := strings.CutPrefix(strings.TrimLeft(s, " "), note); ok {
			return append(YAMLLine(s[:len(s)-len(value)]), draw.Span{Text: safe.BoundedUnmasked(value, MaxLineCells), Style: theme.Strong})
		}
	}
	return yamlSpans(s, safe.BoundedUnmasked)
}

// errNoValue is the error if a masked value no longer exists when it is to be revealed.
var errNoValue = errors.New("the masked value has changed; press x to reveal the current one")

// nothingRevealed says why a value was not revealed.
func (d *Document) nothingRevealed(err error) tea.Cmd {
	d.Revealed, d.fresh = "", false
	if errors.Is(err, ErrDeleted) || errors.Is(err, keys.ErrNoKey) {
		what := "key"
		if d.Opened.Object.Key == "" {
			what = strings.ToLower(d.Opened.Object.Kind)
		}
		return views.Toast("this "+what+" was deleted: there is nothing to reveal", true)
	}
	return views.Toast("cannot reveal: "+err.Error(), true)
}

// revealed returns the line and byte at which a text differs from the one in which the value is masked.
func revealed(before, after []string) (line, from int) {
	for i := range min(len(before), len(after)) {
		if a, b := before[i], after[i]; a != b && strings.Contains(a, "<masked") {
			for from < min(len(a), len(b)) && a[from] == b[from] {
				from++
			}
			return i, from
		}
	}
	return 0, 0
}
