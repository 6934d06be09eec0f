package ui

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/term"
)

// How questions are answered, and why.
//
// To confirm, the user types "y" or "yes", and Enter. If the change destroys data, it is the name of the object
// instead. There are three ways to confirm by accident, and each is ruled out:
//
//   - Keys that were meant for something else, because the dialog opened unexpectedly. No key or combination is safe from that: every
//     letter occurs in ":deploy", Enter ends it, and each control key is a habit from some other program. Ctrl-Y, for example, brings back
//     in a shell what Ctrl-K deleted, and scrolls in vim after Ctrl-D; both of these open dialogs here. So the answer is a whole line:
//     anything else that was typed stays in the field and makes it wrong. apt and rm -i ask in the same way, so users know it.
//   - Keys that were typed before the dialog was visible. After the dialog's frame, the terminal is asked for a reply (see
//     [term.ShownMsg]), and keys that arrive before the reply do not count, however slow the line is. Nor do keys right after it: the
//     user began to type them without seeing the dialog. They count again after the first pause.
//   - Keys that a slow line joins. See [unjoin].
//
// The dialog says how to answer as soon as answers count.
//
// An input, such as the number of replicas, can be typed before it is visible, as "s 5 Enter" for those who know it by heart. It is not an
// answer: it is part of the question that follows.

// yes confirms everything that does not require a name.
const yes = "y"

// settle is the pause in typing after which keys are meant for the dialog.
const settle = 300 * time.Millisecond

// lineBreak is the pause after which typing counts as a new line, even without Enter.
const lineBreak = time.Second

// attention decides whether keys are meant for a dialog. The zero value is for a dialog that has not been drawn yet.
type attention struct {
	question uint64    // number of the current question; 0 before it is drawn
	drawn    time.Time // when it was drawn
	shown    bool      // the terminal has displayed it
	from     time.Time // once it is shown, keys count from this time on
	opened   bool      // keys have counted before
	strays   bool      // the last input was not an answer, or came too early
	early    bool      // it came too early
}

// counts reports whether a key pressed now is meant for the dialog.
func (a *attention) counts(now time.Time) bool { return a.shown && !now.Before(a.from) }

// stray records a key that was not meant for the dialog. The keys after it do not count either, until there is a pause.
func (a *attention) stray(now time.Time) { a.strays, a.early, a.from = true, false, now.Add(settle) }

// tooEarly records a key that was typed before the dialog was visible. The rest of its line does not count either,
// because half of a number is a different number.
func (a *attention) tooEarly(now time.Time, k tea.KeyPressMsg) {
	a.stray(now)
	a.early = true
	if k.String() != "enter" {
		a.from = now.Add(lineBreak)
	}
}

// waits reports whether the dialog is about to say how to answer it.
func (a *attention) waits(now time.Time) bool {
	a.opened = a.opened || a.counts(now)
	return !a.opened
}

// question returns the number of the question on screen that the terminal has not displayed yet, or 0.
func (m *Model) question() uint64 {
	if d, ok := m.overlay.(*dialog); ok && !m.small() && !d.heed.shown {
		return d.heed.question
	}
	if len(m.jumps) > 0 {
		return m.jumps[len(m.jumps)-1].question
	}
	return 0
}

// shown handles the terminal's reply that it has displayed a question. Ticks are fast until the dialog says how to
// answer it.
func (m *Model) shown(msg term.ShownMsg) tea.Cmd {
	m.forgetJumpsUpTo(msg.Question)

	d, ok := m.overlay.(*dialog)
	if !ok || d.heed.shown || msg.Question == 0 || d.heed.question != msg.Question {
		return nil
	}
	d.heed.shown = true
	if from := m.o.Now().Add(settle); d.heed.from.Before(from) {
		d.heed.from = from
	}
	m.ticker++
	return m.tick()
}

// pasteLost closes an open question. The rest of a paste that was abandoned looks like typing, and might contain a yes
// and Enter.
func (m *Model) pasteLost() (cmd tea.Cmd) {
	text := safe.Lit("incomplete paste ignored")
	if d, ok := m.overlay.(*dialog); ok && d.stage < running {
		cmd = d.leave(m)
		text = safe.Lit("incomplete paste: confirmation cancelled, nothing was changed")
	}
	if _, ok := m.overlay.(*palette); ok {
		m.overlay = nil
	}
	m.Say(pane.ToastMsg{Text: text, Bad: true})
	return cmd
}

// answers reports whether the user typed the required phrase.
func answers(typed, phrase string, th *theme.Theme) bool {
	if phrase == yes {
		return pane.Yes(typed)
	}
	return slices.Contains(spellings(phrase, th), typed)
}

// mayAnswer reports whether typed is the beginning of an answer.
func mayAnswer(typed, phrase string, th *theme.Theme) bool {
	if phrase == yes {
		typed = strings.ToLower(strings.TrimSpace(typed))
		return strings.HasPrefix("yes", typed) || refuses(typed)
	}
	return slices.ContainsFunc(spellings(phrase, th), func(spelling string) bool { return strings.HasPrefix(spelling, typed) })
}

// spellings returns the ways to type a name. It may contain characters that no key types, such as a tab, so it is enough
// to type it as it is displayed.
func spellings(name string, th *theme.Theme) []string {
	shown := safe.String(name).String()
	if !th.ASCII() {
		return []string{name, shown}
	}

	// An ASCII theme draws no combining marks, and a blank in the second cell of a wide character.
	var folded, blank string
	for rest := shown; rest != ""; {
		size, width, _, _ := draw.First(rest)
		base, _ := utf8.DecodeRuneInString(rest)

		folded += blank + string(th.Fold(base))
		blank = strings.Repeat(" ", width-1)
		rest = rest[size:]
	}

	return []string{name, shown, folded, folded + blank} // nobody sees a blank at the end
}

// refuses reports whether the user typed a no.
func refuses(typed string) bool {
	typed = strings.ToLower(strings.TrimSpace(typed))
	return typed == "n" || typed == "no"
}

// wordKeys are the Alt keys that a text field handles.
var wordKeys = map[string]bool{"alt+b": true, "alt+f": true, "alt+d": true, "alt+left": true, "alt+right": true, "alt+backspace": true, "alt+delete": true}

// unjoin splits a key with Alt into Esc and the key. Terminals send Esc followed by a key for it, and on a slow line
// the user's Esc may arrive together with the next key; the two cannot be told apart. Outside of the command line no
// key with Alt has a meaning, so it is treated as Esc and then the key, each handled by what is on screen at that
// point.
func (m *Model) unjoin(k tea.KeyPressMsg) (rest tea.KeyPressMsg, ok bool) {
	if !k.Mod.Contains(tea.ModAlt) || m.overlay == nil && m.prompt != nil && wordKeys[k.String()] {
		return k, false
	}
	k.Mod &^= tea.ModAlt
	if k.Text == "" && k.Mod&^tea.ModShift == 0 && k.Code >= ' ' && k.Code < tea.KeyExtended && k.Code != tea.KeyBackspace {
		c := k.Code
		if k.Mod.Contains(tea.ModShift) && k.ShiftedCode != 0 {
			c = k.ShiftedCode
		}
		k.Text = string(c)
	}
	return k, true
}

// wayOn says which keys continue. Enter alone submits an input, but never confirms.
func (d *dialog) wayOn() string {
	switch {
	case d.stage == asking:
		return "Enter: continue"
	case d.phrase() == yes:
		return "y, Enter: confirm"
	default:
		return "type it, Enter: confirm"
	}
}
