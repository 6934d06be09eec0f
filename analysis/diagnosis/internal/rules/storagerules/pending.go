package storagerules

import (
	"context"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"

	"fathom/analysis/attach"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
)

// pendingClaim is an unbound PVC, with what decides whether it will be bound.
type pendingClaim struct {
	Claim *corev1.PersistentVolumeClaim
	Class *storagev1.StorageClass // nil if it does not exist, or was not read
	Pods  []*attach.Pod
	// Volumes returns nil unless all PersistentVolumes could be read. It is only called if they matter.
	Volumes func() *attach.Storage

	ClassUnread, PodsUnread string // a sentence that says why; empty if they were read
}

// explain refines the suspect of the PVC, and reports whether it has.
func (p pendingClaim) explain(x *rules.Suspect) bool {
	notes := p.Claim.Annotations
	className := volume.GetPersistentVolumeClaimClass(p.Claim)
	delayed := p.Class != nil && ptr.Deref(p.Class.VolumeBindingMode, "") == storagev1.VolumeBindingWaitForFirstConsumer

	switch {
	case p.Claim.Spec.VolumeName != "":
		return p.blameVolumes(x, "")
	case className == "":
		return p.blameVolumes(x, "storageClassName is empty (no dynamic provisioning)")
	case p.Class == nil && p.ClassUnread == "":
		p.blameClass(x, className)
	case p.Class == nil && notes[rules.SelectedNodeAnnotation] == "" && notes[rules.ProvisionerAnnotation] == "":
		x.OnlyIfWarned = true // if the class does not exist, the controller says so in an event
		x.Meanwhile = verdictWith(finding.Unknown, "", "The PVC may be waiting for its first pod. "+p.ClassUnread)
	case delayed && notes[rules.SelectedNodeAnnotation] == "":
		p.explainDelayed(x)
	case p.isStatic():
		return p.blameVolumes(x, p.noProvisioner())
	case p.Claim.Spec.Selector != nil:
		return p.blameVolumes(x, "no volume matching spec.selector was provisioned")
	default:
		return false
	}

	return true
}

func (p pendingClaim) isStatic() bool {
	return p.Class != nil && p.Class.Provisioner == volume.NotSupportedProvisioner
}

func (p pendingClaim) noProvisioner() string {
	return "StorageClass " + p.Class.Name + " has no provisioner"
}

func (p pendingClaim) blame(x *rules.Suspect, rest string) {
	x.Reason = *rules.LacksVolume("PVC "+p.Claim.Name, rest)
	x.Reason.Short = "PVC unbound" + rest
	x.Reason.Since = p.Claim.CreationTimestamp.Time
}

// blameVolumes says why no existing volume binds, if that is known. unprovisioned is why no new one is created.
func (p pendingClaim) blameVolumes(x *rules.Suspect, unprovisioned string) bool {
	storage := p.Volumes()
	if storage == nil {
		return false
	}

	switch match, found := storage.Closest(p.Claim); {
	case found && match.Fits():
		return false
	case found && match.Intended:
		p.blame(x, ": "+match.String()+".")
	case found:
		p.blame(x, ": "+unprovisioned+", and "+match.String()+".")
	default:
		p.blame(x, ": "+unprovisioned+", and no PersistentVolume is available.")
	}

	return true
}

// blameClass allows for names such as "manual", which pair PVCs with volumes and need no StorageClass.
func (p pendingClaim) blameClass(x *rules.Suspect, name string) {
	absent := "StorageClass " + name + " does not exist"
	x.Reason = *rules.LacksClass("PVC "+p.Claim.Name, name)
	x.Reason.Since = p.Claim.CreationTimestamp.Time

	if storage := p.Volumes(); storage != nil {
		if _, found := storage.Closest(p.Claim); found {
			p.blameVolumes(x, absent)
		}
	}
}

