package dump

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unique"

	"github.com/tidwall/gjson"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/figure"
	"fathom/internal/mask"
)

// assemble turns the lists of all files into resources. It comes last, because an archive's files have any order.
func (l *loader) assemble() error {
	l.Format = cmp.Or(l.format, Plain)
	if l.Format == Plain && placeClusterInfo(l.lists) {
		l.Format = ClusterInfo
	}
	if l.Format == Plain && slices.ContainsFunc(l.lists, isSysdumpList) {
		l.Format = Cilium
	}

	if l.Format == Insights {
		for _, list := range l.lists {
			list.place.kind = kindInInsights(list.file)
		}
	}

	l.readVeleroRecord()
	if l.lacksIndex() {
		l.unreadable(IndexFile, errors.New("the file is missing, so any resource may be incomplete"))
	}

	c := l.buildCatalog()
	for _, list := range l.lists {
		l.collect(c, list)
	}
	if len(c.all) > maxResources {
		return exceeds(figure.Plural(maxResources, "kind"))
	}
	if err := l.identifyCluster(c); err != nil {
		return err
	}

	newest := int64(0)
	for _, r := range slices.Clone(c.all) {
		for _, e := range r.entries {
			newest = max(newest, l.newestTimestampOf(e))

			for _, owner := range e.owners { // its kind must be unknown, and not absent
				if l.index == nil {
					c.ofKind(owner.Value(), "", e.Namespace != "")
				}
			}
		}

		r.chooseVersion()
		r.keepNewestCopies()
	}

	l.Collected, l.TimeEstimated = l.collectionTime(time.Unix(cmp.Or(newest, time.Now().Unix()), 0))
	l.ServerVersion = cmp.Or(l.version, l.versionOfOpenShift(c))
	l.Namespaces = knownNamespaces(c)
	l.WithoutStatuses = l.lacksStatuses(c)
	l.assignLogs(c.byName["pods"].Objects)

	if l.sharedUIDs = l.findSharedUIDs(c); l.sharedUIDs.has(l.ClusterUID) {
		l.ClusterUID = ""
	}

	l.settleCoverage(c)
	l.publish(c)

	return l.checkNotEmpty()
}

func (l *loader) lacksIndex() bool { return l.Format == Fathom && l.index == nil }

func (l *loader) newestTimestampOf(e *entry) int64 {
	if !l.lacksIndex() {
		return e.active
	}

	text, _ := l.Read(nil, e.Object) // the workers have relied on the index; an unreadable object has no time
	return newestTimestamp(string(text))
}

func (l *loader) buildCatalog() *catalog {
	c := newCatalog(l.options.BuiltIn)
	for _, r := range l.served {
		c.declare(r)
	}

	for _, list := range l.lists {
		slices.SortFunc(list.entries, func(a, b entry) int { return cmp.Compare(a.order, b.order) })
		list.completeKinds(c)

		for _, e := range list.entries {
			if e.kind.Value().GroupKind() != definitionKind {
				continue
			}

			if crd, err := l.Read(nil, e.Object); err != nil {
				l.fail(list, err)
			} else {
				c.define(crd)
			}
		}
	}

	return c
}

// declaredKind returns the kind of a list's items by its own kind or else by its path. It is empty if neither says.
func (l *list) declaredKind(c *catalog) schema.GroupVersionKind {
	if kind := l.itemKind(); kind != "" && l.apiVersion != "" {
		return schema.FromAPIVersionAndKind(l.apiVersion, kind)
	}
	if r := c.byName[l.place.resource]; r != nil {
		return r.GVK()
	}

	return l.place.kind
}

// completeKinds gives items their list's kind, which the API server does not repeat.
func (l *list) completeKinds(c *catalog) {
	declared := unique.Make(l.declaredKind(c))

	for i := range l.entries {
		if e := &l.entries[i]; e.kind.Value().Kind == "" || e.kind.Value().Version == "" {
			e.kind = declared
			e.kindless = true
		}
	}
}

// collect adds the objects and the coverage of one list.
func (l *loader) collect(c *catalog, list *list) {
	resources := map[*collection]int{} // how many objects of each

	for i := range list.entries {
		e := &list.entries[i]
		r := c.ofKind(e.kind.Value(), list.place.resource, e.Namespace != "")

		switch {
		case e.kind.Value().Kind == "" && l.Format == Troubleshoot && list.place.layout == anywhere: // a collector's own pod
		case e.kind.Value().Kind == "":
			list.err = cmp.Or(list.err, errors.New("an object has no kind or apiVersion"))
		case r == nil:
		case r.Namespaced && e.Namespace == "":
			list.err = cmp.Or(list.err, fmt.Errorf("a %s has no namespace", r.Kind))
		default:
			if !r.Namespaced {
				e.Namespace = ""
			}
			r.entries = append(r.entries, e)
			resources[r]++
		}
	}

	if len(resources) == 0 && (list.isList || list.place.role != someObjects) {
		if r := c.ofKind(list.declaredKind(c), list.place.resource, list.place.namespace != "" || list.place.role == someObjects); r != nil {
			resources[r] = 0
		}
	}
	if list.manifests > 0 && len(resources) > 0 {
		list.err = cmp.Or(list.err, fmt.Errorf("%s without a creationTimestamp", figure.Plural(list.manifests, "object")))
	}

	for r, count := range resources {
		l.cover(r, list, count)
	}
}

