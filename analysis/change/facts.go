package change

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/kube/impact"
	"fathom/internal/kube/ownership"
)

// Each rule that finds a loss yields one fact. A rule whose loss can grow also has a fact for each thing that is lost. No fact
// may follow from what changes by itself, such as the names of a Deployment's pods, or a busy cluster would ask for ever.

// Facts returns the losses that a confirmation of the change stands for.
func (o Outcome) Facts() impact.Facts {
	t, facts := o.target(), slices.Clone(o.facts)
	if o.Err != nil {
		facts = append(facts, impact.Fact{Of: t.Object(), Part: "unknown loss", Text: t.String() + ": " + DescribeUnread(o.Err)})
	}

	// Which kinds a slow search reaches differs from time to time, so the gaps are not itemised.
	for _, note := range o.Notes.At(impact.Unchecked) {
		gap := impact.Fact{Of: t.Object(), Part: "unchecked", Text: t.String() + ": " + note.Text}
		if note.IsTransient {
			gap.Count = 1
		}
		facts = append(facts, gap)
	}

	return facts
}

// asFactOf adds a fact if the result has any loss.
func (r Loss) asFactOf(t target, part string) Loss {
	lines := slices.Clone(r.Lost)
	for _, note := range r.Notes {
		if note.Destroys {
			lines = append(lines, note.Text)
		}
	}
	if len(lines) == 0 {
		return r
	}

	// A loss that requires the name counts for more than one that does not.
	fact := impact.Fact{Of: t.Object(), Part: part, Count: min(len(r.Lost), 1), Text: strings.Join(impact.Headed(t.Object(), lines), " "), IsGeneral: true}
	r.facts = append(slices.Clip(r.facts), fact)

	return r
}

// factsOfPods itemises the pods without a controller and the local data that end.
func factsOfPods(c Change, e ending) (facts impact.Facts) {
	if e.count() == 0 {
		return nil
	}

	for _, pod := range e.pods {
		own := podKind.target(pod.Namespace, pod.Name).Object()
		if metav1.GetControllerOfNoCopy(pod) == nil && !ownership.IsFinished(pod) {
			fact := impact.Fact{Of: own, Part: "no controller", Version: string(pod.UID), Text: own.String() + " would not be re-created."}
			if isDependent := len(pod.OwnerReferences) > 0 && !e.leavesNode; isDependent {
				fact.Varies = impact.VariesInNumber
			}
			facts = append(facts, fact)
		}

		for _, volume := range localVolumes(pod) {
			// A change of a workload names its volumes, whichever pods have them. A change of a node names the pods.
			fact := impact.Fact{Of: c.target().Object(), Part: "local data " + volume, Text: fmt.Sprintf("%s would lose its local data in %s.", own, volume)}
			if e.leavesNode {
				fact.Of, fact.Version = own, string(pod.UID)
			}
			facts = append(facts, fact)
		}
	}

	return facts
}

func localVolumes(pod *corev1.Pod) (names []string) {
	for _, volume := range pod.Spec.Volumes {
		hasFiles := volume.EmptyDir != nil && !ownership.IsFinished(pod)
		if hasFiles || volume.Ephemeral != nil {
			names = append(names, volume.Name)
		}
	}

	return names
}

// factsOfSecrets has the version of each secret value that is lost with a deleted object.
func factsOfSecrets(c Change, r Loss) (facts impact.Facts) {
	if c.operation() != deletion || len(r.Lost) == 0 {
		return nil
	}

	_, versions := fingerprintSecrets(c.Before)
	for _, version := range sets.List(versions) {
		text := c.target().String() + " has a new secret value, which undo cannot restore."
		facts = append(facts, impact.Fact{Of: c.target().Object(), Part: "secret value", Version: version, Text: text})
	}

	return facts
}

// fact identifies a dependent, unless it is one that its controller replaces at any time.
func (d *dependent) fact(isIrreplaceable bool) impact.Fact {
	own := d.kind.target(d.namespace, d.name).Object()
	fact := impact.Fact{Of: own, Part: "deleted", Version: string(d.uid), Text: own.String() + " would be deleted too."}

	if holdsData := isIrreplaceable || slices.Contains(dataKinds, d.kind); holdsData {
		return fact
	}

	fact.Varies = impact.VariesInNumber
	if d.controlled {
		fact.Of.Name, fact.Version = "", ""
	}

	return fact
}

// factOfContents is for the objects of one kind that go with a namespace or a CRD. Only the number of those with data matters.
func factOfContents(container, of target, count int) impact.Fact {
	fact := impact.Fact{Of: container.Object(), Part: groupResource(of), Text: fmt.Sprintf("%s now has %s: %d.", container, of.Resource, count)}

	holdsData := slices.ContainsFunc(dataKinds, func(k kind) bool { return k.Group == of.Group && k.resource == of.Resource })
	if holdsData || groupResource(container) == crds {
		fact.Count = count
	}

	return fact
}
