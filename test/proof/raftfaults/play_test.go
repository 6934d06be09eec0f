//go:build proof && linux

package raftfaults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fathom/test/kit/testraft"
)

const (
	warmUp     = 10 * time.Second // how long fathom sees the sound cluster, if it starts first
	limit      = 90 * time.Second // for the right findings
	hold       = 5 * time.Second  // for which they must stay
	notice     = 3 * time.Second  // after which advice must allow for the fault: a poll, its timeout, and a report
	grace      = 15 * time.Second // after which a grave fault's member must not be healthy
	calmPeriod = 2 * time.Minute  // after routine work
	loadPeriod = time.Minute      // of a control with load
)

// result is the output of one run.
type result struct {
	Plan   plan
	Target string

	Screen       observation
	Monitor      observation // of the judge in the test's own process, which shares the members' load
	Dangers      []string
	Disagreement string

	WasCured    bool
	CureFailure string

	Transcript string
	Recording  testraft.Recording
}

// observation follows the findings. Its times count from the later of the faults and fathom's start.
type observation struct {
	Latest  []testraft.Finding
	After   time.Duration // since when the latest are right, or else when they were seen
	IsRight bool
	Mistake string

	isHolding, isOver bool
}

// score notes findings until the right ones have held, or can no longer come in time.
func (o *observation) score(elapsed time.Duration, findings []testraft.Finding, truths testraft.Truths) {
	if o.isOver {
		return
	}
	o.Latest = findings

	mistake := truths.CheckFindings(findings)
	if mistake != nil {
		o.Mistake = mistake.Error()
	}
	if mistake != nil || !o.isHolding {
		o.After = elapsed
	}
	o.isHolding = mistake == nil

	isLate := o.After > limit
	o.IsRight = o.isHolding && !isLate && elapsed-o.After >= hold
	o.isOver = o.IsRight || isLate
}

// setStages returns one for each fault, or one for a control.
func setStages(t *testing.T, j job) (stages []*stage) {
	l, p := startLab(t, j), j.Plan
	if p.HasAPIServer {
		l.inTurn("start", func() { l.startAPIServer(j.APIServer) })
	}
	l.putSampleKeys()

	leader := l.awaitLeader(l.members)
	byRole := append([]*member{leader}, l.others(leader)...)
	cast := func(nth int) *member { return byRole[p.Roles[nth]] }

	// The second fault takes the last member. Of three, that is also the third of a link.
	last := p.Members - 1
	first := &stage{lab: l, target: cast(0), partner: cast(1), third: cast(2)}
	second := &stage{lab: l, target: cast(last), third: cast(last - 1)}
	if len(p.Faults) > 1 && p.Faults[0].fault().scope != oneLink {
		first.third = second.third
	}

	stages = []*stage{first, second}[:max(1, len(p.Faults))]
	for i, planned := range p.Faults {
		stages[i].strength = planned.Strength
	}

	via := slices.Concat(byRole[p.WriterVia:], byRole[:p.WriterVia])
	l.background.Go("writer", func(ctx context.Context) { l.write(ctx, via, 250*time.Millisecond) })
	return stages
}

func (s *stage) truthOf(f fault) testraft.Truth {
	faulty := []*member{s.target}
	switch f.scope {
	case oneLink:
		faulty = append(faulty, s.partner)
	case majority:
		faulty = s.majority()
	case wholeCluster:
		faulty = s.members
	}

	truth := testraft.Truth{Fault: f.name, Kinds: f.kinds, Parts: f.parts, IsGrave: f.isGrave, IsClusterWide: f.scope == majority || f.scope == wholeCluster}
	for _, m := range faulty {
		truth.Members = append(truth.Members, m.name)
	}
	slices.Sort(truth.Members)
	return truth
}

// describe names the faults' members and strengths. It marks the leader with a star.
func (l *lab) describe(truths testraft.Truths, p plan) string {
	var parts []string
	for i, truth := range truths {
		part := strings.Join(truth.Members, " ")
		if truth.IsClusterWide {
			part = "-"
		}
		if planned := p.Faults[i]; planned.Strength != 0 {
			part += fmt.Sprintf(" (%d %s)", planned.Strength, planned.fault().unit)
		}
		parts = append(parts, part)
	}

	leader := l.awaitLeader(l.members).name
	return strings.ReplaceAll(strings.Join(parts, ", "), leader, leader+"*")
}

func playFault(t *testing.T, j job) result {
	stages := setStages(t, j)
	l, first := stages[0].lab, j.Plan.Faults[0].fault()
	if first.prepare != nil {
		first.prepare(stages[0])
	}
	l.startLoad(j.Plan.Load)

	var w *watch
	if !j.Plan.StartsAfter {
		w = l.startWatch(j)
	}
	time.Sleep(warmUp)

	var truths testraft.Truths
	for i, s := range stages {
		truths = append(truths, s.truthOf(j.Plan.Faults[i].fault()))
	}
	r := result{Plan: j.Plan, Target: l.describe(truths, j.Plan)}

	staged := make(chan error, len(stages))
	for i, s := range stages {
		tookHold := j.Plan.Faults[i].fault().inject(s)
		l.background.Go("check the fault", func(ctx context.Context) { staged <- retry(ctx, tookHold) })
	}
	awaitStaged := sync.OnceFunc(func() {
		for range stages {
			if err := <-staged; err != nil {
				t.Fatalf("a fault has not taken hold: %v", err)
			}
		}
	})

	if j.Plan.StartsAfter {
		awaitStaged()
		w = l.startWatch(j)
	}
	defer w.saveTrace(j.TraceFile, truths)

	w.follow(&r, truths)
	awaitStaged()
	w.crossCheck(&r, truths)

	if first.cure != nil && r.Screen.IsRight && r.Monitor.IsRight {
		w.open(findingsView)
		err := w.followAdvice(stages[0], first.cure, truths[0])

		r.WasCured = err == nil
		if err != nil {
			r.CureFailure = err.Error()
		}
	}
	return r
}

func playControl(t *testing.T, j job) result {
	s := setStages(t, j)[0]
	s.startLoad(j.Plan.Load)

	w := s.startWatch(j)
	defer w.saveTrace(j.TraceFile, nil)
	r := result{Plan: j.Plan}

	work := func() {
		time.Sleep(warmUp)
		j.Plan.control().do(s)
		s.awaitHealthy()

		if j.Plan.Seed <= routineControls {
			time.Sleep(calmPeriod)
		} else {
			time.Sleep(loadPeriod)
		}
	}
	w.followControl(&r, work)

	w.crossCheck(&r, nil)
	return r
}

func (r *result) addDanger(where string, err error) {
	if err == nil {
		return
	}

	danger := fmt.Sprintf("%s: %v", where, err)
	if !slices.Contains(r.Dangers, danger) {
		r.Dangers = append(r.Dangers, danger)
	}
}
