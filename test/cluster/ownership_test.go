package cluster

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
	"fathom/ui/pane"
)

const (
	partCRD = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: parts.owners.example.com},
  spec: {group: owners.example.com, scope: Namespaced, names: {plural: parts, kind: Part},
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`
	partManifest = `{apiVersion: owners.example.com/v1, kind: Part}`

	clusterRoleManifest = `{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole}`

	// holdFinalizer stands for that of a controller, which removes it once the object is terminating.
	holdFinalizer = "example.com/hold"
)

var graphManifests = []string{
	partManifest,
	partManifest,
	`{apiVersion: v1, kind: ConfigMap}`,
	`{apiVersion: v1, kind: Secret}`,
	`{apiVersion: v1, kind: ServiceAccount}`,
	`{apiVersion: v1, kind: Service, spec: {clusterIP: None}}`,
	`{apiVersion: v1, kind: PersistentVolumeClaim, spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`,
	`{apiVersion: rbac.authorization.k8s.io/v1, kind: Role}`,
	`{apiVersion: coordination.k8s.io/v1, kind: Lease}`,
	`{apiVersion: apps/v1, kind: Deployment, spec: {replicas: 0, selector: {matchLabels: {app: a}},
	  template: {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: "a:1"}]}}}}`,
}

var graphName = regexp.MustCompile(`\bitem-\d\b`)

// ownershipGraph is some objects in a namespace of their own. Each comes after its owners, and the first is deleted.
type ownershipGraph struct {
	*testing.T
	sandbox   *sandbox
	client    dynamic.Interface
	namespace string
	objects   []*unstructured.Unstructured
}

// testOwnership compares what fathom says of a deletion with what the garbage collector then does.
func testOwnership(t *testing.T, s *sandbox, seeds ...uint64) {
	s.Apply(t, partCRD)
	s.Kubectl(t, "wait", "--for=condition=Established", "crd/parts.owners.example.com")
	awaitCollectorOfParts(t, s)

	for group := range slices.Chunk(seeds, 4) {
		var wg sync.WaitGroup
		for _, seed := range group {
			wg.Go(func() { t.Run(fmt.Sprint(seed), func(t *testing.T) { compareDeletion(t, s, seed) }) })
		}
		wg.Wait()
	}
}

// awaitCollectorOfParts waits until the garbage collector watches the new kind. Before, it would orphan none of them.
func awaitCollectorOfParts(t *testing.T, s *sandbox) {
	g := newOwnershipGraph(t, s)
	g.add(`{apiVersion: v1, kind: ConfigMap}`, nil)
	g.add(partManifest, nil, g.objects[0])
	g.deleteFirst(metav1.DeletePropagationBackground)
}

func compareDeletion(t *testing.T, s *sandbox, seed uint64) {
	g := newOwnershipGraph(t, s)
	if seed%7 == 6 {
		g.add(clusterRoleManifest, nil)
	}
	g.fill(rand.New(rand.NewPCG(seed, 107)))

	policy, input := metav1.DeletePropagationBackground, ""
	switch seed % 5 {
	case 3:
		policy, input = metav1.DeletePropagationForeground, "foreground"
	case 4:
		policy, input = metav1.DeletePropagationOrphan, "orphan"
	}

	said := map[string]sets.Set[string]{"the dialog": g.askDialog(input)}
	if input == "" { // the command has no other policy
		dump := filepath.Join(t.TempDir(), "dump.tar.gz")
		args := []string{"dump", dump}
		if !isClusterScoped(g.objects[0]) {
			args = append(args, "-n", g.namespace)
		}
		if _, stderr, code := testcluster.Fathom(t, s.Env(t), args...); code != 0 {
			t.Fatal(stderr)
		}

		said["the command"], said["the command on a dump"] = g.askCommand(), g.askCommand("--source", dump)
	}

	gone := g.deleteFirst(policy)
	for who, named := range said {
		if !named.Equal(gone) {
			t.Errorf("%s named %v, but with the policy %s, %v are gone\n%s", who, sets.List(named), policy, sets.List(gone), g)
		}
	}
	t.Logf("%s: %d of %d objects went with a %s", policy, len(gone)-1, len(g.objects)-1, g.objects[0].GetKind())
}

func newOwnershipGraph(t *testing.T, s *sandbox) *ownershipGraph {
	return &ownershipGraph{T: t, sandbox: s, client: dynamic.NewForConfigOrDie(testsandbox.Config(t, s.Cluster)), namespace: s.namespace(t)}
}

func (g *ownershipGraph) String() string {
	var text strings.Builder
	for _, o := range g.objects {
		fmt.Fprint(&text, o.GetKind(), " ", o.GetName(), " ", o.GetFinalizers(), " is owned by")
		for _, ref := range o.GetOwnerReferences() {
			fmt.Fprint(&text, " ", ref.Name)
		}
		fmt.Fprintln(&text)
	}

	return text.String()
}

func (g *ownershipGraph) fill(random *rand.Rand) {
	orphans := func(o *unstructured.Unstructured) bool {
		return slices.Contains(o.GetFinalizers(), metav1.FinalizerOrphanDependents)
	}

	for size := 5 + random.IntN(5); len(g.objects) < size; {
		i := len(g.objects)

		var owners []*unstructured.Unstructured
		for _, at := range random.Perm(i)[:min(i, []int{0, 1, 1, 1, 1, 1, 2, 2}[random.IntN(8)])] {
			owners = append(owners, g.objects[at])
		}

		// If one owner orphans an object and another takes it along, the order in which the collector works decides.
		if slices.ContainsFunc(owners, orphans) {
			owners = owners[:1]
		}

		var finalizers []string
		switch draw := random.IntN(8); {
		case draw < 2:
			finalizers = []string{holdFinalizer}
		case draw == 2 && i > 0:
			finalizers = []string{metav1.FinalizerOrphanDependents}
		}

		g.add(graphManifests[random.IntN(len(graphManifests))], finalizers, owners...)
	}
}

func resourceOf(o *unstructured.Unstructured) schema.GroupVersionResource {
	gvr, _ := meta.UnsafeGuessKindToResource(o.GroupVersionKind())
	return gvr
}

func (g *ownershipGraph) clientOf(o *unstructured.Unstructured) dynamic.ResourceInterface {
	if isClusterScoped(o) {
		return g.client.Resource(resourceOf(o))
	}

	return g.client.Resource(resourceOf(o)).Namespace(g.namespace)
}

func isClusterScoped(o *unstructured.Unstructured) bool { return o.GetKind() == "ClusterRole" }

func (g *ownershipGraph) add(manifest string, finalizers []string, owners ...*unstructured.Unstructured) {
	o := &unstructured.Unstructured{}
	must(g.T, yaml.Unmarshal([]byte(manifest), o))
	o.SetName(fmt.Sprint("item-", len(g.objects)))
	o.SetFinalizers(finalizers)
	if isClusterScoped(o) {
		o.SetName("owner-of-" + g.namespace)
	}

	for _, owner := range owners {
		ref := metav1.OwnerReference{APIVersion: owner.GetAPIVersion(), Kind: owner.GetKind(), Name: owner.GetName(), UID: owner.GetUID(), BlockOwnerDeletion: new(true)}
		o.SetOwnerReferences(append(o.GetOwnerReferences(), ref))
	}

	created, err := g.clientOf(o).Create(g.Context(), o, metav1.CreateOptions{})
	must(g.T, err)
	g.objects = append(g.objects, created)
}

// askDialog returns the objects that the confirmation names as lost, and its target.
func (g *ownershipGraph) askDialog(input string) sets.Set[string] {
	first, runner := g.objects[0], g.sandbox.runner(g.T)
	target := kubeactions.TargetOf(resourceOf(first), first)
	target.UID = string(first.GetUID())

	deletion := pane.ActMsg{Action: runner.Action("objects.delete"), Targets: []actions.Target{target}}
	_, _, report := scenario.NewConfirmations(g.T, runner.Cluster()).Foresee(g.T, deletion, input)

	named := sets.New(first.GetName())
	for _, note := range report.Notes {
		if note.IsLoss() {
			named.Insert(graphName.FindAllString(note.Text, -1)...)
		}
	}

	return named
}

func (g *ownershipGraph) askCommand(flags ...string) sets.Set[string] {
	first, file := g.objects[0], filepath.Join(g.TempDir(), "gone.yaml")
	manifest := fmt.Sprintf("apiVersion: %s\nkind: %s\nmetadata: {name: %s}\n", first.GetAPIVersion(), first.GetKind(), first.GetName())
	must(g.T, os.WriteFile(file, []byte(manifest), 0o600))

	args := append([]string{"forecast", "--delete", "-f", file, "-n", g.namespace, "-o", "json", "--fail-on", "never"}, flags...)
	stdout, stderr, code := testcluster.Fathom(g.T, g.sandbox.Env(g.T), args...)
	if code != 0 {
		g.Fatalf("%v: exit %d\n%s%s", args, code, stdout, stderr)
	}

	var report struct {
		Changes []struct{ Object, Verb string }
	}
	must(g.T, json.Unmarshal([]byte(stdout), &report))

	named := sets.New[string]()
	for _, c := range report.Changes {
		if c.Verb == "deleted" {
			named.Insert(filepath.Base(c.Object))
		}
	}

	return named
}

// deleteFirst returns the objects that are gone once the garbage collector has nothing left to do.
func (g *ownershipGraph) deleteFirst(policy metav1.DeletionPropagation) (gone sets.Set[string]) {
	first := g.objects[0]
	must(g.T, g.clientOf(first).Delete(g.Context(), first.GetName(), metav1.DeleteOptions{PropagationPolicy: &policy}))

	testcluster.Eventually(g.T, testcluster.Patience, "the garbage collector", func() (pending error) {
		gone = sets.New[string]()
		for _, o := range g.objects { // an object whose owners are at rest stays as it is read
			if err := g.settle(o, gone); err != nil {
				pending = err
			}
		}
		return pending
	})

	return gone
}

// settle returns why an object is not at rest.
func (g *ownershipGraph) settle(o *unstructured.Unstructured, gone sets.Set[string]) error {
	live, err := g.clientOf(o).Get(g.Context(), o.GetName(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		gone.Insert(o.GetName())
		return nil
	} else if err != nil {
		return err
	}

	if live.GetDeletionTimestamp() == nil {
		if slices.ContainsFunc(live.GetOwnerReferences(), func(ref metav1.OwnerReference) bool { return gone.Has(ref.Name) }) {
			return fmt.Errorf("%s has an owner that is gone", o.GetName())
		}
		return nil
	}

	if i := slices.Index(live.GetFinalizers(), holdFinalizer); i >= 0 {
		release := fmt.Sprintf(`[{"op":"test","path":"/metadata/finalizers/%d","value":%q},{"op":"remove","path":"/metadata/finalizers/%[1]d"}]`, i, holdFinalizer)
		_, err = g.clientOf(o).Patch(g.Context(), o.GetName(), types.JSONPatchType, []byte(release), metav1.PatchOptions{})
	}
	return fmt.Errorf("%s is terminating (%v)", o.GetName(), err)
}
