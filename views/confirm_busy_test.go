package views

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/actions/restore"
	"fathom/internal/diff/edits"
	"fathom/internal/run"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testclock"
	"fathom/ui/pane"
)

const (
	writeInterval = 100 * time.Millisecond
	// readingTime is how long the user takes to answer.
	readingTime = 2*time.Second + writeInterval/2
	mostAnswers = 3
)

// keepWriting calls write ten times a second, with a new number, until the returned function is called.
func keepWriting(t *testing.T, write func(n int)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	write(0)

	var writer sync.WaitGroup
	writer.Go(func() {
		for n := 1; run.Sleep(ctx, writeInterval, nil); n++ {
			write(n)
		}
	})

	stop = func() { cancel(); writer.Wait() }
	t.Cleanup(stop)

	return stop
}

// finished is how a confirmation has ended.
type finished struct {
	outcomes []actions.Outcome
	choice   actions.Choice // that the user has made
}

// finish answers as the dialog lets a user, who makes a choice as soon as there is one, and prefers the given one.
func finish(t *testing.T, catalog *Catalog, act pane.ActMsg, input string, preferred actions.Choice) finished {
	t.Helper()

	for range mostAnswers {
		question := catalog.Confirm(act)
		prepared := question.Prepare(input)
		time.Sleep(readingTime)

		busy := prepared.Busy
		if offered := busy.Offered(); len(offered) > 0 && busy.Choice == actions.Undecided {
			switch {
			case slices.Contains(offered, preferred):
				busy.Choice = preferred
			case prepared.IsRefused() || preferred == actions.Include:
				busy.Choice = offered[0]
			}
		}
		if busy.Choice != prepared.Busy.Choice {
			act.Action = act.Action.WithBusy(busy)
			continue
		}
		if prepared.IsRefused() {
			t.Fatalf("refused: %s", prepared.Denied)
		}

		outcomes := question.Run(input, "")
		if act.Targets, _ = actions.AskAgain(outcomes); len(act.Targets) == 0 {
			return finished{outcomes, busy.Choice}
		}

		act.Action = act.Action.WithBusy(act.Action.Busy().Merge(actions.BusyAfter(outcomes)))
		if act.Action.Busy().Names(1) == "" {
			t.Fatalf("asks again without naming what changes: %s", outcomes[0].Message)
		}
	}

	t.Fatalf("not finished after %d answers", mostAnswers)
	return finished{}
}

// Each action that takes marks or a prefix ends within three answers although one of its targets is written ten times a
// second. It changes the quiet targets. It changes the busy one only if that overwrites nothing new or the user includes
// it, and undo then has what was overwritten.
func TestEveryConfirmationCanBeFinished(t *testing.T) {
	for _, a := range registry.Known() {
		test := busyEtcdCases[a.ID]

		switch c, isOnObjects := markedCases[a.ID]; {
		case isOnObjects:
			test = func(t *testing.T, choice actions.Choice) { testBusyObject(t, a, c, choice) }
		case a.ID == actions.RestoreID:
			test = testBusyRestore
		case test == nil && (takesMarks(a) || a.WritesInParts):
			t.Errorf("%s takes marks or a prefix, but has no case", a.ID)
			continue
		case test == nil:
			continue
		}

		for _, choice := range []actions.Choice{actions.Skip, actions.Include} {
			testclock.Run(t, a.ID+"/"+choice.String(), func(t *testing.T) { test(t, choice) })
		}
	}
}

// varied returns a patch like markedCase.differs, with a value that depends on n.
func varied(differs string, n int) string {
	return strings.NewReplacer(
		`:9}`, fmt.Sprintf(`:%d}`, 100+n), `"db"`, fmt.Sprintf(`"db%d"`, n), `"theirs"`, fmt.Sprintf(`"theirs%d"`, n),
		`postgres:16`, fmt.Sprint("postgres:", n), `"cpu":"3"`, fmt.Sprintf(`"cpu":"%d"`, 3+n), `"2Gi"`, fmt.Sprintf(`"%dMi"`, 2049+2*n),
	).Replace(differs)
}

