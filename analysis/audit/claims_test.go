package audit

import (
	"strings"
	"testing"
	"time"

	"fathom/watchers/snapdate"
)

// These need more than objects. The others are in test/integration/cases.
func TestPassNeedsEvidence(t *testing.T) {
	cutOff := Backup{Path: "/backups/nightly.db", Date: dated(time.Now()), Problem: "it is cut off"}
	archive := Backup{Path: "/backups/a.db.gz", Date: snapdate.Date{File: time.Now()}}
	copied := snapdate.Date{Data: time.Now().Add(-961 * time.Hour), File: time.Now()}

	for _, x := range []struct {
		check, want string
		change      func(*world)
	}{
		{"backup-age", "unknown  : No usable snapshot found. Skipped nightly.db: it is cut off.", func(w *world) { w.backup = cutOff }},
		{"backup-age", "fail backups : The latest known snapshot has data from 30d ago. Skipped nightly.db", func(w *world) {
			w.unopened = []Backup{cutOff}
			w.backup.Date = dated(time.Now().Add(-721 * time.Hour))
		}},
		{"backup-age", "unknown", func(w *world) { w.backup.Date = dated(time.Now().AddDate(1, 0, 0)) }},
		{"backup-age", "fail backups : The latest known snapshot has data from 40d ago.", func(w *world) { w.backup.Date = copied }},
		{"backup-age", "pass", func(w *world) { w.unopened = []Backup{{Path: "/backups/copy.db", Date: copied}} }},
		{"backup-age", "pass", func(w *world) { w.unopened = []Backup{archive} }},
		{"backup-age", "unknown  : The age of the data in a.db.gz is unknown", func(w *world) { w.backup = archive }},
		{"backup-age", "unknown  : The age of the data in a.db.gz is unknown", func(w *world) {
			w.unopened = []Backup{archive}
			w.backup.Date = copied
		}},
		{"backup-age", "fail backups : The latest known snapshot's file was modified 40d ago", func(w *world) {
			w.backup.Date = snapdate.Date{File: copied.Data}
		}},
		{"backups-in-clear", "unknown  : Only 1 of 2", func(w *world) { w.unopened = []Backup{cutOff} }},
		{"audit-log", "fail kube-apiserver/cp-a --audit-policy-file", func(w *world) { w.files["audit-policy-file"] = "rules: [{level: None}]" }},
		{"audit-log", "unknown", func(w *world) { clear(w.files) }},
		{"audit-log", "pass", func(w *world) {
			clear(w.files)
			w.metrics = auditMetric + " 7\n"
		}},
		{"anonymous-requests", "pass", allowAnonymous("/livez")},
		{"anonymous-requests", "fail", allowAnonymous("/api/v1/pods")},
		{"etcd-own-ca", "fail", func(w *world) {
			w.files["client-ca-file"] = string(w.certificate())
			w.files["trusted-ca-file"] = string(w.certificate()) + w.files["client-ca-file"]
		}},
		{"kubelet-anonymous", "unknown", replace(`"enabled": false`, "")},
		{"events-apart", "fail", func(w *world) {
			w.nodes = manyNodes
			replace(":2479", ":2379")(w)
		}},
		{"version-skew", "fail kube-apiserver/cp-a image", replace("kube-apiserver:v1.36.1", "kube-apiserver:v1.35.0")},
	} {
		w := goodWorld(t)
		x.change(w)

		if got := w.audit(t).said(t, x.check); !strings.HasPrefix(got, x.want) {
			t.Errorf("%s: %s\nwant: %s", x.check, got, x.want)
		}
	}
}

func allowAnonymous(path string) func(*world) {
	return func(w *world) {
		replace("--anonymous-auth=false", "--authentication-config=/auth.yaml")(w)
		w.files["authentication-config"] = "anonymous: {enabled: true, conditions: [{path: " + path + "}]}"
	}
}

func dated(at time.Time) snapdate.Date { return snapdate.Date{Data: at, File: at} }
