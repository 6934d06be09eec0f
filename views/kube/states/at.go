package states

import (
	"context"
	"errors"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/moment"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/stored"
)

func atCommand() views.Command {
	return views.Command{
		Name:  "at",
		Help:  "show the cluster at an earlier time: at 14:05, 20m, REVISION or now",
		Needs: views.Objects,
		Do:    chooseMoment,
	}
}

func chooseMoment(env *views.Env, _ string, args []string) tea.Cmd {
	if text := strings.TrimSpace(strings.Join(args, " ")); text != "" {
		return views.Send(pane.TravelMsg{To: moment.Target{Text: text}})
	}

	return views.Send(pane.AskMsg{
		Label:  safe.Lit("at"),
		Whole:  true,
		Hint:   safe.Lit("14:05, 20m, a revision, or now"),
		Answer: func(typed string) tea.Cmd { return chooseMoment(env, "", []string{typed}) },
	})
}

// Travel returns the Env to which :at or a step in time leads from another, and a message for the user.
func Travel(ctx context.Context, from *views.Env, target moment.Target) (to *views.Env, message string, err error) {
	if target.Text == moment.Now {
		return returnToPresent(from)
	}

	to, err = from.Travel(ctx, target)
	switch {
	case errors.Is(err, stored.ErrPresent):
		return returnToPresent(from)
	case err != nil:
		return nil, "", err
	case to.Past() == nil:
		return to, "at the end of " + to.DescribeSource(), nil
	case to.Past().Estimate.Change != "":
		return to, to.Past().Estimate.Change, nil
	}

	return to, to.DescribeSource(), nil
}

func returnToPresent(from *views.Env) (*views.Env, string, error) {
	present := from.Present()

	switch {
	case from == present:
		return present, "already in the present", nil
	case from.Source.ShowsFile(), present.Hub.Origin() == nil: // no live source may have been chosen yet
		return present, "back in the present", present.Source.Choose(stored.Auto)
	}

	return present, "back in the present", nil
}
