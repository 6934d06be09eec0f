package etcd

import (
	"fmt"
	"slices"

	"fathom/internal/figure"
)

// Why a key is left as it is. Each follows the number of keys.
const (
	skipStale        = "written after being shown"
	skipChosen       = "as you chose"
	skipChanged      = "written after the confirmation"
	skipUnrestorable = "that undo could not restore"
	skipForbidden    = "that your configuration no longer allows to change"
	skipTooBusy      = "written faster than fathom can follow"
	skipHalfMoved    = "copied but not deleted, and written in between"
	skipTooLarge     = "too large for one transaction"

	skipWritten     = "written since"
	skipDeleted     = "deleted since"
	skipRecreated   = "created again since"
	skipExpired     = "whose lease has expired"
	skipUnproven    = "whose masked value may have been written by another client"
	skipUnstored    = "whose previous value is masked, and so was not stored"
	skipHolderGone  = "whose masked value was in a key that has changed since"
	skipWithoutHome = "whose original cannot be restored"
)

// skips are the keys that a batch leaves as they are, by reason.
type skips []skipped

type skipped struct {
	why  string
	keys []string
}

// add ignores a key without a reason.
func (s *skips) add(why, key string) {
	if why == "" {
		return
	}

	i := slices.IndexFunc(*s, func(group skipped) bool { return group.why == why })
	if i < 0 {
		i = len(*s)
		*s = append(*s, skipped{why: why})
	}
	(*s)[i].keys = append((*s)[i].keys, key)
}

func (s skips) count() (count int) {
	for _, group := range s {
		count += len(group.keys)
	}

	return count
}

// sentences returns one for each reason, with the first keys.
func (s skips) sentences(verb string, most int) (all []string) {
	for _, group := range s {
		all = append(all, fmt.Sprintf("%s %s %s: %s.", verb, figure.Plural(len(group.keys), "key"), group.why, figure.Some(group.keys, most)))
	}

	return all
}
