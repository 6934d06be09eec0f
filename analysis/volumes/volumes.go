// Package volumes follows each claim from its pods to the node: its volume, driver, attachments, snapshots and size.
package volumes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"

	"fathom/analysis/attach"
	"fathom/analysis/diagnosis"
	"fathom/analysis/kubelet"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/mounts"
	"fathom/watchers/scan"
)

// The resources that are watched.
const (
	claims    = "persistentvolumeclaims"
	volumes   = "persistentvolumes"
	classes   = "storageclasses.storage.k8s.io"
	Snapshots = "volumesnapshots.snapshot.storage.k8s.io"
)

// Claims is the resource of the rows.
var Claims = kinds.Resource{GVR: corev1.SchemeGroupVersion.WithResource(claims), Kind: "PersistentVolumeClaim", Namespaced: true}

// Claim is a claim with all that belongs to it. Its texts are untrusted.
type Claim struct {
	kinds.Meta
	finding.Verdict
	Class, Driver, Volume string
	Pods, Nodes           []string
	Attached              []string // the nodes
	Size, Wanted, Tried   string   // the last two are empty unless it is to grow
	Used                  int      // percent; negative if it is not known
	Snapshots, Usable     int
	SnapshotsUnread       bool      // there may be more
	Latest                time.Time // of those that can be used
	status                *corev1.PersistentVolumeClaimStatus
}

// Subject returns the object of the row.
func (c *Claim) Subject() (kinds.Resource, *kinds.Meta) { return Claims, &c.Meta }

type claim struct {
	kinds.Meta
	spec    corev1.PersistentVolumeClaimSpec
	status  corev1.PersistentVolumeClaimStatus
	class   string
	pending bool   // it waits for a volume
	maker   string // who was asked to make its volume
}

type snapshot struct {
	Spec struct {
		Source struct{ PersistentVolumeClaimName string }
	}
	Status struct {
		ReadyToUse bool
		Error      struct{ Message string }
	}
}

var (
	asClaim = kinds.As(true, nil, func(p *kinds.Projector, o *corev1.PersistentVolumeClaim) *claim {
		return &claim{
			Meta: p.Meta(&o.ObjectMeta), spec: o.Spec, status: o.Status, maker: o.Annotations[volume.AnnStorageProvisioner],
			class: volume.GetPersistentVolumeClaimClass(o), pending: o.Status.Phase == corev1.ClaimPending && o.DeletionTimestamp == nil,
		}
	})
	asClass    = kinds.Keep[storagev1.StorageClass](false)
	asSnapshot = kinds.KeepCustom[snapshot](true)
)

// storage is the storage of a cluster at one moment.
type storage struct {
	scan.Lists
	*attach.Storage
	classes    map[string]*storagev1.StorageClass
	podsUnread func(namespace string) bool
}

// Of asks for the claims of some namespaces. api is nil if no kubelet can be asked, and why then says so. The rows are each a *Claim.
func Of(service *diagnosis.Service, namespace string, api kubelet.Proxy, why string) scan.Question {
	h := service.Hub()
	verdicts := service.Subscribe(diagnosis.Demand{Namespace: namespace, Resources: []kinds.Resource{Claims}, Optional: true})

	full := kubelet.Volumes(h, api)
	full.Resource = "kubelet statistics"
	full.Optional = true

	watches := append([]scan.Watch{{Resource: claims, Namespace: namespace, As: asClaim, Needed: true}, {Resource: "pods", Namespace: namespace, As: attach.AsPod},
		{Resource: Snapshots, Namespace: namespace, As: asSnapshot}, {Resource: classes, As: asClass}}, attach.Watches...)
	return scan.Question{Watches: watches, Verdicts: verdicts, Answer: func(ctx context.Context, l scan.Lists) (a scan.Answer) {
		usage, lacksUsage := h.Mounts().Version(), verdicts.LacksUsage()
		s := &storage{l, attach.Of(l), map[string]*storagev1.StorageClass{}, l.UnreadNamespaces("pods")}
		snapshotsUnread := l.UnreadNamespaces(Snapshots)
		for _, class := range scan.Rows[*kinds.Kept[storagev1.StorageClass]](l, classes) {
			s.classes[class.Name] = class.Object
		}
		users := attach.Users(scan.Rows[*attach.Pod](l, "pods"))
		rows, mounted := map[types.NamespacedName]*Claim{}, []string(nil)
		for _, c := range scan.ByName(scan.Rows[*claim](l, claims)) {
			key := types.NamespacedName{Namespace: c.Namespace, Name: c.Name}
			rows[key] = s.follow(c, verdicts.Verdict(Claims, c), users[key])
			rows[key].SnapshotsUnread = snapshotsUnread(c.Namespace)
			a.Rows = append(a.Rows, rows[key])
			for _, p := range users[key] {
				if p.Phase == "Running" && !s.Lost(p.Node) && len(mounted) < kubelet.MostNodes && !slices.Contains(mounted, p.Node) {
					mounted = append(mounted, p.Node)
				}
			}
		}
		snapshots := scan.ByName(scan.Rows[*kinds.Custom[snapshot]](l, Snapshots))
		slices.SortStableFunc(snapshots, func(a, b *kinds.Custom[snapshot]) int { return b.Created.Compare(a.Created) })
		for _, x := range snapshots {
			if c := rows[types.NamespacedName{Namespace: x.Namespace, Name: x.Is.Spec.Source.PersistentVolumeClaimName}]; c != nil && !x.Created.Before(c.Created) { // an earlier claim may have had its name
				c.count(x)
			}
		}
		if left, _ := full.Turn(ctx, l, mounted); left > 0 {
			a.Doing = fmt.Sprintf("%d/%d nodes", len(mounted)-left, len(mounted))
		} else if lacksUsage || usage != h.Mounts().Version() { // the verdicts above do not know it yet
			a.Doing = watchers.Checking
		}
		for _, node := range mounted {
			if r := full.Of(node); r != nil && errors.Is(r.Err, coverage.ErrNotCollected) {
				a.Note = "Usage is unknown on nodes whose kubelet statistics were not collected, such as " + node + "."
			} else if r != nil && r.Err != nil {
				a.Note = "Usage is unknown on nodes whose kubelet could not be queried, such as " + node + ": " + r.Why
			}
		}
		for _, c := range rows {
			if v, known := h.Mounts().Of(&c.Meta, c.status.Capacity.Storage().Value()); known {
				c.showUsage(v)
			}
		}
		if len(mounted) == kubelet.MostNodes {
			a.Note = fmt.Sprintf("Volume usage is read from at most %d nodes: select a namespace to see the rest.", kubelet.MostNodes)
		}
		if full.Denied != nil {
			a.Note = kubelet.Denied
		}
		a.Note = cmp.Or(why, a.Note)
		return a
	}}
}

