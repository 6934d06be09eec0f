package networkrules

import (
	"hash/maphash"
	"slices"
	"strings"

	"fathom/watchers/kinds"
)

// strays are the pods of a namespace that no Service selects, one of each workload.
type strays struct {
	pods map[kinds.ObjectName]*kinds.PodRow

	// These are built on first use.
	byLabel   map[string][]*kinds.PodRow
	byVariant map[uint64][]string // labels; see [variantsOf]
}

// nearlySelectedBy returns a pod that a selector only misses by a typo, or nil. The receiver may be nil.
func (s *strays) nearlySelectedBy(selector string) (found *kinds.PodRow) {
	if s == nil {
		return nil
	}
	s.buildIndex()

	terms := strings.Split(selector, ",")
	for _, term := range terms {
		for _, label := range s.typosOf(term) {
			for _, pod := range s.byLabel[label] {
				if (found == nil || pod.Name < found.Name) && missesOnly(pod, term, terms) {
					found = pod
				}
			}
		}
	}

	return found
}

func missesOnly(pod *kinds.PodRow, missed string, terms []string) bool {
	has := strings.Split(string(pod.Labels), ",")

	return !slices.ContainsFunc(terms, func(term string) bool { return slices.Contains(has, term) == (term == missed) })
}

func (s *strays) buildIndex() {
	if s.byLabel != nil {
		return
	}

	s.byLabel, s.byVariant = map[string][]*kinds.PodRow{}, map[uint64][]string{}
	for _, pod := range s.pods {
		for label := range strings.SplitSeq(string(pod.Labels), ",") {
			s.byLabel[label] = append(s.byLabel[label], pod)
		}
	}

	for label := range s.byLabel {
		if strings.Contains(label, "-hash=") { // no Service is written with one
			continue
		}
		for _, variant := range variantsOf(label) {
			s.byVariant[variant] = append(s.byVariant[variant], label)
		}
	}
}

func (s *strays) typosOf(term string) (labels []string) {
	for _, variant := range variantsOf(term) {
		for _, label := range s.byVariant[variant] {
			if label != term && !slices.Contains(labels, label) && isTypo(term, label) {
				labels = append(labels, label)
			}
		}
	}

	return labels
}

var variantSeed = maphash.MakeSeed()

// variantsOf hashes a label, and the label without each of its letters. Two labels that differ by a typo share one of these.
func variantsOf(label string) []uint64 {
	variants := append(make([]uint64, 0, len(label)+1), maphash.String(variantSeed, label))
	shorter := make([]byte, 0, len(label))

	for i := range len(label) {
		if label[i] < '0' || label[i] > '9' {
			shorter = append(append(shorter[:0], label[:i]...), label[i+1:]...)
			variants = append(variants, maphash.Bytes(variantSeed, shorter))
		}
	}

	return variants
}

// isTypo reports whether two labels differ in one letter, or in the order of two. A digit, or a last letter behind a dash as in "zone-a",
// tells siblings apart.
func isTypo(a, b string) bool {
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	sibling := same > 0 && strings.Contains("-=", a[same-1:same]) && len(a) == same+1
	for a, b = a[same:], b[same:]; a != "" && b != "" && a[len(a)-1] == b[len(b)-1]; {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	swapped := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
	return (swapped || len(a) <= 1 && len(b) <= 1) && !sibling && !strings.ContainsAny(a+b, "0123456789")
}
