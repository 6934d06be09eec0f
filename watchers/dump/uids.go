package dump

import (
	"cmp"
	"encoding/json"
	"hash/maphash"
	"path"

	"github.com/tidwall/gjson"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// Rows and references go by UID. If all UIDs were replaced with one word before a dump was shared, the object's kind
// and name are appended to it, in the object and in each reference.

var uidSeed = maphash.MakeSeed()

// hashUID returns 0 for no UID. A real one only counts within its kind, because some objects are served as two kinds,
// such as Namespace and Project.
func hashUID(uid, kind string) uint64 {
	const uuidLength = 36

	switch len(uid) {
	case 0:
		return 0
	case uuidLength:
		return maphash.Comparable(uidSeed, [2]string{uid, kind})
	default:
		return maphash.String(uidSeed, uid)
	}
}

// sharedUIDs are those that several objects have.
type sharedUIDs struct {
	words         map[string]bool
	clusterScoped map[schema.GroupKind]bool
}

// findSharedUIDs returns nil if there are none. Each object must have only one entry left.
func (l *loader) findSharedUIDs(c *catalog) *sharedUIDs {
	shared := &sharedUIDs{words: map[string]bool{}, clusterScoped: map[schema.GroupKind]bool{}}
	counts := map[uint64]int{}

	for _, r := range c.all {
		shared.clusterScoped[r.GVK().GroupKind()] = !r.Namespaced

		for _, e := range r.entries {
			if counts[e.uidHash]++; e.uidHash != 0 && counts[e.uidHash] == 2 {
				text, _ := l.Read(nil, e.Object) // an unreadable object gets no row
				shared.words[gjson.GetBytes(text, "metadata.uid").Str] = true
			}
		}
	}

	if delete(shared.words, ""); len(shared.words) == 0 {
		return nil
	}
	return shared
}

func (s *sharedUIDs) has(uid string) bool { return s != nil && s.words[uid] }

// distinguish returns an object's JSON with a UID of its own for each object that it names.
func (s *sharedUIDs) distinguish(text []byte) ([]byte, error) {
	if s == nil {
		return text, nil
	}

	var object unstructured.Unstructured
	if utiljson.Unmarshal(text, &object.Object) != nil {
		return nil, ErrInvalid
	}

	if uid := string(object.GetUID()); s.has(uid) {
		object.SetUID(types.UID(path.Join(uid, object.GetKind(), object.GetNamespace(), object.GetName())))
	}
	s.distinguishReferences(object.Object, object.GetNamespace())

	return json.Marshal(object.Object)
}

func (s *sharedUIDs) distinguishReferences(value any, ownNamespace string) {
	switch value := value.(type) {
	case []any:
		for _, child := range value {
			s.distinguishReferences(child, ownNamespace)
		}
	case map[string]any:
		for _, child := range value {
			s.distinguishReferences(child, ownNamespace)
		}

		field := func(name string) string {
			text, _ := value[name].(string)
			return text
		}
		if !s.has(field("uid")) || field("kind") == "" {
			return
		}

		namespace := cmp.Or(field("namespace"), ownNamespace)
		if s.clusterScoped[schema.FromAPIVersionAndKind(field("apiVersion"), field("kind")).GroupKind()] {
			namespace = ""
		}
		value["uid"] = path.Join(field("uid"), field("kind"), namespace, field("name"))
	}
}
