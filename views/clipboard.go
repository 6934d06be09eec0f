package views

import (
	"context"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/ui/pane"
)

// Clipboard is how text gets onto the clipboard of this machine.
type Clipboard struct {
	// Program puts a text on the clipboard with a program of this machine. It is nil in read-only mode, which starts none. Without it, or
	// if it fails, the terminal is asked with OSC 52.
	Program func(ctx context.Context, text string) error
	// Tmux is whether the terminal is tmux, which by default ignores OSC 52.
	Tmux bool
}

// copyWithin limits how long the program may take.
const copyWithin = 2 * time.Second

const (
	maxCopiedName = 1024 // in cells
	maxShownNames = 10   // in the message that stands in for the clipboard
)

// Copy puts a text on the clipboard. done is what to say then: "copied web".
func (e *Env) Copy(text, done string) tea.Cmd {
	unsure := done + ", if the terminal allows it"
	if e.Clipboard.Tmux {
		unsure = done + ", if tmux has set-clipboard on"
	}
	ask := tea.Batch(tea.SetClipboard(text), Toast(unsure, false)) // the terminal does not say whether it has done it
	if e.Clipboard.Program == nil {
		return ask
	}
	return e.Go(Job{What: "copying"}, func(ctx context.Context) tea.Msg {
		ctx, cancel := context.WithTimeout(ctx, copyWithin)
		defer cancel()
		if e.Clipboard.Program(ctx, text) != nil {
			return ask()
		}
		return pane.ToastMsg{Text: safe.String(done)}
	})
}

// CopyName copies a name.
func (e *Env) CopyName(name string) tea.Cmd {
	text := safe.Bounded(name, maxCopiedName)
	if e.Clipboard == nil {
		return Send(pane.ToastMsg{Text: safe.Sprintf("clipboard disabled over SSH; the name is %s", text)})
	}
	return e.Copy(text.String(), "copied "+text.String())
}

// CopyNames copies one or more names, each on a line. noun says what one of them is.
func (e *Env) CopyNames(names []string, noun string) tea.Cmd {
	if len(names) == 1 {
		return e.CopyName(names[0])
	}

	lines := make([]string, len(names))
	for i, name := range names {
		lines[i] = safe.Bounded(name, maxCopiedName).String()
	}
	if e.Clipboard == nil {
		return Toast("clipboard disabled over SSH; the "+noun+"s are "+figure.Some(lines, maxShownNames), false)
	}
	return e.Copy(strings.Join(lines, "\n"), "copied "+figure.Plural(len(lines), noun))
}

// CopyText copies a text of several lines.
func (e *Env) CopyText(text string) tea.Cmd {
	if e.Clipboard == nil {
		return Toast("clipboard disabled over SSH: select the text with the mouse, or find it in fathom's journal", true)
	}
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		lines[i] = safe.String(l).String()
	}
	return e.Copy(strings.Join(lines, "\n"), "copied")
}
