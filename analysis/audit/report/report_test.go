package report

import (
	"encoding/json"
	"strings"
	"testing"

	"fathom/analysis/audit"
	"fathom/internal/finding"
)

const hostile = "<script>alert(1)</script> [a](https://example.com) `` @all | {0}"

func written(t *testing.T, format string, o Options) string {
	r := &audit.Report{Cluster: audit.Cluster{Context: hostile}, Unread: []string{hostile}, Since: &audit.Since{Fixed: []audit.Change{{Check: hostile, Object: hostile}}}}
	c := audit.Outcome{ID: "a", Group: audit.Security, Status: audit.Fail, Severity: "warning"}
	for _, name := range strings.Fields("1 2 3 4 5 6 7 ../..") {
		c.Results = append(c.Results, audit.Result{Status: audit.Fail, Object: "Pod/p" + name, Why: "the same", New: name == "7"})
	}
	c.Results = append(c.Results, audit.Result{Status: audit.Accepted, Object: hostile, Field: hostile, Why: hostile, Source: hostile, Fix: hostile, Reason: hostile},
		audit.Result{Status: audit.Fail, Object: "Pod/kube-system/proxy", System: true})
	onFirstPage := audit.Outcome{ID: "b", Group: audit.Security, Status: audit.Fail, Level: finding.Critical, Results: []audit.Result{
		{Status: audit.Fail, Object: hostile},
		{Status: audit.Unknown, Object: "Pod/p", Why: hostile},
	}}
	r.Checks = []audit.Outcome{c, onFirstPage}
	var b strings.Builder
	if err := Write(&b, r, format, o); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestTableFoldsWhatIsAlike(t *testing.T) {
	short, long := written(t, "table", Options{}), written(t, "table", Options{All: true})
	for _, want := range []string{"Pod/p1, Pod/p2, Pod/p3, Pod/p4, Pod/p5: the same", "[new] Pod/p7", "Not shown: 2 more and 1 system component (use --all)."} {
		if !strings.Contains(short, want) {
			t.Errorf("no %q in\n%s", want, short)
		}
	}
	if !strings.Contains(long, "Pod/p6") || !strings.Contains(long, "[system] Pod/kube-system/proxy") {
		t.Error(long)
	}
}

func TestTextStaysText(t *testing.T) {
	if page := written(t, "html", Options{}); strings.Contains(page, "<script") || !strings.Contains(page, "&lt;script&gt;") {
		t.Error(page)
	}
	prose := strings.ReplaceAll(written(t, "markdown", Options{}), "``` "+hostile+" ```", "")
	for _, markup := range []string{" <script", "[a](", "https://", "@all", " `` "} {
		if strings.Contains(prose, markup) {
			t.Errorf("%q is in\n%s", markup, prose)
		}
	}
}

func TestSARIF(t *testing.T) {
	var log sarifLog
	if err := json.Unmarshal([]byte(written(t, "sarif", Options{})), &log); err != nil {
		t.Fatal(err)
	}
	suppressed, prints := 0, map[string]bool{}
	for _, r := range log.Runs[0].Results {
		uri := r.Locations[0].Physical.Artifact.URI
		if !strings.HasPrefix(uri, "cluster/") || strings.ContainsAny(uri, " <") || strings.Contains(uri, "/..") || strings.Contains(r.Message.Text, " [a]") {
			t.Errorf("%+v", r)
		}
		suppressed, prints[r.Fingerprints["fathom/v1"]] = suppressed+len(r.Suppressions), true
	}
	if suppressed != 2 || len(prints) != 12 {
		t.Errorf("%d are suppressed, and %d differ", suppressed, len(prints))
	}
}

func TestNewCheckIsNoNewFinding(t *testing.T) {
	outcome := func(id string, status audit.Status) audit.Outcome {
		return audit.Outcome{ID: id, Group: audit.Security, Status: status, Results: []audit.Result{{Status: status, Object: "Pod/" + id}}}
	}

	r := &audit.Report{Checks: []audit.Outcome{outcome("known", audit.Fail), outcome("recent", audit.Fail)}}
	if err := r.Compare(&audit.Report{Checks: []audit.Outcome{outcome("known", audit.Pass)}}); err != nil {
		t.Fatal(err)
	}

	for format, wanted := range map[string][]string{
		"table":    {"1 new, 0 fixed; 1 new check not compared.", "recent (new check)", "[new] Pod/known"},
		"markdown": {"- New check: " + code("recent")},
		"html":     {`new check</span> <a href="#recent">`},
		"json":     {`"new": 1,`, `"newChecks": [ "recent" ]`},
		"csv":      {"REASON,NEW CHECK", "Pod/known,,,,,false,true,,,false", "Pod/recent,,,,,false,false,,,true"},
		"sarif":    {`"new-check"`, `"baselineState": "new"`, `"baselineState": "unchanged"`},
	} {
		var out strings.Builder
		if err := Write(&out, r, format, Options{}); err != nil {
			t.Fatal(err)
		}

		for _, want := range wanted {
			if strings.Count(strings.Join(strings.Fields(out.String()), " "), want) != 1 {
				t.Errorf("%s: want %q once in\n%s", format, want, &out)
			}
		}
	}
}
