package kinds

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
)

var namespaceKind = declare(Kind{
	Resource: Resource{GVR: corev1.SchemeGroupVersion.WithResource("namespaces"), Kind: "Namespace"},
}, (*Projector).namespace)

// Namespaces returns the resource of NamespaceRow.
func Namespaces() schema.GroupVersionResource { return namespaceKind.GVR }

// NamespaceRow is a namespace.
type NamespaceRow struct {
	Meta
	Judged
	Phase      string    // Active, Terminating
	Finalizers Names     // spec.finalizers and metadata.finalizers
	Blocked    string    // while terminating: what prevents the deletion, according to the namespace controller
	Deleted    time.Time // when somebody deleted it; zero if nobody has
}

func (p *Projector) namespace(o *corev1.Namespace) *NamespaceRow {
	r := &NamespaceRow{Meta: p.Meta(&o.ObjectMeta), Phase: p.share(string(o.Status.Phase)), Deleted: ptr.Deref(o.DeletionTimestamp, metav1.Time{}).Time}
	fin := make([]string, 0, len(o.Spec.Finalizers)+len(o.Finalizers))
	for _, f := range o.Spec.Finalizers {
		fin = append(fin, string(f))
	}
	fin = append(fin, o.Finalizers...)
	r.Finalizers = p.names(len(fin), func(i int) string { return fin[i] })
	var why []string
	for i := range o.Status.Conditions {
		if c := &o.Status.Conditions[i]; c.Status == corev1.ConditionTrue && c.Message != "" {
			why = append(why, c.Message)
		}
	}
	r.Blocked = bounded(strings.Join(why, " "))
	return r
}
