package views

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/watchers/etcd/codec"
)

// Confirm implements pane.Opener.
func (c *Catalog) Confirm(a pane.ActMsg) pane.Question {
	a.Action.Risk = c.env.Runner.Risk(a.Action, a.Targets...)
	var shown atomic.Pointer[cluster.Recognition] // the cluster that the question named
	var told atomic.Pointer[[]previewed]          // what it said about the first targets
	var drop atomic.Pointer[actions.UndoDrop]     // the undo records that it gave up
	var running atomic.Pointer[actions.Confirmation]
	var stopped, byName atomic.Bool
	q := pane.Question{
		ActMsg: a, Identity: c.where(a, c.env.Cluster.Recognition()), Name: nameToType(a.Targets[0]),
		Prepare: func(input string) pane.Prepared {
			p, previews, which := c.prepare(a, input)
			if !p.IsRefused() {
				dropped := c.env.Runner.UndoDrop(a.Action)
				p.NoUndo = append(p.NoUndo, dropped.Lines()...)
				drop.Store(&dropped)
			}
			told.Store(&previews)
			shown.Store(which)
			byName.Store(p.ByName)
			p.Identity = c.where(a, which)
			return p
		},
		Run: func(input, override string) []actions.Outcome {
			conf, err := c.env.Runner.Confirm(a.Action, input, a.Targets...)
			if err != nil {
				return []actions.Outcome{{Action: a.Action.ID, Target: a.Targets[0], Status: actions.Failed, Message: err.Error()}}
			}
			conf.Override(override)
			if a.Action.Risk == actions.Critical || byName.Load() {
				conf.Named()
			}
			conf.On(shown.Load())
			if all := told.Load(); all != nil {
				for _, p := range *all {
					conf.Previewed(p.target, p.Preview)
				}
			}
			if dropped := drop.Load(); dropped != nil {
				conf.AnnouncedDrop(*dropped)
			}
			running.Store(conf)
			if stopped.Load() { // before there was anything to stop
				conf.Stop()
			}
			return c.env.run(conf)
		},
		Progress: func() actions.Progress {
			if conf := running.Load(); conf != nil {
				return conf.Progress()
			}
			return actions.Progress{}
		},
		Stop: func() {
			stopped.Store(true)
			if conf := running.Load(); conf != nil {
				conf.Stop()
			}
		},
		Copy: c.env.CopyText,
		Ran:  func(outs []actions.Outcome) tea.Cmd { return c.env.Present().followOutcomes(a.Action, outs) },
	}
	switch in := a.Action.Input; {
	case in == nil:
	case in.Current != nil:
		q.Current = func() (value, note, denied string) { return c.current(a) }
	default:
		q.Refused = func() string {
			ctx, cancel := context.WithTimeout(c.env.Group.Context(), prepareTimeout)
			defer cancel()
			return c.env.Refused(ctx, a.Action, a.Targets[0])
		}
	}
	if in := a.Action.Input; in != nil && in.Complete != nil {
		q.Complete = func() func(string) []string {
			ctx, cancel := context.WithTimeout(c.env.Group.Context(), prepareTimeout)
			defer cancel()
			return in.Complete(ctx, c.env.Cluster, a.Targets[0])
		}
	}
	if a.Dialog != nil {
		a.Dialog(&q)
	}
	return q
}

// current reads the present value of an action's input. That of the first target is the suggestion for all.
func (c *Catalog) current(a pane.ActMsg) (value, note, denied string) {
	ctx, cancel := context.WithTimeout(c.env.Group.Context(), prepareTimeout)
	defer cancel()
	if why := c.env.Refused(ctx, a.Action, a.Targets[0]); why != "" {
		return "", "", why
	}
	value, note, err := a.Action.Input.Current(ctx, c.env.Cluster, a.Targets[0])
	if err != nil {
		return "", "", whyNot(a.Targets[0], err)
	}
	return value, note, ""
}

