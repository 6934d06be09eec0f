package dump

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
)

var (
	definitionKind = schema.GroupKind{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}
	namespaceKind  = schema.GroupKind{Kind: "Namespace"}
)

// maxResources is far above the CRDs that an API server can serve.
const maxResources = 20_000

// catalog stands in for discovery. The first declaration of a kind wins.
type catalog struct {
	all     []*collection
	builtIn int // how many of all
	byKind  map[schema.GroupKind]*collection
	byName  map[string]*collection // "deployments.apps"; without the group too, if that is still free
}

// collection is a resource while the dump is assembled.
type collection struct {
	Resource
	seen       bool // the dump shows that it was served
	defined    bool // by a CRD in the dump
	omitsEmpty bool // see layout
	entries    []*entry
	listed     map[string]bool // namespaces, and "" for the cluster
	inferred   map[string]int  // the same for lists that only seem complete, with the size of the longest
	broken     map[string]bool // where objects were lost, so that no list is complete
}

func newCatalog(builtIn []cluster.Resource) *catalog {
	c := &catalog{byKind: map[schema.GroupKind]*collection{}, byName: map[string]*collection{}}

	for _, r := range builtIn {
		if added := c.declare(r); added != nil {
			added.seen = false
		}
	}

	c.builtIn = len(c.all)
	return c
}

// declare returns nil for what holds no state of a cluster.
func (c *catalog) declare(r cluster.Resource) *collection {
	kind := currentKind(r.GVK())
	if known := c.byKind[kind.GroupKind()]; known != nil {
		known.seen = true
		return known
	}

	taken := c.byName[r.FullName()]
	switch {
	case r.Kind == "" || r.Version == "" || r.Name == "" || strings.Contains(r.FullName(), "/"):
		return nil
	case r.Group == "metrics.k8s.io" || r.Group == "meta.k8s.io" || r.Kind == "ComponentStatus":
		return nil
	case taken != nil && taken.Group == r.Group, len(c.all) > maxResources:
		return nil
	}

	r.Singular = cmp.Or(r.Singular, strings.ToLower(r.Kind))
	added := &collection{Resource: Resource{Resource: r}, seen: true, listed: map[string]bool{}, broken: map[string]bool{}}
	added.inferred = map[string]int{}

	c.all = append(c.all, added)
	c.byKind[kind.GroupKind()] = added
	c.byName[r.FullName()] = added
	for _, name := range []string{r.Name, r.Singular} {
		c.byName[name] = cmp.Or(c.byName[name], added)
	}

	return added
}

// ofKind returns the collection of a kind. Without a CRD, its plural is taken from a file's path, or guessed.
func (c *catalog) ofKind(kind schema.GroupVersionKind, inPath string, namespaced bool) *collection {
	if known := c.byKind[currentKind(kind).GroupKind()]; known != nil {
		known.seen = true
		return known
	}

	plural, named := strings.CutSuffix(inPath, "."+kind.Group)
	if !named {
		plural = guessPlural(kind)
	}

	return c.declare(cluster.Resource{Name: plural, Kind: kind.Kind, Group: kind.Group, Version: kind.Version, Namespaced: namespaced})
}

// guessPlural corrects apimachinery's guess for kinds such as Gateway and Sandbox.
func guessPlural(kind schema.GroupVersionKind) string {
	plural, singular := meta.UnsafeGuessKindToResource(kind)
	endsWith := func(endings ...string) bool {
		return slices.ContainsFunc(endings, func(ending string) bool { return strings.HasSuffix(singular.Resource, ending) })
	}

	switch {
	case endsWith("constraints"):
		return singular.Resource
	case endsWith("ay", "ey", "oy"):
		return singular.Resource + "s"
	case endsWith("x", "ch", "sh"):
		return singular.Resource + "es"
	default:
		return plural.Resource
	}
}

// define declares the resource of a CRD in v1.
func (c *catalog) define(crd []byte) {
	spec := gjson.GetBytes(crd, "spec")
	text := func(path string) string { return strings.Clone(spec.Get(path).Str) }

	r := cluster.Resource{
		Name:       text("names.plural"),
		Singular:   text("names.singular"),
		Kind:       text("names.kind"),
		Group:      text("group"),
		Version:    text("versions.#(storage==true).name"),
		Namespaced: text("scope") != "Cluster",
	}
	for _, name := range spec.Get("names.shortNames").Array() {
		r.ShortNames = append(r.ShortNames, strings.Clone(name.Str))
	}

	if declared := c.declare(r); declared != nil {
		declared.defined = true
	}
}

// isPrerelease is true for versions that most clusters do not serve.
func isPrerelease(version string) bool {
	return strings.Contains(version, "alpha") || strings.Contains(version, "beta")
}
