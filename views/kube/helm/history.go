package helm

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"fathom/watchers"
)

// Helm keeps each revision of a release in a Secret. Its labels say everything except the chart.

// secretResource is where the revisions are.
var secretResource = watchers.Resource{GVR: watchers.GVR("", "v1", "secrets"), Kind: "Secret", Namespaced: true}

// releaseName splits the name of such a Secret: sh.helm.release.v1.NAME.v12.
func releaseName(secret string) (release string, revision int, ok bool) {
	rest, ok := strings.CutPrefix(secret, "sh.helm.release.v1.")
	i := strings.LastIndex(rest, ".v")
	if !ok || i < 0 {
		return "", 0, false
	}
	revision, err := strconv.Atoi(rest[i+2:])
	return rest[:i], revision, err == nil
}

// ReleaseSecret returns the name of the Secret of a revision.
func ReleaseSecret(release string, revision int) string {
	return fmt.Sprintf("sh.helm.release.v1.%s.v%d", release, revision)
}

// revisionOfSecret returns the number of the revision in a Secret.
func revisionOfSecret(m *watchers.Meta) int { _, n, _ := releaseName(m.Name); return n }

// worked reports whether a revision has ever been deployed. After a rollback, Helm also calls one superseded that had failed.
func worked(m *watchers.Meta, r *release) bool {
	status := m.Labels.Get("status")
	return status == "deployed" || status == "superseded" && !strings.Contains(r.Info.Description, " failed: ")
}

// History returns the Secrets of all revisions of a release, the newest first.
func History(ctx context.Context, h *watchers.Hub, namespace, name string) (all []*watchers.Meta, err error) {
	err = h.Metas(ctx, secretResource.GVR, namespace, "", func(m *watchers.Meta) {
		if of, _, ok := releaseName(m.Name); ok && of == name {
			all = append(all, m)
		}
	})
	slices.SortFunc(all, func(a, b *watchers.Meta) int { return revisionOfSecret(b) - revisionOfSecret(a) })
	return all, err
}
