package cluster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
)

// Random changes are made and reverted under the real controllers. Whatever disappears was named by the confirmation,
// and a revert after which nothing disappears had no warning.
func testRandomReverts(t *testing.T, s *sandbox, seed uint64) {
	const rounds = 25

	w := &revertWorld{tenant: newTenant(t, s), random: rand.New(rand.NewPCG(seed, 1))}

	destructive := 0
	for range rounds {
		if w.changeAndRevert() {
			destructive++
		}
	}

	t.Logf("%d of %d reverts deleted objects", destructive, rounds)
	if destructive == 0 || destructive == rounds {
		t.Error("the seed does not cover both kinds of revert")
	}
}

type revertWorld struct {
	*tenant
	random *rand.Rand
	serial int
}

func (w *revertWorld) newName(prefix string) string {
	w.serial++
	return fmt.Sprintf("%s%03d", prefix, w.serial)
}

func (w *revertWorld) oneOf(values ...string) string { return values[w.random.IntN(len(values))] }

// subjects returns the names of the objects that the test has created, in a fixed order.
func (all inventory) subjects() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
		return !strings.HasPrefix(name, "ConfigMap/cm") && !strings.HasPrefix(name, "StatefulSet/")
	})
}

// populate adds ConfigMaps and StatefulSets, which earlier ones own.
func (w *revertWorld) populate() inventory {
	const size = 5

	for all := w.settle(); len(all.subjects()) < size; {
		var owners []string
		for _, name := range all.subjects() {
			if o := all[name]; w.random.IntN(2) == 0 {
				owners = append(owners, fmt.Sprintf("{apiVersion: %s, kind: %s, name: %s}", o.GetAPIVersion(), o.GetKind(), o.GetName()))
			}
		}

		manifest := fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, ownerReferences: [%s]}}", w.newName("cm"), strings.Join(owners, ","))
		if w.random.IntN(3) == 0 {
			manifest = fmt.Sprintf(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: %s, ownerReferences: [%s]},
  spec: {replicas: 2, podManagementPolicy: Parallel, persistentVolumeClaimRetentionPolicy: {whenScaled: %s, whenDeleted: %s},
  selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: db, image: db}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}`,
				w.newName("set"), strings.Join(owners, ","), w.oneOf("Retain", "Delete"), w.oneOf("Retain", "Delete"))
		}

		o := w.create(w.parse(manifest))
		all[o.GetKind()+"/"+o.GetName()] = o
	}

	return w.settle()
}

// change patches an object, and may then delete what the earlier version relied on.
func (w *revertWorld) change(o *unstructured.Unstructured) *unstructured.Unstructured {
	switch choice := w.random.IntN(6); {
	case choice < 3 && len(o.GetOwnerReferences()) > 0:
		changed := w.patch(o, `{"metadata":{"ownerReferences":null}}`)
		for _, ref := range slices.Backward(o.GetOwnerReferences()) {
			if owner := w.settle()[ref.Kind+"/"+ref.Name]; w.random.IntN(3) > 0 && owner != nil {
				w.delete(owner)
			}
		}
		return changed

	case choice < 5 && o.GetKind() == "StatefulSet":
		return w.patch(o, `{"spec":{"replicas":`+w.oneOf("0", "1", "3", "3")+`}}`)

	case choice == 4:
		changed := w.patch(o, `{"metadata":{"finalizers":["example.org/hold"]}}`)
		if w.random.IntN(2) == 0 {
			w.delete(o)
		}
		return changed

	default:
		return w.patch(o, fmt.Sprintf(`{"metadata":{%q:{"tier":%q}}}`, w.oneOf("labels", "annotations"), w.newName("v")))
	}
}

// changeAndRevert reports whether the revert has deleted anything.
func (w *revertWorld) changeAndRevert() bool {
	all := w.populate()
	original := all[w.oneOf(all.subjects()...)]
	revert := w.revert(original, w.change(original))

	before := w.settle()
	text, destroys, _ := w.confirmation(revert)
	checked := revert.action.Loses(w.t.Context(), w.Cluster(), actions.LossQuery{Targets: []actions.Target{revert.target}})[0]
	warnings := append(checked.Lines, checked.Notes.Lines()...)
	w.perform(revert)
	after := w.settle()

	deleted := false
	for key, o := range before {
		if now := after[key]; now != nil && now.GetUID() == o.GetUID() {
			continue
		}
		deleted = true

		named := slices.ContainsFunc(strings.Split(text, "\n"), func(line string) bool {
			words := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" ,;.:()", r) })
			return strings.Contains(strings.ToLower(line), "deleted") && slices.Contains(words, o.GetName())
		})
		if !named {
			w.t.Errorf("%s has disappeared unnamed:\n%s", key, text)
		}
		if !destroys && o.GetKind() != "Pod" {
			w.t.Errorf("%s has disappeared after a plain y:\n%s", key, text)
		}
	}

	if warned := destroys || len(warnings) > 0; warned && !deleted {
		w.t.Errorf("a harmless revert had a warning:\n%s", text)
	}

	return deleted
}
