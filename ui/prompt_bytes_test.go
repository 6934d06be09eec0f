package ui

import (
	"testing"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/pane"
)

// askForName opens a question, and returns where its answer will be.
func askForName(s *screen, q pane.AskMsg) *string {
	answer := new(string)
	q.Label = safe.Lit("move to")
	q.Answer = func(typed string) tea.Cmd {
		*answer = typed
		return nil
	}

	s.send(q)
	return answer
}

func TestQuestionKeepsEveryByteOfItsInitialText(t *testing.T) {
	for _, initial := range []string{"/a\x00\xff/", "a\tb\r\n", "\x1b[2J\x7f", "\u0085\ufffd", "\U00100041", "\\x{ff}\xff␉\t", "日本\xe6"} {
		s := newScreen(t, 80, 24, theme.Options{})
		answer := askForName(s, pane.AskMsg{Value: initial})

		s.typed("x")
		s.mustShow(t, "move to "+safe.Unmasked(initial+"x").String())

		s.press("enter")
		if want := initial + "x"; *answer != want {
			t.Errorf("got %q, want %q", *answer, want)
		}
	}
}

func TestBinaryByteOfAQuestionIsEditedLikeACharacter(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	answer := askForName(s, pane.AskMsg{Value: "/\x01\xfe\xff"})

	s.press("backspace", "left", "a", "home", "b", "enter")
	if want := "b/\x01a\xfe"; *answer != want {
		t.Errorf("got %q, want %q", *answer, want)
	}
}

func TestExactQuestionRejectsAPasteThatWouldChange(t *testing.T) {
	for _, pasted := range []string{"a\n", "a\tb", "a\xff"} {
		s := newScreen(t, 80, 24, theme.Options{})
		answer := askForName(s, pane.AskMsg{Value: "/", Exact: true})

		s.send(tea.PasteMsg{Content: pasted})
		s.mustShow(t, "Paste rejected")

		s.send(tea.PasteMsg{Content: " é "})
		s.press("enter")
		if want := "/ é "; *answer != want {
			t.Errorf("after %q: got %q, want %q", pasted, *answer, want)
		}
	}
}
