package actions

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/diff/edits"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
)

// serverFields are the fields of the metadata that change with any write.
var serverFields = []string{"resourceVersion", "generation", "managedFields", "uid", "creationTimestamp"}

// Overwrites returns a fact for the present value of each field in which two versions of an object differ.
func Overwrites(t Target, before, after *unstructured.Unstructured) (facts impact.Facts) {
	for _, edit := range edits.Leaves(before.Object, after.Object) {
		if len(edit.Path) > 1 && edit.Path[0] == "metadata" && slices.Contains(serverFields, edit.Path[1]) {
			continue
		}

		text := fmt.Sprintf("Another client modified %s of %s.", edit.Field(), t)
		facts = append(facts, impact.Fact{Of: t.Object(), Part: edit.Field(), Version: impact.VersionOf(edit.Was), Text: text, Varies: impact.VariesInValue})
	}

	return facts
}

// Harms returns a fact for each workload whose pods change, for each outage, and for each violated PDB.
func Harms(workloads []impact.Workload) (facts impact.Facts) {
	for _, w := range workloads {
		if w.IsBatch && w.Fate == impact.Deleted { // its owner may start one every second, and has a fact for such dependents
			continue
		}
		if w.HasOutage() {
			facts = append(facts, outageOf(w))
		}
		if w.Budget.IsExceeded {
			facts = append(facts, impact.Fact{Of: w.Object, Part: "PDB", Text: "PDB " + w.Budget.Name + " would be violated."})
		}
		facts = append(facts, impact.Fact{Of: w.Object, Part: "pods", Text: w.Object.String() + " would be affected too.", IsGeneral: true})
	}

	return facts
}

func outageOf(w impact.Workload) impact.Fact {
	return impact.Fact{Of: w.Object, Part: "outage", Text: w.Object.String() + " would have no ready pod."}
}

// shownHarms adds the workloads whose rows reach 0 without being an outage yet. If a pod becomes ready meanwhile, the
// change still does what the row said.
func shownHarms(workloads []impact.Workload) impact.Facts {
	facts := Harms(workloads)
	for _, w := range workloads {
		if w.Lowest == 0 {
			facts = append(facts, outageOf(w))
		}
	}

	return facts
}

type factKey struct {
	of            impact.Object
	part, version string
}

func keyOf(f impact.Fact) factKey { return factKey{f.Of, f.Part, f.Version} }

// mostCovered returns the highest count that a confirmation of this fact stands for. A large one may grow by a tenth, or a
// CRD or a namespace could never be deleted while a controller floods it.
func mostCovered(f impact.Fact) int {
	const large = 100

	if f.Count < large {
		return f.Count
	}
	return f.Count + f.Count/10
}

// shownFacts has the count of each fact of a confirmation. It is nil if nobody was asked.
type shownFacts map[factKey]int

func (shown shownFacts) add(facts impact.Facts) {
	for _, fact := range facts {
		shown[keyOf(fact)] = max(shown[keyOf(fact)], mostCovered(fact))
		if fact.Varies == impact.VariesInNumber {
			shown[keyOfKind(fact)] = 0
		}
	}
}

func keyOfKind(f impact.Fact) factKey {
	return factKey{of: impact.Object{Group: f.Of.Group, Kind: f.Of.Kind}, part: "dependents"}
}

// hasKindOf reports whether the confirmation has a dependent of the kind that a fact is about.
func (shown shownFacts) hasKindOf(f impact.Fact) bool {
	_, isShown := shown[keyOfKind(f)]
	return isShown
}

// fresh returns the facts that the confirmation lacks.
func (shown shownFacts) fresh(now impact.Facts) (fresh impact.Facts) {
	if shown == nil {
		return nil
	}

	for _, fact := range now {
		if count, isShown := shown[keyOf(fact)]; !isShown || fact.Count > count {
			fresh = append(fresh, fact)
		}
	}

	return fresh
}

// unaccepted returns the facts about a target that neither the confirmation nor the user's choice covers.
func (shown shownFacts) unaccepted(busy Busy, t Target, now impact.Facts) impact.Facts {
	return slices.DeleteFunc(shown.fresh(now), func(fact impact.Fact) bool { return busy.accepts(t, fact, shown) })
}

