package ui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fathom/actions"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/ui/term"
)

// doubtful opens the dialog for deleting a pod in a terminal that has not displayed it yet.
func doubtful(t *testing.T) *screen {
	s := newScreen(t, 80, 24, theme.Options{})
	s.w.outcome = actions.Outcome{Status: actions.Done, Message: "deleted shop/web-0"}
	s.far = true
	s.press("ctrl+d")
	return s
}

// Anything typed before the terminal has displayed the question does not count as an answer. The dialog says how to
// answer as soon as answers count.
func TestKeysBeforeQuestionIsShownDoNotCount(t *testing.T) {
	for _, early := range []string{"yes", "y", ""} {
		s := doubtful(t)
		s.wait(time.Minute)
		s.mustShow(t, "Pod shop/web-0", "waiting for the terminal")
		s.mustNotShow(t, "Type y to")
		if s.answer(early); len(s.w.ran) != 0 {
			t.Fatalf("%q, typed before the question was shown, ran %q", early, s.w.ran)
		}
		s.seen()
		s.typed("yes") // the same hand goes on, without a pause
		if s.answer(""); len(s.w.ran) != 0 {
			t.Fatalf("%q, begun before the question was shown, ran %q", early+"yes", s.w.ran)
		}
		s.wait(settle)
		s.mustShow(t, "Type y to continue:", "Input typed too early was ignored")
		if s.answer("yes"); fmt.Sprint(s.w.ran) != "[objects.delete web-0 ]" {
			t.Errorf("ran %q", s.w.ran)
		}
	}
}

// A slow line may join an Esc with the keys after it. The dialog is cancelled anyway, and the keys go to the view
// below.
func TestEscFollowedByKey(t *testing.T) {
	for _, keys := range [][]string{{"alt+j", "y", "e", "s", "enter"}, {"alt+y", "e", "s", "enter"}, {"alt+esc"}, {"alt+enter"}, {"alt+D", "y"}} {
		s := doubtful(t)
		s.seen()
		s.wait(time.Second)
		s.press(keys...)
		if len(s.w.ran) != 0 || s.overlay != nil {
			t.Errorf("%q: ran %q, a dialog is open: %t", keys, s.w.ran, s.overlay != nil)
		}
	}
	s := doubtful(t)
	s.press("alt+j")
	if id, _ := s.w.panes[0].table.Cursor(); id != "web-1" {
		t.Errorf("the key behind Esc is lost: the cursor is on %s", id)
	}
}

func TestYAndYesConfirm(t *testing.T) {
	for _, typed := range []string{"y", "Y", "yes", "YES"} {
		s := doubtful(t)
		s.seen()
		s.wait(time.Second)
		if s.typed(typed); len(s.w.ran) != 0 {
			t.Errorf("%q ran without Enter", typed)
		}
		if s.press("enter"); len(s.w.ran) != 1 {
			t.Errorf("%q and Enter ran %q", typed, s.w.ran)
		}
	}
}

// Only a question that takes a name is red, and y does not answer it, not even for an object that is called yes.
func TestOnlyWhatDestroysDataIsRed(t *testing.T) {
	for risk, grave := range map[actions.Risk]bool{actions.Reversible: false, actions.Critical: true} {
		s := newScreen(t, 80, 24, theme.Options{})
		s.send(pane.ActMsg{Action: actions.Action{ID: "objects.delete", Title: "Delete", Risk: risk}, Targets: []actions.Target{{Kind: "Pod", Name: "yes", UID: "1"}}})
		s.wait(time.Second)
		s.mustShow(t, "to continue")
		if red := strings.Contains(s.canvas.Render(s.w.th), s.o.Theme.SGR(theme.Danger)); red != grave {
			t.Errorf("risk %d: red is %t", risk, red)
		}
		if s.answer("y"); (len(s.w.ran) == 0) != grave {
			t.Errorf("risk %d: y ran %q", risk, s.w.ran)
		}
	}
}

// Lines that the user types for something else, while a dialog has opened unexpectedly, do not answer it, whatever the
// pauses are.
func TestCommandsDoNotAnswerQuestions(t *testing.T) {
	lines := []string{":deploy", "/mysql", "/web", ":yes", "/yes", "yesterday", "yy", "y ", " y", "jy", "ye", "es", ":q", "kubectl delete pod web", "j", "", " ", "ok"}
	for _, pause := range []time.Duration{0, 100 * time.Millisecond, settle, time.Second} {
		for _, line := range lines {
			s := doubtful(t)
			s.seen()
			s.wait(time.Second)
			for _, r := range line {
				s.wait(pause)
				s.typed(string(r))
			}
			s.wait(pause)
			if s.press("enter"); len(s.w.ran) != 0 {
				t.Errorf("%q with pauses of %v ran %q", line, pause, s.w.ran)
			}
		}
	}
}

