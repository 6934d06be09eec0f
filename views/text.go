package views

import tea "charm.land/bubbletea/v2"

// Text is what the keys of every text do.
type Text struct {
	Find       func(next bool) tea.Cmd
	Wrap       func()
	Copy, Save func() tea.Cmd
}

// Textual is a pane that shows a text.
type Textual interface{ AsText() Text }

// textKeys are the keys of every text.
func textKeys() []Key {
	return []Key{
		NewKey("text.search-next", "n", "next match", func(p Textual) tea.Cmd { return p.AsText().Find(true) }).Hinted(),
		NewKey("text.search-prev", "N", "previous match", func(p Textual) tea.Cmd { return p.AsText().Find(false) }).Hinted(),
		NewKey("text.wrap", "w", "wrap", func(p Textual) tea.Cmd { p.AsText().Wrap(); return nil }).Hinted(),
		NewKey("text.copy", "c", "copy", func(p Textual) tea.Cmd { return p.AsText().Copy() }).Hinted(),
		NewKey("text.save", "ctrl+s", "save", func(p Textual) tea.Cmd { return p.AsText().Save() }).Hinted(),
		HistoryKey(), OtherSideKey(), CrossCheckKey(),
	}
}
