// Package changes describes what was changed in an object of Kubernetes, and by whom: "replicas 3 → 4", "image
// checkout:1.9.2 → 1.9.3".
package changes

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/internal/diff/edits"
	"fathom/internal/figure"
	"fathom/internal/mask"
)

// Change is the difference between two states of an object.
type Change struct {
	// What describes the changes, most important first, and how many more there are. It is untrusted text with secrets
	// masked. It is empty if only the status has changed, or only what users do not care about, such as the resource
	// version or the renewal of a lease.
	What []string
	// Status reports whether the status has changed.
	Status bool
}

// Between compares two states of an object, decoded by encoding/json. It matches containers, volumes and similar list
// elements by name, and compares quantities by value. For environment variables, annotations and the data of ConfigMaps
// and Secrets, it only returns names. For other fields, it also returns short values, unless package mask masks them.
// err is the Err method of a context, or nil: once it returns an error, the result may be incomplete.
func Between(before, after map[string]any, err func() error) Change {
	return differ{}.compare(before, after, err)
}

// Planned is [Change.What] for a confirmation, which also has the values of labels, annotations and taints.
func Planned(before, after map[string]any, err func() error) []string {
	return differ{isPlan: true}.compare(before, after, err).What
}

func (d differ) compare(before, after map[string]any, err func() error) Change {
	c := Change{Status: !reflect.DeepEqual(before["status"], after["status"])}
	d.kind = fmt.Sprint(after["kind"])
	edits.Walk(before, after, d.visit)
	if d.values { // which may be secret
		seed := maphash.MakeSeed()
		o := mask.Options{Err: err, Known: mask.Knowing(before, after), Tag: func(s string) string { return fmt.Sprintf("%016x", maphash.String(seed, s)) }}
		masked := func(m map[string]any) any {
			m = maps.Clone(m)
			delete(m, "status")
			v, _ := mask.Object(runtime.DeepCopyJSON(m), o)
			return v
		}
		d = differ{kind: d.kind, isPlan: d.isPlan}
		edits.Walk(masked(before), masked(after), d.visit)
	}
	slices.SortStableFunc(d.found, func(a, b found) int { return cmp.Compare(a.rank, b.rank) })
	told := set{}
	for _, f := range d.found {
		if told.add(f.text) && len(told) <= mostWords {
			c.What = append(c.What, f.text)
		}
	}
	if more := len(told) - mostWords; more > 0 {
		c.What = append(c.What, "and "+figure.Count(more)+" more")
	}
	return c
}

// mostWords is the maximum number of changes that are described for an object.
const mostWords = 20

type set map[string]struct{}

// add adds s, and reports whether it is new.
func (all set) add(s string) bool {
	n := len(all)
	all[s] = struct{}{}
	return len(all) > n
}

// differ collects the differences.
type differ struct {
	kind    string
	isPlan  bool
	several bool // there are several containers, so name the one that has changed
	values  bool // describe values, such as names of elements, and not only names of fields
	found   []found
}

type found struct {
	rank int
	text string
}

// visit describes the values at a path, or returns what is in them; see [edits.Walk]. Of that, what the new one has comes
// first, in order, and then what was removed.
func (d *differ) visit(at []string, a, b any) (x, y map[string]any, order []string) {
	p := path(at)
	if p.noise(d.kind) || same(p, a, b) {
		return nil, nil, nil
	}
	if p.is("metadata", "deletionTimestamp") && a != nil { // a shorter grace period moves it, as the kubelet's last request does
		return nil, nil, nil
	}
	if d.isPlan && d.kind == "Node" && p.is("spec", "taints") {
		d.found = append(d.found, describeTaints(taintsIn(a), taintsIn(b))...)
		return nil, nil, nil
	}
	s := p.subject(d.several)
	isLabelOrAnnotation := p.under("metadata", "labels") || p.under("metadata", "annotations")
	if d.isPlan && isLabelOrAnnotation {
		s.named = false
	}
	if s.text == subjectCause && b == nil { // the next change has none
		return nil, nil, nil
	}
	if !s.whole {
		if x, y, ok := fields(p, a, b); ok {
			return x, y, slices.Sorted(maps.Keys(y))
		}
		if x, y, order = elements(p, a, b); x != nil {
			if p.last() == "containers" {
				d.several = len(x) > 1 || len(y) > 1
			}
			return x, y, order
		}
	}
	d.values = d.values || slices.ContainsFunc(p, isElement)
	d.found = append(d.found, found{s.rank, d.words(p, s, a, b)})
	return nil, nil, nil
}

// fields returns two values as maps, if they can be compared by key. If users choose the keys, a missing map counts as
// empty.
func fields(p path, a, b any) (x, y map[string]any, ok bool) {
	x, isX := a.(map[string]any)
	y, isY := b.(map[string]any)
	open := slices.Contains([]string{"metadata", "labels", "annotations", "data", "binaryData", "stringData", "limits", "requests"}, p.last())
	return x, y, isX && isY || open && (isX && b == nil || isY && a == nil)
}

