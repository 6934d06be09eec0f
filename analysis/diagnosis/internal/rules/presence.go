package rules

import (
	"hash/maphash"
	"slices"

	"k8s.io/apimachinery/pkg/types"
)

var presenceSeed = maphash.MakeSeed()

// Presence says which objects a scan has seen. It keeps only a hash of each name, because there may be very many.
type Presence struct{ hashes []uint64 }

// Add notes an object.
func (p *Presence) Add(namespace, name string) {
	p.hashes = append(p.hashes, hashName(namespace, name))
}

// Has goes through all objects.
func (p *Presence) Has(namespace, name string) bool {
	return slices.Contains(p.hashes, hashName(namespace, name))
}

func hashName(namespace, name string) uint64 {
	return maphash.Comparable(presenceSeed, types.NamespacedName{Namespace: namespace, Name: name})
}
