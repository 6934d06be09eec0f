package kube

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/runtime/schema"

	execactions "fathom/actions/exec"
	"fathom/analysis/capacity"
	"fathom/internal/figure"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube/exec"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Kind is how one resource is shown.
type Kind struct {
	kinds.Resource
	Short   []string                                   // names beside the plural that open it: "po", "pod"
	Columns []list.Column                              // without namespace, name and age, which every kind has
	Keys    []views.Key                                // of its rows, beside those that every object has
	Sort    string                                     // key of the column it is sorted by at first; empty: namespace, name
	Desc    bool                                       // it is sorted from the largest down
	Down    func(r feed.Row) (pane.Ref, bool)          // Enter; nil: YAML
	Go      func(env *views.Env, typed string) tea.Cmd // see [views.View]
	// With are other resources that its rows are made of, by Row, as in [watchers.Join]. Their namespace is the pane's.
	With []watchers.Relation
	Uses *Uses // the CPU and memory that its objects use; nil: none
	Row  func(r feed.Row, related [][]feed.Row) feed.Row
	// Adjust changes the columns that the server prints, for a kind without typed rows. It may be nil.
	Adjust func([]list.Column) []list.Column
	// OfObject is its view's [views.View.OfObject].
	OfObject func(pane.Object) (pane.Ref, error)
}

// Typed are the kinds with slim typed rows, in the order the palette shows them.
func Typed() []Kind {
	return []Kind{podKind(), NodeKind(), namespaceKind(),
		workloadKind(kinds.Deployments(), "deploy", "dp", "deployment"), workloadKind(kinds.StatefulSets(), "sts", "statefulset"),
		workloadKind(kinds.DaemonSets(), "ds", "daemonset"), workloadKind(kinds.ReplicaSets(), "rs", "replicaset"),
		jobKind(), cronJobKind(), serviceKind(), endpointSliceKind(), ingressKind(), eventKind()}
}

// Columns returns the columns of a list whose columns do not depend on the cluster, by any name that opens it. For others, it
// returns nil.
func Columns(name string) []list.Column {
	for _, k := range Typed() {
		if name != k.GVR.Resource && name != k.GVR.GroupResource().String() && !slices.Contains(k.Short, name) {
			continue
		}
		if k.Uses != nil {
			k.Columns = NewMeter(*k.Uses).beside(k.Columns, nil)
		}
		return k.columns(time.Now)
	}
	return nil
}

// ResourceViews are the views of the kinds with typed rows, and the one of all other resources.
func ResourceViews() []views.View {
	var out []views.View
	for _, k := range Typed() {
		var keys []views.Key
		if k.Uses != nil {
			keys = TopKeys()
		}
		if slices.Contains(execactions.ForwardPorts(nil).Resources, k.GVR.Resource) {
			k.Keys = append(slices.Clone(k.Keys), exec.ForwardKeys(k.GVR == kinds.Pods() || k.GVR.Resource == "services")...)
		}
		if k.GVR == kinds.Pods() {
			keys = append(keys, RestartsKey(), addressKey())
			k.Keys = append(k.Keys, exec.CopyKey())
		}
		out = append(out, views.View{Keys: keys,
			Name: k.GVR.Resource, Aliases: append(k.Short, k.GVR.GroupResource().String()), Title: k.Kind + "s",
			On: []string{k.GVR.Resource}, Bare: !k.Namespaced, Go: k.Go, OfObject: k.OfObject,
			RowKeys: k.Keys, Over: []keymap.Scope{keymap.Objects, keymap.Changes, keymap.Table},
			Needs: views.Objects, Merges: true, Open: k.newPane,
		})
	}
	return append(out, views.View{
		Name: "other resources", Rest: true, Title: "Objects", Over: []keymap.Scope{keymap.Objects, keymap.Changes, keymap.Table},
		Shared: []views.Key{editKey(), duplicateKey(), ownerKey(), views.NewKey("object.xray", "B", "dependency tree (xray)", views.Show("xray")), eventsKey()},
		Other:  otherKeys(), Needs: views.Objects, Merges: true, Open: newListed,
	})
}

