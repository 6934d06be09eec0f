package keys

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/views"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// The tree has one watch, on the widest open level above the cursor that is small, calm and without Secrets, because a watch
// receives every value. Its events are applied to the levels that it covers. The other open levels are polled, without values.

const (
	mostWatchedKeys     = 10_000
	mostEventsPerSecond = 200
	// hotPause is how long a range that has changed too fast is polled.
	hotPause = time.Minute
	// pollPerRequest keeps the polls of all levels together at 20 requests a minute.
	pollPerRequest = 3 * time.Second
	// previewEvery is for a value that is not watched, or whose lease runs out.
	previewEvery = 6 * time.Second
	highlightFor = 3 * time.Second
)

// level is an open prefix, or one that was open.
type level struct {
	keys.Level
	// exactAt is the revision as of which all children and counts hold. It is 0 if they were read at several.
	exactAt     int64
	readAt      int64     // the revision of its oldest page
	confirmed   time.Time // when it was last known to be true
	isWatched   bool      // it has had every event of a watch that is live
	hasCaughtUp bool      // it was polled once for the present watch
	isPolling   bool
	polled      time.Time
	requests    int64 // of the last read
	err         error // of the last poll
}

// revision returns that up to which the level has every change.
func (l *level) revision() int64 { return max(l.exactAt, l.readAt) }

// isLive ends as soon as a proof is overdue. The watch waits longer before it gives its member up.
func (l *level) isLive(now time.Time) bool {
	return l.isWatched && now.Sub(l.confirmed) <= keys.ProveEvery+time.Second
}

// live is what keeps a tree current.
type live struct {
	watch     *keys.Watch // nil if no level suits
	watched   keys.Range
	applied   *keys.WatchSnapshot
	counted   uint64 // the events until countedAt
	countedAt time.Time
	hotUntil  map[keys.Range]time.Time
	chosenAt  time.Time

	changedAt map[string]time.Time // by ID in the tree
	previewed time.Time
}

// levelPolled is the message with a level at one revision. If that is the known one, it has no children.
type levelPolled struct {
	of       *level
	prefix   string
	known    int64
	level    keys.Level
	requests int64
	err      error
}

func (l *live) stopWatching() {
	if l.watch != nil {
		l.watch.Cancel()
	}
	l.watch, l.applied = nil, nil
	l.chosenAt = time.Time{}
}

// openLevels returns the prefixes of the levels that are on screen, or can be scrolled to. Parents come first.
func (p *keyTree) openLevels() (prefixes []string) {
	var closed []string

	for _, prefix := range slices.Sorted(maps.Keys(p.levels)) {
		isHidden := slices.ContainsFunc(closed, func(parent string) bool { return strings.HasPrefix(prefix, parent) })
		switch {
		case isHidden:
		case prefix == p.base || p.open[prefix]:
			prefixes = append(prefixes, prefix)
		default:
			closed = append(closed, prefix)
		}
	}

	return prefixes
}

// isWatchable is false for the keys that begin with a part of a name, which are no level.
func (p *keyTree) isWatchable(prefix string) bool { return prefix != p.base || p.scope() == p.base }

func (p *keyTree) suitsWatch(prefix string) bool {
	l := p.levels[prefix]
	isCheap := l.Count() <= mostWatchedKeys && p.env.Now().After(p.live.hotUntil[l.RangeOf(prefix)])

	return isCheap && p.isWatchable(prefix) && !l.MayHoldSecrets(prefix, p.keys.Prefix())
}

func (p *keyTree) rangeToWatch() (keys.Range, bool) {
	here := p.here()

	for _, prefix := range p.openLevels() {
		isAboveCursor := prefix == p.base || strings.HasPrefix(here, prefix)
		if isAboveCursor && p.suitsWatch(prefix) {
			return p.levels[prefix].RangeOf(prefix), true
		}
	}

	return keys.Range{}, false
}