// names are fields that identify the elements of a list.
var names = []string{"name", "key", "type", "mountPath", "containerPort", "port", "ip"}

// elements returns two lists as maps by the names of their elements, or nil if one has no name or a masked one. order
// contains the names in the second list.
func elements(p path, a, b any) (x, y map[string]any, order []string) {
	listA, isA := a.([]any)
	listB, isB := b.([]any)
	if !isA && a != nil || !isB && b != nil || len(listA)+len(listB) == 0 {
		return nil, nil, nil
	}
	for _, by := range names {
		nameOf := func(_ int, e any) (string, bool) {
			name, _ := e.(string)
			ok := name != "" && p.last() == "finalizers"
			if m, _ := e.(map[string]any); m[by] != nil {
				name, ok = fmt.Sprint(m[by]), true
			}
			return name, ok && !mask.Marked(name)
		}
		x, _ = edits.Elements(listA, nameOf)
		if y, order = edits.Elements(listB, nameOf); x != nil && y != nil {
			return x, y, order
		}
	}
	return nil, nil, nil
}

// same reports whether two values that differ mean the same. A quantity can be written in several ways.
func same(p path, a, b any) bool {
	if !isScalar(a) || !isScalar(b) {
		return false
	}
	x, y := fmt.Sprint(a), fmt.Sprint(b)
	if x != y && len(p) > 1 && slices.Contains([]string{"limits", "requests", "hard", "capacity"}, p[len(p)-2]) {
		q, err := resource.ParseQuantity(x)
		r, err2 := resource.ParseQuantity(y)
		return err == nil && err2 == nil && q.Cmp(r) == 0
	}
	return x == y
}

func isScalar(v any) bool {
	switch v.(type) {
	case nil, map[string]any, []any:
		return false
	}
	return true
}

// words describes the change of a subject.
func (d *differ) words(p path, s subject, a, b any) string {
	switch {
	case s.verb != "":
		return s.verb
	case len(s.verbs) > 0:
		return s.verbs[btoi(truth(b))]
	case s.text == subjectCause && !mask.Marked(fmt.Sprint(b)):
		d.values = true
		return subjectCause + ": " + strings.Join(strings.Fields(fmt.Sprint(b)), " ")
	case s.named:
	case s.text == "image" && a != nil && b != nil && !mask.Marked(fmt.Sprint(a, b)):
		d.values = true
		return "image " + images(fmt.Sprint(a), fmt.Sprint(b))
	case isScalar(b) && (isScalar(a) || a == nil):
		d.values = true
		x, y := value(a), value(b)
		switch {
		case a == nil && y != "":
			return s.text + " set to " + y
		case x != "" && y != "":
			return s.text + " " + x + " → " + y
		}
	}
	switch {
	case a == nil:
		return s.text + " added"
	case b == nil:
		return s.text + " removed"
	}
	return s.text + " changed"
}

func truth(v any) bool { return fmt.Sprint(v) == "true" }

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// maxValue is the maximum length of a value that is shown, in bytes.
const maxValue = 48

// value formats a value, or returns "" if it is too long or masked.
func value(v any) string {
	s := fmt.Sprint(v)
	if len(s) > maxValue || strings.ContainsAny(s, "\n\r") || mask.Marked(s) || v == nil {
		return ""
	}
	if s == "" || strings.TrimSpace(s) != s {
		return strconv.Quote(s)
	}
	return s
}

// images describes the change of an image without repeating what both have in common: "checkout:1.9.2 → 1.9.3".
func images(a, b string) string {
	repoA, tagA := splitImage(a)
	repoB, tagB := splitImage(b)
	short := func(repo, tag string) string { return repo[strings.LastIndexByte(repo, '/')+1:] + tag }
	switch {
	case repoA == repoB && tagA != "" && tagB != "":
		return short(repoA, tagA) + " → " + tagB[1:]
	case repoA == repoB || short(repoA, "") != short(repoB, ""):
		return short(repoA, tagA) + " → " + short(repoB, tagB)
	}
	return repoA + tagA + " → " + repoB + tagB // different registries
}

// splitImage splits an image into its name and its tag or digest. It shortens digests.
func splitImage(s string) (repo, tag string) {
	if repo, digest, ok := strings.Cut(s, "@"); ok {
		if i := strings.IndexByte(digest, ':'); i > 0 && len(digest) > i+13 {
			digest = digest[:i+13] + "…"
		}
		return repo, "@" + digest
	}
	if i := strings.LastIndexByte(s, ':'); i > strings.LastIndexByte(s, '/') {
		return s[:i], s[i:]
	}
	return s, ""
}
