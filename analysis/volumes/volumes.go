// Package volumes follows each claim from its pods to the node: its volume, driver, attachments, snapshots and size.
package volumes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"fathom/analysis/faults"
	"fathom/analysis/finding"
	"fathom/analysis/kubelet"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// The resources that are watched.
const (
	claims      = "persistentvolumeclaims"
	volumes     = "persistentvolumes"
	classes     = "storageclasses.storage.k8s.io"
	attachments = "volumeattachments.storage.k8s.io"
	csiNodes    = "csinodes.storage.k8s.io"
	Snapshots   = "volumesnapshots.snapshot.storage.k8s.io"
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
	Snapshots             int
	Latest                time.Time // of those that can be used
	status                *corev1.PersistentVolumeClaimStatus
}

// Subject returns the object of the row.
func (c *Claim) Subject() (kinds.Resource, *kinds.Meta) { return Claims, &c.Meta }

type pod struct {
	*kinds.PodRow
	claims []string
}

type claim struct {
	kinds.Meta
	spec     corev1.PersistentVolumeClaimSpec
	status   corev1.PersistentVolumeClaimStatus
	verdict  func(time.Time) finding.Verdict
	selected string // the node for which its volume is to be made
	maker    string // who was asked to make it
}

type snapshot struct {
	Spec struct {
		Source struct{ PersistentVolumeClaimName string }
	}
	Status struct{ ReadyToUse bool }
}

const specVolumes = 1

var (
	asPod = kinds.As(true, kinds.Of(kinds.Pods()).Cut.Keeping(encoded.Spec, specVolumes), func(p *kinds.Projector, o *corev1.Pod) *pod {
		r := &pod{PodRow: p.Pod(o)}
		for _, v := range o.Spec.Volumes {
			if v.PersistentVolumeClaim != nil {
				r.claims = append(r.claims, v.PersistentVolumeClaim.ClaimName)
			} else if v.Ephemeral != nil {
				r.claims = append(r.claims, o.Name+"-"+v.Name)
			}
		}
		return r
	})
	asClaim = kinds.As(true, kinds.Whole, func(p *kinds.Projector, o *corev1.PersistentVolumeClaim) *claim {
		fields, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(o) // it has only fields that convert
		return &claim{p.Meta(&o.ObjectMeta), o.Spec, o.Status, faults.OfObject(&unstructured.Unstructured{Object: fields}, Claims),
			o.Annotations["volume.kubernetes.io/selected-node"], o.Annotations["volume.kubernetes.io/storage-provisioner"]}
	})
	ofCluster = []scan.Watch{
		{Resource: volumes, As: kinds.Keep[corev1.PersistentVolume](false)}, {Resource: classes, As: kinds.Keep[storagev1.StorageClass](false)},
		{Resource: attachments, As: kinds.Keep[storagev1.VolumeAttachment](false)}, {Resource: csiNodes, As: kinds.Keep[storagev1.CSINode](false)}, {Resource: "nodes"},
	}
	asSnapshot = kinds.KeepCustom[snapshot](true)
)

// storage is the storage of a cluster at one moment.
type storage struct {
	scan.Lists
	volumes  map[string]*kinds.Kept[corev1.PersistentVolume]
	classes  map[string]*kinds.Kept[storagev1.StorageClass]
	csiNodes map[string]*kinds.Kept[storagev1.CSINode]
	nodes    map[string]*kinds.NodeRow
	attached map[string][]*storagev1.VolumeAttachment // by volume
	counts   map[[2]string]int32                      // of attachments, by node and driver
}

func named[R interface{ GetName() string }](rows []R) map[string]R {
	all := make(map[string]R, len(rows))
	for _, r := range rows {
		all[r.GetName()] = r
	}
	return all
}

