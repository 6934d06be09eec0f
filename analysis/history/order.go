package history

import (
	"cmp"
	"slices"
	"time"
)

// longestSkew is how far the clocks of this machine and the control plane may disagree. A time that is further out of
// order was set by a client, and must not move the rows after it.
const longestSkew = 2 * time.Minute

// orderByRevision makes entries follow their revisions between two restores of etcd, since their times are whole seconds,
// estimates, or from different clocks. It sorts the slice, and does not modify the entries.
func orderByRevision(entries []*Change, restores []time.Time) []*Change {
	sequences := make([][]int, len(restores)+1)

	for i, entry := range entries {
		if entry.Revision != 0 && entry.Source.HasVersions() && !entry.summarised {
			sequence, _ := slices.BinarySearchFunc(restores, entry.At, time.Time.Compare)
			sequences[sequence] = append(sequences[sequence], i)
		}
	}

	for _, sequence := range sequences {
		slices.SortStableFunc(sequence, func(a, b int) int { return cmp.Compare(entries[a].Revision, entries[b].Revision) })

		var reached time.Time
		for _, i := range sequence {
			if behind := reached.Sub(entries[i].At); behind > 0 && behind <= longestSkew {
				entries[i] = new(*entries[i])
				entries[i].delay = behind
			} else {
				reached = entries[i].At
			}
		}
	}

	slices.SortFunc(entries, Compare)
	return entries
}