// gainDependents gives the odd target some dependents of one kind.
func (m *markedRun) gainDependents(resource string, count int) {
	items := make([]string, count)
	for i := range items {
		items[i] = fmt.Sprintf(`{"metadata":{"name":"d%d","namespace":"shop","uid":"d%[1]d","ownerReferences":[{"apiVersion":"v1","kind":%q,"name":%q,"uid":%[3]q}]}}`,
			i, m.odd.Kind, m.odd.Name)
	}

	m.api.Set("/api/v1/namespaces/shop/"+resource, `{"items":[`+strings.Join(items, ",")+`]}`)
}

// object returns a target as the API server has it.
func (m *markedRun) object(t actions.Target) *unstructured.Unstructured {
	m.api.Mu.Lock()
	defer m.api.Mu.Unlock()

	o := &unstructured.Unstructured{}
	if err := o.UnmarshalJSON([]byte(m.api.Objects[path.Join(t.Path("")...)])); err != nil {
		m.Error(err)
	}
	return o
}

// watchOverwrites returns what has the odd target as it was when it was last written.
func (m *markedRun) watchOverwrites() *unstructured.Unstructured {
	overwritten := &unstructured.Unstructured{}

	m.api.Mutate = func(w http.ResponseWriter, r *http.Request, body string) {
		if strings.Contains(r.URL.Path, "/"+m.odd.Name) && !r.URL.Query().Has("dryRun") {
			*overwritten = *m.object(m.odd)
		}
		m.serveWrite(w, r, body)
	}

	return overwritten
}

// wantRecorded fails unless undo would restore the values that the odd target had when it was written.
func (m *markedRun) wantRecorded(overwritten *unstructured.Unstructured) {
	m.Helper()

	past, err := m.catalog.env.Runner.Past(m.Context(), 100)
	testactions.Must(m, err)

	i := slices.IndexFunc(past, func(p actions.Past) bool { return p.Object.Name == m.odd.Name && p.Undoable })
	if i < 0 {
		m.Fatalf("%s has no undo record", m.odd)
	}

	record, err := m.catalog.env.Runner.Changed(past[i])
	testactions.Must(m, err)

	for _, edit := range record.Edits {
		if was := edits.At(overwritten.Object, edit.Path); fmt.Sprint(was) != fmt.Sprint(edit.Was) {
			m.Errorf("%s was %v, but undo has %v", edit.Field(), was, edit.Was)
		}
	}
}

func testBusyObject(t *testing.T, a actions.Action, c markedCase, choice actions.Choice) {
	m := newMarkedRun(t, a, c, 4, 2)
	overwritten := m.watchOverwrites()

	stop := keepWriting(t, func(n int) {
		m.patch(m.odd, fmt.Sprintf(`{"metadata":{"annotations":{"renewed":"%d"}},"status":{"observedGeneration":%[1]d}}`, n))
		if c.differs != "" {
			m.patch(m.odd, varied(c.differs, n))
		}
		if c.owns {
			m.gainDependents("secrets", 1+n)
		}
	})

	end := finish(t, m.catalog, m.act, c.input, choice)
	stop()

	// Dependents with data, and values without an undo record, can only be skipped.
	want := choice
	switch {
	case c.differs == "" && !c.owns:
		want = actions.Undecided
	case c.owns || !a.Undoable:
		want = actions.Skip
	}
	if end.choice != want {
		t.Errorf("ended with the choice %q, want %q", end.choice, want)
	}

	m.wantWritten(end.outcomes, func(name string) bool { return m.isUsual(name) || want != actions.Skip })
	if want == actions.Include {
		m.wantRecorded(overwritten)
	}
}