// ClassStyle is the colour of a class of pods.
func ClassStyle(c kinds.PodClass) theme.Style {
	return [...]theme.Style{
		kinds.PodRunning: theme.Good, kinds.PodNotReady: theme.Warn, kinds.PodStarting: theme.Info, kinds.PodPending: theme.Pending,
		kinds.PodFailing: theme.Bad, kinds.PodTerminating: theme.Gone, kinds.PodCompleted: theme.Dim, kinds.PodUnknown: theme.Warn,
	}[c]
}

// ClassGlyph tells classes of pods apart without colour.
func ClassGlyph(th *theme.Theme, c kinds.PodClass) rune {
	g := th.Glyphs()
	return [...]rune{
		kinds.PodRunning: g.Cell, kinds.PodNotReady: g.Warn, kinds.PodStarting: g.Info, kinds.PodPending: g.Pending,
		kinds.PodFailing: g.Bad, kinds.PodTerminating: g.Gone, kinds.PodCompleted: g.CellEmpty, kinds.PodUnknown: g.Unknown,
	}[c]
}

func podKind() Kind {
	type P = *kinds.PodRow
	restarts := list.Number("RESTARTS", "restarts", func(p P) int64 { return int64(p.Restarts) }).WithWidth(9)
	restarts.Brief = "RST"
	restarts.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		p, ok := r.(P)
		if !ok || p.Restarts == 0 {
			return "0", theme.Dim
		}
		s := strconv.Itoa(int(p.Restarts))
		if !p.LastRestart.IsZero() {
			s += " (" + figure.Age(now.Sub(p.LastRestart)) + ")"
		}
		if now.Sub(p.LastRestart) > time.Hour {
			return s, theme.Default
		}
		return s, theme.Warn
	}
	message := list.Column{Title: "REASON", Key: "message", Width: 30, Priority: 3, Cell: func(r feed.Row, now time.Time) (string, theme.Style) {
		if p, ok := r.(P); ok {
			return p.MessageAt(now), theme.Default
		}
		return "", theme.Default
	}}
	status := list.Column{Title: "STATUS", Key: "status", Width: 17, Max: 26,
		Cell: func(r feed.Row, now time.Time) (string, theme.Style) {
			if p, ok := r.(P); ok {
				return p.StatusAt(now), PodStyle(p, now)
			}
			return "", theme.Default
		},
		Rank: func(r feed.Row, now time.Time) int {
			if p, ok := r.(P); ok {
				return PodRank(p, now)
			}
			return 0
		},
		Printed: list.Of(func(p P) string { return p.Status }),
		Unready: list.Of(func(p P) bool { return p.Class != kinds.PodRunning && p.Class != kinds.PodCompleted }),
	}.Rules()
	return Kind{
		Resource: kinds.ResourceOf(kinds.Pods()), Short: []string{"po", "pod"}, Keys: podKeys(),
		Uses: &Uses{after: "restarts", against: [2]string{"/R", "/L"}, Of: podUsage, row: func(r feed.Row) (string, string, allowance) {
			var may allowance
			if p, ok := r.(P); ok {
				may = allowance{p.Requests, p.Limits}
			}
			return r.GetNamespace(), r.GetName(), may
		}},
		Columns: []list.Column{
			podReadyColumn(),
			status,
			restarts.WithPriority(2),
			list.Word("IP", "ip", func(p P) string { return p.IP }).WithWidth(15).WithMax(26).MadeOf("0123456789abcdef.:").WithPriority(5),
			list.Word("NODE", "node", func(p P) string { return p.Node }).Ends().WithWidth(16).WithPriority(3).WithMax(32),
			ownerColumn(func(p P) kinds.ObjectName { return p.Workload }).WithPriority(6).WithMax(40).OfTemplate(),
			list.Amount("CPU/R", "cpuRequestMilli", func(p P) int64 { return p.Requests.MilliCPU }, figure.AppendCPU).WithWidth(5).WithPriority(7).OfTemplate(),
			list.Amount("MEM/R", "memoryRequestBytes", func(p P) int64 { return p.Requests.Memory }, figure.AppendMemory).WithWidth(5).WithPriority(7).OfTemplate(),
			list.Amount("CPU/L", "cpuLimitMilli", func(p P) int64 { return p.Limits.MilliCPU }, figure.AppendCPU).WithWidth(5).OnlyWide().OfTemplate(),
			list.Amount("MEM/L", "memoryLimitBytes", func(p P) int64 { return p.Limits.Memory }, figure.AppendMemory).WithWidth(5).OnlyWide().OfTemplate(),
			list.Word("QOS", "qosClass", func(p P) string { return p.QoS }).OnlyWide().OfTemplate(),
			list.Word("PRIORITY CLASS", "priorityClass", func(p P) string { return p.PriorityClass }).WithMax(24).OnlyWide().OfTemplate(),
			list.Word("SERVICE ACCOUNT", "serviceAccount", func(p P) string { return p.ServiceAccount }).WithMax(32).OnlyWide().OfTemplate(),
			list.Word("NOMINATED NODE", "nominatedNode", func(p P) string { return cmp.Or(p.NominatedNode, "-") }).Ends().OnlyWide(),
			list.Word("READINESS GATES", "readinessGates", gates).MadeOf("0123456789-/").OnlyWide(),
			list.Word("LAST EXIT", "lastExit", func(p P) string { return p.Exit.Brief() }).WithMax(28).OnlyWide(),
			list.Word("IMAGES", "images", func(p P) string { return string(p.Images) }).Ends().WithWidth(24).WithMax(60).OnlyWide().OfTemplate().WithPriority(2).
				JSON(func(r feed.Row) any { return append([]string{}, r.(P).Images.Split()...) }),
			message.Flex().Long().OnlyWide(),
		},
		Down: func(r feed.Row) (pane.Ref, bool) {
			return pane.Ref{View: "containers", Namespace: r.GetNamespace(), Object: ObjectOf(kinds.ResourceOf(kinds.Pods()), r)}, true
		},
	}
}

