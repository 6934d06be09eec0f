package collect

import (
	"slices"
	"time"
)

// Kinds are listed one after the other, which spares the server and gives the first the room in a store. A slow list
// goes on beside the later ones.
const (
	// slowAfter is how long other kinds wait for one page, and longestTurn for all pages of a kind that is not common.
	slowAfter   = 500 * time.Millisecond
	longestTurn = 5 * time.Second
	// overdueAfter is when the status says that a first list has no response.
	overdueAfter = 10 * time.Second

	// The kinds of an API group share a conversion webhook or a server, so they tend to hang together.
	mostReadsOfGroup = 4
	mostReads        = 16
)

func (s *scheduler) beingRead() []*stream {
	return slices.DeleteFunc(slices.Clone(s.streams), func(st *stream) bool { return st.read == nil })
}

// turnEnds returns until when other kinds wait for a stream that is being read.
func (st *stream) turnEnds() time.Time {
	end := st.read.asked.Add(slowAfter)
	if IsCommon(st.Resource.FullName()) {
		return end
	}

	return earlier(end, st.read.began.Add(longestTurn))
}

// nextToRead returns a stream to read now, or else when to ask again, by the latest time.
func (s *scheduler) nextToRead(latest time.Time) (*stream, time.Time) {
	now, reading := time.Now(), s.beingRead()

	for _, st := range reading {
		if end := st.turnEnds(); now.Before(end) {
			return nil, earlier(latest, end)
		}
		if overdue := st.read.asked.Add(overdueAfter); now.Before(overdue) {
			latest = earlier(latest, overdue)
		}
	}

	var retry *stream
	for _, st := range s.streams {
		switch {
		case st.watch != nil, st.read != nil:
		case now.Before(st.due):
			latest = earlier(latest, st.due)
		case !s.mayReadBeside(st, reading):
		case !st.failedSlowly:
			return st, now
		case retry == nil || st.due.Before(retry.due):
			retry = st
		}
	}

	return retry, latest
}

// mayReadBeside bounds the requests to a server on which everything is slow.
func (s *scheduler) mayReadBeside(st *stream, reading []*stream) bool {
	ofGroup, awaitsReference := 0, false

	for _, other := range reading {
		if other.Resource.GVR() == st.Resource.GVR() { // their scopes may overlap
			return false
		}
		if other.Resource.Group == st.Resource.Group {
			ofGroup++
		}
		if s.revisions.reference == nil && IsCommon(other.Resource.FullName()) {
			awaitsReference = true
		}
	}

	switch {
	case readOrder(st.Resource) != 0: // the few kinds that every history needs
		return true
	case awaitsReference: // an aggregated API that answers first would be taken for the main etcd
		return false
	case st.failedSlowly: // retries leave room for the kinds that work
		return ofGroup < mostReadsOfGroup/2 && len(reading) < mostReads/2
	default:
		return ofGroup < mostReadsOfGroup && len(reading) < mostReads
	}
}

// isStalled reports whether all that is left to do waits for overdue responses.
func (s *scheduler) isStalled() bool {
	reading := s.beingRead()
	isRecent := func(st *stream) bool { return !st.failedSlowly && time.Since(st.read.asked) < overdueAfter }
	canBegin := func(st *stream) bool { return st.isUntried() && s.mayReadBeside(st, reading) }

	return len(reading) > 0 && !slices.ContainsFunc(reading, isRecent) && !slices.ContainsFunc(s.streams, canBegin)
}
