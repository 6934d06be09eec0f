package watchers

import (
	"strings"

	"fathom/watchers/encoded"

	"github.com/tidwall/gjson"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// ListOptions say which page of which objects [Origin.List] returns.
type ListOptions struct {
	GVR            schema.GroupVersionResource
	Namespace      string // one, or empty for all
	Labels, Fields string // selectors as in a request to an API server; see [ListOptions.Filter]
	Form           Form
	Limit          int64  // the most objects in the page
	Continue       string // from the page before; empty for the first
}

// Form is how much of the objects of a list is needed. An origin may always return them whole, as it has them.
type Form int

const (
	Whole    Form = iota // every field, also those that fathom's types do not have
	Compact              // they are decoded into their Go type, so protobuf is best, and needs no envelope
	OnlyMeta             // like Compact, but only their metadata is looked at
	OnlyName             // like OnlyMeta, but their names will do if more would mean reading Secrets
)

// Page is a part of a list.
type Page struct {
	metav1.ListMeta // Continue is empty in the last page
	Items           [][]byte
	Kind            string // of items in JSON that do not name it
}

// Filter returns a function that reports whether an object matches the selectors, for origins that cannot select by
// themselves. Any field with a text can be selected; one that is missing is empty.
func (o ListOptions) Filter() (func(obj []byte) (bool, error), error) {
	byLabels, err := labels.Parse(o.Labels)
	if err != nil {
		return nil, err
	}
	byFields, err := fields.ParseSelector(o.Fields)
	if err != nil {
		return nil, err
	}

	return func(obj []byte) (bool, error) {
		if matches, err := matchesLabels(obj, byLabels); !matches {
			return false, err
		}
		return matchesFields(obj, byFields)
	}, nil
}

func matchesLabels(obj []byte, selector labels.Selector) (bool, error) {
	if selector.Empty() {
		return true, nil
	}

	meta, err := encoded.CutMeta.DecodeMetadata(obj)
	return err == nil && selector.Matches(labels.Set(meta.Labels)), err
}

func matchesFields(obj []byte, selector fields.Selector) (bool, error) {
	if selector.Empty() {
		return true, nil
	}

	textAt := func(path []string) string {
		for i, name := range path {
			path[i] = gjson.Escape(name)
		}
		return gjson.GetBytes(obj, strings.Join(path, ".")).Str
	}
	if !encoded.IsJSON(obj) {
		o, err := withoutFieldSets.object(obj, schema.GroupVersionKind{})
		if err != nil {
			return false, err
		}
		textAt = func(path []string) string { return TextAt(o.Object, path...) }
	}

	has := fields.Set{}
	for _, r := range selector.Requirements() {
		has[r.Field] = textAt(strings.Split(r.Field, "."))
	}

	return selector.Matches(has), nil
}
