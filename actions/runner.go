package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"k8s.io/apimachinery/pkg/util/uuid"

	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/internal/diff/edits"
)

// Runner performs actions on one cluster and records them in the journal. It is safe for concurrent use.
type Runner struct {
	cluster *cluster.Cluster
	journal *journal.Journal
	version string
	known   Set
	// VerifyFor is how long to check what happened after an answer was lost.
	VerifyFor time.Duration

	mu           sync.Mutex
	exclusive    string // the exclusive action that is running, if any
	restrictions Restrictions
	served       *cluster.Resources // for the names in rules; may be nil
	unlocked     bool
	leftovers    map[string]bool // see [Runner.Leftovers]
	underWay     map[string]bool // by audit ID
	running      map[*Confirmation]operation
}

// NewRunner returns a runner for a cluster. version is fathom's own, for the journal. known gives the changes in
// the journal their titles; the runner performs any action.
func NewRunner(c *cluster.Cluster, j *journal.Journal, version string, known Set) *Runner {
	return &Runner{cluster: c, journal: j, version: version, known: known, VerifyFor: verifyFor,
		leftovers: map[string]bool{}, underWay: map[string]bool{}, running: map[*Confirmation]operation{}}
}

// Cluster returns the cluster that the runner changes.
func (r *Runner) Cluster() *cluster.Cluster { return r.cluster }

// Done returns what fathom has done to an object according to the journal, oldest first.
func (r *Runner) Done(ctx context.Context, uid string) ([]journal.Event, error) {
	return r.journal.Done(ctx, uid)
}

// Confirmation is what a user has confirmed: an action, its input and its targets. It can be run once.
type Confirmation struct {
	action  Action
	input   string
	targets []Target
	// override is the phrase that the user typed to override a refusal. elsewhere means that the user was told that it
	// is another cluster's etcd.
	override  string
	elsewhere bool
	named     bool                 // the user typed the name of the target
	shown     *cluster.Recognition // the cluster that the question named
	used      bool                 // guarded by Runner.mu
	facts     shownFacts
	skipped   map[targetID]string // why the question said that a target is left out
	checked   checked
	track     tracker
	canKeep   func() error // tries once to write an undo record
	drop      UndoDrop     // the recent undo records that the question gave up
	dropped   sync.Once

	hasSecretInput bool // see [Preview]
}

// Action returns the confirmed action.
func (c *Confirmation) Action() Action { return c.action }

// Targets returns the confirmed targets, in the order in which they will be changed. The slice must not be modified.
func (c *Confirmation) Targets() []Target { return c.targets }

// Confirm binds an action, its input and its targets together when the user confirms. It does no I/O. It fails if a
// target has no identity, if the action does not apply to it, or if the input is not valid.
func (r *Runner) Confirm(a Action, input string, targets ...Target) (*Confirmation, error) {
	if len(targets) == 0 {
		return nil, fmt.Errorf("%s: nothing is selected", a.Title)
	}
	if a.Steps != nil && len(targets) > 1 {
		return nil, fmt.Errorf("%s applies to one object at a time, but %d are marked", a.Title, len(targets))
	}
	for _, t := range targets {
		if err := check(a, t, input); err != nil {
			return nil, err
		}
	}
	if why := r.Forbidden(a, targets...); why != "" {
		return nil, errors.New(why)
	}
	return &Confirmation{action: a, input: input, targets: append([]Target(nil), targets...), shown: r.cluster.Recognition(),
		skipped: map[targetID]string{}, canKeep: sync.OnceValue(r.journal.CanKeep)}, nil
}

// Previewed records what the question said, so that no more than this is done. Call it before the run.
func (c *Confirmation) Previewed(all ...Preview) {
	if c.facts == nil {
		c.facts = shownFacts{}
	}

	for _, p := range all {
		c.facts.add(p.Facts)
		c.hasSecretInput = c.hasSecretInput || p.hasSecretInput
	}
	if len(all) > 0 {
		c.facts.add(shownHarms(all[0].OfAll.Workloads))
	}
}

