package keys

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"fathom/actions"
	"fathom/internal/kube/impact"
)

// safetyWatch judges each write of a [trial], by what etcd has before and after it, and by what the user has read.
// A key's state is that of [etcd.contents], and "" for an absent key.
type safetyWatch struct {
	*trial
	isUndo    bool
	isInDoubt bool // the change was interrupted

	shown    map[string]string // the keys at the last confirmation
	losses   string            // what that said is lost
	warnings string
	included string // the names for which the user chose that

	left           map[string]string // what the change has written
	lostByChange   string
	afterLastWrite map[string]string
}

func valueOf(state string) string {
	value, _, _ := strings.Cut(state, " (lease")
	return value
}

func (w *safetyWatch) confirm(p actions.Preview) {
	w.shown = w.contents()
	w.losses = strings.Join(p.Notes.At(impact.Loss).Lines(), " ")
	w.warnings = strings.Join(p.Notes.At(impact.Warning).Lines(), " ")

	if !w.isUndo {
		w.lostByChange = w.losses
	}
}

// saysLost reports whether a confirmation names a key as one that undo cannot restore. That of one key does not repeat its name.
func saysLost(losses, key string) bool {
	_, named, _ := strings.Cut(losses, "nor very large values: ")
	named, _, _ = strings.Cut(named, ". ")

	return strings.Contains(named, key) || strings.Contains(losses, "will be lost at the next compaction")
}

func (w *safetyWatch) check(before, after map[string]string) {
	for _, key := range keysOf(before, after) {
		if before[key] == after[key] {
			continue
		}

		if !w.mayOverwrite(key, before[key]) {
			w.Errorf("%s: another client's write of %s is overwritten:\n%v\n%v", w.trial, key, before, after)
		}
		if before[key] != "" && !w.mayDrop(key, before[key], after) {
			w.Errorf("%s: the value of %s is gone:\n%v\n%v", w.trial, key, before, after)
		}
		if !w.isUndo {
			w.left[key] = after[key]
		}
	}

	w.afterLastWrite = after
}

func (w *safetyWatch) hasOneWrite() bool { return w.isKine || w.flavour.isKine }

func (w *safetyWatch) mayOverwrite(key, state string) bool {
	if !w.isUndo {
		isNew := w.shown[key] == "" && strings.Contains(w.included, "new keys")
		return state == w.shown[key] || strings.Contains(w.included, key) || isNew
	}

	if left, isWritten := w.left[key]; isWritten && state == left {
		return true
	}

	// Nothing shows whose deletion it was, if the answer was lost. The confirmation names the key as one that is created.
	isRecreated := state == ""
	_, presumed, _ := strings.Cut(w.warnings, "takes it for its own: ")

	return w.isInDoubt && (isRecreated || strings.Contains(presumed, key))
}

func (w *safetyWatch) mayDrop(key, state string, after map[string]string) bool {
	value := valueOf(state)
	hasValue := func(state string) bool { return valueOf(state) == value }

	// kine cannot write two keys at once, so another client can replace the first before fathom removes the second. That is
	// the same as replacing it afterwards.
	wasGivenTo := func(other string) bool { return w.hasOneWrite() && hasValue(w.afterLastWrite[other]) }

	// Neither a confirmation nor a record makes up for a moved value that does not go back.
	if name, isCopy := strings.CutPrefix(key, newPrefix); isCopy && w.isUndo && w.kind == "move" {
		return hasValue(after[oldPrefix+name]) || hasValue(after[key]) || wasGivenTo(oldPrefix+name)
	}

	isRecorded := func(file []byte) bool { return bytes.Contains(file, []byte(strconv.Quote(value))) }

	name, isOriginal := strings.CutPrefix(key, oldPrefix)
	wasCopied := isOriginal && w.kind == "move" && wasGivenTo(newPrefix+name)

	switch {
	case slices.ContainsFunc(slices.Collect(maps.Values(after)), hasValue), wasCopied:
		return true
	case slices.ContainsFunc(slices.Collect(maps.Values(w.stateFiles())), isRecorded):
		return true
	default:
		return hasValue(w.shown[key]) && saysLost(w.losses, key)
	}
}

// wantRestored is for a trial without another client.
func (w *safetyWatch) wantRestored(before map[string]string) {
	now := w.contents()

	for _, key := range keysOf(before, now) {
		if now[key] != before[key] && !saysLost(w.lostByChange, key) {
			w.Errorf("%s: %s is %q after the undo, and was %q", w.trial, key, now[key], before[key])
		}
	}
}
