package dump

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// cover notes what a list proves about a resource.
func (l *loader) cover(r *collection, list *list, count int) {
	at := list.place
	fromKubectl := at.role == kubectlList || l.Format == Plain || l.Format == ClusterInfo

	switch {
	case list.err != nil && at.role != someObjects:
		r.broken[at.namespace] = true
		r.Why = path.Base(list.file) + " could not be read"
	case list.err != nil:
		r.Why = path.Base(list.file) + " could not be read"
	case list.paged:
		r.Why = path.Base(list.file) + " is only one page of a paginated list"
	case at.role == partOfList && at.format == MustGather && !l.fullGather:
	case at.role == partOfList, at.role == wholeList && list.isList && r.Namespaced == (at.namespace != ""):
		r.listed[at.namespace] = true
		r.omitsEmpty = at.omitsEmpty && r.Namespaced
	case isSysdumpList(list):
		r.listed[""] = true
	case !list.isList || !fromKubectl: // such as the events of one pod in a bundle
	case !r.Namespaced:
		r.inferred[""] = max(r.inferred[""], count)
	default:
		if namespace, known := list.scope(); known {
			r.inferred[namespace] = max(r.inferred[namespace], count)
		}
	}
}

// confirmInferred believes a list unless the dump has objects that it lacks. It then had a selector, or is from another time.
func (r *collection) confirmInferred() {
	counts := map[string]int{}
	for _, o := range r.Objects {
		counts[o.Namespace]++
	}
	counts[""] = len(r.Objects)

	for namespace, listed := range r.inferred {
		if listed >= counts[namespace] {
			r.listed[namespace] = true
		} else {
			r.Why = cmp.Or(r.Why, "the dump's files list different sets of objects")
		}
	}
}

var namespaceInLink = regexp.MustCompile(`/namespaces/([^/]+)/`)

// scope infers what kubectl get was asked for. It lists one namespace or all, and the same for each kind.
func (l *list) scope() (namespace string, known bool) {
	if match := namespaceInLink.FindStringSubmatch(l.selfLink); match != nil {
		return match[1], true
	}

	for _, e := range l.entries {
		if e.Namespace != "" && namespace != "" && e.Namespace != namespace {
			return "", true
		}
		namespace = cmp.Or(namespace, e.Namespace)
	}

	return namespace, namespace != ""
}

// clusterInfoKinds are the lists that kubectl cluster-info dump writes for each namespace, in its order.
var clusterInfoKinds = []string{"Event", "ReplicationController", "Service", "DaemonSet", "Deployment", "ReplicaSet", "Pod"}

// placeClusterInfo recognises kubectl cluster-info dump, and finds the namespaces of its empty lists.
func placeClusterInfo(lists []*list) (found bool) {
	placeIn := func(namespace string, group []*list) {
		found = true
		for _, list := range group {
			if namespace != "" {
				list.place = place{layout: &layout{role: wholeList}, namespace: namespace}
			}
		}
	}

	byDirectory := map[string][]*list{}
	for i, first := range lists {
		if slices.Contains(clusterInfoKinds, first.itemKind()) {
			byDirectory[path.Dir(first.file)] = append(byDirectory[path.Dir(first.file)], first)
		}

		group := lists[i:min(len(lists), i+len(clusterInfoKinds))]
		if slices.EqualFunc(group, clusterInfoKinds, func(l *list, kind string) bool { return l.itemKind() == kind && l.file == first.file }) {
			placeIn(namespaceOfAny(group), group)
		}
	}

	for dir, group := range byDirectory {
		if slices.ContainsFunc(group, func(l *list) bool { return strings.HasPrefix(path.Base(l.file), "replication-controllers.") }) {
			placeIn(cmp.Or(namespaceOfAny(group), path.Base(dir)), group)
		}
	}

	return found
}

func namespaceOfAny(lists []*list) string {
	for _, list := range lists {
		if namespace, known := list.scope(); known {
			return namespace
		}
	}

	return ""
}

// settleCoverage adds the dump's own records, and decides what is complete.
func (l *loader) settleCoverage(c *catalog) {
	for _, r := range c.all {
		r.confirmInferred()
	}
	for _, q := range l.queries {
		if r := c.byName[q.Resource]; r != nil && q.Error == nil && r.Namespaced == (q.Namespace != "") {
			r.listed[q.Namespace] = true
		}
	}
	for _, q := range l.failed {
		if r := c.byName[q.Resource]; r != nil {
			r.broken[q.Namespace] = true
			r.Why = "the collector's request failed"
		}
	}
	if l.listsCustom && !l.unknownFailures {
		coverEmptyCustomResources(c)
	}
	if l.index != nil {
		applyIndex(c, l.index)
	}

	// A tool that was given some namespaces writes only these. Every cluster has the three below.
	namespaces := c.byKind[namespaceKind]
	for _, name := range []string{"default", "kube-public", systemNamespace} {
		if _, found := slices.BinarySearchFunc(namespaces.Objects, Object{Name: name}, compareNames); !found && l.index == nil {
			delete(namespaces.listed, "")
		}
	}

	allKnown := namespaces.listed[""] && len(namespaces.broken) == 0
	visited := l.visitedNamespaces(c)

	for _, r := range c.all {
		if r.omitsEmpty {
			maps.Copy(r.listed, visited)
		}

		if l.selected {
			r.Why = "filtered by a label selector"
		} else {
			r.settle(l.Namespaces, allKnown)
		}
	}
}

// visitedNamespaces returns those in which the collector has listed each kind.
func (l *loader) visitedNamespaces(c *catalog) map[string]bool {
	visited := maps.Clone(c.byName["pods"].listed)
	if accounts := c.byName["serviceaccounts"]; accounts != nil && l.Format == Rancher { // a namespace without pods has no file for them
		maps.Copy(visited, accounts.listed)
	}

	return visited
}

// coverEmptyCustomResources is for troubleshoot.sh, which lists each CRD's objects, and writes no file if there are none.
func coverEmptyCustomResources(c *catalog) {
	for _, r := range c.all {
		switch {
		case !r.defined || len(r.Objects) > 0 || r.Why != "":
		case r.Namespaced:
			r.omitsEmpty = true
		default:
			r.listed[""] = true
		}
	}
}

func applyIndex(c *catalog, index *Index) {
	for _, indexed := range index.Resources {
		r := c.byName[schema.GroupResource{Group: indexed.Group, Resource: indexed.Resource}.String()]
		if r == nil {
			continue
		}

		r.Why = cmp.Or(r.Why, indexed.Error)
		if missing := indexed.Objects - len(r.Objects); missing > 0 {
			r.Why = cmp.Or(r.Why, fmt.Sprintf("the dump is missing %d of the %d objects listed in its index", missing, indexed.Objects))
			continue
		}

		for _, namespace := range indexed.Namespaces {
			r.listed[namespace] = true
		}
		if indexed.Complete {
			r.listed[""] = true
		}
	}
}

func (r *collection) settle(namespaces []string, allKnown bool) {
	inEach := r.Namespaced && allKnown && !slices.ContainsFunc(namespaces, func(name string) bool { return !r.listed[name] })

	if r.Complete = len(r.broken) == 0 && (r.listed[""] || inEach); r.Complete {
		r.Why = ""
		return
	}

	r.Covered = slices.DeleteFunc(slices.Sorted(maps.Keys(r.listed)), func(name string) bool {
		return name == "" || r.broken[name] || r.broken[""]
	})
}