// where says which cluster an action will change.
func (c *Catalog) where(a pane.ActMsg, which *cluster.Recognition) []safe.Text {
	where := []safe.Text{safe.String(which.Cluster())}
	if a.Action.Etcd && c.env.Cluster.Etcd() != nil {
		through := []string{a.Targets[0].Endpoint}
		if a.Targets[0].Kind == "Key" || a.Targets[0].Kind == "Lease" {
			through = nil
			for _, m := range c.env.Cluster.Etcd().Members() {
				through = append(through, m.Endpoint)
			}
		}
		where[0] = safe.Sprintf("%s, through %s", which.OfEtcd(c.env.Now()), strings.Join(through, ", "))
	}
	if changed := which.Changed(); changed != "" {
		where = append(where, safe.String(changed))
	}
	if override := c.env.Cluster.Identity().Override; override != "" {
		where = append(where, safe.String("WARNING: "+override))
	}
	return where
}

// run performs what was confirmed, in a group that the end of the session waits for: what was sent is verified and journalled also when
// fathom quits or goes to another cluster meanwhile.
func (e *Env) run(conf *actions.Confirmation) []actions.Outcome {
	one := func(s actions.Status, message string) []actions.Outcome {
		return []actions.Outcome{{Action: conf.Action().ID, Target: conf.Targets()[0], Status: s, Message: message}}
	}
	done := make(chan []actions.Outcome, 1)
	if !e.Changes.Go("an action", func(ctx context.Context) {
		outs := one(actions.Unknown, "internal error during the action; the attempt is recorded in the journal")
		defer func() { done <- outs }()
		outs = e.Runner.Run(ctx, conf, nil)
	}) {
		return one(actions.Failed, "fathom is shutting down: nothing was sent")
	}
	return <-done
}

// nameToType returns the name that confirms a critical action. For a key, that is its last part, the name of the object.
func nameToType(t actions.Target) string {
	if t.Kind != "Key" {
		return t.Name
	}
	if i := strings.LastIndex(t.Name, codec.Separator); i >= 0 && i+1 < len(t.Name) {
		return safe.String(t.Name[i+1:]).String()
	}
	return safe.String(t.Name).String()
}

// prepareTimeout limits the requests that are sent before a confirmation.
const prepareTimeout = 8 * time.Second

// prepare finds out which cluster an action will change, and how.
func (c *Catalog) prepare(a pane.ActMsg, input string) (pane.Prepared, []previewed, *cluster.Recognition) {
	timeout := max(prepareTimeout, a.Action.PreviewTimeout)
	if len(a.Targets) > 1 && a.Action.Loses != nil && !a.Action.Etcd {
		a.Action.Loses = a.Action.Loses.Together(a.Targets, prepareTimeout)
		timeout += prepareTimeout
	}
	ctx, cancel := context.WithTimeout(c.env.Group.Context(), timeout)
	defer cancel()
	which := c.env.Runner.Recognize(ctx, a.Action, a.Targets...)
	p, said := c.preview(ctx, a, input)
	if why := actions.Unbound(a.Action, which); why != "" && p.Denied == "" {
		p.Preview = append([]string{why}, p.Preview...)
	}
	if why := a.Action.UndoWarning(); why != "" {
		p.NoUndo = []string{why}
	}
	if r := actions.Elsewhere(a.Action, which); r != nil && (p.Denied == "" || p.Override != "") {
		if p.Denied != "" {
			*r = r.And(actions.Refusal{Reason: p.Denied, Override: p.Override})
		}
		p.Denied, p.Override = r.Reason, r.Override
	}
	return p, said, which
}

// previewed is what a question says about a target.
type previewed struct {
	target actions.Target
	actions.Preview
}

