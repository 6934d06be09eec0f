// Package states has what concerns other states of a cluster than the present one: choosing where the objects come from, comparing two
// states, and the list of what was deleted. From each of them, objects can be put back.
package states

import (
	"context"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/stored"
)

// SourceCommand chooses where the objects come from.
func SourceCommand() views.Command {
	return views.Command{Name: "source", Help: "where objects come from: api, etcd, auto, or a FILE", Files: true, Needs: views.Objects, Do: chooseSource}
}

// other is the word for the source that is not in use, for the key that changes between them.
const other = "other"

func chooseSource(env *views.Env, _ string, args []string) tea.Cmd {
	word, now := strings.Join(args, " "), env.Source.Choice()
	switch {
	case env.Source == nil:
		return views.Toast("these objects have no other source", true)
	case word == "":
		return views.Send(pane.AskMsg{Label: safe.Lit("source"), Whole: true, Hint: safe.Lit("api, etcd, auto, or a file"), Answer: func(typed string) tea.Cmd {
			return chooseSource(env, "", []string{strings.TrimSpace(typed)})
		}})
	case word != other:
	case now.From == nil && env.Hub.API() != nil && env.Hub.APIHealth().Down:
		if err := env.Source.Bridge(); err != nil {
			return views.Toast(err.Error(), true)
		}
		return nil
	case now.From == nil:
		word = stored.Etcd
	case now.Auto && env.Hub.API() != nil: // it would only turn to etcd again
		word = stored.API
	default:
		word = stored.Auto
	}
	return env.Go(views.Job{What: "changing the source", Awaited: word}, func(ctx context.Context) tea.Msg {
		source, revision := stored.SplitRevision(word)
		if err := env.Source.Choose(ctx, source, revision); err != nil {
			return views.Failed(err)
		}
		return views.Toast(whereFrom(env.Source.Choice()), false)()
	})
}

func whereFrom(c *stored.Choice) string {
	switch {
	case c.From == nil && c.Auto:
		return "objects come from the API server while it answers"
	case c.From == nil:
		return "objects come from the API server"
	case c.From.Saved.IsZero():
		return "objects come from " + c.From.Name
	}
	return "objects come from " + c.From.String() + "; ctrl+o goes back to the cluster"
}
