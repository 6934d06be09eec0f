package stored

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"fathom/internal/moment"
)

var calendarStart = time.Date(2020, 3, 1, 14, 0, 0, 0, time.Local)

func afterStart(seconds int) time.Time {
	return calendarStart.Add(time.Duration(seconds) * time.Second)
}

// newCalendar has a Lease renewal at every tenth revision, one second for each revision. Revisions before 100 are
// compacted, 300 to 399 are missing, and the control plane stood still for an hour before revision 600.
func newCalendar() *calendar {
	return &calendar{
		spans: []Span{{From: 1, To: 299}, {From: 400, To: 499, Exact: true}, {From: 500, To: 905, Exact: true}},
		end:   afterStart(3600 + 906),
		written: func(_ context.Context, revision int64) (time.Time, error) {
			renewed := int(revision / 10 * 10)
			switch {
			case revision < 100:
				return time.Time{}, nil
			case revision >= 600:
				return afterStart(renewed + 3600), nil
			}
			return afterStart(renewed), nil
		},
	}
}

// travelIn does what Moment.Resolved and StateInEtcd do with a calendar.
func travelIn(t *testing.T, c *calendar, shown *Origin, to moment.Target) (*Origin, error) {
	t.Helper()

	var err error
	if to.Step != 0 {
		if to.Time, err = stepFrom(shown, to.Step, c.end); err != nil {
			return nil, err
		}
	}

	found, err := c.find(t.Context(), to, shown)
	return &Origin{Revision: found.revision, Saved: found.at, Estimate: c.estimate(found, to.Time)}, err
}

func TestTimesAndRevisionsAreDated(t *testing.T) {
	for _, test := range []struct {
		to       moment.Target
		revision int64
		when     string
	}{
		{moment.Target{Time: afterStart(100)}, 109, "about 14:01:40"},
		{moment.Target{Time: afterStart(255)}, 259, "about 14:04:10"},
		{moment.Target{Time: afterStart(495)}, 499, "about 14:08:10"},
		{moment.Target{Time: afterStart(2000)}, 599, "between 14:09:50 and 15:10:00"},
		{moment.Target{Time: afterStart(3600 + 903)}, 905, "about 15:15:00"},
		{moment.Target{Revision: 423}, 423, "about 14:07:00"},
		{moment.Target{Revision: 592}, 592, "between 14:09:50 and 15:10:00"},
	} {
		got, err := travelIn(t, newCalendar(), nil, test.to)
		if err != nil || got.Revision != test.revision || got.When(calendarStart) != test.when {
			t.Errorf("%+v = revision %d, %s, %v; want %d, %s",
				test.to, got.Revision, got.When(calendarStart), err, test.revision, test.when)
		}
		if incomplete := test.revision < 300; got.Estimate.Incomplete != incomplete {
			t.Errorf("%+v: incomplete = %t", test.to, got.Estimate.Incomplete)
		}
	}
}

func TestWhatIsOutOfReachIsRefused(t *testing.T) {
	for _, test := range []struct {
		to   moment.Target
		want string
	}{
		{moment.Target{Time: afterStart(99)}, "the earliest available time is 2020-03-01 14:01:40 (revision 100)"},
		{moment.Target{Time: afterStart(350)}, "times are 2020-03-01 14:04:50 and 2020-03-01 14:06:40"},
		{moment.Target{Revision: 350}, "the nearest available are 299 and 400"},
		{moment.Target{Revision: 906}, "in the future: the newest is 905"},
	} {
		if _, err := travelIn(t, newCalendar(), nil, test.to); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v; want %q", test.to, err, test.want)
		}
	}
}

func TestForbiddenLeasesLeaveRevisionsUsable(t *testing.T) {
	c := newCalendar()
	c.written = func(context.Context, int64) (time.Time, error) { return time.Time{}, errLeasesForbidden }

	if _, err := travelIn(t, c, nil, moment.Target{Time: afterStart(255)}); !errors.Is(err, errLeasesForbidden) {
		t.Errorf("a time: %v", err)
	}

	got, err := travelIn(t, c, nil, moment.Target{Revision: 423})
	if err != nil || got.Revision != 423 || got.When(calendarStart) != "time unknown" {
		t.Errorf("a revision: %+v, %v", got, err)
	}
}

func TestStepsVisitTheWholeHistory(t *testing.T) {
	c := newCalendar()
	var shown *Origin

	stepTo := func(step time.Duration, revisions ...int64) {
		t.Helper()

		for _, want := range revisions {
			next, err := travelIn(t, c, shown, moment.Target{Step: step})
			if err != nil || next.Revision != want {
				t.Fatalf("a step of %v from %+v = %+v, %v; want revision %d", step, shown, next, err, want)
			}
			shown = next
		}
	}

	// The hour without renewals and the gap each take one step.
	stepTo(-2*time.Minute, 789, 669, 599, 589, 469, 299, 179, 100)
	if _, err := travelIn(t, c, shown, moment.Target{Step: -time.Minute}); err == nil {
		t.Error("a step before the earliest revision was not refused")
	}

	stepTo(2*time.Minute, 229, 400, 529, 599, 609, 729, 849)
	if _, err := travelIn(t, c, shown, moment.Target{Step: 2 * time.Minute}); !errors.Is(err, ErrPresent) {
		t.Errorf("a step beyond now: %v", err)
	}
}