// podUsage is the usage of the pods in a namespace, with its sums.
func podUsage(namespace string) watchers.UsageOf { return watchers.UsageOf{Namespace: namespace} }

// gates are a pod's readiness gates that are open, of all it has.
func gates(p *kinds.PodRow) string {
	if p.Gates == 0 {
		return "-"
	}
	return strconv.Itoa(int(p.GatesReady)) + "/" + strconv.Itoa(int(p.Gates))
}

// Owner writes an owner as kind/name, or "-".
func Owner(o kinds.ObjectName) string {
	if o.Kind == "" {
		return "-"
	}
	return o.Kind + "/" + o.Name
}

// ownerColumn is what a row belongs to, as kind/name.
func ownerColumn[R feed.Row](f func(R) kinds.ObjectName) list.Column {
	get := list.Of(f)
	c := list.Word("OWNER", "owner", func(v R) string { return Owner(f(v)) }).WithWidth(20)
	c.Text = func(b []byte, r feed.Row) []byte {
		o := get(r)
		if o.Kind == "" {
			return append(b, '-')
		}
		return append(append(append(b, o.Kind...), '/'), o.Name...)
	}
	return c
}

// NodeKind declares the list of nodes.
func NodeKind() Kind {
	type N = *kinds.NodeRow
	pods := list.Number("PODS", "podsAllocatable", func(n N) int64 { return n.Allocatable.Pods }).WithWidth(7)
	pods.Cell = func(r feed.Row, _ time.Time) (string, theme.Style) {
		n, ok := r.(N)
		if !ok || n.Pods < 0 {
			return "-", theme.Dim
		}
		return fmt.Sprintf("%d/%d", n.Pods, n.Allocatable.Pods), theme.Default
	}
	pods.Text, pods.Compare = nil, func(a, b feed.Row) int { return cmp.Compare(a.(N).Pods, b.(N).Pods) }
	return Kind{
		Resource: kinds.ResourceOf(kinds.Nodes()), Short: []string{"no", "node"}, Keys: []views.Key{exec.NodeShellKey(), views.CopyNameKey("Y"), loseKey()},
		Uses: &Uses{after: "conditions", grouping: capacity.Nodes, against: [2]string{"", "/A"}, bars: true, Of: func(string) watchers.UsageOf { return watchers.UsageOf{Nodes: true} },
			row: func(r feed.Row) (string, string, allowance) {
				var may allowance
				if n, ok := r.(N); ok {
					may.limit = n.Allocatable
				}
				return "", r.GetName(), may
			}},
		With: []watchers.Relation{{Key: watchers.Key{GVR: kinds.Pods()}, Optional: true, Owners: func(r feed.Row) []string {
			if p, ok := r.(*kinds.PodRow); ok && p.Node != "" {
				return []string{"/" + p.Node}
			}
			return nil
		}}},
		Row: func(r feed.Row, related [][]feed.Row) feed.Row { return r.(N).WithPods(related[0]) },
		Columns: []list.Column{
			statusColumn("STATUS", "status", func(n N) string { return n.Status }).WithWidth(24),
			list.Word("ROLES", "roles", func(n N) string { return cmp.Or(n.Roles, "-") }).WithWidth(13).WithMax(24).WithPriority(4),
			list.Word("ZONE", "zone", func(n N) string { return n.Zone }).Ends().WithWidth(14).WithMax(20).WithPriority(4),
			taintColumn(),
			list.Word("CONDITIONS", "conditions", func(n N) string { return strings.Join(n.Conditions, ",") }).WithWidth(18).WithMin(14).WithMax(30).WithPriority(4).
				JSON(func(r feed.Row) any { return append([]string{}, r.(N).Conditions...) }),
			list.Amount("CPU/A", "cpuAllocatableMilli", func(n N) int64 { return n.Allocatable.MilliCPU }, figure.AppendCPU).WithWidth(5).WithPriority(5),
			list.Amount("MEM/A", "memoryAllocatableBytes", func(n N) int64 { return n.Allocatable.Memory }, figure.AppendMemory).WithWidth(5).WithPriority(5),
			pods.WithPriority(4), list.Data("pods", func(n N) any {
				if n.Pods < 0 {
					return nil // not known
				}
				return n.Pods
			}),
			list.Word("INSTANCE", "instanceType", func(n N) string { return n.InstanceType }).WithMax(18).WithPriority(6),
			list.Word("VERSION", "kubeletVersion", func(n N) string { return n.Version }).WithMax(18).WithPriority(2),
			list.Word("INTERNAL-IP", "internalIP", func(n N) string { return n.InternalIP }).WithWidth(13).WithMax(26).WithPriority(6),
			list.Word("EXTERNAL-IP", "externalIP", func(n N) string { return cmp.Or(n.ExternalIP, "-") }).WithWidth(13).WithMax(26).OnlyWide(),
			list.Word("OS", "osImage", func(n N) string { return n.OSImage }).WithWidth(20).WithMax(36).OnlyWide(),
			list.Word("KERNEL", "kernel", func(n N) string { return n.Kernel }).WithWidth(16).WithMax(32).OnlyWide(),
			list.Word("RUNTIME", "containerRuntime", func(n N) string { return n.Runtime }).WithWidth(18).WithMax(28).OnlyWide(),
			list.Word("ARCH", "architecture", func(n N) string { return n.Arch }).WithWidth(5).OnlyWide(),
		},
		Down: func(r feed.Row) (pane.Ref, bool) {
			name := r.GetName()
			return pane.Ref{View: "pods", Namespace: pane.AllNamespaces, Object: pane.Object{GVR: watchers.GVR("", "v1", "nodes"), Kind: "Node", Name: name},
				Where: &pane.Where{Label: "node/" + name, Within: kinds.OnNode(name)}}, true
		},
	}
}