// The rest of an abandoned paste arrives as keys. These must not answer a question for which the paste was meant.
func TestLostPasteClosesQuestion(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("ctrl+d")
	s.wait(time.Second)
	s.mustShow(t, "Type y to continue")
	s.send(term.PasteLostMsg{})
	s.mustNotShow(t, "Type y to continue")
	s.wait(time.Second)
	s.answer("yes")
	if len(s.w.ran) != 0 {
		t.Errorf("the rest of a paste ran %q", s.w.ran)
	}
}

// Keys that immediately follow the key of an action are for its question, which has not opened yet, and not for the
// view.
func TestKeysAfterActionKeyGoToQuestion(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.far = true
	_, open := s.Update(keyPress("ctrl+d"))
	for _, k := range []string{"j", "y", "e", "s", "enter"} {
		if _, cmd := s.Update(keyPress(k)); cmd != nil {
			s.run(cmd)
		}
	}
	if id, _ := s.w.panes[0].table.Cursor(); id != "web-0" || len(s.w.panes) != 1 {
		t.Errorf("the cursor is on %s, and %d panes were opened", id, len(s.w.panes))
	}
	s.run(open)
	s.seen()
	s.wait(time.Second)
	s.mustShow(t, "Pod shop/web-0", "Type y to continue")
	if len(s.w.ran) != 0 {
		t.Errorf("ran %q", s.w.ran)
	}
}

// If the user began to type a line before the question was visible, none of it counts, because half of a number is a
// different number.
func TestPartialLineIsNotAnAnswer(t *testing.T) {
	s := doubtful(t)
	s.press("1")
	s.seen()
	for _, k := range []string{"y", "e", "s"} {
		s.w.now = s.w.now.Add(settle + 100*time.Millisecond)
		s.press(k)
	}
	s.press("enter")
	if len(s.w.ran) != 0 {
		t.Errorf("ran %q", s.w.ran)
	}
	s.wait(time.Second)
	if s.answer("yes"); len(s.w.ran) != 1 {
		t.Errorf("a whole answer after it ran %q", s.w.ran)
	}
}

// Ctrl-C closes the question, but does not quit fathom.
func TestCtrlCClosesQuestion(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("ctrl+d")
	if s.press("ctrl+c"); s.overlay != nil || s.ended {
		t.Errorf("a dialog is open: %t; fathom has ended: %t", s.overlay != nil, s.ended)
	}
	if s.press("ctrl+c"); !s.ended {
		t.Error("the next one does not quit")
	}
}

// An Esc after the key of an action cancels its question, which then does not open. The next one does.
func TestEscAfterActionKeyCancels(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	_, open := s.Update(keyPress("ctrl+d"))
	s.Update(keyPress("esc"))
	if s.run(open); s.overlay != nil {
		t.Error("the question opened all the same")
	}
	if s.press("ctrl+d"); s.overlay == nil {
		t.Error("the next question does not open")
	}
}

func TestHintSaysWhatConfirms(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.press("ctrl+d")
	s.wait(time.Second)
	s.mustShow(t, "Type y to continue", "y, Enter: confirm")
	s.mustNotShow(t, "Enter: continue")
}

func TestNameCanBeTypedAsASCIIShowsIt(t *testing.T) {
	for name, shown := range map[string]string{
		"a\tb": "a^b", "\x1b[2J\x7f": "^[2J^", "a\x00\xff": `a^\x{ff}`, "café": "caf?", "cafe\u0301": "cafe", "日本": "? ?", "日a": "? a",
	} {
		for _, isASCII := range []bool{true, false} {
			s := newScreen(t, 80, 24, theme.Options{ASCII: isASCII})
			deletion := actions.Action{ID: "keys.delete", Title: "Delete key", Risk: actions.Critical}
			s.send(pane.ActMsg{Action: deletion, Targets: []actions.Target{{Kind: "Key", Name: name, UID: "web"}}})
			s.wait(time.Second)

			if screen := s.canvas.Render(s.o.Theme); isASCII && !strings.Contains(screen, "Type "+shown+" ") {
				t.Errorf("%q is not shown as %q:\n%s", name, shown, screen)
			}

			s.typed(shown)
			if isASCII {
				s.mustNotShow(t, "Type the whole word")
				s.mustNotShow(t, "Type the full text")
			}

			s.press("enter")
			if isConfirmed := len(s.w.ran) == 1; isConfirmed != isASCII {
				t.Errorf("%q with ASCII %t: typing %q ran %q", name, isASCII, shown, s.w.ran)
			}
		}
	}
}
