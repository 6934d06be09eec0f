package faults

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/finding"
	"fathom/watchers/kinds"
)

// Release is the resource of the faults of Helm releases. The API server does not know it.
var Release = kinds.Resource{GVR: schema.GroupVersionResource{Group: "helm.sh", Resource: "releases"}, Kind: "Helm release", Namespaced: true}

// helmPatience is how long an installation or an upgrade may take. Helm itself waits for 5 minutes by default.
const helmPatience = 15 * time.Minute

// releases finds the Helm releases whose newest revision has failed or hangs. The labels of their Secrets tell.
func (s *sweep) releases(ctx context.Context) ([]*suspect, error) {
	var secrets []*kinds.Meta
	err := s.Hub.CachedMetas(ctx, secretResource.GVR, s.Namespace, "owner=helm", func(m *kinds.Meta) { secrets = append(secrets, m) })
	return failedReleases(secrets), ignoreForbidden(err)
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
			x.saw.Why = which + " has failed. Its history has the reason."
		case strings.HasPrefix(status, "pending-"):
			x.grace, x.saw.Why = helmPatience, which+" is still "+status+". Helm refuses further upgrades until it is rolled back."
		default:
			continue
		}
		found = append(found, x)
	}
	return found
}
