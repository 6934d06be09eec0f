package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
	"fathom/watchers/etcd/codec"
)

// The limits of a [Batch], whose keys are all in memory.
const (
	maxBatchKeys  = 100_000
	maxBatchBytes = 256 << 20
)

// mostSampled is how many keys a confirmation names.
const mostSampled = 5

// Batch changes one key or many, in as many transactions as etcd needs. Each write requires that its key is as the confirmation
// saw it, unless the user has chosen to include it. One undo record covers all, also if the batch is interrupted.
type Batch struct {
	id, title string
	subject
	undoes actions.Undone
	grant  time.Duration // the TTL of a lease that is granted first, or 0
	plan   planner

	isUndo bool
	// isForOneVersion means that its one write was made for the version that was read, as an edit is. Another version is a conflict,
	// and no reason to ask again.
	isForOneVersion bool
}

// subject is what a batch or an export applies to.
type subject struct {
	name  string // the key, or the prefix that all keys share
	noun  string // precedes the name in sentences; empty for one key
	first string // one of the keys, if that is not name: the user may lack the permission to read what they share
}

func subjectOf(spans []Span) subject {
	s := subject{name: cmp.Or(Stem(spans), codec.Separator)}

	switch {
	case len(spans) > 1:
		s.noun, s.first = "Keys under", spans[0].Key
	case len(spans) == 1 && spans[0].IsPrefix:
		s.noun = "Prefix"
	}

	return s
}

// Target returns what the action applies to.
func (s subject) Target() actions.Target {
	target := keyTarget(s.name)
	if s.noun != "" {
		target.Detail = map[string]string{detailNoun: s.noun}
	}

	return target
}

func (s subject) open(ctx context.Context, c *cluster.Cluster) (*keySpace, error) {
	return openKeySpace(ctx, c, cmp.Or(s.first, s.name))
}

type planner func(context.Context, *keySpace) (batchPlan, error)

// batchPlan is what a batch would write now.
type batchPlan struct {
	writes  []batchWrite // see [keyChange]
	notes   impact.Notes
	remarks []remark
	skipped skips
	stale   []string // selected keys that have changed since they were shown
	same    []string // selected keys that need no write
	// whyStale is the error if the only key is left out as stale. It may be nil.
	whyStale error
}

// remark is a sentence with the number and a sample of some keys.
type remark struct {
	level  impact.Level
	format string
	keys   []string
}

func (p *batchPlan) note(level impact.Level, format string, keys []string) {
	p.remarks = append(p.remarks, remark{level, format, keys})
}

// allNotes returns the notes, and the remarks that have any keys.
func (p batchPlan) allNotes() impact.Notes {
	notes := slices.Clone(p.notes)
	for _, r := range p.remarks {
		if len(r.keys) > 0 {
			notes = append(notes, r.level.Says(fmt.Sprintf(r.format, figure.Plural(len(r.keys), "key"), figure.Some(r.keys, mostSampled))))
		}
	}

	return notes
}

// leaveOut removes the changes of stale keys that the user has not included, and of the keys that the user skips.
func (p *batchPlan) leaveOut(busy actions.Busy) {
	p.stale = slices.DeleteFunc(p.stale, func(key string) bool { return busy.Includes(busyName(key)) })
	if len(p.stale) == 0 && busy.Choice != actions.Skip {
		return
	}

	stale, leftOut := sets.New(p.stale...), sets.New[string]()
	isSkipped := func(w batchWrite) bool { return busy.Skips(busyName(w.key)) }

	var writes []batchWrite
	for change := range changesOf(p.writes) {
		switch {
		case busy.Skips(busyName(change.name())), slices.ContainsFunc(change, isSkipped):
			p.skipped.add(skipChosen, change.name())
		case stale.Has(change.name()):
			p.skipped.add(skipStale, change.name())
		default:
			writes = append(writes, change...)
			continue
		}

		leftOut.Insert(change[0].key)
	}

	p.writes = writes
	for i := range p.remarks {
		p.remarks[i].keys = slices.DeleteFunc(p.remarks[i].keys, leftOut.Has)
	}
}

// Action returns the action, which only works on [Batch.Target].
func (b *Batch) Action() actions.Action {
	return writingKeys(actions.Action{
		ID: b.id, Title: b.title, Undoes: b.undoes, WritesInParts: true, PreviewTimeout: time.Minute, Timeout: time.Hour,
		Try: b.preview, Do: b.do,
	})
}

