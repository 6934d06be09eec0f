package etcd

import (
	"context"
	"slices"
	"time"

	"fathom/cluster"
)

const (
	// SlowAnswer is how much longer than the quickest one a status may take before the member's pulse is taken.
	SlowAnswer = 50 * time.Millisecond
	pulsesFor  = 10 * time.Second // after the last slow or missing status
	// PulseSpan is that of [MemberRow.Pulses].
	PulseSpan = 30 * time.Second
	// quickPulses are taken four times as often as later ones, because it takes many to tell lost packets from a busy process.
	quickPulses = 24
)

// takePulses finds out why a member answers slowly or not at all. A healthy member gets no additional connection.
func (w *Watcher) takePulses(ctx context.Context, c *conn) {
	var every time.Duration
	for ok := true; ok; ok = w.rest(ctx, every, every, 2*w.timing.behind) {
		every = w.timing.poll
		if !w.model.wantsPulse(c, time.Now()) {
			continue
		}

		limited, cancel := context.WithTimeout(ctx, 2*w.deadline(c, w.timing.pollTimeout, &c.statusTimes))
		pulse, possible := w.etcd.TakePulse(limited, c.member)
		cancel()
		if !possible || ctx.Err() != nil {
			w.model.with(func() { c.isPulseless = true })
			return
		}

		if kept := w.model.pulsed(c, pulse); kept < quickPulses && pulse.Outcome == cluster.Greeted {
			every /= 4
		}
		w.changed()
	}
}

// WasAccepted reports whether the member's machine has accepted a pulse's connection, and its process has not refused it.
func WasAccepted(p cluster.Pulse) bool {
	return p.Outcome == cluster.Greeted || p.Outcome == cluster.Mute
}

func (m *model) wantsPulse(c *conn, now time.Time) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	if !c.polled || c.denied || c.kine() {
		return false
	}

	k := m.known[c.key]
	if k == nil { // it has never answered, and may never do so from here
		isOnlyLate := c.timesOut && slices.ContainsFunc(c.pulses, WasAccepted)
		return isOnlyLate || len(c.pulses) < 2 || now.Sub(c.pulses[len(c.pulses)-1].At) > pulsesFor
	}

	return slices.ContainsFunc(k.row.History, func(s Sample) bool {
		return now.Sub(s.At) <= pulsesFor && (!s.OK || s.Slow)
	})
}

func (m *model) pulsed(c *conn, p cluster.Pulse) (kept int) {
	m.mu.Lock()
	defer m.mu.Unlock()

	c.pulses = append(c.pulses, p)
	if p.Outcome == cluster.Closed && !c.ok {
		c.closedAt = p.At
	}
	return len(c.pulses)
}

// forgetOldPulses never overwrites an element, because published rows share them. The caller holds m.mu.
func (m *model) forgetOldPulses(now time.Time) {
	for _, c := range m.conns {
		for len(c.pulses) > 0 && now.Sub(c.pulses[0].At) > PulseSpan {
			c.pulses = c.pulses[1:]
		}
	}
}

// isSlow compares a status with the member's quickest lately, so that distance does not count.
func (k *known) isSlow(took time.Duration) bool {
	return slices.ContainsFunc(k.row.History, func(s Sample) bool { return s.OK && took > s.StatusRTT+SlowAnswer })
}
