package audit

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/internal/finding"
)

func fileOf(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestExceptions(t *testing.T) {
	today, yesterday := time.Now().UTC().Add(time.Minute).Format(time.DateOnly), time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	for _, x := range []struct{ check, object, until, ofCheck, ofException string }{
		{"non-root", "Deployment/shop/web", today, "accepted", "pass"},
		{"non-root", "Deployment/shop/web (spec.securityContext)", today, "accepted", "pass"},
		{"non-root", "deployment/*/w*", "2999-01-01", "accepted", "pass"},
		{"non-root", "'*'", "2999-01-01", "accepted", "pass"},
		{"non-root", "Deployment/shop/web", yesterday, "fail", "fail exception/non-root/Deployment/shop/web until: Expired on " + yesterday},
		{"non-root", "Deployment/shop/we", today, "fail", "fail exception/non-root/Deployment/shop/we object: The exception matches no failing object"},
		{"nonroot", "Deployment/shop/web", today, "fail", "fail exception/nonroot/Deployment/shop/web check: Unknown check ID"},
		{"removed-api-helm", "Release/shop/web", today, "fail", "unknown"},
	} {
		w := goodWorld(t)
		failing["non-root"].change(w)
		text := "\ufeffexceptions:\r\n- check: " + x.check + "\r\n  object: " + x.object + "\r\n  reason: it is old\r\n  until: " + x.until + "\r\n"
		w.options = Options{Exceptions: must(ReadExceptions(fileOf(t, text)))}
		if r := w.audit(t); !strings.HasPrefix(r.said(t, "non-root"), x.ofCheck) || !strings.HasPrefix(r.said(t, "exceptions"), x.ofException) {
			t.Errorf("%v:\n%s\n%s", x, r.said(t, "non-root"), r.said(t, "exceptions"))
		}
	}
}

func TestMistakesInExceptions(t *testing.T) {
	for text, want := range map[string]string{
		"exceptions:\n- {check: a, object: b, until: 2027-01-01}":              "line 2: missing required field reason",
		"exceptions:\n- {check: a, object: b, reason: c, until: 01/02/2027}":   `invalid until date "01/02/2027"`,
		"exceptions:\n- {check: a, object: b, reason: c, expires: 2027-01-01}": `unknown field "expires"`,
		"exceptions:\n- {check: a, object: [b, c]}":                            "exactly one value",
		"```yaml\n[]\n```":      "Markdown fence",
		"- a:\u00a0b\n  c: d":   "no-break spaces",
		"exemptions: []":        "expected an exceptions list in which each item has the fields",
		"exceptions:\n\t- a: b": "line 2",
	} {
		if _, err := ReadExceptions(fileOf(t, text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	for _, text := range []string{"", "# none yet\n", "exceptions:\n", "exceptions: []"} {
		if all, err := ReadExceptions(fileOf(t, text)); err != nil || len(all) > 0 {
			t.Errorf("%q: %v, %v", text, all, err)
		}
	}
}

func TestSince(t *testing.T) {
	with := func(checks ...string) *world {
		w := goodWorld(t)
		for _, id := range checks {
			failing[id].change(w)
		}
		return w
	}
	old := must(ReadReport(fileOf(t, string(must(json.Marshal(with("quotas", "budgets", "removed-api-helm").audit(t)))))))
	now := with("budgets", "image-digest")
	now.options.Secrets = false
	r := now.audit(t)
	if err := r.Compare(old); err != nil {
		t.Fatal(err)
	}
	if s := r.Since; s.New != 1 || !r.check(t, "image-digest").Results[0].New || len(s.Fixed) != 1 || s.Fixed[0].Check != "quotas" || len(s.Unknown) != 1 || s.Unknown[0].Check != "removed-api-helm" {
		t.Errorf("%+v", s)
	}
	if failed, _ := r.Severities(); len(failed) == 0 || slices.Max(failed) != finding.Info {
		t.Error("only checks of the severity info fail")
	}
	onNode, remote := with("token-file").audit(t), goodWorld(t)
	replace("kubernetes.io/config.mirror", "other")(remote)
	remote.flagz = `{"flags": {"token-auth-file": "/tokens.csv"}}`
	if err := onNode.Compare(remote.audit(t)); err != nil || onNode.check(t, "token-file").Results[0].New || slices.ContainsFunc(onNode.Since.Fixed, func(c Change) bool { return c.Check == "token-file" }) {
		t.Errorf("one server under two names: %+v, %v", onNode.Since, err)
	}
	if old.Cluster.UID = "another"; r.Compare(old) == nil {
		t.Error("reports of two clusters were compared")
	}
}
