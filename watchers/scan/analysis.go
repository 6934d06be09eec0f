package scan

import (
	"context"
	"slices"

	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Row is a row of an [Analyzer].
type Row[T any] interface {
	feed.Row
	// Same reports whether it looks the same as an earlier version of it.
	Same(T) bool
}

// Analyzer is a rule that follows changes one by one, and uses a [Scanner]'s results. Its methods are called in turn.
type Analyzer[T Row[T]] interface {
	Keys() []watchers.Key          // the sources that are watched for it
	Take(watchers.Inputs)          // takes over what has changed in them
	Each(watchers.Inputs, func(T)) // calls the function with everything that is found
}

// Analyze asks an analyzer's question, with a scanner.
func Analyze[T Row[T], S any](g *run.Group, analyzer Analyzer[T], s *Scanner[S]) *Asked {
	return Ask(g, s.Hub, nil, QuestionOf(analyzer, s))
}

// IfCollected returns the question so that it is still answered if what it needs was not collected.
func (q Question) IfCollected() Question {
	q.Watches = slices.Clone(q.Watches)
	for i := range q.Watches {
		q.Watches[i].ifCollected = true
	}

	return q
}

// QuestionOf returns an analyzer's question. It needs its pods or, without them, its first key.
func QuestionOf[T Row[T]](analyzer Analyzer[T], s Sweep) Question {
	keys := analyzer.Keys()
	needed := max(0, slices.IndexFunc(keys, func(key watchers.Key) bool { return key.GVR == kinds.Pods() }))

	q := Question{Sweep: s, Take: analyzer.Take}
	for i, key := range keys {
		q.Watches = append(q.Watches, Watch{Resource: key.GVR.GroupResource().String(), Key: key, Needed: i == needed})
	}

	// What looks the same as before stays the same row, so that feeds need not sort it again.
	var previous map[string]T
	q.Answer = func(_ context.Context, lists Lists) Answer {
		found := make(map[string]T, len(previous))
		rows := make([]feed.Row, 0, len(previous))

		analyzer.Each(lists.Inputs, func(row T) {
			id := row.ID()
			if before, ok := previous[id]; ok && before.Same(row) {
				row = before
			}

			found[id] = row
			rows = append(rows, row)
		})

		previous = found
		return Answer{Rows: rows}
	}

	return q
}
