package forecast

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/helm"
	"fathom/internal/coverage"
	"fathom/internal/manifests"
	"fathom/internal/mask"
	"fathom/watchers/kinds"
)

const (
	releaseName      = "meta.helm.sh/release-name"
	releaseNamespace = "meta.helm.sh/release-namespace"
)

// manager is who applies an object.
type manager struct {
	name         string
	isServerSide bool
	isKubectl    bool // it keeps its manifest in an annotation
	// applied is its last manifest, whose fields are removed if the next one lacks them. It is nil if that is not known.
	applied *unstructured.Unstructured
}

// managerOf takes the manager with the most fields, since others only patch a few.
func (p *Proposer) managerOf(ctx context.Context, live *unstructured.Unstructured) manager {
	var most metav1.ManagedFieldsEntry
	size := func(entry metav1.ManagedFieldsEntry) int {
		raw, _ := json.Marshal(entry.FieldsV1) // it was decoded from JSON
		return len(raw)
	}

	for _, entry := range live.GetManagedFields() {
		if entry.Subresource == "" && entry.Manager != "kube-controller-manager" && size(entry) > size(most) {
			most = entry
		}
	}

	lastApplied := &unstructured.Unstructured{}
	if lastApplied.UnmarshalJSON([]byte(live.GetAnnotations()[corev1.LastAppliedConfigAnnotation])) != nil {
		lastApplied = nil
	}

	var owned *unstructured.Unstructured
	if most.FieldsV1 != nil {
		owned = manifests.OwnedBy(live, most)
	}

	switch {
	case most.Operation == metav1.ManagedFieldsOperationApply:
		return manager{name: most.Manager, isServerSide: true, applied: owned}
	case live.GetAnnotations()[releaseName] != "" && (lastApplied == nil || most.Manager == "helm"):
		return manager{applied: cmp.Or(p.findInRelease(ctx, live), owned)}
	default:
		return manager{applied: lastApplied, isKubectl: lastApplied != nil}
	}
}

// complete adds what kubectl or Helm adds to each manifest.
func (m manager) complete(manifest, live *unstructured.Unstructured) {
	if m.applied != nil {
		manifests.StripMeta(m.applied)
		delete(m.applied.Object, "status")
	}
	if m.isKubectl {
		unstructured.RemoveNestedField(manifest.Object, "metadata", "annotations", corev1.LastAppliedConfigAnnotation)
		text, _ := manifest.MarshalJSON() // it was decoded from JSON

		meta := metav1.ObjectMeta{Annotations: manifest.GetAnnotations()}
		metav1.SetMetaDataAnnotation(&meta, corev1.LastAppliedConfigAnnotation, string(text))
		manifest.SetAnnotations(meta.Annotations)
	}
	if live.GetAnnotations()[releaseName] == "" {
		return
	}

	meta := metav1.ObjectMeta{Labels: manifest.GetLabels(), Annotations: manifest.GetAnnotations()}
	for _, key := range []string{releaseName, releaseNamespace} {
		metav1.SetMetaDataAnnotation(&meta, key, live.GetAnnotations()[key])
	}
	metav1.SetMetaDataLabel(&meta, "app.kubernetes.io/managed-by", "Helm")

	manifest.SetLabels(meta.Labels)
	manifest.SetAnnotations(meta.Annotations)
}

// findInRelease returns an object's manifest in the deployed revision, or nil if that cannot be read.
func (p *Proposer) findInRelease(ctx context.Context, live *unstructured.Unstructured) *unstructured.Unstructured {
	release := kinds.ObjectName{Namespace: live.GetAnnotations()[releaseNamespace], Name: live.GetAnnotations()[releaseName]}
	objects, _ := p.releases.Get(release, func() ([]helm.Object, error) { return p.readRelease(coverage.Untracked(ctx), release) })

	for _, o := range objects {
		isBeside := live.GetNamespace() == "" || cmp.Or(o.Manifest.GetNamespace(), release.Namespace) == live.GetNamespace()
		if kindOf(o.Manifest) == kindOf(live) && o.Manifest.GetName() == live.GetName() && isBeside {
			return o.Manifest
		}
	}

	return nil
}

func (p *Proposer) readRelease(ctx context.Context, release kinds.ObjectName) ([]helm.Object, error) {
	storage, err := helm.Storage()
	if err != nil || !p.ReadsSecrets {
		return nil, err
	}

	history, err := helm.History(ctx, p.Hub, storage, release.Namespace, release.Name)
	i := slices.IndexFunc(history, func(record *kinds.Meta) bool { return record.Labels.Get("status") == "deployed" })
	if i < 0 {
		return nil, err
	}

	record, err := p.Hub.Object(ctx, storage.GVR, release.Namespace, history[i].Name)
	if err != nil {
		return nil, err
	}

	decoded, err := helm.Decode(record)
	if err != nil {
		return nil, err
	}

	objects, _ := helm.Objects(decoded.Manifest)
	for _, o := range objects {
		mask.Learn(ctx, o.Manifest.Object)
	}

	return objects, nil
}
