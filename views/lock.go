package views

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/ui/pane"
)

// commands do something instead of opening a view.
var commands = map[string]func(*Env) tea.Cmd{"unlock": unlock, "lock": lock}

// IsCommand reports whether a word is a command that opens no view.
func IsCommand(word string) bool { return commands[word] != nil }

// unlock asks for the name of the context, to allow changes in spite of the configuration.
func unlock(env *Env) tea.Cmd {
	if !env.Runner.Locked() {
		return Toast("nothing is locked here", false)
	}
	name := env.Runner.LockName()
	return Send(pane.AskMsg{Label: safe.Sprintf("Type %s to allow changes:", name), Answer: func(typed string) tea.Cmd {
		return env.Go(Job{What: "unlocking"}, func(ctx context.Context) tea.Msg {
			if err := env.Runner.Unlock(ctx, typed); err != nil {
				return Failed(err)
			}
			return pane.ToastMsg{Text: safe.Sprintf("%s is unlocked; :lock locks it again", name)}
		})
	}})
}

func lock(env *Env) tea.Cmd {
	env.Runner.Lock()
	if !env.Runner.Locked() {
		return Toast("your configuration does not lock this context: write \"locked: true\" for it", true)
	}
	return Toast("locked", false)
}
