package faults

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"fathom/watchers"
)

// helmPatience is how long an installation or an upgrade may take. Helm itself waits for 5 minutes by default.
const helmPatience = 15 * time.Minute

// releases finds the Helm releases whose newest revision has failed or hangs. The labels of their Secrets tell.
func (s *sweep) releases(ctx context.Context) ([]*suspect, error) {
	revision := func(m *watchers.Meta) int { n, _ := strconv.Atoi(m.Labels.Get("version")); return n }
	newest := map[string]*watchers.Meta{}
	err := s.Hub.Metas(ctx, secretResource.GVR, s.Namespace, "owner=helm", func(m *watchers.Meta) {
		if name := m.Namespace + "/" + m.Labels.Get("name"); newest[name] == nil || revision(m) > revision(newest[name]) {
			newest[name] = m
		}
	})
	var found []*suspect
	for _, m := range newest {
		x := &suspect{Meta: *m, of: secretResource, level: Minor, readAt: time.Now(), saw: Reason{Cause: "helm release", Since: m.Created}}
		which := fmt.Sprintf("Revision %d of Helm release %s", revision(m), m.Labels.Get("name"))
		switch status := m.Labels.Get("status"); {
		case status == "failed":
			x.saw.Why = which + " has failed. :helm says why."
		case strings.HasPrefix(status, "pending-"):
			x.grace, x.saw.Why = helmPatience, which+" is still "+status+". Helm refuses further upgrades until it is rolled back."
		default:
			continue
		}
		found = append(found, x)
	}
	return found, ignoreForbidden(err)
}