// Of asks for the claims of some namespaces. api is nil if no kubelet can be asked, and why then says so. The rows are each a *Claim.
func Of(h *watchers.Hub, namespace string, api cluster.APIServer, why string) scan.Question {
	full := kubelet.Volumes(h, api)
	watches := append([]scan.Watch{{Resource: claims, Namespace: namespace, As: asClaim, Needed: true}, {Resource: "pods", Namespace: namespace, As: asPod},
		{Resource: Snapshots, Namespace: namespace, As: asSnapshot}}, ofCluster...)
	return scan.Question{Watches: watches, Answer: func(ctx context.Context, l scan.Lists) (a scan.Answer) {
		s := &storage{l, named(scan.Rows[*kinds.Kept[corev1.PersistentVolume]](l, volumes)), named(scan.Rows[*kinds.Kept[storagev1.StorageClass]](l, classes)),
			named(scan.Rows[*kinds.Kept[storagev1.CSINode]](l, csiNodes)), named(scan.Rows[*kinds.NodeRow](l, "nodes")), map[string][]*storagev1.VolumeAttachment{}, map[[2]string]int32{}}
		for _, at := range scan.ByName(scan.Rows[*kinds.Kept[storagev1.VolumeAttachment]](l, attachments)) {
			spec := at.Object.Spec
			volume := ptr.Deref(spec.Source.PersistentVolumeName, "")
			s.attached[volume] = append(s.attached[volume], at.Object)
			s.counts[[2]string{spec.NodeName, spec.Attacher}]++
		}
		users := map[types.NamespacedName][]*pod{}
		for _, p := range scan.ByName(slices.DeleteFunc(scan.Rows[*pod](l, "pods"), func(p *pod) bool { return p.claims == nil || p.Ended() })) {
			for _, name := range p.claims {
				key := types.NamespacedName{Namespace: p.Namespace, Name: name}
				users[key] = append(users[key], p)
			}
		}
		rows, mounted := map[types.NamespacedName]*Claim{}, []string(nil)
		for _, c := range scan.ByName(scan.Rows[*claim](l, claims)) {
			key := types.NamespacedName{Namespace: c.Namespace, Name: c.Name}
			rows[key] = s.follow(c, users[key])
			a.Rows = append(a.Rows, rows[key])
			for _, p := range users[key] {
				if n := s.nodes[p.Node]; p.Phase == "Running" && (n == nil || !n.Lost) && len(mounted) < kubelet.MostNodes && !slices.Contains(mounted, p.Node) {
					mounted = append(mounted, p.Node)
				}
			}
		}
		for _, x := range scan.Rows[*kinds.Custom[snapshot]](l, Snapshots) {
			if c := rows[types.NamespacedName{Namespace: x.Namespace, Name: x.Is.Spec.Source.PersistentVolumeClaimName}]; c != nil {
				if c.Snapshots++; x.Is.Status.ReadyToUse && x.Created.After(c.Latest) {
					c.Latest = x.Created
				}
			}
		}
		if left, _ := full.Turn(ctx, l, mounted); left > 0 {
			a.Doing = fmt.Sprintf("%d/%d nodes", len(mounted)-left, len(mounted))
		}
		for _, node := range mounted {
			if r := full.Of(node); r != nil && r.Err != nil {
				a.Note = "Usage is unknown where the kubelet does not answer, as on " + node + ": " + r.Why
			}
		}
		for _, c := range rows {
			if v, known := h.Mounts().Of(&c.Meta, c.status.Capacity.Storage().Value()); known {
				c.Used, c.Verdict = v.Used(), faults.Filled(c.Verdict, c.Labels, c.status, v, l.Now)
			}
		}
		if len(mounted) == kubelet.MostNodes {
			a.Note = fmt.Sprintf("Only the kubelets of %d nodes are asked how full volumes are: choose a namespace for the others.", kubelet.MostNodes)
		}
		if full.Denied != nil {
			a.Note = kubelet.Denied
		}
		a.Note = cmp.Or(why, a.Note)
		return a
	}}
}

