package actions

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"fathom/internal/figure"
)

// A plain y confirms a change because undo can take it back. So a change whose undo record cannot be written is not
// sent, and needs another confirmation: that of [Action.WithoutUndo].

// unkeptError means that a request was not sent, because its undo record could not be written.
type unkeptError struct{ cause error }

func (e *unkeptError) Error() string {
	cause := e.cause
	if onFile, ok := errors.AsType[*fs.PathError](cause); ok { // the name of a temporary file is no help
		cause = onFile.Err
	}

	return "the undo record cannot be written (" + cause.Error() + ")"
}

// keeper writes the undo record of one request. A request has none if it is a dry run, or was confirmed without undo.
type keeper struct {
	write func(*Undo) error
	probe func() error
	kept  bool  // a record was written
	late  error // why none could be written after the request

	mustBeWhole bool // see [Request.NoteIncluded]
}

// Keep stores how to take back what the request is about to do. After an error, Do must send nothing and return it.
func (r Request) Keep(u *Undo) error {
	if r.keeper == nil {
		return nil
	}
	if r.keeper.mustBeWhole && len(u.Lost) > 0 {
		return Refuse("%s has changed, and is skipped: undo could not restore the masked values in %s.", r.Target, figure.Some(u.Lost, 3))
	}

	return r.keeper.keep(u)
}

func (k *keeper) keep(u *Undo) error {
	if err := k.write(u); err != nil {
		return Unsent(&unkeptError{err})
	}

	k.kept = true
	return nil
}

// CanKeep replaces [Request.Keep] before a creation, whose record needs the UID from the answer.
func (r Request) CanKeep() error {
	if r.keeper == nil {
		return nil
	}
	if err := r.keeper.probe(); err != nil {
		return Unsent(&unkeptError{err})
	}

	return nil
}

// KeepAfter stores how to take back what the request has done. The outcome reports a failure.
func (r Request) KeepAfter(u *Undo) {
	if r.keeper == nil {
		return
	}
	if err := r.keeper.keep(u); err != nil && !r.keeper.kept {
		r.keeper.late = err
	}
}

// performUndoably is [Runner.perform] with an undo record.
func (r *Runner) performUndoably(ctx context.Context, c *Confirmation, a Action, req Request) (o Outcome) {
	req.rollsOut = new(bool)
	defer func() { o.rollsOut = *req.rollsOut }()

	if a.withoutUndo != "" {
		return r.perform(ctx, a, req)
	}

	makeRoom := func() { c.dropped.Do(func() { r.dropExcess(c.drop) }) }
	req.keeper = &keeper{
		write: func(u *Undo) error { makeRoom(); return r.keep(req, a, u) },
		probe: func() error { makeRoom(); return c.canKeep() },
	}

	o = r.perform(ctx, a, req)
	if req.keeper.late != nil && o.Status == Done {
		o.Message += ". This change cannot be undone with fathom: " + req.keeper.late.Error()
	}

	return o
}

// unkept returns why an outcome, or its last step, was held back for lack of an undo record, or nil.
func (o Outcome) unkept() *unkeptError {
	if len(o.Steps) > 0 {
		o = o.Steps[len(o.Steps)-1]
	}

	why, _ := errors.AsType[*unkeptError](o.cause)
	return why
}

// WithoutUndo returns what to confirm next if a run has stopped for lack of an undo record: an action that writes
// none, and the targets that are left. Otherwise there are no targets.
func (a Action) WithoutUndo(outcomes []Outcome) (Action, []Target) {
	first := slices.IndexFunc(outcomes, func(o Outcome) bool { return o.unkept() != nil })
	if first < 0 {
		return a, nil
	}

	var left []Target
	for _, o := range outcomes[first:] {
		left = append(left, o.Target)
	}

	sent := "Nothing was sent"
	if first > 0 || len(outcomes[first].Steps) > 1 {
		sent = "The remaining changes were not sent"
	}

	a.Title += " without undo"
	a.withoutUndo = sent + ": " + outcomes[first].unkept().Error() + ". If you continue, fathom cannot undo this."
	a.busy = Busy{} // to include a target needs an undo record

	// Pods are replaced, but any other object is then gone for good, and so is an existing key's value.
	deletes := a.Verb == "delete" && slices.ContainsFunc(left, func(t Target) bool { return t.Resource != "pods" })
	dropsValue := slices.ContainsFunc(left, func(t Target) bool { return t.Kind == "Key" && t.ResourceVersion != "0" })
	if deletes || dropsValue {
		a.Risk = Critical
	}

	return a, left
}

// UndoWarning returns the first line of the confirmation of an action from [Action.WithoutUndo], and "" for others.
func (a Action) UndoWarning() string { return a.withoutUndo }
