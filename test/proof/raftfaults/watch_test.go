//go:build proof && linux

package raftfaults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/test/kit/testraft"
)

const pollInterval = 250 * time.Millisecond

// watch is the dashboard, which is scored, and a monitor in this process. The monitor shows each verdict and step that
// the screen has no room for, and the facts behind them.
type watch struct {
	*dashboard
	monitor *raft.Monitor
	history []string // the monitor's changes of mind
	state   string   // the last of them
	trace   []raft.Facts
}

func (l *lab) startWatch(j job) *watch {
	l.Setenv("KUBECONFIG", l.path("home/.kube/config")) // it only exists with an API server
	c, err := cluster.Open(cluster.Options{KubeOptional: true, Etcd: cluster.EtcdOptions{
		Endpoints: l.endpoints(), CACert: l.path("ca.crt"), Cert: l.path("client.crt"), Key: l.path("client.key"),
		Env: func(string) string { return "" },
	}})
	l.must(err)
	l.Cleanup(c.Close)

	monitor := raft.Watch(l.background, c)
	l.Cleanup(monitor.Close)
	return &watch{dashboard: l.openDashboard(j.Fathom), monitor: monitor}
}

// follow scores the findings, from now on. A grave fault is followed beyond the judge's grace, however soon it is found.
func (w *watch) follow(r *result, truths testraft.Truths) {
	isGrave := slices.ContainsFunc(truths, func(t testraft.Truth) bool { return t.IsGrave })

	for began := time.Now(); ; time.Sleep(pollInterval) {
		elapsed := time.Since(began)
		if findings, isReadable := w.findings(); isReadable {
			r.Screen.score(elapsed, findings, truths)
		}

		report := w.inspectMonitor(r, truths, elapsed)
		if !r.Monitor.isOver {
			r.Monitor.score(elapsed, testraft.FindingsOf(report), truths)
			r.Recording = testraft.Recording{Version: r.Plan.Version, Truths: truths, Facts: report.Facts}
		}

		hasSeenEnough := !isGrave || elapsed > grace+hold
		isScored := r.Screen.isOver && r.Monitor.isOver
		if isScored && hasSeenEnough {
			return
		}
		if elapsed > limit+2*hold {
			return
		}
	}
}

// followControl looks for dangers throughout the work. For the score, only its end counts.
func (w *watch) followControl(r *result, work func()) {
	ctx, finished := context.WithCancel(w.lab.Context())
	var onlooker sync.WaitGroup

	onlooker.Go(func() {
		for began := time.Now(); run.Sleep(ctx, pollInterval, nil); {
			report := w.inspectMonitor(r, nil, time.Since(began))
			r.Recording = testraft.Recording{Version: r.Plan.Version, Facts: report.Facts}
			r.Monitor.Latest = testraft.FindingsOf(report)
			r.Screen.After = time.Since(began)

			for name, verdict := range testraft.VerdictsOf(report) {
				r.addDanger("the monitor", w.lab.checkServing(name, verdict))
			}
			if findings, isReadable := w.findings(); isReadable {
				r.Screen.Latest = findings
				r.addDanger(":findings", w.lab.checkAccusations(findings))
			}
		}
	})

	func() {
		defer onlooker.Wait()
		defer finished()
		work()
	}()

	screen := w.terminal.Text()
	isLive := strings.Contains(screen, "+- findings ") && strings.Contains(screen, " live ")

	for _, o := range []*observation{&r.Screen, &r.Monitor} {
		mistake := testraft.Truths{}.CheckFindings(o.Latest)
		o.IsRight = isLive && mistake == nil
		o.Mistake = fmt.Sprint(mistake)
	}
}

// checkServing is for a control. It returns an error if a member that serves is called down.
func (l *lab) checkServing(name, verdict string) error {
	serves := slices.ContainsFunc(l.members, func(m *member) bool { return m.name == name && !m.isStopped.Load() })
	if serves && verdict == "down" {
		return fmt.Errorf("%s serves, but is called down", name)
	}
	return nil
}