func testBusyRestore(t *testing.T, choice actions.Choice) {
	m := newMarkedRun(t, actions.Action{}, markedCase{kind: "/v1/configmaps/ConfigMap", object: `{"spec":null,"data":{"mode":"broken"}}`}, 8, 5)
	m.api.Set("/api/v1/namespaces/shop", `{"kind":"Namespace","apiVersion":"v1","metadata":{"name":"shop","uid":"shop"}}`)
	overwritten := m.watchOverwrites()

	var picks []restore.Pick
	for _, target := range m.act.Targets {
		saved := m.object(target)
		saved.Object["data"] = map[string]any{"mode": "good"}
		picks = append(picks, restore.Pick{Resource: "configmaps", Object: saved})
	}

	restoring, err := restore.Gather(t.Context(), "backup.db", picks...)
	testactions.Must(t, err)

	stop := keepWriting(t, func(n int) { m.patch(m.odd, fmt.Sprintf(`{"metadata":{"annotations":{"renewed":"%d"}}}`, n)) })
	end := finish(t, m.catalog, pane.ActMsg{Action: restoring.Action(), Targets: []actions.Target{restoring.Target()}}, "", choice)
	stop()

	m.written = slices.Compact(slices.Sorted(slices.Values(m.written)))
	m.wantWritten(end.outcomes, func(name string) bool { return m.isUsual(name) || choice == actions.Include })
	if choice == actions.Include {
		m.wantRecorded(overwritten)
	}
}

func TestOwnerThatKeepsGainingDependents(t *testing.T) {
	deletion, _ := registry.Lookup("objects.delete")

	for name, c := range map[string]struct {
		late      string // the resource of a dependent that appears after the choice
		isDeleted bool
	}{
		"of the kind that was shown": {isDeleted: true},
		"one with data":              {late: "configmaps"},
	} {
		testclock.Run(t, name, func(t *testing.T) {
			m := newMarkedRun(t, deletion, markedCases[deletion.ID], 1, 0)
			keepWriting(t, func(n int) { m.gainDependents("services", 1+n) })

			question, _ := m.ask()
			time.Sleep(readingTime)

			busy := actions.BusyAfter(question.Run("", ""))
			if !slices.Equal(busy.Offered(), []actions.Choice{actions.Include}) || busy.Names(1) != m.odd.String() {
				t.Fatalf("offers %v for %q", busy.Offered(), busy.Names(1))
			}

			busy.Choice = actions.Include
			m.act.Action = deletion.WithBusy(busy)
			question, prepared := m.ask()
			testactions.WantContains(t, strings.Join(prepared.Report.Lines(), " "), "Further dependents of the kinds shown")

			time.Sleep(readingTime)
			if c.late != "" {
				m.gainDependents(c.late, 1)
			}
			m.wantWritten(question.Run("", ""), func(string) bool { return c.isDeleted })
		})
	}
}

func TestIncludedSecretIsSkippedBecauseUndoCouldNotRestoreIt(t *testing.T) {
	testclock.Run(t, "annotation", func(t *testing.T) {
		annotate, _ := registry.Lookup("objects.annotate")
		m := newMarkedRun(t, annotate, markedCase{kind: markedPod, object: `{"metadata":{"annotations":{"password":"Ab1vLm2xPw92"}}}`}, 2, 1)
		keepWriting(t, func(n int) {
			m.patch(m.odd, fmt.Sprintf(`{"metadata":{"annotations":{"password":"Zq8vLm2xPw%d"}}}`, n))
		})

		end := finish(t, m.catalog, m.act, "password-", actions.Include)
		m.wantWritten(end.outcomes, m.isUsual)
		testactions.WantContains(t, end.outcomes[1].Message, m.odd.String(), "undo could not restore")
	})
}

func TestSkippingTheLastTargetSendsNothing(t *testing.T) {
	testclock.Run(t, "scale", func(t *testing.T) {
		scale, _ := registry.Lookup("workloads.scale")
		m := newMarkedRun(t, scale, markedCases[scale.ID], 1, 0)

		busy := actions.BusyParts([]string{m.odd.String()}, actions.Skip)
		busy.Choice = actions.Skip
		m.act.Action = scale.WithBusy(busy)

		if _, prepared := m.ask(); !prepared.IsRefused() {
			t.Errorf("asks %q", prepared.Report.Lines())
		}
	})
}