func (c *Claim) showUsage(usage mounts.Volume) {
	c.Used = usage.Used()

	if usage.IsShared(c.status.Capacity.Storage().Value()) && c.Health == finding.Fine && c.Why == "" {
		c.Why = "The USED column refers to the underlying file system, which may be shared."
	}
}

// count adds a snapshot. The newest has to come first.
func (c *Claim) count(x *kinds.Custom[snapshot]) {
	c.Snapshots++
	if status := x.Is.Status; status.ReadyToUse {
		c.Usable, c.Latest = c.Usable+1, cmp.Or(c.Latest, x.Created)
	} else if c.Snapshots == 1 && status.Error.Message != "" {
		c.Why = cmp.Or(c.Why, "The latest snapshot failed: "+mask.Message(status.Error.Message, kinds.MaxMessage))
	}
}

// follow puts together the row of a claim.
func (s *storage) follow(c *claim, verdict finding.Verdict, pods []*attach.Pod) *Claim {
	r := &Claim{Meta: c.Meta, Verdict: verdict, Class: ptr.Deref(c.spec.StorageClassName, ""), Volume: c.spec.VolumeName, Used: -1, status: &c.status}
	class := s.classes[r.Class]
	if class != nil {
		r.Driver = strings.TrimPrefix(class.Provisioner, "kubernetes.io/no-provisioner")
	}
	r.Driver = cmp.Or(s.Driver(r.Volume), c.maker, r.Driver) // a class such as gp2 of EKS names a built-in plugin, whose work a CSI driver does
	size, wanted, tried := c.status.Capacity.Storage(), c.spec.Resources.Requests.Storage(), c.status.AllocatedResources.Storage()
	if !size.IsZero() {
		r.Size = size.String()
	}
	if size.Cmp(*wanted) < 0 {
		r.Wanted = wanted.String()
	}
	if size.Cmp(*tried) < 0 {
		r.Tried = tried.String()
	}
	for _, p := range pods {
		if r.Pods = append(r.Pods, p.Name); p.Node != "" && !slices.Contains(r.Nodes, p.Node) {
			r.Nodes = append(r.Nodes, p.Node)
		}
	}
	r.Attached = s.Attached(r.Volume)
	r.Fact = "" // this view has a column for the usage
	seemsFine := r.Health == finding.Fine || r.IsUnmeasured()

	unused := len(pods) == 0 && !s.podsUnread(c.Namespace)
	switch {
	case c.pending: // its verdict says why
	case c.status.AllocatedResourceStatuses[corev1.ResourceStorage] == corev1.PersistentVolumeClaimNodeResizePending && unused:
		r.Why += " Start a pod that mounts the PVC to finish the resize."
	case seemsFine && unused:
		r.Cause = "unused"
	}
	for _, p := range pods {
		if s.Lost(p.Node) && seemsFine { // a remark: the fault is the node's
			r.Cause, r.Why = diagnosis.NodeLost, "Pod "+p.Name+" mounts the PVC on node "+p.Node+", which has stopped posting status."
			return r
		}
	}

	isUnexplained := r.Health == finding.Unknown && r.Cause == ""
	if gap := s.gapOf(c, pods); gap != "" && (seemsFine || isUnexplained) {
		r.Verdict = finding.Is(finding.Unknown, "bound")
		r.Why = gap
	}

	return r
}

// gapOf says what could not be read and may hide a fault of a bound PVC, or returns "".
func (s *storage) gapOf(c *claim, pods []*attach.Pod) string {
	var needed []string
	if s.podsUnread(c.Namespace) {
		needed = append(needed, "pods")
	}

	for _, p := range pods {
		if attach.Waits(p.PodRow) {
			for _, watch := range attach.Watches {
				needed = append(needed, watch.Resource)
			}
		} else if p.Class != kinds.PodRunning { // the pods of a lost node are marked as not ready
			needed = append(needed, "nodes")
		}
	}

	return s.WhyUnread(needed...)
}
