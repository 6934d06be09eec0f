package ui

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/pane"
)

const (
	paletteIntent keymap.Intent = "global.palette"

	paletteCommand = "aliases" // as in k9s

	maxQuery = 80 // characters; bounds the cost of a search after a paste
)

// palette is the searchable list of actions, views, commands and resources.
type palette struct {
	scroller

	openedOn selection
	input    field
	entries  []*paletteEntry
	matches  []*paletteEntry
	at       int // index in matches
	cursorX  int

	// In a search from the help, only an arrow selects a match, so that the Enter that ends a search runs nothing.
	fromHelp   bool
	unselected bool
}

// selection is what a key applies to.
type selection struct {
	pane  pane.Pane
	row   pane.Bookmark
	marks int
}

func (m *Model) holdSelection() selection {
	current := selection{pane: m.pane()}
	if current.pane != nil {
		current.marks = current.pane.Title().Marks
	}
	if selector, ok := current.pane.(pane.Selector); ok {
		current.row = selector.HoldSelection()
	}

	return current
}

// discoveredMsg reports that the cluster's resources are known, which they were not when a palette opened.
type discoveredMsg struct{ to *palette }

func (m *Model) openPalette() tea.Cmd { return m.showPalette(&palette{}) }

func (m *Model) showPalette(p *palette) tea.Cmd {
	p.openedOn = m.holdSelection()
	p.unselected = p.fromHelp
	p.input = newInput("")
	p.input.CharLimit = maxQuery
	p.load(m)
	m.overlay = p

	_, awaitDiscovery := m.focused().chosen.Complete("")
	if awaitDiscovery == nil {
		return nil
	}

	return func() tea.Msg {
		awaitDiscovery()
		return discoveredMsg{p}
	}
}

// load reads the entries. If the user has moved the cursor, it stays on its entry.
func (p *palette) load(m *Model) {
	p.entries = m.paletteEntries()
	matches := searchEntries(p.entries, p.input.Value())

	if p.at > 0 {
		description := p.matches[p.at].description
		p.at = max(0, slices.IndexFunc(matches, func(e *paletteEntry) bool { return e.description == description }))
	}
	p.matches = matches
}

func (p *palette) search() {
	p.matches = searchEntries(p.entries, p.input.Value())
	p.at = 0
	p.unselected = p.fromHelp
}

func (p *palette) paste(text string) {
	p.input.paste(strings.Join(strings.Fields(text), " "))
	p.search()
}

func (p *palette) move(rows int) {
	if !p.unselected {
		p.at = max(0, min(p.at+rows, len(p.matches)-1))
	}
	p.unselected = false
}

func (p *palette) hasSelection() bool { return len(p.matches) > 0 && !p.unselected }

func (p *palette) key(m *Model, k tea.KeyPressMsg) tea.Cmd {
	switch k.String() {
	case "esc":
		m.overlay = nil
	case "down", "ctrl+n":
		p.move(1)
	case "up", "ctrl+p":
		p.move(-1)
	case "pgdown":
		p.move(p.page)
	case "pgup":
		p.move(-p.page)
	case "enter":
		if p.hasSelection() {
			m.overlay = nil
			return p.run(m, p.matches[p.at])
		}
	case "tab":
		if p.hasSelection() && p.matches[p.at].command != "" {
			m.overlay = nil
			return m.askCommand(p.matches[p.at].command + " ")
		}
	default:
		before := p.input.Value()
		p.input.key(k)
		if p.input.Value() != before {
			p.search()
		}
	}

	return nil
}

func (p *palette) run(m *Model, e *paletteEntry) tea.Cmd {
	m.toast = toastState{}
	m.asker = nil

	if e.onSelection && m.holdSelection() != p.openedOn {
		m.Say(pane.ToastMsg{Text: safe.Lit("cancelled: the selection changed while the palette was open"), Bad: true})
		return nil
	}
	if e.advice != "" {
		m.Say(pane.ToastMsg{Text: safe.String(e.advice)})
	}

	switch {
	case e.do != nil:
		return e.do()
	case e.needsArguments:
		return m.askCommand(e.command + " ")
	default:
		return m.command(e.command, m.failed)
	}
}
