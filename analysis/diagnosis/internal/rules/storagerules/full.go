package storagerules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
	"fathom/watchers/mounts"
)

// AlmostFull is from how many percent on a volume has a fault.
const AlmostFull = 95

// meantFull reports whether a claim has one of the labels that silence Prometheus' alert. KubeVirt's disks have the first: their image fills them.
func meantFull(l kinds.Labels) bool {
	return l.Get("alerts.k8s.io/KubePersistentVolumeFillingUp") == "disabled" || l.Get("excluded_from_alerts") == "true"
}

// oldUsage is the age from which a measurement says how old it is. Kubelets are asked once a minute.
const oldUsage = 2 * time.Minute

// usedPart says in a few words how full a volume is. It is "" for a block device.
func usedPart(v mounts.Volume, capacity int64, now time.Time) string {
	if v.Used() < 0 {
		return ""
	}

	fact := fmt.Sprintf("%d%% used", v.Used())
	if v.IsShared(capacity) {
		fact = "disk " + fact
	}
	if age := now.Sub(v.ReadAt); age >= oldUsage {
		fact += fmt.Sprintf(" %dm ago", int(age.Minutes()))
	}

	return fact
}

// withUsage adds to the verdict on a claim how full its volume is. A fault of its own comes first, such as an expansion that has failed.
func withUsage(own finding.Verdict, labels kinds.Labels, claim *corev1.PersistentVolumeClaimStatus, v mounts.Volume, now time.Time) finding.Verdict {
	f, it, capacity := finding.Finding{Severity: finding.Warning, Cause: "full"}, "The volume", claim.Capacity.Storage().Value()
	shared := v.IsShared(capacity)
	if shared {
		it = "The underlying file system"
	}
	switch {
	case own.Health.IsFault(), meantFull(labels), slices.Equal(claim.AccessModes, []corev1.PersistentVolumeAccessMode{corev1.ReadOnlyMany}):
		return own
	case v.Inodes > 0 && v.InodesFree == 0 && !slices.Contains(claim.AccessModes, corev1.ReadWriteMany): // CephFS has no limit, and says that none are free
		f.Fact, f.Why = "no inodes left", it+" has no inodes left, so no files can be created"
	case v.Used() < AlmostFull, shared && v.AvailableBytes >= capacity:
		return own
	case v.AvailableBytes == 0:
		f.Why = it + " has no space left"
	default:
		if f.Why = fmt.Sprintf("%s is %d%% full, with %s left", it, v.Used(), figure.Bytes(v.AvailableBytes)); v.Used() < 100 {
			f.Cause = "almost full"
		}
	}
	f.Fact = cmp.Or(f.Fact, usedPart(v, capacity, now))
	if age := now.Sub(v.ReadAt); age >= oldUsage {
		f.Why += ", as of " + figure.Plural(int(age.Minutes()), "minute") + " ago"
	}
	f.Why = strings.TrimSpace(f.Why + ". " + own.Why) // how far its expansion is
	return finding.Faulty(f)
}

// fullSuspect returns the suspect of a claim whose only fault is that a kubelet has called it full, or nil.
func fullSuspect(s *rules.Facts, o *unstructured.Unstructured, of kinds.Resource, now time.Time) *rules.Suspect {
	m, claim := kinds.MetaFrom(o), &corev1.PersistentVolumeClaim{}
	if s.Hub.Mounts().Version() == 0 || runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, claim) != nil {
		return nil
	}
	usage, known := s.Hub.Mounts().Of(&m, claim.Status.Capacity.Storage().Value())
	if !known {
		return nil
	}
	own := statusrules.OwnVerdict(o, of, now)
	v := withUsage(own, m.Labels, &claim.Status, usage, now)
	if own.Health.IsFault() || !v.Health.IsFault() {
		return nil
	}

	s.RerunAt(now.Add(time.Minute)) // the reason says how old the usage is
	return &rules.Suspect{Meta: m, Of: of, Severity: v.Severity, Reason: rules.Reason{Cause: v.Cause, Why: v.Why, Fact: v.Fact}, ReadAt: usage.ReadAt}
}