// explainDelayed judges a PVC that the scheduler has to bind.
func (p pendingClaim) explainDelayed(x *rules.Suspect) {
	noFault := func(health finding.Health, cause, why string) {
		x.Grace = rules.Forever
		x.Meanwhile = verdictWith(health, cause, why)
	}

	switch {
	case len(p.Pods) == 0 && p.PodsUnread != "":
		noFault(finding.Unknown, "", p.PodsUnread)
		return
	case len(p.Pods) == 0:
		noFault(finding.Resting, "no pod yet", "The PVC will be bound when its first pod is scheduled (WaitForFirstConsumer).")
		return
	}

	pod := p.Pods[0]

	switch {
	case pod.Node != "":
		x.Waiter = pod.Name
		x.Reason = rules.Reason{Cause: "no scheduler", Why: "Pod " + pod.Name + " sets nodeName and bypasses the scheduler, which is needed to bind PVCs in StorageClass " +
			p.Class.Name + " (WaitForFirstConsumer). Use a nodeSelector instead."}
	case p.isStatic() && p.Volumes() == nil:
		noFault(finding.Unknown, "", p.noProvisioner()+", and the PersistentVolumes could not be read.")
	case p.isStatic() && (p.blameVolumes(x, p.noProvisioner()) || p.blameNodeAffinity(x, pod)):
	default:
		noFault(finding.Resting, "no pod yet", strings.TrimSpace("Pod "+pod.Name+" is not scheduled yet. "+pod.Unscheduled))
	}

	if pod.Created.After(x.Reason.Since) {
		x.Reason.Since = pod.Created
	}
}

// blameNodeAffinity is for a volume that fits, although the scheduler finds none.
func (p pendingClaim) blameNodeAffinity(x *rules.Suspect, pod *attach.Pod) bool {
	match, _ := p.Volumes().Closest(p.Claim)
	if match.Nodes == "" || !strings.Contains(pod.Unscheduled, "available persistent volumes") {
		return false
	}

	p.blame(x, ": PersistentVolume "+match.Volume+" matches, but its nodeAffinity requires "+match.Nodes+". No matching node can run pod "+pod.Name+".")
	x.Severity = finding.Warning // another PVC of the pod may be the reason

	return true
}

func verdictWith(health finding.Health, cause, why string) finding.Verdict {
	return finding.Verdict{Health: health, Finding: finding.Finding{Cause: cause, Why: why}}
}

// pendingClaims are the unbound PVCs of a scan, by their suspects.
type pendingClaims map[*rules.Suspect]*corev1.PersistentVolumeClaim

// explainPending finds out why PVCs are not bound, and which workloads wait for them.
func explainPending(ctx context.Context, s *rules.Facts, pending pendingClaims) {
	if len(pending) == 0 {
		return
	}

	namespaces := sets.New[string]()
	for x := range pending {
		namespaces.Insert(x.Namespace)
	}
	users, podGap := listClaimUsers(ctx, s.Hub, s.SelectionsFor(namespaces), "status.phase=Pending")

	ctx, record := s.BeyondSelection(ctx)
	defer record()

	classes := map[string]*storagev1.StorageClass{}
	query := watchers.Query{GVR: storagev1.SchemeGroupVersion.WithResource("storageclasses")}
	classRead := s.Hub.List(ctx, query, watchers.AsTyped("StorageClass", nil, func(o watchers.Object) {
		classes[o.GetName()] = o.(*storagev1.StorageClass)
	}))
	volumes := sync.OnceValue(func() *attach.Storage { return attach.ReadVolumes(ctx, s.Hub) })

	for x, claim := range pending {
		p := pendingClaim{
			Claim: claim, Volumes: volumes,
			Class: classes[volume.GetPersistentVolumeClaimClass(claim)], ClassUnread: describeGap(rules.GapOf(classRead)),
			Pods: users[types.NamespacedName{Namespace: x.Namespace, Name: x.Name}], PodsUnread: describeGap(podGap.In(x.Namespace)),
		}
		p.explain(x)

		for _, pod := range p.Pods {
			x.PartOf = append(x.PartOf, pod.BelongsTo(), rules.PodResource.NameOf(pod))
		}
	}
}

func describeGap(gap coverage.Gap) string {
	if !rules.IsGap(gap) {
		return ""
	}

	return rules.Sentence(gap.String())
}
