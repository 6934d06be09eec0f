package placement

import (
	"slices"
	"strings"

	"fathom/internal/figure"
	"fathom/ui/pane"
	"fathom/views/filter"
	"fathom/views/kube"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// matcher says what to highlight. It is immutable, so its results for a node hold until that node changes.
type matcher struct {
	label   string
	node    func(*summary.NodePods) bool
	pod     func(*kinds.PodRow) bool
	narrows bool // what does not match is hidden, even if there is room for it
}

// nodeMatch is what matches on one node.
type nodeMatch struct {
	node  bool
	pods  []bool // by position; nil if none matches
	count int
}

func (m nodeMatch) found() bool       { return m.node || m.count > 0 }
func (m nodeMatch) hasPod(i int) bool { return m.pods != nil && m.pods[i] }

func (m *matcher) match(n *summary.NodePods) nodeMatch {
	result := nodeMatch{node: m.node(n)}

	for i, pod := range n.Pods {
		if !m.pod(pod) {
			continue
		}

		if result.pods == nil {
			result.pods = make([]bool, len(n.Pods))
		}
		result.pods[i] = true
		result.count++
	}

	return result
}

// parseFilter also takes "app=web" for a label selector, unless it has the effect of a taint.
func parseFilter(expr string) (filter.Filter, error) {
	if looksLikeSelector := strings.Contains(expr, "=") || strings.Contains(expr, "in ("); looksLikeSelector && !strings.Contains(expr, ":") && !filter.HasOption(expr) {
		if selector, err := filter.Parse("-l " + expr); err == nil {
			return selector, nil
		}
	}

	return filter.Parse(expr)
}

// matchFilter returns nil for an empty filter.
func matchFilter(text filter.Filter) *matcher {
	if text.IsEmpty() {
		return nil
	}

	either, _ := parseFilter(text.String()) // it has been parsed as text

	return &matcher{
		label: "/" + text.String(), narrows: true,
		node: func(n *summary.NodePods) bool {
			return text.Match(nodeText(n), n.Node.Labels) || either.Match(nodeText(n), n.Node.Labels)
		},
		pod: func(pod *kinds.PodRow) bool {
			if pod.Node == "" {
				return text.Match(pendingText(pod), pod.Labels) || either.Match(pendingText(pod), pod.Labels)
			}

			// Nearly every node has a pod that a negation matches, so it could exclude none.
			matches := func(text string) bool { return either.Match(text, pod.Labels) }
			return !text.Not && (matches(pod.Name) || matches(pod.Status) || matches(pod.Namespace+"/"+pod.Name))
		},
	}
}

func nodeText(n *summary.NodePods) string {
	node := n.Node
	return strings.Join([]string{
		node.Name, node.Zone, node.Status, node.Roles, strings.Join(kube.TaintList(node.Taints), " "), strings.Join(node.Conditions, " "),
	}, " ")
}

func pendingText(p *kinds.PodRow) string {
	return strings.Join([]string{p.Namespace, p.Name, p.Status, kube.Owner(p.Workload), pendingReason(p)}, " ")
}

// matchSelection highlights a node, or the workload of anything else. It returns nil for an object without pods.
func matchSelection(selected pane.Selection) *matcher {
	object := selected.Object
	if object.GVR == kinds.Nodes() {
		return &matcher{
			label: object.Name,
			node:  func(n *summary.NodePods) bool { return n.Node.Name == object.Name },
			pod:   func(pod *kinds.PodRow) bool { return pod.Node == object.Name },
		}
	}

	name, belongs := kube.PodsAround(selected)
	if belongs == nil {
		return nil
	}

	return &matcher{label: name, node: func(*summary.NodePods) bool { return false }, pod: belongs}
}

// firstMatch returns the position for a cursor that the user has not moved. It runs once for each selection.
func (pic *placed) firstMatch() int {
	if pic.tally.nodes == 0 && pic.tally.pending > 0 {
		return len(pic.nodes)
	}

	return max(0, slices.IndexFunc(pic.nodes, func(n placedNode) bool { return n.match.found() }))
}

// tally sums up the matches.
type tally struct{ pods, pending, nodes, zones int }

func (t tally) String() string {
	var parts []string
	for _, part := range []struct {
		count int
		noun  string
	}{{t.pods, "pod"}, {t.nodes, "node"}, {t.zones, "zone"}, {t.pending, "pending pod"}} {
		if part.count > 0 {
			parts = append(parts, figure.Plural(part.count, part.noun))
		}
	}

	if parts == nil {
		return "no matches"
	}
	return strings.Join(parts, ", ")
}
