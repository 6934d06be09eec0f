package logs

import (
	"time"

	"fathom/internal/figure"
	"fathom/ui/text"
	"fathom/watchers/podlogs"
)

// tailArrival is how soon after the first line the tails have arrived, whatever the clocks of their nodes say.
const tailArrival = 2 * time.Second

// buffer is the lines of a stream or of a search.
type buffer struct {
	ring    *text.Ring
	view    *text.LogView
	writers writers
}

func (p *logsPane) newBuffer() buffer {
	ring := text.NewRing(logLines, logBytes)
	view := text.NewLogView(p.env.Theme, ring)
	view.SetPaint(p.paint)

	return buffer{ring: ring, view: view}
}

// writers are the containers whose lines are in a ring.
type writers struct {
	last   map[logName]uint64 // the number of each one's newest line
	opened time.Time          // when the first line arrived
	// complete is when the shortest tail begins. Before that, a busy container's lines are missing among those of quiet ones.
	complete time.Time
}

func writerOf(l *podlogs.Line) logName { return logName{l.Context, l.Namespace, l.Pod, l.Container} }

// append adds a line to the ring, and to its record.
func (w *writers) append(ring *text.Ring, from *podlogs.Line, line text.Line) {
	if w.last == nil {
		w.last, w.opened = map[logName]uint64{}, time.Now()
	}

	name := writerOf(from)
	previous, known := w.last[name]
	w.last[name] = ring.End()

	if !known && from.Time.After(w.complete) && w.isOfTail(from) {
		w.complete = from.Time
	}

	if known && from.Continues {
		ring.AppendTo(previous, line)
	} else {
		ring.Append(line)
	}
}

// isOfTail is false for the first line of a container that was silent, or not there, when the pane opened.
func (w *writers) isOfTail(l *podlogs.Line) bool {
	return l.Time.Before(w.opened) || time.Since(w.opened) < tailArrival
}

// period says since when the pane has the lines of every container that it reads.
func (p *logsPane) period() string {
	since := p.oldestTime()
	if since.IsZero() {
		return ""
	}
	if p.writers.complete.After(since) {
		since = p.writers.complete
	}

	if readsAll := p.waiting == 0 && p.state.Why == ""; len(p.writers.last) > 1 && readsAll {
		return "all containers since " + figure.Clock(since)
	}
	return "since " + figure.Clock(since)
}

func (p *logsPane) oldestTime() time.Time {
	for i := p.ring.First(); i < p.ring.End(); i++ {
		if line := p.ring.At(i); !line.Marker {
			return line.Time
		}
	}

	return time.Time{}
}