// follow puts together the row of a claim.
func (s *storage) follow(c *claim, pods []*pod) *Claim {
	r := &Claim{Meta: c.Meta, Verdict: c.verdict(s.Now), Class: ptr.Deref(c.spec.StorageClassName, ""), Volume: c.spec.VolumeName, Used: -1, status: &c.status}
	class, csi := s.classes[r.Class], false
	if class != nil {
		r.Driver = strings.TrimPrefix(class.Object.Provisioner, "kubernetes.io/no-provisioner")
	}
	r.Driver = cmp.Or(c.maker, r.Driver) // a class such as gp2 of EKS names a built-in plugin, whose work a CSI driver does
	if v := s.volumes[r.Volume]; v != nil {
		if driver := cmp.Or(ptr.Deref(v.Object.Spec.CSI, corev1.CSIPersistentVolumeSource{}).Driver, v.Object.Annotations["pv.kubernetes.io/migrated-to"]); driver != "" {
			r.Driver, csi = driver, true
		}
	}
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
	for _, at := range s.attached[r.Volume] {
		if at.Status.Attached && r.Volume != "" {
			r.Attached = append(r.Attached, at.Spec.NodeName)
		}
	}
	unused := len(pods) == 0 && !s.Unread("pods")
	late := class != nil && ptr.Deref(class.Object.VolumeBindingMode, "") == storagev1.VolumeBindingWaitForFirstConsumer
	switch {
	case c.status.Phase == corev1.ClaimPending && late && c.selected == "" && len(pods) > 0:
		r.Verdict = finding.Is(finding.Resting, "waits for a node")
		r.Why = strings.TrimSpace("Pod " + pods[0].Name + " has no node yet. " + pods[0].Unscheduled)
	case c.status.Phase == corev1.ClaimPending && late && c.selected == "":
		r.Verdict = finding.Is(finding.Resting, "waits for a pod")
	case c.status.Phase == corev1.ClaimPending && s.Unread(classes) && r.Class != "" && c.selected == "" && c.maker == "":
		r.Verdict = finding.Is(finding.Unknown, "no volume yet")
		r.Why = "It may be waiting for its first pod. Its storage class would tell, but could not be read."
	case c.status.Phase == corev1.ClaimPending && class == nil && r.Class != "" && !s.Unread(classes):
		r.Why = "There is no storage class " + r.Class + ", and no existing volume fits."
	case c.status.AllocatedResourceStatuses[corev1.ResourceStorage] == corev1.PersistentVolumeClaimNodeResizePending && unused:
		r.Why += " No pod uses it: start one."
	case c.status.Phase == corev1.ClaimPending:
		if r.Cause = "no volume"; r.Driver != "" {
			r.Why = "Its provisioner, " + r.Driver + ", has not made a volume. Its events (v) may say why."
		}
	case r.Health == finding.Fine && unused:
		r.Cause = "unused"
	}
	for _, p := range pods {
		if n := s.nodes[p.Node]; n != nil && n.Lost && r.Health == finding.Fine {
			r.Verdict = finding.Verdict{Finding: finding.Finding{Cause: "node lost", Why: "Pod " + p.Name + " has it on node " + p.Node + ", which has stopped reporting."}}
		}
		if cause, why := s.obstacle(r, csi, p, pods); why != "" && !r.Health.IsFault() {
			since := p.Created
			if n := s.nodes[p.Node]; n != nil && n.Created.After(since) { // it has waited for a new node, whose driver starts only now
				since = n.Created
			}
			if r.Verdict = finding.Faulty(finding.Finding{Severity: finding.Critical, Cause: cause, Why: why, Since: since}); s.Now.Sub(since) < faults.Patience {
				r.Health = finding.Progressing
			}
		}
	}
	return r
}

