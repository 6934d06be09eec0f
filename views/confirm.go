package views

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/cluster"
	"fathom/internal/kube/impact"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/watchers/etcd/codec"
)

// Confirm implements pane.Opener.
func (c *Catalog) Confirm(a pane.ActMsg) pane.Question {
	a.Action = kubeactions.ForTarget(a.Action, a.Targets...)
	a.Action.Risk = c.env.Runner.Risk(a.Action, a.Targets...)
	var asked atomic.Pointer[question]
	var running atomic.Pointer[actions.Confirmation]
	var stopped atomic.Bool
	var examined atomic.Int64
	open, abandon := context.WithCancel(context.Background())
	q := pane.Question{
		ActMsg: a, Where: c.where(a, c.env.Cluster.Recognition()), Name: nameToType(a.Targets[0]),
		Prepare: func(input string) pane.Prepared {
			ctx, cancel := context.WithCancel(c.env.Group.Context())
			defer cancel()
			defer context.AfterFunc(open, cancel)()

			examined.Store(0)
			p, shown := c.prepare(ctx, a, input, &examined)
			asked.Store(&shown)
			return p
		},
		Examined: func() int { return int(examined.Load()) },
		Abandon:  abandon,
		Run: func(input, override string) []actions.Outcome {
			conf, err := c.env.Runner.Confirm(a.Action, input, a.Targets...)
			if err != nil {
				return []actions.Outcome{{Action: a.Action.ID, Target: a.Targets[0], Status: actions.Failed, Message: err.Error()}}
			}
			conf.Override(override)
			if a.Action.Risk == actions.Critical {
				conf.Named()
			}
			if shown := asked.Load(); shown != nil {
				shown.bind(conf)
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
		Alternative: c.autoscalerOf(a),
		Copy:        c.env.CopyText,
		Ran:         func(outs []actions.Outcome) tea.Cmd { return c.env.Present().followOutcomes(a.Action, outs) },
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

// question is what a confirmation has shown.
type question struct {
	preparation
	cluster *cluster.Recognition
	drop    actions.UndoDrop // the undo records that it gave up
}

// bind limits a run to what was shown.
func (q *question) bind(conf *actions.Confirmation) {
	conf.On(q.cluster)
	conf.Previewed(q.shown...)
	conf.AnnouncedDrop(q.drop)

	for _, skipped := range q.skipped {
		conf.Skip(skipped.target, skipped.why)
	}
	if q.byName {
		conf.Named()
	}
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
		why, _ := whyNot(a.Targets[0], err)
		return "", "", why
	}
	return value, note, ""
}

// where says which cluster an action will change.
func (c *Catalog) where(a pane.ActMsg, which *cluster.Recognition) pane.Destination {
	if a.Across && a.Action.ChangesNothing && c.env.isSaved() { // it only reads the saved state
		return pane.Destination{Name: safe.String(c.env.Source.Choice().From.String())}
	}

	where := pane.Destination{Name: safe.String(cmp.Or(which.Names.Context, which.Name(), which.Names.Server))}

	if !a.Action.Etcd || c.env.Cluster.Etcd() == nil {
		if which.Kube.State == cluster.Silent { // the name has not been verified
			where.Description = safe.String(which.Cluster())
		}
		return where
	}

	through := []string{a.Targets[0].Endpoint}
	if a.Targets[0].Kind == "Key" || a.Targets[0].Kind == "Lease" {
		through = nil
		for _, m := range c.env.Cluster.Etcd().Members() {
			through = append(through, m.Endpoint)
		}
	}

	where.Description = safe.Sprintf("through %s", strings.Join(through, ", "))

	// The dialog's border has the cluster's name. More is needed only if this etcd might belong to another.
	isVerified := which.Verdict() == cluster.Same && which.Kube.State == cluster.Told
	if !isVerified {
		where.Description = safe.Sprintf("%s, %s", which.OfEtcd(c.env.Now()), where.Description)
	}
	if which.Verdict() != cluster.Same { // the context's name would be misleading
		where.Name = safe.String(cmp.Or(which.EtcdName(), "etcd"))
	}

	return where
}

func (c *Catalog) notesOnCluster(a pane.ActMsg, which *cluster.Recognition) (notes impact.Notes) {
	for _, alert := range []string{which.Changed(), c.env.Cluster.Identity().Override} {
		if alert != "" {
			notes = append(notes, impact.Critical.Says(alert))
		}
	}
	if why := actions.Unbound(a.Action, which); why != "" {
		notes = append(notes, impact.Unchecked.Says(why))
	}
	if !a.Action.Etcd {
		notes = append(notes, impact.Routine.Says("In "+which.Cluster()+"."))
	}

	return notes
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
		if !conf.Action().ChangesNothing && slices.ContainsFunc(outs, mayHaveChangedKeys) {
			e.Present().keyChanges.Add(1)
		}
	}) {
		return one(actions.Failed, "fathom is shutting down: nothing was sent")
	}
	return <-done
}

func mayHaveChangedKeys(o actions.Outcome) bool {
	isOnKeys := o.Target.Kind == "Key" || o.Target.Kind == "Lease"
	return isOnKeys && o.AuditID != ""
}

// KeyChanges counts the user's changes to etcd's keys. Unlike [pane.Acted], it also informs a pane that was hidden meanwhile.
func (e *Env) KeyChanges() uint64 { return e.Present().keyChanges.Load() }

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

// prepareTimeout limits each of the reads before a confirmation.
const prepareTimeout = actions.PreviewTimeout

// prepare finds out which cluster an action will change, and how.
func (c *Catalog) prepare(ctx context.Context, a pane.ActMsg, input string, examined *atomic.Int64) (pane.Prepared, question) {
	which := c.env.Runner.Recognize(ctx, a.Action, a.Targets...)
	found := c.preview(ctx, a, input, examined)

	p := pane.Prepared{Denied: found.denied, Override: found.override, HasFailed: found.hasFailed, ByName: found.byName, Where: new(c.where(a, which))}
	p.Busy = a.Action.WithBusy(a.Action.Busy().Merge(found.busy...)).Busy()
	p.BusyNames = p.Busy.Names(3)

	if p.IsRefused() {
		if override := c.env.Cluster.Identity().Override; override != "" { // it may be the reason
			p.Where.Description = safe.Sprintf("WARNING: %s", override)
		}
		return p, question{cluster: which}
	}

	if r := actions.Elsewhere(a.Action, which); r != nil {
		if p.Denied != "" {
			*r = r.And(actions.Refusal{Reason: p.Denied, Override: p.Override})
		}
		p.Denied, p.Override = r.Reason, r.Override
	}

	dropped := c.env.Runner.UndoDrop(a.Action)
	found.impact.Notes = slices.Concat(notesOnUndo(a.Action, dropped), c.notesOnCluster(a, which), a.Notes, a.Action.Busy().Notes(), found.impact.Notes)

	p.Report, p.Forecast = found.impact.Report(), c.env.forecasterOf(a, found.outcomes, found.impact)
	if a.Detail != nil {
		ctx, cancel := context.WithTimeout(ctx, max(prepareTimeout, a.Action.PreviewTimeout))
		defer cancel()
		p.Detail = a.Detail(ctx, input)
	}

	return p, question{found, which, dropped}
}

func notesOnUndo(a actions.Action, dropped actions.UndoDrop) impact.Notes {
	if why := a.UndoWarning(); why != "" {
		return impact.Loss.Each(why)
	}

	return impact.Loss.Each(dropped.Lines()...)
}