// chooseWatch leaves a watch where it is until a better one is found, so that moving the cursor does not restart it.
func (p *keyTree) chooseWatch() {
	now := p.env.Now()
	if now.Sub(p.live.chosenAt) < time.Second {
		return
	}

	span, ok := p.rangeToWatch()
	isWatched := p.live.watch != nil && span == p.live.watched
	isStillOpen := func(prefix string) bool {
		l := p.levels[prefix]
		return l.RangeOf(prefix) == p.live.watched && p.suitsWatch(prefix)
	}

	switch {
	case ok && !isWatched:
		p.unwatch()
		options := keys.WatchOptions{Key: span.From, End: span.End, WithoutPrevious: true}
		p.live.watch, p.live.watched = keys.NewWatch(p.env.Group, p.env.Cluster.Etcd(), options), span
		p.live.counted, p.live.countedAt = 0, now
	case !ok && !slices.ContainsFunc(p.openLevels(), isStillOpen):
		p.unwatch()
	}
	p.live.chosenAt = now
}

func (p *keyTree) unwatch() {
	p.live.stopWatching()
	p.leaveLevels("")
}

// leaveLevels notes that the levels with a prefix get no more events.
func (p *keyTree) leaveLevels(under string) {
	for prefix, l := range p.levels {
		if !strings.HasPrefix(prefix, under) {
			continue
		}

		l.isWatched, l.hasCaughtUp = false, false
	}
}

// Sync implements Pane. It applies the watch's events.
func (p *keyTree) Sync() (changed bool) {
	now := p.env.Now()
	highlighted := len(p.live.changedAt)
	maps.DeleteFunc(p.live.changedAt, func(_ string, at time.Time) bool { return now.Sub(at) >= highlightFor })
	changed = len(p.live.changedAt) != highlighted

	if p.live.watch == nil || p.live.watch.Snapshot() == p.live.applied {
		return changed
	}

	events := p.live.watch.Snapshot()
	p.live.applied = events
	if events.Gaps > 0 || p.isTooFast(events) {
		p.unwatch()
		return true
	}

	hasEvents := false
	for _, prefix := range p.openLevels() {
		hasEvents = p.applyEvents(prefix, events) || hasEvents
	}
	if hasEvents {
		p.rebuild()
	}

	return true
}

func (p *keyTree) isTooFast(events *keys.WatchSnapshot) bool {
	const span = 5 * time.Second // a burst is no reason

	now := p.env.Now()
	if now.Sub(p.live.countedAt) < span {
		return false
	}

	rate := float64(events.Total-p.live.counted) / now.Sub(p.live.countedAt).Seconds()
	p.live.counted, p.live.countedAt = events.Total, now
	if rate > mostEventsPerSecond {
		p.live.hotUntil[p.live.watched] = now.Add(hotPause)
	}

	return rate > mostEventsPerSecond
}

func (p *keyTree) isCovered(prefix string) bool {
	return p.live.watch != nil && p.isWatchable(prefix) && p.live.watched.Covers(p.levels[prefix].RangeOf(prefix))
}

// applyEvents reports whether any concerned the level.
func (p *keyTree) applyEvents(prefix string, events *keys.WatchSnapshot) (hasEvents bool) {
	l := p.levels[prefix]
	if l == nil { // an event has just removed its parent
		return false
	}

	hasMissed := events.Dropped > 0 && events.Events[0].Revision > l.exactAt
	canFollow := p.isCovered(prefix) && events.From != 0 && l.exactAt >= events.From && !hasMissed
	if l.isWatched && hasMissed {
		l.hasCaughtUp = false
	}
	l.isWatched = canFollow && events.State.Phase == feed.Live
	if !canFollow {
		return false
	}

	if proved := p.env.Now().Add(-time.Since(events.ProvedAt)); proved.After(l.confirmed) { // the watch has a clock of its own
		l.confirmed = proved
	}

	span := l.RangeOf(prefix)
	for _, e := range events.Events {
		if e.Revision <= l.exactAt || !span.Has(e.Key) {
			continue
		}

		hasEvents = true
		p.live.changedAt[childID(l.Apply(prefix, e))] = p.env.Now()
		p.preview.IsStale = p.preview.IsStale || e.Key == p.leaf().Key
	}

	l.exactAt, l.err = max(l.exactAt, events.Revision), nil
	p.source.followedTo = max(p.source.followedTo, l.exactAt)
	if hasEvents {
		p.dropVanished(prefix)
	}
	if l.More && len(l.Children) == 0 { // nothing says where the next page begins
		l.exactAt = 0
		l.isWatched, l.hasCaughtUp = false, false
	}
	return hasEvents
}