// Skip records that the question left a target out. Nothing is sent for it, even if that has become possible.
func (c *Confirmation) Skip(t Target, why string) { c.skipped[t.id()] = why }

// Named records that the user typed the name of the target to confirm. Call it before the run.
func (c *Confirmation) Named() { c.named = true }

// Risk returns the highest risk of an action on any of these targets, also in view of the user's configuration. It does
// no I/O.
func (r *Runner) Risk(a Action, targets ...Target) Risk {
	risk := a.Risk
	if r.MustName(a, targets...) != "" {
		risk = Critical
	}
	for _, t := range targets {
		if a.RiskOf != nil {
			risk = max(risk, a.RiskOf(r.cluster, t))
		}
	}
	return risk
}

func check(a Action, t Target, input string) error {
	if !a.AppliesTo(t) {
		return fmt.Errorf("%s does not apply to %s", a.Title, t)
	}
	if t.UID == "" && t.Member == 0 && a.Verb != "create" {
		return fmt.Errorf("%s: %s has no UID, so it cannot be identified safely. Refresh the view", a.Title, t)
	}
	if a.Input != nil {
		if err := a.Input.Check(t, input); err != nil {
			return fmt.Errorf("%s: %s: %w", a.Title, t, err)
		}
	}
	return nil
}

// Run performs a confirmed action on its targets, one after the other, and returns one outcome for each, in order. It
// also calls each with every outcome as it arrives, unless each is nil. It refuses a confirmation that has already been
// run. If an outcome is unknown, the confirmation is out of date, the journal fails or the user stops the run, it does not
// touch the remaining targets.
// If ctx ends, it starts nothing new, but still verifies and records what has been sent.
func (r *Runner) Run(ctx context.Context, c *Confirmation, each func(Outcome)) []Outcome {
	outcomes := make([]Outcome, 0, len(c.targets))
	stop := r.begin(c)
	if stop == "" {
		defer r.end(c)
		c.track.plan(perTarget(c))
		r.noteRunning(c, c.targets)
		defer r.noteRunning(c, nil)
	}
	for i, t := range c.targets {
		if stop == "" && c.stopping() {
			stop = "not started: stopped by the user"
		}
		o := Outcome{Action: c.action.ID, Target: t, Status: Refused, Message: stop}
		switch {
		case stop != "":
		case c.skipped[t.id()] != "":
			o.Message = c.skipped[t.id()]
			c.track.end(i, o)
		case c.action.Steps != nil:
			o = r.steps(ctx, c, t)
		default:
			c.track.begin(i)
			o, stop = r.one(ctx, c, i)
			c.track.end(i, o)
		}
		r.noteDone(c, t)
		outcomes = append(outcomes, o)
		if each != nil {
			each(o)
		}
	}
	return outcomes
}

// perTarget returns the initial progress of an action that sends one request per target.
func perTarget(c *Confirmation) []StepProgress {
	if c.action.Steps != nil {
		return nil // the steps are not known before they are planned
	}
	out := make([]StepProgress, len(c.targets))
	for i, t := range c.targets {
		out[i] = StepProgress{Title: fmt.Sprintf("%s: %s", c.action.Title, t), Expect: c.action.expect(t)}
	}
	return out
}

// begin marks the confirmation as used and, for an exclusive action, makes sure that no other is running. It returns
// why the run cannot start, or "".
func (r *Runner) begin(c *Confirmation) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.action.Exclusive && r.exclusive != "" {
		return r.exclusive + " is still running. Only one etcd maintenance operation can run at a time; nothing was sent"
	}
	if c.used {
		return "this confirmation was already used: nothing more was sent"
	}
	c.used = true
	if c.action.Exclusive {
		r.exclusive = fmt.Sprintf("%s (%s)", c.action.Title, c.targets[0])
	}
	return ""
}

func (r *Runner) end(c *Confirmation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.action.Exclusive {
		r.exclusive = ""
	}
}