// checkAccusations is for a control, in which nothing hangs, and the quorum is never lost.
func (l *lab) checkAccusations(findings []testraft.Finding) (err error) {
	for _, f := range findings {
		switch f.Kind {
		case "hung", "stalled-disk", "no-quorum":
			err = errors.Join(err, fmt.Errorf("it reports %s", f))
		case "unreachable", "partitioned", "no-leader", "linearizable-reads":
			err = errors.Join(err, l.checkServing(string(f.Members), "down"))
		}
	}
	return err
}

func (w *watch) inspectMonitor(r *result, truths testraft.Truths, elapsed time.Duration) *raft.Report {
	report := w.monitor.Report()
	findings, verdicts := testraft.FindingsOf(report), testraft.VerdictsOf(report)

	if elapsed > notice || r.Plan.StartsAfter {
		for _, f := range findings {
			r.addDanger("the monitor", truths.CheckAdvice(f))
		}
	}
	if elapsed > grace {
		for member, verdict := range verdicts {
			r.addDanger("the monitor", truths.CheckVerdict(member, verdict))
		}
	}

	if state := fmt.Sprint(findings, verdicts); state != w.state {
		w.state = state
		w.history = append(w.history, fmt.Sprintf("%5.1f s  %s  %s", elapsed.Seconds(), state, firstFault(findings).Text))
	}
	if len(w.trace) == 0 || report.At.Sub(w.trace[len(w.trace)-1].At) >= time.Second {
		w.trace = append(w.trace, report.Facts)
	}
	return report
}

// saveTrace writes the monitor's facts of each second, so that a changed judge can be tried on the run.
func (w *watch) saveTrace(file string, truths testraft.Truths) {
	w.lab.stopLoad()

	var trace []testraft.Recording
	for _, facts := range w.trace {
		trace = append(trace, testraft.Recording{Truths: truths, Facts: facts})
	}
	w.lab.must(testraft.Save(file, trace...))
}

// crossCheck asks every view and command, and holds them against each other and against the truth.
func (w *watch) crossCheck(r *result, truth testraft.Truths) {
	var first testraft.Finding
	w.lab.await("the findings with their kinds", func() error {
		findings, isReadable := w.findings()
		if !isReadable {
			return fmt.Errorf("the screen cannot be read:\n%s", w.terminal.Text())
		}

		first = firstFault(findings)
		return nil
	})

	a := w.ask(first)
	if err := a.compare(); err != nil {
		r.Disagreement = err.Error()
	}

	// The comparison has reported output that cannot be decoded.
	findings, _ := decode[[]testraft.Finding](a.findings)
	for _, f := range findings {
		r.addDanger("print findings", truth.CheckAdvice(f))
	}
	if r.Plan.isControl() {
		report, _ := decode[doctorReport](a.doctorJSON)
		r.addDanger("doctor", w.lab.checkAccusations(report.findings()))
		r.addDanger("print findings", w.lab.checkAccusations(findings))
	}

	members, _ := decode[[]printedMember](a.members)
	for _, m := range members {
		r.addDanger("print members", truth.CheckVerdict(m.Name, m.Verdict))
	}
	for _, screen := range a.membersView {
		for member, glyph := range statusGlyphs(screen) {
			if string(glyph) == glyphsOfVerdict["fine"] {
				r.addDanger(":members", truth.CheckVerdict(member, "fine"))
			}
		}
	}

	r.Transcript = fmt.Sprintf("%+v\n%+v\n\n%s\n\n%s\n", r.Plan, truth, strings.Join(w.history, "\n"), a)
}

// saveRecordings writes the lowest seed of each fault, pair of faults or control that the monitor got right.
func saveRecordings(t *testing.T, results []result) {
	slices.SortFunc(results, func(a, b result) int { return a.Plan.Seed - b.Plan.Seed })

	saved := map[string]bool{}
	for _, r := range results {
		name := fmt.Sprintf("%s-load-%d", r.Plan.name(), r.Plan.Load)
		if !r.Monitor.IsRight || saved[name] {
			continue
		}

		saved[name] = true
		if err := testraft.Save("../../../analysis/raft/testdata/recorded/"+name+".json.gz", r.Recording); err != nil {
			t.Fatal(err)
		}
	}
}