// writingKeys adds to an action what all share that run a [Batch].
func writingKeys(a actions.Action) actions.Action {
	a.Verb = "txn"
	a.Etcd = true
	a.Resources = []string{"keys"}
	a.Undoable = true
	a.Rereads = true
	a.Verify = actions.VerifyAsNoted

	return a
}

// read returns a refusal beside a plan without writes.
func (b *Batch) read(ctx context.Context, c *cluster.Cluster, busy actions.Busy) (batchPlan, *keySpace, error) {
	if b.name == "" {
		return batchPlan{}, nil, actions.Refuse("the key name must not be empty")
	}

	space, err := b.open(ctx, c)
	if err != nil {
		return batchPlan{}, nil, err
	}

	plan, err := b.plan(ctx, space)
	if _, isRefusal := errors.AsType[*actions.Refusal](err); err != nil && !isRefusal {
		err = actions.Unsent(err)
	}
	if err != nil {
		return batchPlan{}, nil, err
	}

	for i := range plan.writes {
		plan.writes[i].readAt = space.header.GetRevision()
	}

	plan.leaveOut(busy)
	if len(plan.writes) == 0 {
		return plan, space, b.refuseEmpty(plan)
	}
	return plan, space, nil
}

func (b *Batch) refuseEmpty(plan batchPlan) error {
	switch skipped := strings.Join(b.describeSkips(plan), " "); {
	case plan.whyStale != nil:
		return plan.whyStale
	case skipped == "":
		return actions.Refuse("no key would change")
	case b.isUndo:
		return actions.Refuse("nothing can be undone. %s", skipped)
	default:
		return actions.Refuse("No key would change. %s", skipped)
	}
}

func (b *Batch) describeSkips(plan batchPlan) []string {
	if b.isUndo {
		return plan.skipped.sentences("Undo leaves out", mostSampled)
	}

	return plan.skipped.sentences("Skipping", mostSampled)
}

// examine returns the preview without the notes that list the writes.
func (b *Batch) examine(ctx context.Context, c *cluster.Cluster) (p actions.Preview, plan batchPlan, err error) {
	plan, _, err = b.read(ctx, c, actions.BusyIn(ctx))

	record := recordOf(c, plan.writes)
	if len(plan.stale) > 0 && !record.isTooLarge {
		names := make([]string, len(plan.stale))
		for i, key := range plan.stale {
			names[i] = busyName(key)
		}
		p.Busy = actions.BusyParts(names, actions.Include)
	}
	if err != nil {
		return p, plan, err
	}

	p.Notes = append(impact.Warning.Each(b.describeSkips(plan)...), plan.allNotes()...)
	p.Facts = plan.facts()
	p.Loss = new(record.loss(plan.writes))

	return p, plan, nil
}

func (b *Batch) preview(ctx context.Context, c *cluster.Cluster, _ actions.Target, _ string) (actions.Preview, error) {
	p, plan, err := b.examine(ctx, c)
	if err != nil {
		return p, err
	}

	var notes impact.Notes
	for _, group := range byEffect(plan.writes) {
		notes = append(notes, impact.Plan.Says(fmt.Sprintf("%s will be %s: %s.", figure.Plural(len(group.keys), "key"), group.verb, figure.Some(group.keys, mostSampled))))
	}

	p.Notes = append(notes, p.Notes...)
	if len(plan.writes) > maxOperations {
		p.Notes = append(p.Notes, impact.Routine.Says("This takes several transactions, so clients may see a part of the change. It can be stopped between them."))
	}

	return p, nil
}

// effect is the keys to which the same happens.
type effect struct {
	verb string
	keys []string
}

func byEffect(writes []batchWrite) (all []effect) {
	for _, verb := range []string{"created", "changed", "deleted"} {
		if keys := keysWhere(writes, func(w batchWrite) bool { return w.verb() == verb }); len(keys) > 0 {
			all = append(all, effect{verb, keys})
		}
	}

	return all
}

// staleFact is new for a key that changes after the confirmation, and would then be left out.
func staleFact(key string) impact.Fact { return keyFact(key, "skipped", "") }

// facts returns what [batchRun.admit] compares, other than the losses.
func (p batchPlan) facts() (facts impact.Facts) {
	for change := range changesOf(p.writes) {
		facts = append(facts, selectionFact(change.name()), change.sourceFact())
		for _, w := range change {
			facts = append(facts, w.stateFact())
		}
	}

	for _, key := range p.same {
		facts = append(facts, selectionFact(key))
	}
	for _, key := range p.stale {
		facts = append(facts, selectionFact(key), staleFact(key))
	}
	return facts
}