// followChanges starts the reads that are due.
func (p *keyTree) followChanges() tea.Cmd {
	if p.keys.Saved() || p.linked != nil || p.levels[p.base] == nil {
		p.unwatch()
		return nil
	}

	p.chooseWatch()
	polled := slices.DeleteFunc(p.openLevels(), func(prefix string) bool { return p.levels[prefix].isWatched })

	var cmds []tea.Cmd
	for _, prefix := range polled {
		l := p.levels[prefix]
		pause := time.Duration(max(1, l.requests)*int64(len(polled))) * pollPerRequest
		mustCatchUp := !l.hasCaughtUp && p.isCovered(prefix) && p.live.applied != nil && p.live.applied.From != 0
		isDenied := errors.Is(l.err, rpctypes.ErrPermissionDenied)
		isDue := mustCatchUp || p.env.Now().Sub(l.polled) >= pause

		if isDue && !l.isPolling && !isDenied {
			l.hasCaughtUp = l.hasCaughtUp || mustCatchUp
			cmds = append(cmds, p.poll(prefix))
		}
	}

	p.agePreview()
	return tea.Batch(append(cmds, p.look())...)
}

// agePreview reads no Secret again that the user has not asked for.
func (p *keyTree) agePreview() {
	key := p.leaf().Key
	l := p.levels[key[:strings.LastIndex(key, codec.Separator)+1]]
	mayChange := l == nil || !l.isWatched || p.previewMayChange.Load()

	if key != "" && mayChange && !codec.IsSecretKey(key, p.keys.Prefix()) && p.env.Now().Sub(p.live.previewed) >= previewEvery {
		p.preview.IsStale = true
	}
}

func (p *keyTree) poll(prefix string) tea.Cmd {
	l := p.levels[prefix]
	l.isPolling = true
	known, wanted := l.exactAt, len(l.Children)
	if !l.More {
		wanted += keyPage
	}

	return p.env.Go(views.Job{What: "polling keys", For: p}, func(ctx context.Context) tea.Msg {
		result := levelPolled{of: l, prefix: prefix, known: known, requests: 1}

		reader, source, err := p.keys.Pinned(ctx, prefix)
		if result.level.Source, result.err = source, err; err == nil && source.Revision != known {
			result.level, result.err = p.readChildren(ctx, reader, prefix, max(wanted, keyPage))
			result.level.Source = source
			result.requests += reader.Requests()
		}

		return result
	})
}

func (p *keyTree) takePoll(m levelPolled) {
	l := p.levels[m.prefix]
	if l != m.of { // the user has read it again meanwhile
		return
	}

	l.isPolling, l.polled = false, p.env.Now()
	l.requests, l.err = m.requests, m.err
	if m.err != nil || l.isWatched {
		return
	}

	l.confirmed, p.source = p.env.Now(), origin{read: m.level.Source}
	if m.prefix == p.base {
		p.err = nil
	}
	if m.level.Revision != m.known {
		p.highlightDifferences(l.Children, m.level.Children, l.More)
		l.Level, l.exactAt = m.level, m.level.Revision
		p.dropVanished(m.prefix)
		p.rebuild()
	}

	p.live.applied = nil // so that the next Sync applies the events since
}

// highlightDifferences leaves out the children that have only moved up into a page.
func (p *keyTree) highlightDifferences(before, after []keys.Child, hadMore bool) {
	for _, child := range after {
		i, existed := slices.BinarySearchFunc(before, child.Key, func(c keys.Child, key string) int { return strings.Compare(c.Key, key) })
		hasMovedUp := i == len(before) && hadMore
		isNew := !existed && !hasMovedUp
		hasOtherCount := existed && before[i].Count != child.Count

		if isNew || hasOtherCount {
			p.live.changedAt[childID(child)] = p.env.Now()
		}
	}
}

// oldestLevel returns the open level that was confirmed longest ago, or nil if all are live.
func (p *keyTree) oldestLevel() (oldest *level) {
	for _, prefix := range p.openLevels() {
		l := p.levels[prefix]
		isOlder := oldest == nil || l.confirmed.Before(oldest.confirmed)
		if isOlder && !l.isLive(p.env.Now()) {
			oldest = l
		}
	}

	return oldest
}
