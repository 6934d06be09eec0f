package etcd

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestDeadlinesFollowTheLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 2500 * time.Millisecond

		f := newFake(t, 1)
		f.timing = usual
		f.change(func() { f.members[0].delay = delay })
		w := f.watch(t)

		first := eventually(t, w, "a late answer", allUp(1)).Members[0]
		if first.StatusRTT < delay {
			t.Errorf("the status took %s", first.StatusRTT)
		}

		<-time.After(30 * time.Second) // of the bubble's clock
		m := w.Snapshot().Members[0]
		if missed := slices.IndexFunc(m.History, func(s Sample) bool { return !s.OK }); missed >= 0 || !m.Linearizable.OK() {
			t.Errorf("sample %d has failed; the last read: %+v", missed, m.Linearizable)
		}

		f.members[0].stop()
		stopped := time.Now()
		gone := eventually(t, w, "it is gone", isSilent).Members[0]
		if took := time.Since(stopped); took > usual.poll || gone.ClosedAt.IsZero() {
			t.Errorf("a closed connection showed after %s, as closed at %s", took, gone.ClosedAt)
		}
	})
}

func isSilent(s *Snapshot) string {
	if s.Members[0].Reachable {
		return "reachable"
	}
	return ""
}

func TestPausedMemberIsOverdueWhileItsRequestLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t, 1)
		f.timing = usual
		w := f.watch(t)
		eventually(t, w, "an answer", allUp(1))

		f.members[0].hang()
		paused := time.Now()
		m := eventually(t, w, "it is overdue", isSilent).Members[0]
		if took := time.Since(paused); took > usual.poll+usual.pollTimeout+usual.publish || !m.TimesOut || !m.ClosedAt.IsZero() {
			t.Errorf("after %s: %+v", took, m)
		}

		<-time.After(5 * time.Second)
		f.members[0].cont()
		if m := eventually(t, w, "its answer", allUp(1)).Members[0]; !slices.ContainsFunc(m.History, func(s Sample) bool { return s.StatusRTT > 5*time.Second }) {
			t.Errorf("the late answer was not measured: %+v", m.History)
		}
	})
}

func TestOnePauseIsNoStarvation(t *testing.T) {
	var delays latencies
	now := time.Now()

	for second := range 30 {
		delays.add(now.Add(time.Duration(second)*time.Second), time.Millisecond)
	}
	delays.add(now.Add(30*time.Second), 5*time.Second)
	if high := delays.high(); high != time.Millisecond {
		t.Errorf("after one pause: %s", high)
	}

	for second := range 10 {
		delays.add(now.Add(time.Duration(31+second)*time.Second), 80*time.Millisecond)
	}
	if high := delays.high(); high != 80*time.Millisecond {
		t.Errorf("after ten late timers: %s", high)
	}
}