// taintColumn shows the taints of a node, on screen without the domains of Kubernetes, which nearly all of them begin with.
func taintColumn() list.Column {
	short := strings.NewReplacer("node-role.kubernetes.io/", "", "node.kubernetes.io/", "", "node.cloudprovider.kubernetes.io/", "")
	whole := func(r feed.Row) string { return Taints(r.(*kinds.NodeRow).Taints) }
	c := list.Word("TAINTS", "taints", func(n *kinds.NodeRow) string { return short.Replace(Taints(n.Taints)) }).WithWidth(24).WithMax(40).WithPriority(5)
	c.Printed = whole
	c.Text = func(b []byte, r feed.Row) []byte { return append(b, whole(r)...) }
	return c.JSON(func(r feed.Row) any { return TaintList(r.(*kinds.NodeRow).Taints) })
}

// Taints writes taints in one cell.
func Taints(ts []kinds.Taint) string {
	return cmp.Or(strings.Join(TaintList(ts), ","), "-")
}

// TaintList writes each taint as kubectl does.
func TaintList(ts []kinds.Taint) []string {
	s := make([]string, len(ts))
	for i, t := range ts {
		s[i] = t.String()
	}
	return s
}

func namespaceKind() Kind {
	type N = *kinds.NamespaceRow
	return Kind{
		Resource: kinds.ResourceOf(kinds.Namespaces()), Short: []string{"ns", "namespace"}, Keys: append(logKeys(), pruneKey()), Go: goToNamespace,
		Uses: &Uses{after: "phase", grouping: capacity.Namespaces, Of: func(string) watchers.UsageOf { return watchers.UsageOf{} }, row: func(r feed.Row) (string, string, allowance) {
			return r.GetName(), "", allowance{}
		}},
		Columns: []list.Column{
			statusColumn("STATUS", "phase", func(n N) string { return n.Phase }),
			list.Word("FINALIZERS", "finalizers", func(n N) string { return string(n.Finalizers) }).WithMax(40).WithPriority(4).
				JSON(func(r feed.Row) any { return append([]string{}, r.(N).Finalizers.Split()...) }),
			list.Word("BLOCKED BY", "blocked", func(n N) string { return n.Blocked }).WithPriority(2).Flex().WithMin(20).Long(),
		},
	}
}

