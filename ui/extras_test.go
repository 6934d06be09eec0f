package ui

import (
	"slices"
	"testing"

	tea "charm.land/bubbletea/v2"

	"fathom/theme"
	"fathom/ui/pane"
)

// What the user has configured works by its key, unless that is a way out or an earlier one has it, and always in the menu.
func TestExtras(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	var ran []string
	extra := func(name, key string) pane.Extra {
		return pane.Extra{Name: name, Key: key, Help: "runs " + name, Group: "Plugins", Do: func() tea.Cmd { ran = append(ran, name); return nil }}
	}
	s.press(";")
	s.mustShow(t, "no plugin or hotkey is configured")
	s.w.extras = []pane.Extra{extra("free", "Q"), extra("taken", "esc"), extra("instead", "k"), extra("again", "Q")}
	s.press("Q", "esc", "k")
	if want := []string{"free", "instead"}; !slices.Equal(ran, want) {
		t.Errorf("the keys ran %v, want %v", ran, want)
	}
	s.press(";")
	s.mustShow(t, "▸ Q  free     runs free", "     taken    runs taken", "  k  instead  runs instead")
	s.press("j", "enter")
	s.press(";", "k") // moves, as in every list
	s.press("esc")
	if got := ran[len(ran)-1]; got != "taken" || len(ran) != 3 {
		t.Errorf("the menu ran %v", ran)
	}
	s.mustNotShow(t, "plugins and hotkeys")
	s.press("?", "G")
	s.mustShow(t, "Plugins", "; taken")
}
