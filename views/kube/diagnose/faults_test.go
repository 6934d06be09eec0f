package diagnose

import (
	"strings"
	"testing"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/internal/finding"
	"fathom/keymap"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testviews"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// listFault returns a list with one fault of some age. An age of 0 is unknown.
func listFault(t *testing.T, of kinds.Resource, age time.Duration) *faultList {
	t.Helper()

	now := time.Now()
	env := testenv.OfOrigin(t, testorigin.New())
	env.Now = func() time.Time { return now }
	opened, err := newFaults(env, pane.Ref{View: "faults"})
	if err != nil {
		t.Fatal(err)
	}

	fault := &diagnosis.Fault{Meta: kinds.Meta{UID: "web", Name: "web"}, Of: of}
	if age > 0 {
		fault.Since = now.Add(-age)
	}
	rows := foundRows{feed.NewStaticSource(env.Group)}
	rows.Set(testviews.Live(), &diagnosis.Entry{Fault: fault})

	p := opened.(*faultList)
	p.Search = rows
	p.Open()
	t.Cleanup(p.Close)
	p.Sync()

	return p
}

func TestNewFaultsAreMarkedOnScreenOnly(t *testing.T) {
	for age, isNew := range map[time.Duration]bool{22 * time.Second: true, newFaultAge: false, 0: false} {
		p := listFault(t, kinds.ResourceOf(kinds.Deployments()), age)

		if frame := testviews.Frame(p, 118, 10); strings.Contains(frame, "* 22s") != isNew {
			t.Errorf("after %s:\n%s", age, frame)
		}
		if row := strings.Join(p.Printed(false).Rows[0], " "); strings.Contains(row, "new") {
			t.Errorf("after %s, printed %q", age, row)
		}

		if err := p.SetFilter("since<1m"); err != nil || (p.Shown.Len() == 1) != isNew {
			t.Errorf("after %s, since<1m keeps %d rows: %v", age, p.Shown.Len(), err)
		}
	}
}

func TestFaultsSuggestADiagnosis(t *testing.T) {
	for want, of := range map[keymap.Intent]kinds.Resource{
		"global.preview": kinds.ResourceOf(kinds.Deployments()),
		"object.path":    kinds.ResourceOf(kinds.Services()),
		keymap.Enter:     diagnosis.Release,
	} {
		if got := listFault(t, of, 0).Suggests(); got != want {
			t.Errorf("%s: got %q, want %q", of.Kind, got, want)
		}
	}
}

func TestEachSeverityHasItsOwnSign(t *testing.T) {
	for isASCII, want := range map[bool]string{false: "✗!◌", true: "x!o"} {
		got := ""
		for _, severity := range []finding.Severity{finding.Critical, finding.Warning, finding.Info} {
			got += signOf(theme.New(theme.Options{ASCII: isASCII}), &diagnosis.Entry{Diagnosis: diagnosis.Diagnosis{Worst: severity}})
		}

		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