// goToNamespace makes a namespace the current one, or several: ":ns shop", ":ns shop,team-*".
func goToNamespace(env *views.Env, name string) tea.Cmd {
	name = env.TrimKind(name, "namespaces")
	if name == "all" || name == "-A" {
		name = pane.AllNamespaces
	} else if err := views.CheckNamespaces(name); err != nil {
		return views.Toast(":ns: "+err.Error(), true)
	}
	env.AddNamespaces(name)
	return views.Send(pane.NamespaceMsg{Namespace: name})
}

// favouriteColumn shows which key goes to a namespace.
func favouriteColumn(env *views.Env) list.Column {
	c := list.Styled("KEY", "key", func(n *kinds.NamespaceRow) (string, theme.Style) {
		if i := slices.Index(env.Memory.Favourites(), n.Name); i >= 0 {
			return strconv.Itoa(i + 1), theme.Key
		}
		return "", theme.Default
	}).WithWidth(3).WithPriority(0)
	c.Unsearched = true
	return c
}

func eventKind() Kind {
	type E = *kinds.EventRow
	style := func(e E) theme.Style {
		if e.Type == "Warning" {
			return theme.Warn
		}
		return theme.Default
	}
	object := list.Word("OBJECT", "object", func(e E) string { return e.About.Kind + "/" + e.About.Name })
	object.Drawn = list.Of(func(e E) string { return ShortKind(e.About.Kind) + "/" + e.About.Name })
	return Kind{
		Resource: kinds.ResourceOf(kinds.Events()),
		Short:    []string{"ev", "event", "events.events.k8s.io"}, // the same objects under their newer name
		Sort:     "lastSeen",
		OfObject: func(o pane.Object) (pane.Ref, error) { return EventsOfObject(o), nil },
		Columns: []list.Column{
			list.When("LAST", "lastSeen", func(e E) time.Time { return e.Last }).WithPriority(1),
			list.Styled("TYPE", "type", func(e E) (string, theme.Style) { return e.Type, style(e) }).WithWidth(7).WithPriority(3).Rules(),
			list.Styled("REASON", "reason", func(e E) (string, theme.Style) { return e.Reason, style(e) }). // narrow lists have no TYPE
															WithWidth(17).WithPriority(2).WithMin(10).WithMax(28),
			object.WithWidth(40).WithPriority(0).WithMin(14).WithMax(64),
			list.Number("COUNT", "count", func(e E) int64 { return int64(e.Count) }).WithPriority(5),
			list.Word("MESSAGE", "message", func(e E) string { return e.Message }).WithWidth(40).WithPriority(0).Flex().WithMin(24).Long(),
			list.Word("SOURCE", "source", func(e E) string { return e.Source }).WithWidth(18).WithMax(30).OnlyWide(),
			list.When("FIRST SEEN", "firstSeen", func(e E) time.Time { return e.First }).OnlyWide(),
			list.Word("NAME", "name", func(e E) string { return e.Name }).WithMax(48).OnlyWide(),
		},
	}
}

