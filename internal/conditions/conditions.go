// Package conditions reads the names that controllers give to their conditions, reasons and phases. Anybody may invent one, so it
// goes by their grammar: by the word that a name is about, and by whether that word is negated.
package conditions

import (
	"slices"
	"strings"
	"unicode"
)

// Sense is what it means if a name applies to an object, such as a condition that is True.
type Sense uint8

// The senses.
const (
	Unknown Sense = iota
	Good          // it works, and does not if the name does not apply: KernelReady
	Step          // it has got somewhere, but need not have: Initialized, Active
	Bad           // it does not work: DiskPressure, NotReady
	Busy          // it is on its way: Reconciling
	Idle          // it rests on purpose: Paused
	Notice        // it works, but there is something to know: Deprecated
)

var senses = func() map[string]Sense {
	all := map[string]Sense{}
	for sense, words := range map[Sense]string{
		Good: `ready readiness healthy health available availability ok green valid synced synchronized reconciled established accepted admitted programmed
			resolved succeeded success successful successfully reachable connected operational functional online up able voter`,
		Step: `active running started complete completed finished done initialized created provisioned installed deployed applied configured updated upgraded
			scheduled approved issued bound attached registered launched released validated verified found exists satisfied met stable enabled serving
			working supported allowed authorized authenticated compatible consistent sufficient responsive schedulable recoverable sync published promoted structural`,
		Bad: `fail fails failed failing failure failures error errors errored err fault faulted faulty fatal degraded stalled stuck broken crash crashed backoff
			problem problems issue issues pressure deadlock hung corrupt corrupted corruption readonly frequent missing lost down offline red denied
			rejected refused forbidden conflict conflicts conflicted exceeded exhausted expired timeout timedout aborted mismatch misconfigured bad
			violation violated outage unable cannot oom critical`,
		Busy:   `pending progress waiting wait awaiting queued new init`,
		Idle:   `paused pause suspended suspend stopped halted hibernated hibernation hibernating sleeping idle disabled inactive standby cancelled canceled skipped`,
		Notice: `warning warnings deprecated yellow limited remaining target`,
	} {
		for w := range strings.FieldsSeq(words) {
			all[w] = sense
		}
	}
	return all
}()

// Of returns the sense of a name, such as NetworkingReady, OUT_OF_SYNC or example.io/not-ready.
func Of(name string) Sense {
	ws := Words(name)
	var found Sense
	for i, w := range slices.Backward(ws) {
		sense := ofWord(w)
		if slices.ContainsFunc(ws[:i], negates) {
			sense = sense.negated()
		}
		switch {
		case sense == Bad, sense == Good && i == len(ws)-1: // ErrorPagesReady is about being ready, FailedToSync about failing
			return sense
		case found == Unknown, found == Step && (sense == Idle || sense == Notice):
			found = sense
		}
	}
	return found
}

func negates(word string) bool {
	return word == "not" || word == "no" || word == "non" || word == "out" || word == "never" || word == "without"
}

func (s Sense) negated() Sense {
	switch s {
	case Good, Step:
		return Bad
	case Bad:
		return Good
	}
	return Unknown
}

func ofWord(w string) Sense {
	if sense, ok := senses[w]; ok {
		return sense
	}
	for _, prefix := range []string{"un", "in", "dis", "non", "not"} {
		if rest, ok := strings.CutPrefix(w, prefix); ok && senses[rest].negated() == Bad {
			return Bad
		}
	}
	if len(w) > 5 && strings.HasSuffix(w, "ing") {
		return Busy
	}
	return Unknown
}

// Words splits a name into its words, in lower case and without the domain before a slash.
func Words(name string) (words []string) {
	rs := []rune(name[strings.LastIndexByte(name, '/')+1:])
	start := 0
	for i := 0; i <= len(rs); i++ {
		gap := i == len(rs) || !unicode.IsLetter(rs[i]) && !unicode.IsDigit(rs[i])
		if !gap && (i == 0 || !unicode.IsUpper(rs[i]) || unicode.IsUpper(rs[i-1]) && (i+1 == len(rs) || !unicode.IsLower(rs[i+1]))) {
			continue
		}
		if i > start {
			words = append(words, strings.ToLower(string(rs[start:i])))
		}
		if start = i; gap {
			start++
		}
	}
	return words
}

// Unhealthy reports whether a condition says that something does not work. If its type does not tell, its reason may.
func Unhealthy(kind, status, reason string) bool {
	switch Of(kind) {
	case Good:
		return status == "False"
	case Bad:
		return status == "True"
	case Idle, Notice:
		return false
	}
	return status != "Unknown" && Of(reason) == Bad
}

// Remarkable reports whether a condition is not as it is while all is well and nothing happens.
func Remarkable(kind, status, reason string) bool {
	switch Of(kind) {
	case Good, Step:
		return status != "True"
	case Busy: // a Deployment stays Progressing after a rollout, with the reason NewReplicaSetAvailable
		return status == "True" && kind != "Progressing" || Unhealthy(kind, status, reason)
	case Unknown:
		return Unhealthy(kind, status, reason)
	}
	return status == "True"
}
