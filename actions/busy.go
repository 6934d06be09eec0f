package actions

import (
	"context"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/figure"
	"fathom/internal/kube/impact"
)

// A target that is written every second outdates each confirmation before it is answered. So a repeated confirmation
// names what has changed, and the user may choose to skip or to include it. Without a choice, fathom keeps asking.

// Choice is what the user wants done with a target that changes after its confirmation.
type Choice uint8

// The choices.
const (
	// Undecided asks again.
	Undecided Choice = iota
	// Skip leaves out what was named, and whatever else changes. That only ever sends less than was shown.
	Skip
	// Include changes what was named as it then is. Any other change asks again.
	Include
)

// String returns the word that the user types.
func (c Choice) String() string { return [...]string{"", "skip", "include"}[c] }

// Busy is what has changed while an action's confirmations were open, and the user's choice. It is immutable.
type Busy struct {
	Choice Choice

	names          sets.Set[string]
	canSkip        bool // something else would be left to do
	canReread      bool // the new state can be recorded for undo
	gainsDependent bool
}

// BusyParts is for an action whose target stands for several keys or objects. names are those that have changed, as they
// appear in sentences.
func BusyParts(names []string, offered ...Choice) Busy {
	return Busy{names: sets.New(names...), canSkip: slices.Contains(offered, Skip), canReread: slices.Contains(offered, Include)}
}

// busyTarget returns the target as busy, with the choices that its new facts allow.
func busyTarget(t Target, fresh impact.Facts, rereads bool) Busy {
	busy := Busy{names: sets.New(t.String())}
	for _, fact := range fresh {
		switch fact.Varies {
		case impact.VariesInValue:
			busy.canReread = rereads
		case impact.VariesInNumber:
			busy.gainsDependent = true
		}
	}

	return busy
}

// Merge adds what has changed since. A choice lapses if there are new names, because it was not made for them.
func (b Busy) Merge(later ...Busy) Busy {
	known := len(b.names)
	b.names = b.names.Clone()

	for _, other := range later {
		maps.Copy(b.names, other.names)
		b.canSkip = b.canSkip || other.canSkip
		b.canReread = b.canReread || other.canReread
		b.gainsDependent = b.gainsDependent || other.gainsDependent
	}

	if len(b.names) > known {
		b.Choice = Undecided
	}
	return b
}

// Skips reports whether the user has chosen to leave out a target or a part of one.
func (b Busy) Skips(name string) bool { return b.Choice == Skip && b.names.Has(name) }

// Includes reports whether the user has chosen to change a target, or a part of one, as it then is.
func (b Busy) Includes(name string) bool { return b.Choice == Include && b.names.Has(name) }

// Offered returns the choices that the user has, other than the present one.
func (b Busy) Offered() (choices []Choice) {
	if b.canSkip && b.Choice != Skip {
		choices = append(choices, Skip)
	}
	if canInclude := b.canReread || b.gainsDependent; canInclude && b.Choice != Include {
		choices = append(choices, Include)
	}

	return choices
}

// Names returns some of the names, or "" if nothing has changed. It is untrusted text.
func (b Busy) Names(most int) string { return figure.Some(sets.List(b.names), most) }

// Means completes "type WORD to".
func (b Busy) Means(c Choice) string {
	switch {
	case c == Skip:
		return "leave out what changes"
	case b.canReread:
		return "take it as it then is"
	default:
		return "accept more dependents"
	}
}

// Notes say in the confirmation what the choice does.
func (b Busy) Notes() (notes impact.Notes) {
	const most = 5

	if b.Choice == Skip {
		notes = append(notes, impact.Warning.Says("Left out: "+b.Names(most)+", and whatever else changes before it is written."))
	}
	if b.Choice == Include && b.canReread {
		notes = append(notes, impact.Warning.Says("Included even after further changes: "+b.Names(most)+
			". After such a change, fathom records the new state for undo, or skips it if undo could not restore it."))
	}
	if b.Choice == Include && b.gainsDependent {
		notes = append(notes, impact.Warning.Says("Further dependents of the kinds shown here are deleted too, unless they hold data: "+b.Names(most)+"."))
	}

	return notes
}

// accepts reports whether the choice covers a new fact about a target.
func (b Busy) accepts(t Target, fact impact.Fact, shown shownFacts) bool {
	switch {
	case !b.Includes(t.String()):
		return false
	case fact.Varies == impact.VariesInValue:
		return b.canReread
	case fact.Varies == impact.VariesInNumber:
		return b.gainsDependent && shown.hasKindOf(fact)
	default:
		return false
	}
}

// Busy returns what has changed during the action's earlier confirmations.
func (a Action) Busy() Busy { return a.busy }

// WithBusy returns the action for the next confirmation.
func (a Action) WithBusy(b Busy) Action {
	b.canReread = b.canReread && a.rereads()
	a.busy = b

	return a
}

func (a Action) rereads() bool { return a.Rereads && a.withoutUndo == "" }

type busyKey struct{}

// BusyIn returns the user's choice to the preview of an action, which leaves out the parts that are skipped.
func BusyIn(ctx context.Context) Busy {
	busy, _ := ctx.Value(busyKey{}).(Busy)
	return busy
}

// BusyAfter returns what has made a run ask again; see [AskAgain].
func BusyAfter(outcomes []Outcome) Busy {
	for i, o := range outcomes {
		if why := o.outdated(); why != nil {
			busy := why.busy
			if hasOthers := len(outcomes)-i > 1; hasOthers && len(busy.names) > 0 {
				busy.canSkip = true
			}

			return busy
		}
	}

	return Busy{}
}

// Busy returns the user's choice for what changes after the confirmation.
func (r Request) Busy() Busy { return r.busy }

// NoteIncluded records that the request is about to overwrite something that was not shown. [Request.Keep] then refuses a
// record that could not restore it.
func (r Request) NoteIncluded() {
	if r.keeper != nil {
		r.keeper.mustBeWhole = true
	}
}

// errChanged is the outcome of a target that the user has chosen to skip.
func errChanged(t Target) error { return Refuse("%s has changed, and is left out as you chose.", t) }
