package cluster

import (
	"errors"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/internal/kube/impact"
	"fathom/test/kit/testactions"
)

// Random deletions, evictions, restarts and scale-downs are made under the real controllers. Apart from a controller's
// own pods and revisions, whatever disappears was named or counted, and no Secret or lasting PVC goes after a plain y.
func testRandomRemovals(t *testing.T, s *sandbox, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 2))
	destructive := 0

	for _, removal := range removals {
		w := &removalWorld{revertWorld: revertWorld{tenant: newTenant(t, s), random: random}, sandbox: s}
		if w.remove(removal) {
			destructive++
		}
	}

	t.Logf("%d of %d changes destroyed data", destructive, len(removals))
	if destructive == 0 || destructive == len(removals) {
		t.Error("the seed does not cover both kinds of change")
	}
}

// removal is an action on a random object of some kinds.
type removal struct{ id, input, kinds string }

var removals = []removal{
	{"objects.delete", "", "Pod"},
	{"pods.kill", "", "Pod"},
	{"objects.delete", "", "Deployment StatefulSet"},
	{"objects.delete", "", "ConfigMap"},
	{"objects.delete", "foreground", "Deployment StatefulSet Service Secret"},
	{"workloads.restart", "", "Deployment StatefulSet"},
	{"workloads.scale", "1", "Deployment StatefulSet"},
	{"workloads.scale", "0", "Deployment StatefulSet"},
	{"nodes.drain", "", "Node"},
	{"nodes.taint", "repair:NoExecute", "Node"},
}

// remove makes one change in a new application, and reports whether it has destroyed data.
func (w *removalWorld) remove(r removal) (destroyed bool) {
	node := w.addNode()
	defer w.delete(node)

	before := w.addApplication()
	subject := node
	if w.evacuated = r.kinds == "Node"; !w.evacuated {
		subject = w.pick(before, r.kinds)
	}

	text, plainY := w.confirmAndRun(r, w.target(subject))
	after := w.awaitRemovals(before, r, subject)

	ephemeral := 0
	for key, o := range before {
		switch kind := o.GetKind(); {
		case after.has(o), o == subject, kind == "Pod", kind == "ReplicaSet":
		case strings.HasSuffix(key, "-scratch"):
			ephemeral++
		case !regexp.MustCompile(`(?im)^.*deleted.* (\S+/)?` + o.GetName() + `[ ,;.]`).MatchString(text):
			w.t.Errorf("%v: %s has disappeared unnamed:\n%s", r, key, text)
		case kind == "Secret", kind == "PersistentVolumeClaim":
			if destroyed = true; plainY {
				w.t.Errorf("%v: %s has disappeared after a plain y:\n%s", r, key, text)
			}
		}
	}

	counted := strings.Contains(text, "scratch ("+strconv.Itoa(ephemeral)+" PVC") || strings.Contains(text, "Ephemeral volumes will be deleted")
	if ephemeral > 0 && !counted {
		w.t.Errorf("%v: the PVCs of %d ephemeral volumes have disappeared uncounted:\n%s", r, ephemeral, text)
	}

	// A ReplicaSet chooses its surplus pod later, and a drain or taint is strict about local data.
	certain := r.kinds != "Node" && r.input != "1"
	if certain && !plainY && !destroyed {
		w.t.Errorf("%v: a change that destroyed no data required the name:\n%s", r, text)
	}

	return destroyed
}

func (w *removalWorld) confirmAndRun(r removal, target actions.Target) (text string, plainY bool) {
	action := w.Action(r.id)
	preview, refused := w.Preview(w.t.Context(), action, target, r.input)

	confirmation, err := w.Confirm(action, r.input, target)
	must(w.t, err)
	confirmation.Previewed(preview)

	if refusal, ok := errors.AsType[*actions.Refusal](refused); ok && refusal.Override != "" {
		confirmation.Override(refusal.Override)
		preview.Notes = append(preview.Notes, impact.Loss.Says(refusal.Reason))
	} else {
		must(w.t, refused)
	}

	if outcome := w.Run(w.t.Context(), confirmation, nil)[0]; outcome.Status != actions.Done {
		w.t.Fatalf("%v: %s: %s", r, outcome.Status, outcome.Message)
	}

	return strings.Join(testactions.Lines(preview), "\n"), !preview.Destroys && refused == nil
}

// pick chooses by position, because the names of a ReplicaSet's pods do not follow from the seed.
func (w *removalWorld) pick(all inventory, kinds string) *unstructured.Unstructured {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool {
		return !slices.Contains(strings.Fields(kinds), all[key].GetKind())
	})

	return all[w.oneOf(keys...)]
}

func (all inventory) has(o metav1.Object) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(all)), func(other *unstructured.Unstructured) bool { return other.GetUID() == o.GetUID() })
}
