package statusrules

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/helm"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// helmPatience is how long an installation or an upgrade may take. Helm itself waits for 5 minutes by default.
const helmPatience = 15 * time.Minute

// ScanReleases finds the Helm releases in a resource whose newest revision has failed or hangs. Their labels tell.
func ScanReleases(ctx context.Context, s *rules.Facts, in kinds.Resource) (k rules.Scanned, err error) {
	if used, _ := helm.Storage(); used != in { // :helm says why there may be none
		return k, nil
	}
	var revisions []*kinds.Meta
	query := watchers.Query{GVR: in.GVR, Namespace: s.Namespace, Labels: "owner=helm", EachNamespace: true}
	query.From, query.Match = watchers.FromOpenWatch, func(row feed.Row) bool { return kinds.MetaOf(row).Labels.Get("owner") == "helm" }
	err = s.Hub.List(ctx, query, watchers.AsMetas(func(m *kinds.Meta) { revisions = append(revisions, m) })).Err
	if len(revisions) > 0 { // of the namespaces that may be read
		err = rules.IgnoreForbidden(err)
	}

	for _, revision := range revisions {
		k.Present.Add(revision.Namespace, revision.Labels.Get("name"))
	}
	k.Suspects = failedReleases(revisions)

	return k, err
}

func failedReleases(secrets []*kinds.Meta) (found []*rules.Suspect) {
	revision := func(m *kinds.Meta) int {
		if _, n, ok := helm.ParseSecretName(m.Name); ok { // as in :helm
			return n
		}
		n, _ := strconv.Atoi(m.Labels.Get("version"))
		return n
	}
	newest := map[string]*kinds.Meta{}
	for _, m := range secrets {
		if name := m.Namespace + "/" + m.Labels.Get("name"); newest[name] == nil || revision(m) > revision(newest[name]) {
			newest[name] = m
		}
	}
	for _, m := range newest {
		x := &rules.Suspect{Meta: *m, Of: rules.Release, Severity: finding.Info, ReadAt: time.Now(), Reason: rules.Reason{Cause: "upgrade", Since: m.Created}}
		x.Meanwhile = finding.Is(finding.Progressing, "")
		x.Name = m.Labels.Get("name")
		which := fmt.Sprintf("Revision %d", revision(m))
		switch status := m.Labels.Get("status"); {
		case status == "failed":
			x.Reason.Short = strings.ToLower(which) + " failed"
			x.Reason.Why = which + " failed. See the release history for the reason."
		case status == "pending-install":
			x.Reason.Short = strings.ToLower(which) + " is still " + status
			x.Grace, x.Reason.Why = helmPatience, which+" is still "+status+". Helm will reject upgrades until the release is uninstalled."
		case strings.HasPrefix(status, "pending-"):
			x.Reason.Short = strings.ToLower(which) + " is still " + status
			x.Grace, x.Reason.Why = helmPatience, which+" is still "+status+". Helm will reject further upgrades until the release is rolled back."
		case status == "uninstalling":
			x.Reason.Short = "still uninstalling"
			x.Reason.Why = which + " is still uninstalling. Helm will reject upgrades until the release is rolled back or uninstalled. " +
				"If a pre-delete hook fails, use helm uninstall --no-hooks."
			x.Grace, x.Reason.Since = helmPatience, helm.ModifiedAt(m)
		case status == "superseded":
			x.Reason.Short = "no revision is deployed"
			x.Reason.Why = which + " is the newest, but is superseded: its successor was deleted. Roll back to it, or upgrade the release."
			x.Grace, x.Reason.Since = helmPatience, helm.ModifiedAt(m)
		case status == "unknown":
			x.Reason.Short = "status is unknown"
			x.Reason.Why = which + " has the status unknown. Roll the release back, or uninstall it."
		default: // deployed, or uninstalled with --keep-history
			continue
		}
		found = append(found, x)
	}
	return found
}

// ReleaseHealth returns the verdict on a revision that is no suspect.
func ReleaseHealth(revision *kinds.Meta) finding.Verdict {
	if revision.Labels.Get("status") == "deployed" {
		return finding.Is(finding.Fine, "")
	}

	return finding.Is(finding.Resting, "")
}