func (c *Catalog) preview(ctx context.Context, a pane.ActMsg, input string) (p pane.Prepared, said []previewed) {
	if why := c.env.Runner.Forbidden(a.Action, a.Targets...); why != "" {
		return pane.Prepared{Denied: why}, nil
	}
	if err := c.env.WithoutAPI(); err != nil && !a.Across && !a.Action.Etcd { // the object in the cluster may not be the one on screen
		return pane.Prepared{Denied: err.Error()}, nil
	}
	if err := c.env.Lacks(Watch); err != nil && !a.Across { // nor may the key in the running etcd
		return pane.Prepared{Denied: err.Error()}, nil
	}
	if a.Action.Steps != nil && len(a.Targets) > 1 {
		if _, err := c.env.Runner.Confirm(a.Action, input, a.Targets...); err != nil {
			return pane.Prepared{Denied: err.Error()}, nil
		}
	}
	const most = 3 // a bulk action shows the first few previews in full
	var shown int
	var unasked string
	var mustName string
	var cannot []string // why it is not possible for some of the targets
	var versions []actions.Versions
	var others []actions.Target
	var failed []previewed // no loss was named for these, so the check before sending must find none
	for _, t := range a.Targets {
		d, err := c.env.Runner.Preflight(ctx, a.Action, t)
		switch {
		case err != nil:
			unasked = "Could not check permissions: " + cluster.Explain(err)
		case !d.Allowed:
			return pane.Prepared{Denied: d.Reason}, nil
		}
		if shown == most {
			others = append(others, t)
			continue
		}
		about, err := c.env.Runner.Preview(ctx, a.Action, t, input)
		about.Lines = about.Lines[len(about.Lost):]
		var refused *actions.Refusal
		switch {
		case errors.As(err, &refused) && len(a.Targets) == 1:
			p := pane.Prepared{Lost: about.Lost, Preview: about.Lines, Denied: refused.Error(), Override: refused.Override, ByName: about.MustName != ""}
			if a.Detail != nil && refused.Override != "" {
				p.Detail = a.Detail(ctx, input)
			}
			p.Forecast = c.env.forecasterOf(a, about.Versions)
			return p, []previewed{{t, about}}
		case err != nil:
			cannot = append(cannot, whyNot(t, err))
			failed = append(failed, previewed{target: t})
			continue
		}
		shown++
		versions = append(versions, about.Versions...)
		p.ByName = p.ByName || about.Destroys
		if len(a.Targets) > 1 {
			about.Lost = actions.Headed(t, slices.Clone(about.Lost))
		}
		p.Lost = append(p.Lost, about.Lost...)
		mustName = cmp.Or(mustName, about.MustName)
		said = append(said, previewed{t, about})
	}
	mustName = cmp.Or(c.env.Runner.MustName(a.Action, a.Targets...), mustName) // Preflight has read the short names that rules use
	p.Preview = together(said)
	if len(others) > 0 {
		lost := c.env.Runner.Losses(ctx, a.Action, input, others...)
		p.Preview = slices.Concat(p.Preview, []string{"Also applies to " + figure.Plural(len(others), "other object") + "."}, lost.Warnings)
		p.Lost = append(p.Lost, lost.Lines...)
		p.ByName = p.ByName || len(lost.Lines) > 0
		versions = append(versions, lost.Versions...)
	}
	cannot = slices.Compact(cannot)
	if n := len(cannot); n > most {
		cannot = append(cannot[:most], fmt.Sprintf("and %d more", n-most))
	}
	if shown == 0 { // every action checks this again before it sends anything
		return pane.Prepared{Denied: strings.Join(cannot, "; ")}, nil
	}
	if mustName != "" {
		p.Preview, p.ByName = append(p.Preview, "Your configuration requires typing the name: "+mustName), true
	}
	p.Preview = append(cannot, p.Preview...) // first, so that they are visible without scrolling
	if unasked != "" {
		p.Preview = append([]string{unasked}, p.Preview...)
	}
	if a.Detail != nil {
		p.Detail = a.Detail(ctx, input)
	}
	p.Forecast = c.env.forecasterOf(a, versions)
	return p, append(said, failed...)
}

// together returns the lines about several targets. Those that all of them have in common are there once, after the others.
func together(said []previewed) (lines []string) {
	var common []string
	if len(said) > 1 {
		for _, l := range said[0].Lines {
			if !slices.ContainsFunc(said, func(p previewed) bool { return !slices.Contains(p.Lines, l) }) {
				common = append(common, l)
			}
		}
	}
	for _, p := range said {
		for _, l := range p.Lines {
			if !slices.Contains(common, l) {
				lines = append(lines, l)
			}
		}
	}
	if len(common) > 0 {
		lines = append(lines, "For each object:")
	}
	return append(lines, common...)
}

// whyNot says why a target cannot be changed.
func whyNot(t actions.Target, err error) string {
	var gone *actions.ConflictError
	var refused *actions.Refusal
	switch {
	case errors.As(err, &gone):
		return gone.Reason
	case errors.As(err, &refused):
		return refused.Reason
	}
	if u, ok := errors.AsType[*url.Error](err); ok { // omit the request
		err = u.Err
	}
	return fmt.Sprintf("Cannot continue: %s could not be read: %s", t, cluster.Explain(err))
}