func ingressKind() Kind {
	type I = *kinds.IngressRow
	return Kind{
		Resource: kinds.ResourceOf(kinds.Ingresses()), Short: []string{"ing", "ingress"},
		Columns: []list.Column{
			verdictColumn(),
			list.Word("CLASS", "class", func(i I) string { return i.Class }).WithPriority(4).WithMax(24),
			list.Word("HOSTS", "hosts", func(i I) string { return string(i.Hosts) }).WithWidth(24).WithMax(48).WithPriority(1),
			list.Word("SERVICES", "services", func(i I) string { return string(i.Services) }).WithWidth(16).WithMax(40).WithPriority(2),
			list.Word("ADDRESS", "address", func(i I) string { return cmp.Or(i.Address, "-") }).WithWidth(14).WithMax(32).WithPriority(3).
				JSON(list.Of(func(i I) any { return i.Address })),
			list.Data("ports", func(i I) any {
				if i.HTTPS {
					return "80, 443"
				}
				return "80"
			}),
			list.Word("TLS", "tls", func(i I) string { return cmp.Or(string(i.TLS), "-") }).WithMax(40).WithPriority(5),
			list.Word("ROUTES", "routes", func(i I) string { return i.Routes }).WithMax(80).OnlyWide().Long(),
		},
		Down: func(r feed.Row) (pane.Ref, bool) {
			i := r.(I)
			to := i.Services.Split()
			return pane.Ref{View: "services", Namespace: i.Namespace, Where: &pane.Where{Label: "ingress/" + i.Name, Within: kinds.InNamespace(i.Namespace),
				Match: func(s feed.Row) bool { return slices.Contains(to, s.GetName()) }}}, len(to) > 0
		},
	}
}

// ClassOrder is the order in which classes of pods are listed, worst first.
var ClassOrder = [...]kinds.PodClass{kinds.PodFailing, kinds.PodUnknown, kinds.PodPending, kinds.PodNotReady,
	kinds.PodRunning, kinds.PodStarting, kinds.PodTerminating, kinds.PodCompleted}

// ClassRank contains the position of each class in ClassOrder.
var ClassRank = func() (rank [len(ClassOrder)]int) {
	for i, class := range ClassOrder {
		rank[class] = i
	}
	return rank
}()

// KindOf returns the declaration of a resource with typed rows, or the zero Kind.
func KindOf(gvr schema.GroupVersionResource) Kind {
	all := Typed()
	if i := slices.IndexFunc(all, func(k Kind) bool { return k.GVR == gvr }); i >= 0 {
		return all[i]
	}
	return Kind{}
}
