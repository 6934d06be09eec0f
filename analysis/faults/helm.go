package faults

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/helm"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Release is the resource of the faults of Helm releases. The API server does not know it.
var Release = kinds.Resource{GVR: schema.GroupVersionResource{Group: "helm.sh", Resource: "releases"}, Kind: "Helm release", Namespaced: true}

// helmPatience is how long an installation or an upgrade may take. Helm itself waits for 5 minutes by default.
const helmPatience = 15 * time.Minute

// releases returns how to find the Helm releases in a resource whose newest revision has failed or hangs. Their labels tell.
func (s *sweep) releases(in kinds.Resource) func(context.Context) ([]*suspect, error) {
	return func(ctx context.Context) ([]*suspect, error) {
		if used, _ := helm.Storage(); used != in { // :helm says why there may be none
			return nil, nil
		}
		var revisions []*kinds.Meta
		query := watchers.Query{GVR: in.GVR, Namespace: s.Namespace, Labels: "owner=helm", EachNamespace: true}
		err := s.Hub.List(ctx, query, watchers.AsMetas(func(m *kinds.Meta) { revisions = append(revisions, m) })).Err
		if len(revisions) > 0 { // of the namespaces that may be read
			err = ignoreForbidden(err)
		}
		return failedReleases(revisions), err
	}
}

func failedReleases(secrets []*kinds.Meta) (found []*suspect) {
	revision := func(m *kinds.Meta) int { n, _ := strconv.Atoi(m.Labels.Get("version")); return n }
	newest := map[string]*kinds.Meta{}
	for _, m := range secrets {
		if name := m.Namespace + "/" + m.Labels.Get("name"); newest[name] == nil || revision(m) > revision(newest[name]) {
			newest[name] = m
		}
	}
	for _, m := range newest {
		x := &suspect{Meta: *m, of: Release, level: finding.Info, readAt: time.Now(), saw: Reason{Cause: "upgrade", Since: m.Created}}
		x.Name = m.Labels.Get("name")
		which := fmt.Sprintf("Revision %d", revision(m))
		switch status := m.Labels.Get("status"); {
		case status == "failed":
			x.saw.Short = strings.ToLower(which) + " failed"
			x.saw.Why = which + " failed. See the release history for the reason."
		case status == "pending-install":
			x.saw.Short = strings.ToLower(which) + " is still " + status
			x.grace, x.saw.Why = helmPatience, which+" is still "+status+". Helm will reject upgrades until the release is uninstalled."
		case strings.HasPrefix(status, "pending-"):
			x.saw.Short = strings.ToLower(which) + " is still " + status
			x.grace, x.saw.Why = helmPatience, which+" is still "+status+". Helm will reject further upgrades until the release is rolled back."
		case status == "uninstalling":
			x.saw.Short = "still uninstalling"
			x.saw.Why = which + " is still uninstalling. Helm will reject upgrades until the release is rolled back or uninstalled. " +
				"If a pre-delete hook fails, use helm uninstall --no-hooks."
			x.grace, x.saw.Since = helmPatience, helm.ModifiedAt(m)
		case status == "superseded":
			x.saw.Short = "no revision is deployed"
			x.saw.Why = which + " is the newest, but is superseded: its successor was deleted. Roll back to it, or upgrade the release."
			x.grace, x.saw.Since = helmPatience, helm.ModifiedAt(m)
		case status == "unknown":
			x.saw.Short = "status is unknown"
			x.saw.Why = which + " has the status unknown. Roll the release back, or uninstall it."
		default: // deployed, or uninstalled with --keep-history
			continue
		}
		found = append(found, x)
	}
	return found
}
