package cluster

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/openapi3"
	"k8s.io/kube-openapi/pkg/validation/spec"
)

// fieldChanger makes random changes to JSON objects. All that it knows of them is the API server's OpenAPI schema.
type fieldChanger struct {
	t       *testing.T
	random  *rand.Rand
	schemas map[string]*spec.Schema
	root    *spec.Schema
}

func newFieldChanger(t *testing.T, s *sandbox, kind schema.GroupVersionKind, random *rand.Rand) *fieldChanger {
	document, err := openapi3.NewRoot(s.kube.Discovery().OpenAPIV3()).GVSpec(kind.GroupVersion())
	must(t, err)

	group := kind.Group
	if group == "" {
		group = "core"
	}

	schemas := document.Components.Schemas
	return &fieldChanger{t, random, schemas, schemas["io.k8s.api."+group+"."+kind.Version+"."+kind.Kind]}
}

func (f *fieldChanger) resolve(s spec.Schema) spec.Schema {
	if len(s.AllOf) == 1 {
		s = s.AllOf[0]
	}
	if name, ok := strings.CutPrefix(s.Ref.String(), "#/components/schemas/"); ok {
		return *f.schemas[name]
	}

	return s
}

type schemaField struct {
	path     []string
	hasParts bool
}

// listFields returns every field of metadata and spec down to the third level, in random order.
func (f *fieldChanger) listFields() (all []schemaField) {
	var walk func(s spec.Schema, path []string)
	walk = func(s spec.Schema, path []string) {
		s = f.resolve(s)

		if len(s.Properties) == 0 || len(path) == 3 {
			all = append(all, schemaField{path, s.Type.Contains("object") || s.Type.Contains("array")})
			return
		}

		for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
			walk(s.Properties[name], append(slices.Clone(path), name))
		}
	}

	for _, top := range []string{"metadata", "spec"} {
		walk(f.root.Properties[top], []string{top})
	}
	f.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })

	return all
}

// changeField gives a field another value: a new one, or the one that it has in the object donor.
func (f *fieldChanger) changeField(object, donor json.RawMessage, path []string) json.RawMessage {
	var descend func(s spec.Schema, value, donated json.RawMessage, path []string) json.RawMessage
	descend = func(s spec.Schema, value, donated json.RawMessage, path []string) json.RawMessage {
		if len(path) == 0 {
			if donates := f.random.IntN(3) == 0; donates && donated != nil {
				return donated
			}
			return f.change(s, value)
		}

		members, name := f.members(value), path[0]
		members[name] = descend(f.resolve(s).Properties[name], members[name], f.members(donated)[name], path[1:])

		return f.encodeObject(members)
	}

	return descend(*f.root, object, donor, path)
}

// change removes a value, or changes or adds one of its parts. nil stands for no value.
func (f *fieldChanger) change(s spec.Schema, value json.RawMessage) json.RawMessage {
	s = f.resolve(s)

	switch removes := f.random.IntN(4) == 0; {
	case removes && value != nil:
		return nil

	case s.Type.Contains("object"):
		members := f.members(value)
		name := f.pickMember(s, members)
		members[name] = f.change(memberSchema(s, name), members[name])
		return f.encodeObject(members)

	case s.Type.Contains("array"):
		var items []json.RawMessage
		if value != nil {
			must(f.t, json.Unmarshal(value, &items))
		}

		if i := f.random.IntN(len(items) + 1); i < len(items) {
			items[i] = f.change(*s.Items.Schema, items[i])
		} else {
			items = append(items, f.create(*s.Items.Schema))
		}

		text, err := json.Marshal(slices.DeleteFunc(items, func(item json.RawMessage) bool { return item == nil }))
		must(f.t, err)
		return text

	default:
		return f.create(s)
	}
}

// pickMember prefers the members that are set, because few of the others lead to a valid object.
func (f *fieldChanger) pickMember(s spec.Schema, members map[string]json.RawMessage) string {
	switch usesExisting := f.random.IntN(4) > 0; {
	case usesExisting && len(members) > 0:
		return f.oneOf(slices.Sorted(maps.Keys(members))...)
	case len(s.Properties) > 0:
		return f.oneOf(slices.Sorted(maps.Keys(s.Properties))...)
	default:
		return "added"
	}
}

func memberSchema(s spec.Schema, name string) spec.Schema {
	if s.AdditionalProperties != nil && s.AdditionalProperties.Schema != nil {
		return *s.AdditionalProperties.Schema
	}

	return s.Properties[name]
}

// create returns a value with its required parts and one other.
func (f *fieldChanger) create(s spec.Schema) json.RawMessage {
	switch s = f.resolve(s); {
	case len(s.Enum) > 0:
		text, err := json.Marshal(s.Enum[f.random.IntN(len(s.Enum))])
		must(f.t, err)
		return text

	case s.Type.Contains("object"):
		members := map[string]json.RawMessage{}
		for _, name := range append(slices.Clone(s.Required), f.pickMember(s, nil)) {
			members[name] = f.create(memberSchema(s, name))
		}
		return f.encodeObject(members)

	case s.Type.Contains("array"):
		return json.RawMessage("[" + string(f.create(*s.Items.Schema)) + "]")
	case s.Type.Contains("boolean"):
		return json.RawMessage(f.oneOf("true", "false"))
	case s.Type.Contains("string"):
		return json.RawMessage(strconv.Quote(f.oneOf("other", "stray", "7")))
	default: // an integer, a quantity or a percentage
		return json.RawMessage(f.oneOf("0", "0", "1", "3"))
	}
}

func (f *fieldChanger) oneOf(values ...string) string { return values[f.random.IntN(len(values))] }

func (f *fieldChanger) members(object json.RawMessage) map[string]json.RawMessage {
	members := map[string]json.RawMessage{}
	if object != nil && string(object) != "null" {
		must(f.t, json.Unmarshal(object, &members))
	}

	return members
}

func (f *fieldChanger) encodeObject(members map[string]json.RawMessage) json.RawMessage {
	maps.DeleteFunc(members, func(_ string, value json.RawMessage) bool { return value == nil })

	text, err := json.Marshal(members)
	must(f.t, err)

	return text
}
