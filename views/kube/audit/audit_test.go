package audit

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/keymap"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/watchers/kinds"
)

const (
	baselineProblem = "Pods violate the baseline Pod Security Standard"
	baselineTitle   = "Pods meet the baseline Pod Security Standard"
)

func openAudit(t *testing.T) *auditPane {
	origin := testorigin.New()
	origin.Put(kinds.Resource{GVR: corev1.SchemeGroupVersion.WithResource("pods"), Kind: "Pod", Namespaced: true}, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"},
		Spec:       corev1.PodSpec{HostPID: true, Containers: []corev1.Container{{Name: "web", Image: "web:1"}}},
	})

	p, err := newAudit(testenv.OfOrigin(t, origin), pane.Ref{View: "audit"})
	if err != nil {
		t.Fatal(err)
	}

	p.Open()
	t.Cleanup(p.Close)
	return p.(*auditPane)
}

// completeAudit needs the clock of a synctest bubble.
func completeAudit(p *auditPane) {
	p.Start()
	time.Sleep(time.Second)
	synctest.Wait()
	p.Sync()
}

func TestScreenStatesProblemAndPrintKeepsTitle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := openAudit(t)
		completeAudit(p)

		screen := testviews.Frame(p, 80, 24)
		testviews.MustSay(t, screen, "SUMMARY", baselineProblem, "evidence", "hostPID=true", "remediation")
		if strings.Contains(screen, baselineTitle) {
			t.Error(screen)
		}

		printed, ready, err := p.Print(false)
		if err != nil || !ready || printed.Titles[2] != "SUMMARY" || printed.Rows[0][2] != baselineProblem {
			t.Errorf("%v, %v: %v %v", ready, err, printed.Titles, printed.Rows)
		}
	})
}

func TestSaveAs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := openAudit(t)
		if saved, ok := p.SaveAs(".html"); !ok || saved.Write(t.Context(), io.Discard) == nil {
			t.Error("want an error before the audit has completed")
		}

		completeAudit(p)

		for extension, want := range map[string]string{
			".html": "<h2>Critical findings</h2>", ".md": "## Critical findings", ".txt": "Not counted",
			".csv": "STATUS,SEVERITY", ".json": `"uncounted": true`, ".sarif": `"ruleId"`,
		} {
			var file strings.Builder
			if saved, ok := p.SaveAs(extension); !ok || saved.Write(t.Context(), &file) != nil {
				t.Fatalf("%s was not rendered", extension)
			}

			testviews.MustSay(t, file.String(), want)
			testviews.MustSay(t, file.String(), baselineProblem)
			if strings.Contains(file.String(), "read-only mode") {
				t.Errorf("%s claims read-only mode for a dashboard", extension)
			}
		}

		if _, ok := p.SaveAs(".yaml"); ok {
			t.Error("a report has no YAML format")
		}
	})
}

func TestMarksReplaceTheReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := openAudit(t)
		completeAudit(p)
		testviews.Frame(p, 80, 24)
		p.Do(keymap.Mark)

		for extension := range formatByExtension {
			if _, ok := p.SaveAs("." + extension); ok {
				t.Errorf(".%s saves the whole report although a row is marked", extension)
			}
		}
		if formats := p.SaveFormats().String(); strings.Contains(formats, ".sarif") {
			t.Errorf("the prompt offers %s", formats)
		}
	})
}

func TestScope(t *testing.T) {
	env := testenv.OfOrigin(t, testorigin.New())

	for _, c := range []struct{ typed, audited, title string }{
		{"", "shop", "shop"},
		{"-n data", "data", "data"},
		{"-A", pane.AllNamespaces, "all namespaces"},
		{"--all-namespaces", pane.AllNamespaces, "all namespaces"},
	} {
		ref := pane.Ref{View: "audit", Namespace: "shop"}
		if err := arg(env, &ref, c.typed); err != nil {
			t.Fatal(err)
		}

		p, err := newAudit(env, ref)
		if err != nil {
			t.Fatal(err)
		}

		if audited, title := p.(*auditPane).request.Namespaces, p.Title().Scope.String(); audited != c.audited || title != c.title {
			t.Errorf(":audit %s audits %q under the title %q", c.typed, audited, title)
		}
	}
}
