package rbac

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"fathom/analysis/rbac"
	"fathom/internal/coverage"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// answered is a list of rules or subjects, below what else is known.
type answered struct{ *list.Pane }

type reader func(context.Context) ([]feed.Row, rbac.Answer, error)

func newAnswered(env *views.Env, r pane.Ref, read reader, spec list.Spec) (_ pane.Pane, err error) {
	var p answered
	spec.Ages = true
	spec.Read = func(ctx context.Context) ([]feed.Row, any, error) {
		rows, a, err := read(ctx)
		if invalid, ok := errors.AsType[rbac.Invalid](err); ok { // that is the answer, so it is not asked again
			err = views.Final(invalid)
		}
		return rows, a, err
	}
	spec.Above = func(area draw.Area) int {
		a := p.answer()
		says := a.Says
		if a.Missing() != "" && p.Shown.Total > 0 {
			says = "Incomplete result: " + a.Missing() + "."
		}
		if says = strings.TrimSpace(says + " " + strings.Join(a.Notes, " ")); says == "" {
			return 0
		}
		return 1 + list.Sentence(document.Padded(area), 0, max(4, area.H()/3), theme.Default, says)
	}
	spec.Empty = func(st feed.State) string {
		switch a := p.answer(); {
		case st.Phase == feed.Connecting && st.Why != "": // the frame says why
			return "no data yet; press Ctrl-R to retry"
		case st.Phase == feed.Connecting:
			return "loading…"
		case a.Missing() != "":
			return "Unknown: " + a.Missing() + "."
		case a.Says != "" && a.Partial != "":
			return "The RBAC rules could not be determined."
		case a.Allowed:
			return "No role allows this, but another authorizer does."
		}
		return spec.None
	}
	p.Pane, err = list.New(env, r, spec)
	return p, err
}

func (p answered) answer() rbac.Answer {
	a, _ := p.Beside.(rbac.Answer)
	return a
}

// State implements Pane.
func (p answered) State() feed.State {
	st, a := p.Pane.State(), p.answer()
	why := a.Partial
	if st.Partial && st.Lacks != coverage.Forbidden {
		why = strings.TrimSuffix(st.Why+"; "+why, "; ")
	} else if a.Missing() != "" { // this names the verbs and namespaces
		why = strings.TrimSuffix("incomplete: "+a.Missing()+"; "+why, "; ")
	}
	if why != "" && st.Phase == feed.Live {
		st.Partial, st.Why = true, why
	}
	return st
}

// Print implements Printer. Whoever asks a question wants only the answer, and no rows must not be taken for "nobody" if it is unknown.
func (p answered) Print(wide bool) (views.Printed, bool, error) {
	out, ready, err := p.Pane.Print(wide)
	switch a := p.answer(); {
	case !ready:
	case a.Says != "":
		out = views.Printed{Titles: []string{"ANSWER"}, Rows: [][]string{{a.Says}}, Keys: []string{"allowed", "answer"}, Values: [][]any{{a.Allowed, a.Says}}}
	case a.Missing() != "" && len(out.Rows) == 0:
		return out, false, errors.New(a.Missing())
	case a.Missing() != "":
		out.Incomplete = fmt.Errorf("printing %s: output is incomplete: %s", p.Ref().View, a.Missing())
	}
	return out, ready, err
}

// Doubt returns what is printed beside the rows, for people.
func (p answered) Doubt() string { return cmp.Or(p.Pane.Doubt(), strings.Join(p.answer().Notes, " ")) }