// newsOf returns the sentences that say what is new.
func newsOf(fresh impact.Facts) (news []string) {
	hasParticular := slices.ContainsFunc(fresh, func(fact impact.Fact) bool { return !fact.IsGeneral })
	said := map[string]bool{}

	for _, fact := range fresh {
		isRedundant := fact.IsGeneral && hasParticular
		if !isRedundant && !said[fact.Text] {
			said[fact.Text] = true
			news = append(news, fact.Text)
		}
	}

	return news
}

// Check returns an [Outdated] error if one of these facts is neither in the confirmation nor included by the user's choice.
// Do calls it with the facts of the version that it is about to write. [Action.Loses] needs no such call: the runner repeats
// it before each write.
func (r Request) Check(now impact.Facts) error {
	if fresh := r.facts.unaccepted(r.busy, r.Target, now); len(fresh) > 0 {
		return OutdatedBy(busyTarget(r.Target, fresh, r.rereads), "", newsOf(fresh)...)
	}
	if len(r.facts.fresh(now)) > 0 {
		r.NoteIncluded()
	}

	return nil
}

// Fresh returns those of some facts that the confirmation lacks. It is for a Do that applies [Request.Busy] to each part
// of its target.
func (r Request) Fresh(now impact.Facts) impact.Facts { return r.facts.fresh(now) }

// CheckFacts returns an [Outdated] error if now has a fact that earlier lacks.
func CheckFacts(earlier, now impact.Facts) error {
	shown := shownFacts{}
	shown.add(earlier)

	if fresh := shown.fresh(now); len(fresh) > 0 {
		return Outdated(newsOf(fresh)...)
	}
	return nil
}

// WasAsked reports whether the request has a confirmation to compare facts with.
func (r Request) WasAsked() bool { return r.facts != nil }

// outdatedError is a conflict that another confirmation resolves.
type outdatedError struct {
	news string
	done string // what the request had written by then, or ""
	busy Busy
}

func (e *outdatedError) Error() string {
	if e.done != "" {
		return "The confirmation was out of date, so the rest was not sent: " + e.done + ". " + e.news
	}

	return "The confirmation was out of date, so nothing was sent. " + e.news
}

func (e *outdatedError) Unwrap() error { return &ConflictError{Reason: e.Error()} }

// Outdated returns the error of a request that was not sent, because its confirmation no longer holds. The user is then
// asked again, after a new preview. news are sentences that say what has changed.
func Outdated(news ...string) error { return OutdatedBy(Busy{}, "", news...) }

// OutdatedBy is [Outdated] with a way on for the user. done says what a request that writes in parts had written by then, or is "".
func OutdatedBy(busy Busy, done string, news ...string) error {
	const most = 3

	text := strings.Join(news[:min(len(news), most)], " ")
	if more := len(news) - most; more > 0 {
		text += " And " + figure.Plural(more, "more difference") + "."
	}

	return &outdatedError{news: text, done: done, busy: busy}
}

// outdated returns why an outcome, or one of its steps, needs another confirmation, or nil.
func (o Outcome) outdated() *outdatedError {
	for _, step := range o.Steps {
		if why := step.outdated(); why != nil {
			return why
		}
	}

	why, _ := errors.AsType[*outdatedError](o.cause)
	return why
}

// AskAgain returns the targets that are left if a run has stopped because its confirmation was out of date, and says
// what has changed. Otherwise there are no targets.
func AskAgain(outcomes []Outcome) (left []Target, why string) {
	first := slices.IndexFunc(outcomes, func(o Outcome) bool { return o.outdated() != nil })
	if first < 0 {
		return nil, ""
	}

	for _, o := range outcomes[first:] {
		left = append(left, o.Target)
	}

	cause := outcomes[first].outdated()
	if done := countDone(outcomes[:first]) + countDone(outcomes[first].Steps); done > 0 {
		return left, "The confirmation was out of date after " + figure.Plural(done, "change") + ", so the rest was not sent. " + cause.news
	}

	return left, cause.Error()
}

func countDone(outcomes []Outcome) (count int) {
	for _, o := range outcomes {
		if o.Status == Done {
			count++
		}
	}

	return count
}
