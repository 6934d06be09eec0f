package realistic

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
)

const day = 24 * time.Hour

// Field managers.
const (
	byHelm       = "helm"
	byKubectl    = "kubectl-client-side-apply"
	byController = "kube-controller-manager"
	byKubelet    = "kubelet"
	byOperator   = "operator"
)

// Object is an object of the API.
type Object interface {
	runtime.Object
	metav1.Object
}

// Cluster has the same names at every size: namespaces team-N, nodes node-N, zones zone-N, and workloads app-N with objects of the same name.
// app-0 is a healthy Deployment in team-0, with a Helm release, a NetworkPolicy and an Ingress. A tenth of the workloads is broken.
type Cluster struct {
	Objects []Object
	// Upgrade is what a pipeline applies to give some Helm releases a new image.
	Upgrade []Object
	// Pod is the name of a pod of app-0.
	Pod string
}

type builder struct {
	Cluster
	shape Shape
	size  int
	now   time.Time
	pods  int

	certificate, privateKey []byte
}

// Generate returns a cluster of size times [PodsPerSize] pods. Only its TLS key differs between calls.
func (s Shape) Generate(size int, now time.Time) *Cluster {
	b := &builder{shape: s, size: size, now: now.Truncate(time.Second)}
	b.certificate, b.privateKey = selfSigned(now)

	b.addClasses()
	for i := range b.nodes() {
		b.addNode(i)
	}
	for i := range s.namespaces(size) {
		b.addNamespace(i)
	}
	for i := range s.workloads(size) {
		b.addWorkload(i)
	}
	for i := range size * s.CustomKinds {
		b.addCustomKind(i)
	}

	return &b.Cluster
}

func (b *builder) ago(age time.Duration) metav1.Time { return metav1.NewTime(b.now.Add(-age)) }

// add fills in what the API server would.
func (b *builder) add(o Object, manager string, age time.Duration) {
	if o.GetObjectKind().GroupVersionKind().Empty() {
		kinds, _, err := scheme.Scheme.ObjectKinds(o)
		check(err)
		o.GetObjectKind().SetGroupVersionKind(kinds[0])
	}
	if manager == byKubectl {
		setLastApplied(o)
	}

	id := digest(o.GetObjectKind().GroupVersionKind().Kind, o.GetNamespace(), o.GetName())
	o.SetUID(types.UID(fmt.Sprintf("%s-%s-%s-%s-%s", id[:8], id[8:12], id[12:16], id[16:20], id[20:32])))
	o.SetCreationTimestamp(b.ago(age))
	o.SetResourceVersion(fmt.Sprint(1000 + len(b.Objects)))
	o.SetManagedFields(managedFields(o, manager))

	b.Objects = append(b.Objects, o)
}

func controlledBy(owner Object) []metav1.OwnerReference {
	return []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GetObjectKind().GroupVersionKind())}
}

// digest returns 64 characters that look random, and so compress as badly as real IDs.
func digest(parts ...string) string {
	sum := sha256.Sum256(fmt.Append(nil, parts))
	return hex.EncodeToString(sum[:])
}

// check is for errors that only a mistake in this package can cause.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
