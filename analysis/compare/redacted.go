package compare

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"fathom/internal/mask"
)

// redaction says how two states are compared whose values may be masked or redacted.
type redaction struct {
	inState     [2]bool // elsewhere, what looks like a marker is the value
	twoClusters bool    // provably, so that UIDs and resourceVersions always differ
}

func redactionOf(sides [2]side) redaction {
	a, b := sides[0], sides[1]

	return redaction{
		inState:     [2]bool{a.origin.IsMasked(), b.origin.IsMasked()},
		twoClusters: a.cluster != "" && b.cluster != "" && a.cluster != b.cluster,
	}
}

// version stands in for the masked values of an object.
type version struct {
	uid             types.UID
	resourceVersion string
	generation      int64
	isSecret        bool
}

func versionOf(o *unstructured.Unstructured) version {
	return version{o.GetUID(), o.GetResourceVersion(), o.GetGeneration(), o.GetKind() == "Secret" && o.GetAPIVersion() == "v1"}
}

// alignedPair is the essences of one object, in which a value that either side has masked is masked on both.
type alignedPair struct {
	redaction
	essences [2][]byte
	masked   int
	unproven bool // the object may have been written, so equal masks may hide a change

	rewritten       string    // how the version of a masked Secret differs
	withoutVersions [2][]byte // the essences before that was added
}

func (p alignedPair) equal() bool { return bytes.Equal(p.essences[0], p.essences[1]) }

func (p alignedPair) describe(ctx context.Context) []string {
	if p.rewritten == "" {
		return what(ctx, p.essences[0], p.essences[1])
	}

	return append(what(ctx, p.withoutVersions[0], p.withoutVersions[1]), p.rewritten)
}

func (r redaction) align(essences [2][]byte, versions [2]version) alignedPair {
	pair := alignedPair{redaction: r, essences: essences}
	if !r.inState[0] && !r.inState[1] {
		return pair
	}

	var objects [2]unstructured.Unstructured
	for i := range objects {
		_ = utiljson.Unmarshal(essences[i], &objects[i].Object) // essence has encoded them
	}

	onlyInSpec := pair.alignObjects(objects[0].Object, objects[1].Object)
	if pair.masked == 0 {
		return pair
	}
	pair.essences = encodeBoth(objects)

	a, b := versions[0], versions[1]
	hasVersions := !r.twoClusters && a.resourceVersion != "" && b.resourceVersion != ""
	sameSpec := a.uid == b.uid && a.generation > 0 && a.generation == b.generation

	switch {
	case hasVersions && a == b, hasVersions && onlyInSpec && sameSpec:
		return pair
	case !hasVersions || !a.isSecret: // other objects are written for many reasons, such as their status
		pair.unproven = true
		return pair
	case a.uid != b.uid:
		pair.rewritten = "UID differs (values are masked)"
	default:
		pair.rewritten = "resourceVersion differs (values are masked)"
	}

	for i := range objects {
		objects[i].SetUID(versions[i].uid)
		objects[i].SetResourceVersion(versions[i].resourceVersion)
	}
	pair.withoutVersions = pair.essences
	pair.essences = encodeBoth(objects)

	return pair
}

func encodeBoth(objects [2]unstructured.Unstructured) (both [2][]byte) {
	for i, o := range objects {
		both[i], _ = json.Marshal(o.Object) // they were decoded from JSON
	}

	return both
}

// alignObjects changes both in place, and reports whether all masked values are in the spec.
func (p *alignedPair) alignObjects(a, b map[string]any) (onlyInSpec bool) {
	inSpec := 0
	for key := range a {
		if _, both := b[key]; !both {
			continue
		}

		before := p.masked
		a[key], b[key] = p.alignValues(a[key], b[key])
		if key == "spec" {
			inSpec = p.masked - before
		}
	}

	return inSpec == p.masked
}

// alignValues changes maps and lists in place.
func (p *alignedPair) alignValues(a, b any) (any, any) {
	textA, _ := a.(string)
	textB, _ := b.(string)
	redactedA := p.inState[0] && mask.Redacted(textA)
	redactedB := p.inState[1] && mask.Redacted(textB)

	if redactedA || redactedB {
		p.masked++
	}
	switch {
	case redactedA && mask.MayStandFor(textA, textOf(b)) && !hidesLines(textA, textB):
		return a, a
	case redactedB && mask.MayStandFor(textB, textOf(a)) && !hidesLines(textB, textA):
		return b, b
	case (redactedA || redactedB) && textA != "" && textB != "":
		return mask.Text(textA), mask.Text(textB) // so that only the rest differs
	}

	switch a := a.(type) {
	case map[string]any:
		other, _ := b.(map[string]any)
		for key := range a {
			if _, both := other[key]; both {
				a[key], other[key] = p.alignValues(a[key], other[key])
			}
		}
	case []any:
		other, _ := b.([]any)
		for i := range a {
			if j := counterpart(a[i], i, other); j >= 0 {
				a[i], other[j] = p.alignValues(a[i], other[j])
			}
		}
	}

	return a, b
}

// textOf returns the text whose length a mask of the value states.
func textOf(value any) string {
	if text, ok := value.(string); ok {
		return text
	}

	text, _ := json.Marshal(value) // it was decoded from JSON
	return string(text)
}

// hidesLines reports whether a marker inside a text would stand for added lines that are no secret.
func hidesLines(redacted, value string) bool {
	lines := strings.Count(redacted, "\n")
	return lines > 0 && strings.Count(value, "\n") > lines && strings.Count(mask.Text(value), "\n") > lines
}

// counterpart finds an element in the other list by its name or else its position. It returns -1 if there is none.
func counterpart(element any, position int, in []any) int {
	nameOf := func(element any) string {
		fields, _ := element.(map[string]any)
		name, _ := fields["name"].(string)
		return name
	}

	name := nameOf(element)
	if name != "" && (position >= len(in) || nameOf(in[position]) != name) {
		if i := slices.IndexFunc(in, func(other any) bool { return nameOf(other) == name }); i >= 0 {
			return i
		}
	}

	if position < len(in) {
		return position
	}
	return -1
}
