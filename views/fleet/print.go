package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/coverage"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// printing runs the parts' commands side by side, as the screen would.
type printing struct {
	results  chan pane.PaneMsg
	failures []string
}

// ReadAll takes the place of Start when the list is printed.
func (p *mergedList) ReadAll() tea.Cmd {
	p.printing = &printing{results: make(chan pane.PaneMsg, len(p.parts))}
	return nil
}

func (p *mergedList) runInBackground(cmd tea.Cmd) {
	if cmd == nil {
		return
	}

	results := p.printing.results
	p.Env.Group.Go("reading a list", func(ctx context.Context) {
		if result, ok := cmd().(pane.PaneMsg); ok {
			select {
			case results <- result:
			case <-ctx.Done():
			}
		}
	})
}

func (p *mergedList) runCommands() {
	for part := range p.eachPane {
		p.runInBackground(part.start())
	}

	for len(p.printing.results) > 0 {
		result := <-p.printing.results
		if updater, ok := result.To.(pane.Updater); ok {
			p.runInBackground(updater.Update(result.Msg))
		}
	}
}

// Print implements views.Printer. It waits for each cluster until that has its rows, or is known not to give any.
func (p *mergedList) Print(wide bool) (views.Printed, bool, error) {
	p.runCommands()

	ready, served := true, false
	for i, part := range p.parts {
		switch status := p.summary.Statuses[i]; {
		case status.isPending():
			ready = false
		case status.Phase == Live:
			ready = p.isPrintable(part, wide) && ready
		}

		served = served || p.summary.Statuses[i].Phase != NotServed
	}

	switch {
	case !ready:
		return views.Printed{}, false, nil
	case !served:
		return views.Printed{}, false, errors.New("no selected cluster serves this kind")
	case len(p.printing.failures) == len(p.parts):
		return views.Printed{}, false, errors.New(p.printing.failures[0])
	}

	printed := p.Printed(wide)
	return printed, true, p.FilterError()
}

// isPrintable asks a part until it says yes once, because it formats all its rows for that.
func (p *mergedList) isPrintable(part *part, wide bool) bool {
	if !part.printed {
		_, ready, err := part.pane.(views.Printer).Print(wide)
		if err != nil {
			p.printing.failures = append(p.printing.failures, part.Name+": "+err.Error())
		}
		part.printed = ready || err != nil
	}

	return part.printed
}

// Printed returns the rows that the clusters have given so far.
func (p *mergedList) Printed(wide bool) views.Printed {
	p.MergeNow(p.state())
	return p.Merged.Printed(wide)
}

// State implements Pane. For print, it has each missing cluster's reason.
func (p *mergedList) State() feed.State {
	state := p.Merged.State()
	if p.printing == nil {
		if len(p.summary.Missing()) == 0 {
			state.Why = "" // it stands above the rows
		}
		return state
	}

	missing := append([]string{}, p.printing.failures...)
	for i, part := range p.parts {
		switch status := p.summary.Statuses[i]; {
		case status == Status{Phase: Connecting}:
			missing = append(missing, part.Name+": timed out")
		case !status.Phase.Answered():
			missing = append(missing, fmt.Sprintf("%s: %s", part.Name, status.Describe(p.Env.Now())))
		case status.Phase == Live && !part.printed:
			missing = append(missing, part.Name+": still loading")
		case part.pane != nil && len(watchers.NamedBeyond(part.pane.Ref().Namespace, part.pane.State().ReadIn)) > 0:
			missing = append(missing, part.Name+": "+part.pane.State().Why)
		}
	}

	if slices.ContainsFunc(p.summary.Statuses, func(status Status) bool { return status.Phase == Login }) {
		missing = append(missing, "increase --timeout to wait for logins")
	}

	if len(missing) > 0 {
		why := p.summary.Count() + " answered; " + strings.Join(missing, "; ")
		return feed.State{Phase: feed.Live, Partial: true, Lacks: coverage.Failed, Why: why}
	}
	return state
}

// Doubt says on stderr what a cluster that has answered has to add.
func (p *mergedList) Doubt() string {
	doubts := append([]string{}, p.duplicates...)
	if doubt := p.Merged.Doubt(); doubt != "" {
		doubts = append(doubts, doubt)
	}

	for i, part := range p.parts {
		if status := p.summary.Statuses[i]; status.Phase == NotServed {
			doubts = append(doubts, part.Name+": "+status.Describe(p.Env.Now()))
		} else if doubter, ok := part.pane.(interface{ Doubt() string }); ok && doubter.Doubt() != "" {
			doubts = append(doubts, part.Name+": "+doubter.Doubt())
		}
	}

	return strings.Join(doubts, "; ")
}