// obstacle says what keeps a pod from getting the volume of a claim, if anything is known to.
func (s *storage) obstacle(r *Claim, csi bool, p *pod, pods []*pod) (cause, why string) {
	if p.Phase != "Pending" || r.Volume == "" {
		return "", ""
	}
	if strings.Contains(p.Unscheduled, "exceed max volume count") {
		var full []string
		for name := range s.csiNodes {
			if most, _ := s.limit(name, r.Driver); most > 0 && s.counts[[2]string{name, r.Driver}] >= most {
				full = append(full, fmt.Sprintf("%s (%d)", name, most))
			}
		}
		if slices.Sort(full); full != nil { // otherwise, it is about another of the pod's volumes
			return "node is full", fmt.Sprintf("Pod %s gets no node. These can attach no more volumes of %s: %s. %s", p.Name, r.Driver, figure.Some(full, 3), p.Unscheduled)
		}
	}
	if where := s.tiedTo(r.Volume); where != "" && (strings.Contains(p.Unscheduled, "volume node affinity") || strings.Contains(p.Unscheduled, "Volume's node affinity")) {
		return "no node", fmt.Sprintf("Pod %s gets no node, and the volume needs one with %s. %s", p.Name, where, p.Unscheduled)
	}
	if p.Node == "" {
		return "", ""
	}
	most, registered := s.limit(p.Node, r.Driver)
	if csi && !registered && !s.Unread(csiNodes) {
		return "no driver", fmt.Sprintf("Driver %s is not registered on node %s, so pod %s cannot mount it. Does the driver's DaemonSet run there?", r.Driver, p.Node, p.Name)
	}
	v := s.volumes[r.Volume] // its modes decide, and not those of the claim
	if v == nil || slices.Contains(r.Attached, p.Node) {
		return "", ""
	}
	shared := slices.Contains(v.Object.Spec.AccessModes, corev1.ReadWriteMany) || slices.Contains(v.Object.Spec.AccessModes, corev1.ReadOnlyMany)
	for _, at := range s.attached[r.Volume] {
		switch node := at.Spec.NodeName; {
		case node != p.Node && !shared && at.Status.Attached:
			why = fmt.Sprintf("Pod %s needs it on node %s, but it is still attached to %s", p.Name, p.Node, node)
			if i := slices.IndexFunc(pods, func(o *pod) bool { return o.Node == node }); i >= 0 {
				why += ", for pod " + pods[i].Name
			}
			if n := s.nodes[node]; n != nil && n.Lost {
				why += ". That node does not answer: if it is off, the taint node.kubernetes.io/out-of-service releases the volume"
			} else if at.Status.DetachError != nil {
				why += ", and does not detach: " + mask.Message(at.Status.DetachError.Message, kinds.MaxMessage)
			}
			return "on another node", strings.TrimSuffix(why, ".") + "."
		case node != p.Node || at.Status.Attached:
		case most > 0 && s.counts[[2]string{node, r.Driver}] > most:
			cause, why = "node is full", fmt.Sprintf("Node %s can attach %d volumes of %s, and more are asked for.", node, most, r.Driver)
		case at.Status.AttachError != nil:
			cause, why = "not attached", fmt.Sprintf("It does not attach to node %s: %s", node, mask.Message(at.Status.AttachError.Message, kinds.MaxMessage))
		}
	}
	return cause, why
}

// tiedTo returns the labels of the nodes that can use a volume, such as its zone. It returns "" if all can.
func (s *storage) tiedTo(volume string) string {
	var terms []string
	if v := s.volumes[volume]; v != nil && v.Object.Spec.NodeAffinity != nil {
		for _, term := range ptr.Deref(v.Object.Spec.NodeAffinity.Required, corev1.NodeSelector{}).NodeSelectorTerms {
			var all []string
			for _, e := range slices.Concat(term.MatchExpressions, term.MatchFields) {
				all = append(all, fmt.Sprint(e.Key, " ", strings.ToLower(string(e.Operator)), " ", e.Values))
			}
			terms = append(terms, strings.Join(all, " and "))
		}
	}
	return strings.Join(terms, " or ")
}

// limit returns how many volumes of a driver a node can attach, which is 0 for any number.
func (s *storage) limit(node, driver string) (most int32, registered bool) {
	if n := s.csiNodes[node]; n != nil {
		for _, d := range n.Object.Spec.Drivers {
			if d.Name == driver {
				return ptr.Deref(ptr.Deref(d.Allocatable, storagev1.VolumeNodeResources{}).Count, 0), true
			}
		}
	}
	return 0, false
}
