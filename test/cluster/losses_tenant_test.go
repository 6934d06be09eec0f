package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"fathom/actions"
	"fathom/internal/kube/manifests"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testsandbox"
)

// tenant is a namespace with a runner, and with a client that is independent of fathom.
type tenant struct {
	*testactions.Rig
	t         *testing.T
	namespace string
	client    dynamic.Interface
}

func newTenant(t *testing.T, s *sandbox) *tenant {
	return &tenant{s.runner(t), t, s.namespace(t), dynamic.NewForConfigOrDie(testsandbox.Config(t, s.Cluster))}
}

func (n *tenant) parse(text string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	must(n.t, yaml.Unmarshal([]byte(strings.ReplaceAll(text, "NS", n.namespace)), o))

	return o
}

func (n *tenant) target(o *unstructured.Unstructured) actions.Target {
	of, _ := meta.UnsafeGuessKindToResource(o.GroupVersionKind())
	target := actions.Target{Kind: o.GetKind(), Group: of.Group, Version: of.Version, Resource: of.Resource, Name: o.GetName(), UID: string(o.GetUID())}
	if target.Kind != "Node" && target.Kind != "PersistentVolume" && target.Kind != "CustomResourceDefinition" {
		target.Namespace = n.namespace
	}

	return target
}

func (n *tenant) api(o *unstructured.Unstructured) dynamic.ResourceInterface {
	t := n.target(o)
	return n.client.Resource(schema.GroupVersionResource{Group: t.Group, Version: t.Version, Resource: t.Resource}).Namespace(t.Namespace)
}

// get returns the current version of an object, or nil.
func (n *tenant) get(o *unstructured.Unstructured) *unstructured.Unstructured {
	live, err := n.api(o).Get(n.t.Context(), o.GetName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	must(n.t, err)

	return live
}

// create waits for a new CRD or schema to be served. It replaces the UID "lookup" in references.
func (n *tenant) create(o *unstructured.Unstructured) (created *unstructured.Unstructured) {
	lookUp := func(apiVersion, kind, name string) types.UID {
		return n.get(n.parse(fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: %s}}", apiVersion, kind, name))).GetUID()
	}

	owners := o.GetOwnerReferences()
	for i, ref := range owners {
		owners[i].UID = lookUp(ref.APIVersion, ref.Kind, ref.Name)
	}
	o.SetOwnerReferences(owners)

	if claim, found, _ := unstructured.NestedString(o.Object, "spec", "claimRef", "name"); found {
		must(n.t, unstructured.SetNestedField(o.Object, string(lookUp("v1", "PersistentVolumeClaim", claim)), "spec", "claimRef", "uid"))
	}

	eventually(n.t, "creating "+o.GetName(), func() (err error) {
		created, err = n.api(o).Create(n.t.Context(), o, metav1.CreateOptions{FieldValidation: metav1.FieldValidationStrict})
		return err
	})

	return created
}

func (n *tenant) patch(o *unstructured.Unstructured, patch string, dryRun ...string) *unstructured.Unstructured {
	patched, err := n.api(o).Patch(n.t.Context(), o.GetName(), types.MergePatchType, []byte(patch), metav1.PatchOptions{DryRun: dryRun})
	must(n.t, err)

	return patched
}

func (n *tenant) delete(o *unstructured.Unstructured) {
	must(n.t, n.api(o).Delete(n.t.Context(), o.GetName(), metav1.DeleteOptions{}))
}

// inventory has objects by KIND/NAME.
type inventory map[string]*unstructured.Unstructured

// settle waits until the garbage collector and the StatefulSet controller have nothing left to do.
func (n *tenant) settle() inventory {
	var last inventory

	eventually(n.t, "the controllers to finish", func() error {
		previous := last
		last = n.list("v1 ConfigMap", "apps/v1 StatefulSet", "apps/v1 ControllerRevision", "v1 Pod", "v1 PersistentVolumeClaim")

		// The kinds are listed one after the other, so only two equal readings show one state.
		if !maps.EqualFunc(previous, last, func(a, b *unstructured.Unstructured) bool { return a.GetUID() == b.GetUID() }) {
			return errors.New("objects are still coming or going")
		}
		return last.findPendingWork()
	})

	return last
}

func (n *tenant) list(kinds ...string) inventory {
	all := inventory{}

	for _, kind := range kinds {
		apiVersion, kind, _ := strings.Cut(kind, " ")
		list, err := n.api(n.parse("{apiVersion: "+apiVersion+", kind: "+kind+"}")).List(n.t.Context(), metav1.ListOptions{})
		must(n.t, err)

		for _, o := range list.Items {
			all[kind+"/"+o.GetName()] = &o
		}
	}

	return all
}

func (all inventory) findPendingWork() error {
	for name, o := range all {
		if o.GetDeletionTimestamp() != nil && !slices.Contains(o.GetFinalizers(), "example.org/hold") {
			return fmt.Errorf("%s is terminating", name)
		}

		for _, ref := range o.GetOwnerReferences() {
			owner := all[ref.Kind+"/"+ref.Name]
			listed := ref.Kind != "Job" && ref.Kind != "ReplicaSet"
			if listed && (owner == nil || owner.GetUID() != ref.UID) {
				return fmt.Errorf("%s has lost its owner", name)
			}
		}

		if o.GetKind() == "StatefulSet" {
			if err := all.findPendingPods(o); err != nil {
				return err
			}
		}
	}

	return nil
}

func (all inventory) findPendingPods(o *unstructured.Unstructured) error {
	set, err := manifests.As[appsv1.StatefulSet](o)
	if err != nil {
		return err
	}

	const mostReplicas = 3
	for ordinal := range int32(mostReplicas) {
		pod := fmt.Sprintf("%s-%d", set.Name, ordinal)
		wanted := ordinal < *set.Spec.Replicas
		if exists := all["Pod/"+pod] != nil; exists != wanted {
			return fmt.Errorf("pod %s exists: %t", pod, exists)
		}

		claim := all["PersistentVolumeClaim/data-"+pod]
		needsOwner := set.Spec.PersistentVolumeClaimRetentionPolicy.WhenDeleted == appsv1.DeletePersistentVolumeClaimRetentionPolicyType
		ready := claim != nil && (!needsOwner || len(claim.GetOwnerReferences()) > 0)
		if wanted && !ready {
			return fmt.Errorf("the PVC of %s is not ready", pod)
		}
	}

	return nil
}
