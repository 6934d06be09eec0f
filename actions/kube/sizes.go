package kube

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
)

// unset is typed in place of a quantity to remove it.
const unset = "-"

// containerSizes are the values typed for one container. Without a name, that is the only main container.
type containerSizes struct {
	name  string
	sizes []size
}

// size is the request or the limit for one resource.
type size struct{ resource, of, value string }

// sizesInput asks for requests and limits, starting with the present ones.
func sizesInput(note string) *actions.Input {
	return &actions.Input{
		Prompt: "REQUEST/LIMIT", Example: "cpu=100m/500m memory=1Gi",
		Check: func(_ actions.Target, s string) error { _, err := parseSizes(s); return err },
		Current: current(func(_ actions.Target, o *unstructured.Unstructured) (string, string, error) {
			return formatSizes(o), "[CONTAINER] cpu=REQUEST/LIMIT memory=REQUEST/LIMIT; omitted values are unchanged." + note, nil
		}),
	}
}

// formatSizes returns the resources of all containers in the form that parseSizes parses.
func formatSizes(o *unstructured.Unstructured) string {
	var parts []string

	all, _ := containers(o)
	for _, container := range all {
		words := []string{fmt.Sprint(container["name"])}

		for _, name := range []string{"cpu", "memory"} {
			request, _, _ := unstructured.NestedString(container, "resources", "requests", name)
			limit, _, _ := unstructured.NestedString(container, "resources", "limits", name)

			if request != "" || limit != "" {
				words = append(words, strings.TrimSuffix(name+"="+request+"/"+limit, "/"))
			}
		}

		if len(all) == 1 && len(words) == 1 {
			return "" // there is nothing to edit, and an empty field shows the example
		}
		parts = append(parts, strings.Join(words, " "))
	}

	return strings.Join(parts, ", ")
}

// parseSizes parses "app cpu=100m/500m memory=1Gi, proxy cpu=50m". As in kubectl's "cpu=1,memory=1Gi", a comma
// without a name after it continues with the same container.
func parseSizes(s string) ([]containerSizes, error) {
	var all []containerSizes

	for word := range strings.FieldsSeq(strings.ReplaceAll(s, ",", " ")) {
		if !strings.Contains(word, "=") {
			all = append(all, containerSizes{name: word})
			continue
		}

		sizes, err := parseRequestAndLimit(word)
		if err != nil {
			return nil, err
		}

		if len(all) == 0 {
			all = append(all, containerSizes{})
		}
		last := &all[len(all)-1]
		last.sizes = append(last.sizes, sizes...)
	}

	if len(all) == 0 {
		return nil, errors.New("expected [CONTAINER] cpu=100m/500m memory=128Mi/256Mi")
	}
	return all, nil
}

func parseRequestAndLimit(word string) ([]size, error) {
	name, values, _ := strings.Cut(word, "=")
	if name != "cpu" && name != "memory" {
		return nil, fmt.Errorf("%q: expected cpu=REQUEST/LIMIT or memory=REQUEST/LIMIT", word)
	}

	request, limit, _ := strings.Cut(values, "/")
	sizes := []size{{name, "requests", request}, {name, "limits", limit}}
	sizes = slices.DeleteFunc(sizes, func(s size) bool { return s.value == "" })

	for _, s := range sizes {
		if s.value == unset || s.value == "0" { // a request of 0 keeps it from defaulting to the limit
			continue
		}
		if err := checkQuantity(s.value); err != nil {
			return nil, err
		}
	}

	return sizes, nil
}

// setSizes implements [Change.Edit].
func setSizes(o *unstructured.Unstructured, r actions.Request) error {
	typed, err := parseSizes(r.Input)
	if err != nil {
		return err
	}

	all, _ := containers(o)
	for _, wanted := range typed {
		i, err := findContainer(o, r.Target, wanted.name)
		if err != nil {
			return err
		}

		for _, s := range wanted.sizes {
			path := []string{"resources", s.of, s.resource}
			present, _, _ := unstructured.NestedString(all[i], path...)

			if s.value == unset {
				unstructured.RemoveNestedField(all[i], path...)
			} else if !isSameQuantity(present, s.value) {
				if err := unstructured.SetNestedField(all[i], s.value, path...); err != nil {
					return err
				}
			}
		}
	}

	return nil
}

// findContainer returns an index into [containers].
func findContainer(o *unstructured.Unstructured, t actions.Target, name string) (int, error) {
	all, main := containers(o)

	var names []string
	for _, container := range all {
		names = append(names, fmt.Sprint(container["name"]))
	}

	switch i := slices.Index(names, name); {
	case i >= 0:
		return i, nil
	case name != "":
		return 0, actions.Refuse("%s has no container %s (containers: %s)", t, name, strings.Join(names, ", "))
	case main != 1:
		return 0, actions.Refuse("%s has %d containers: start with the name of one (%s)", t, main, strings.Join(names, ", "))
	default:
		return 0, nil
	}
}

func isSameQuantity(a, b string) bool {
	first, errFirst := resource.ParseQuantity(a)
	second, errSecond := resource.ParseQuantity(b)

	return errFirst == nil && errSecond == nil && first.Cmp(second) == 0
}