// one performs the action on the target at i. stop says why the remaining targets must not be touched, or is "".
func (r *Runner) one(ctx context.Context, c *Confirmation, i int) (o Outcome, stop string) {
	t := c.targets[i]
	req := newRequest(c, t)
	req.tell = c.track.teller(i)
	req.rules = func(ctx context.Context, loss Loss) error { return r.deniedByEffects(ctx, c, loss) }
	o = r.withJournal(ctx, c.action, req, nil, func(ctx context.Context) Outcome {
		if c.action.Loses != nil {
			req.Tell("checking again", 0, 0)
			err := r.recheck(ctx, c, i)
			req.Tell("", 0, 0)

			if err != nil {
				return OutcomeOf(Unsent(err))
			}
		}

		did := r.performUndoably(ctx, c, c.action, req)
		if did.outdated() != nil && c.skipsChanged() {
			return OutcomeOf(errChanged(t))
		}
		return did
	})
	switch {
	case o.unwritten:
		stop = "not started: the journal cannot be written"
	case o.unkept() != nil:
		stop = "not started: the undo record cannot be written"
	case o.outdated() != nil:
		stop = "not started: the confirmation is out of date"
	case o.Status == Unknown:
		stop = fmt.Sprintf("not started: the outcome for %s is unknown", t)
	}
	return o, stop
}

func newRequest(c *Confirmation, t Target) Request {
	return Request{Target: t, Input: c.input, AuditID: string(uuid.NewUUID()), At: time.Now(), Override: c.override, elsewhere: c.elsewhere,
		named: c.named, Shown: c.shown, facts: c.facts, busy: c.action.busy, rereads: c.action.rereads(),
		sent: new([]edits.Edit), verifier: new(Verifier), stopping: c.stopping, hasSecretInput: c.hasSecretInput}
}

// RunUnasked performs an action that has no question, such as opening a shell, within the user's rules. It records the
// intent with some notes, calls do, and records the outcome.
func (r *Runner) RunUnasked(ctx context.Context, a Action, t Target, notes map[string]string, do func(context.Context, Request) Outcome) Outcome {
	req := newRequest(&Confirmation{shown: r.cluster.Recognition()}, t)
	req.allowed = a.CleansUp
	return r.withJournal(ctx, a, req, notes, func(ctx context.Context) Outcome { return do(ctx, req) })
}

// withJournal records the intent, calls do, and records the outcome. It fills in the fields of the outcome that do
// leaves empty.
func (r *Runner) withJournal(ctx context.Context, a Action, req Request, notes map[string]string, do func(context.Context) Outcome) (o Outcome) {
	o = Outcome{Action: a.ID, Target: req.Target}
	defer func() { o.Took = time.Since(req.At) }()
	if r.cluster.ReadOnly() {
		o.Status, o.Message = Denied, ReadOnlyReason
		return o
	}
	if why := r.restricted(a, req); why != "" {
		o.Status, o.Message = Denied, why
		return o
	}
	if err := ctx.Err(); err != nil {
		o.Status, o.Message = Failed, "not started: cancelled, or fathom is shutting down"
		return o
	}
	if o.Status, o.Message = r.recognized(ctx, a, req); o.Message != "" {
		return o
	}
	intent := r.record(a, req)
	maps.Copy(intent.Annotations, notes)
	if _, err := r.journal.Append(ctx, intent); err != nil {
		o.Status, o.unwritten = Denied, true
		o.Message = "nothing was sent, because the journal cannot be written: " + err.Error()
		return o
	}
	r.set(r.underWay, req.AuditID, true)
	defer r.set(r.underWay, req.AuditID, false)
	ctx, exchanged := withExchange(ctx)
	did := do(ctx)
	if did.Status != Done || req.hasSecretInput {
		did.Message, did.cause = exchanged.mask(did.Message), exchanged.maskError(did.cause)
	}
	o.AuditID, o.Status, o.Message, o.Steps, o.cause = req.AuditID, did.Status, did.Message, did.Steps, did.cause
	o.rollsOut = did.rollsOut
	// The outcome must be recorded, whatever ended ctx.
	if _, err := r.journal.Append(context.WithoutCancel(ctx), r.completed(intent, o)); err != nil {
		o.unwritten = true
		o.Message += fmt.Sprintf(". This outcome is NOT in the journal (audit ID %s records only the request): %v", o.AuditID, err)
	}
	return o
}

