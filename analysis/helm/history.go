package helm

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Helm keeps each revision of a release in a Secret, or in a ConfigMap that is treated alike; see [Storage]. Its labels say
// everything except the chart.

// ParseSecretName splits the name of such a Secret: sh.helm.release.v1.NAME.v12.
func ParseSecretName(secret string) (release string, revision int, ok bool) {
	rest, ok := strings.CutPrefix(secret, "sh.helm.release.v1.")
	i := strings.LastIndex(rest, ".v")
	if !ok || i < 0 {
		return "", 0, false
	}
	revision, err := strconv.Atoi(rest[i+2:])
	return rest[:i], revision, err == nil
}

// SecretName returns the name of the Secret of a revision.
func SecretName(release string, revision int) string {
	return fmt.Sprintf("sh.helm.release.v1.%s.v%d", release, revision)
}

// Revision returns the number of the revision in a Secret.
func Revision(m *kinds.Meta) int { _, n, _ := ParseSecretName(m.Name); return n }

// Worked reports whether a revision has ever been deployed. After a rollback, Helm also calls one superseded that had failed.
func Worked(m *kinds.Meta, r *Release) bool {
	status := m.Labels.Get("status")
	return status == "deployed" || status == "superseded" && !strings.Contains(r.Info.Description, " failed: ")
}

// History returns the Secrets of all revisions of a release, the newest first.
func History(ctx context.Context, r watchers.Reader, in kinds.Resource, namespace, name string) (all []*kinds.Meta, err error) {
	query := watchers.Query{GVR: in.GVR, Namespace: namespace, From: watchers.FromOpenWatch}
	err = r.List(ctx, query, watchers.AsMetas(func(m *kinds.Meta) {
		if of, _, ok := ParseSecretName(m.Name); ok && of == name {
			all = append(all, m)
		}
	})).Err
	slices.SortFunc(all, func(a, b *kinds.Meta) int { return Revision(b) - Revision(a) })
	return all, err
}

// ModifiedAt returns when Helm last changed the status of a revision.
func ModifiedAt(revision *kinds.Meta) time.Time {
	// Helm may copy the label from the revision before.
	if seconds, err := strconv.ParseInt(revision.Labels.Get("modifiedAt"), 10, 64); err == nil && seconds > revision.Created.Unix() {
		return time.Unix(seconds, 0)
	}

	return revision.Created
}

// Current returns the revision from which an upgrade starts, or nil if Helm would install the release. It follows prepareUpgrade.
func Current(history []*kinds.Meta) *kinds.Meta {
	if len(history) == 0 || history[0].Labels.Get("status") == "uninstalled" {
		return nil
	}

	deployed := slices.IndexFunc(history, func(m *kinds.Meta) bool { return m.Labels.Get("status") == "deployed" })
	return history[max(deployed, 0)]
}