func (l *loader) identifyCluster(c *catalog) error {
	if l.index != nil {
		l.ClusterUID = l.index.ClusterUID
	}

	for _, e := range c.byKind[namespaceKind].entries {
		if e.uid != "" && l.ClusterUID != "" && e.uid != l.ClusterUID {
			return errSeveral
		}
		l.ClusterUID = cmp.Or(l.ClusterUID, e.uid)
	}

	return nil
}

func (l *loader) versionOfOpenShift(c *catalog) string {
	operators := c.byName["clusteroperators.config.openshift.io"]
	if operators == nil {
		return ""
	}

	i, found := slices.BinarySearchFunc(operators.Objects, Object{Name: "kube-apiserver"}, compareNames)
	if !found {
		return ""
	}

	text, _ := l.Read(nil, operators.Objects[i]) // without it, the version stays unknown
	if version := gjson.GetBytes(text, `status.versions.#(name=="kube-apiserver").version`).Str; version != "" {
		return "v" + version
	}
	return ""
}

// chooseVersion takes the resource's usual version if it was collected, and otherwise that of the first object.
func (r *collection) chooseVersion() {
	versionOf := func(e *entry) string { return currentKind(e.kind.Value()).Version }

	if len(r.entries) > 0 && !slices.ContainsFunc(r.entries, func(e *entry) bool { return versionOf(e) == r.Version }) {
		r.Version = versionOf(r.entries[0])
	}
}

// keepNewestCopies chooses among the copies of an object by API version, and then by resourceVersion.
func (r *collection) keepNewestCopies() {
	rank := func(e *entry) int {
		switch kind := e.kind.Value(); {
		case kind == r.GVK():
			return 0
		case currentKind(kind) == r.GVK():
			return 1
		default:
			return 2
		}
	}

	slices.SortFunc(r.entries, func(a, b *entry) int {
		if byName := compareNames(a.Object, b.Object); byName != 0 {
			return byName
		}
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.revision, a.revision), cmp.Compare(a.order, b.order))
	})

	r.entries = slices.CompactFunc(r.entries, func(a, b *entry) bool { return compareNames(a.Object, b.Object) == 0 })

	for _, e := range r.entries {
		if strings.Contains(e.Namespace+e.Name, mask.Hidden) {
			r.broken[e.Namespace] = true
			r.Why = "names are redacted, so several objects may be shown as one"
		}

		if kind := currentKind(e.kind.Value()); kind == r.GVK() {
			r.Objects = append(r.Objects, e.Object)
		} else {
			r.broken[e.Namespace] = true
			r.Why = fmt.Sprintf("mixed API versions are not supported (%s and %s)", kind.GroupVersion(), r.Version)
		}
	}
}

func compareNames(a, b Object) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

func knownNamespaces(c *catalog) []string {
	known := map[string]bool{}

	for _, r := range c.all {
		for _, o := range r.Objects {
			known[o.Namespace] = true
		}
	}
	for _, namespace := range c.byKind[namespaceKind].Objects {
		known[namespace.Name] = true
	}

	delete(known, "")
	return slices.Sorted(maps.Keys(known))
}

func (l *loader) publish(c *catalog) {
	fullDiscovery := l.index != nil && len(l.index.Undiscovered) == 0
	l.Discovered = fullDiscovery || l.index == nil && c.byKind[definitionKind].Complete

	// The first resource with a name wins, which must not depend on the order of the files.
	slices.SortFunc(c.all[c.builtIn:], func(a, b *collection) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Name, b.Name))
	})

	l.byName = map[schema.GroupResource]*Resource{}
	for _, r := range c.all {
		r.entries = nil

		if r.seen || !fullDiscovery && !isPrerelease(r.Version) {
			l.Resources = append(l.Resources, &r.Resource)
			l.byName[r.GVR().GroupResource()] = &r.Resource
		}
	}

	for _, list := range l.lists {
		if list.err != nil {
			l.Problems = append(l.Problems, Problem{list.file, list.err.Error()})
		}
	}
	for _, name := range l.unopened {
		l.Problems = append(l.Problems, Problem{name, "nested archives are skipped: open this archive separately"})
	}

	slices.SortStableFunc(l.Problems, func(a, b Problem) int { return cmp.Compare(a.File, b.File) })
	l.Problems = slices.CompactFunc(l.Problems, func(a, b Problem) bool { return a.File == b.File })
}

func (l *loader) checkNotEmpty() error {
	switch {
	case slices.ContainsFunc(l.Resources, func(r *Resource) bool { return len(r.Objects) > 0 }):
		return nil
	case slices.ContainsFunc(l.lists, func(l *list) bool { return l.manifests > 0 }):
		return fmt.Errorf("%w: the input contains only manifests without a creationTimestamp", ErrNoObjects)
	case len(l.Problems) > 0:
		return fmt.Errorf("%w (%s: %s)", ErrNoObjects, l.Problems[0].File, l.Problems[0].Why)
	case slices.ContainsFunc(l.lists, func(l *list) bool { return l.kind != "" }):
		return fmt.Errorf("%w: the list is empty", ErrNoObjects)
	default:
		return fmt.Errorf("%w; export objects with kubectl get -o yaml or -o json", ErrNoObjects)
	}
}