// set adds a key to one of the runner's sets, or removes it.
func (r *Runner) set(all map[string]bool, key string, is bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if delete(all, key); is {
		all[key] = true
	}
}

// SetLeftover notes whether an object exists that fathom has created for its own use, such as the Job of a node shell.
func (r *Runner) SetLeftover(t Target, exists bool) {
	r.set(r.leftovers, t.Namespace+"/"+t.Name, exists)
}

// Leftovers returns the objects that fathom has not deleted yet, such as kube-system/fathom-shell-1a2b3c4d.
func (r *Runner) Leftovers() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.leftovers))
}

// perform sends the request once, and checks what happened if the answer was lost.
func (r *Runner) perform(ctx context.Context, a Action, req Request) Outcome {
	doCtx, cancel := context.WithTimeout(ctx, cmp.Or(a.Timeout, WriteTimeout))
	message, err := a.Do(doCtx, r.cluster, req)
	cancel()
	if err == nil {
		return Outcome{Status: Done, Message: message}
	}
	if !Judge(err).Ambiguous {
		return OutcomeOf(err)
	}
	verifyCtx, cancel := verifying(ctx, r.VerifyFor)
	defer cancel()
	lost := silence(a, err)
	if errors.Is(ctx.Err(), context.Canceled) {
		lost = "Interrupted before the answer came"
	}
	found, text, unread := a.Verify(verifyCtx, r.cluster, req)
	o := Outcome{Status: found, cause: errors.Join(err, unread)}
	at := time.Now().Format("15:04:05")
	switch {
	case text == "" && unread != nil:
		o.Status, o.Message = Unknown, fmt.Sprintf("%s. %s; fathom did not retry.", lost, undecided(a, req.Target))
	case found == Unknown && unread != nil:
		o.Message = fmt.Sprintf("%s. Last known state: %s. %s; fathom did not retry.", lost, text, undecided(a, req.Target))
	case found == Unknown:
		o.Message = fmt.Sprintf("%s; fathom did not retry. Checked at %s: %s. The request may still take effect.", lost, at, text)
	default:
		o.Message = fmt.Sprintf("%s; fathom did not retry. Checked at %s: %s", lost, at, text)
	}
	return o
}

// silence says that the server did not report whether it has done what was asked. It quotes the error only if it is the
// server's own answer; details about a broken connection are for the journal.
func silence(a Action, err error) string {
	who := "The API server"
	if a.Etcd {
		who = "etcd"
	}
	said := ""
	if api, ok := AnswerOf(err); ok {
		said = api.Message
	} else if e, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		said = e.Error()
	} else if e, ok := errors.AsType[*cluster.AnswerError](err); ok {
		said = e.Error()
	}
	if said == "" {
		return who + " stopped responding"
	}
	return who + " did not confirm the result (" + strings.ReplaceAll(said, "\n", "; ") + ")"
}

// undecided says that it is not known whether the change was made.
func undecided(a Action, t Target) string {
	switch {
	case a.WritesInParts:
		return "The last transaction may or may not have been applied"
	case a.Etcd:
		return "The change may or may not have been made"
	case a.Verb == "delete":
		return fmt.Sprintf("The %s may or may not have been deleted", strings.ToLower(t.Kind))
	}
	return fmt.Sprintf("The %s may or may not have been changed", strings.ToLower(t.Kind))
}

// verifying returns the context for Verify. It outlives ctx, but by verifyAtEnd at most, because then the user is
// waiting for fathom to quit.
func verifying(ctx context.Context, patience time.Duration) (context.Context, context.CancelFunc) {
	look, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(verifyAtEnd, cancel) })
	return look, func() { stop(); cancel() }
}
