package ui

import (
	"slices"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
)

func TestPaletteActionIsConfirmed(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("j", "ctrl+a")
	s.mustShow(t, "selected: web-1")

	s.answer("remove")
	s.answer("y") // before the dialog could be read
	s.mustShow(t, "─ Delete ─")
	if len(s.w.ran) != 0 {
		t.Fatalf("ran %q without confirmation", s.w.ran)
	}

	s.wait(2 * time.Second)
	s.answer("y")
	if !slices.Equal(s.w.ran, []string{"objects.delete web-1 "}) {
		t.Errorf("ran %q", s.w.ran)
	}
}

func TestPaletteNeverActsOnAnotherSelection(t *testing.T) {
	for name, change := range map[string]func(*screen){
		"row deleted": func(s *screen) { s.w.panes[0].table.SetSource(fakeRows(1)) },
		"marks lost":  func(s *screen) { s.w.panes[0].Unmark() },
		"view opened": func(s *screen) { s.send(pane.OpenMsg{Ref: pane.Ref{View: "nodes"}}) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newScreen(t, 80, 24, theme.Options{})
			s.press("space", "j", "ctrl+a")
			change(s)

			s.answer("delete")
			s.mustShow(t, "the selection changed")
			s.mustNotShow(t, "─ Delete ─")
		})
	}
}

func TestWaysIntoThePalette(t *testing.T) {
	for _, keys := range []string{"ctrl+a", "? ctrl+a", ": a l i a s e s enter", ": a l i enter"} {
		s := newScreen(t, MinWidth, MinHeight, theme.Options{})
		s.press(strings.Fields(keys)...)
		s.send(tea.PasteMsg{Content: "nodes\n"})
		s.mustShow(t, "─ palette ", "▸ :nodes :no")

		s.press("enter")
		s.mustShow(t, "─ nodes shop")
	}
}

func TestPaletteWithoutMatches(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("ctrl+a")
	s.send(tea.PasteMsg{Content: strings.Repeat("界界\x00é\x1b ", 1000)})
	s.press("down", "pgdown", "tab", "enter")
	s.mustShow(t, "No matching")

	s.press("esc")
	s.mustNotShow(t, "─ palette ")
}

func TestPaletteDoesNotQuit(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("ctrl+a")
	s.answer("exit")

	s.mustShow(t, "press q to")
	if s.ended {
		t.Error("fathom quit")
	}
}

func TestPaletteInReadOnlyMode(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.w.readOnly = true
	s.w.denied = "read-only mode"
	s.press("ctrl+a")
	s.typed("delete")
	s.mustShow(t, "disabled: read-only")

	s.press("enter")
	s.mustShow(t, "read-only mode")
	s.wait(time.Second)
	s.answer("y")
	if len(s.w.ran) != 0 {
		t.Errorf("ran %q", s.w.ran)
	}
}

func TestUsersKeepCtrlA(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	runs := 0
	s.w.extras = []pane.Extra{{Name: "dive", Key: "ctrl+a", Group: "Plugins", Do: func() tea.Cmd { runs++; return nil }}}
	s.press("ctrl+a")
	s.mustNotShow(t, "palette")

	s.press(":")
	s.answer("aliases")
	s.answer("dive")
	if runs != 2 {
		t.Errorf("the plugin ran %d times, want once by key and once from the palette", runs)
	}

	keys, err := s.o.Keys.With([]keymap.Own{{Name: "objects.delete", Key: "ctrl+a"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.o.Keys = keys
	s.w.extras = nil
	s.press("ctrl+a")
	s.mustShow(t, "─ Delete ─")
}

func TestCompletionsAreDescribed(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press(":")
	s.mustNotShow(t, "Nodes and their status")

	s.wait(describeAfter)
	s.mustShow(t, "Nodes and their status", ":overview")

	s.typed("no worker")
	s.mustShow(t, "Nodes and their status")
	s.mustNotShow(t, ":overview")
}

func TestSearchInHelpRunsOnlyWhatIsSelected(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("?", "/", "down")
	s.typed("nodes")
	s.press("enter", "enter")
	s.mustShow(t, ":nodes :no", "select a match, then Enter runs it")
	s.mustNotShow(t, "▸ :nodes")

	s.press("down", "enter")
	s.mustShow(t, "─ nodes shop")
}
