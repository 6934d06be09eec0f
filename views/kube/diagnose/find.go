package diagnose

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"fathom/analysis/find"
	"fathom/analysis/refs"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/filter"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// findList shows the objects of all kinds that have a name, a label or an address.
type findList struct {
	*mixed
	wanted string
	find   *find.Search
}

func FindView() views.View {
	return mixedView(views.View{Name: "find", Help: "find objects by name, label, IP or host: find NAME", Whole: true, Asks: true, Arg: findArg, Open: newFind})
}

// findArg looks in all namespaces unless -n names some. "pod/web-1", as kubectl prints it, looks at one kind only.
func findArg(env *views.Env, r *pane.Ref, typed string) error {
	r.Namespace = pane.AllNamespaces
	typed = withBareEndpoints(typed)
	if arg, ok := views.ParseObjectArg(typed, r.Namespace); ok {
		if o, _, known := env.Resource(arg.Kind); known {
			r.Object.GVR = o.GVR
			r.Namespace = arg.Namespace
			typed = "/" + arg.Name
		} else if env.Resources() == nil {
			return env.Undiscovered(":find", "")
		}
	}
	if kind, rest, ok := strings.Cut(typed, "/"); ok && kind != "" {
		if o, _, known := env.Resource(kind); known {
			r.Object.GVR, typed = o.GVR, rest
		}
	}
	return views.ParseScope(env, r, typed)
}

// withBareEndpoints cuts pasted URLs down, whose slashes and equals signs would be taken for a kind and a label selector.
func withBareEndpoints(typed string) string {
	words := strings.Fields(typed)
	for i, word := range words {
		if endpoint, address := find.CutEndpoint(word); address.IsValid() {
			words[i] = endpoint
		}
	}

	return strings.Join(words, " ")
}

func newFind(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type H = *find.Hit
	p := &findList{wanted: r.Filter}
	filter, err := filter.Parse(p.wanted)
	if err != nil {
		return nil, err
	}
	selector, labelled := strings.CutPrefix(p.wanted, "-l ")
	if !labelled {
		selector = ""
	}
	wanted := find.Wanted{Namespace: r.Namespace, Labels: selector, Only: r.Object.GVR.GroupResource(), Address: find.ParseAddress(p.wanted)}
	if p.wanted != "" {
		wanted.Match = func(m *kinds.Meta) bool { return filter.Match(m.Name, m.Labels) }
	}
	p.find = find.New(env.Hub, wanted)
	p.mixed = newMixed(func() kube.Search { return p.find.Ask(env.Group) }, func(h H) (kinds.Resource, feed.Row) { return h.Of, nil })

	columns := []list.Column{
		p.kindColumn().WithWidth(14).WithMax(28).WithPriority(0), kube.NamespaceColumn(), objectColumn().WithWidth(30).WithMax(60),
		list.Word("LABELS", "labels", func(h H) string { return strings.ReplaceAll(string(h.Labels), ",", " ") }).WithPriority(3).Flex().WithMin(24).Long(),
		kube.AgeColumn(),
	}
	if wanted.Address.IsValid() {
		columns = append(columns, list.Word("MATCH", "match", func(h H) string { return cmp.Or(h.Role, "name") }).WithWidth(15).WithPriority(0))
	}

	r.Filter = "" // it says what to look for, and filters nothing that was found
	return p, p.list(env, r, list.Spec{
		One: "object", Scope: kube.JoinWith(r.Object.GVR.Resource, "/", p.wanted),
		// In the order in which they are found, so that no row moves while more arrive.
		Order: func(a, b feed.Row) int {
			return cmp.Or(cmp.Compare(a.(H).Place, b.(H).Place), cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
		},
		Columns: columns,
		Empty:   p.none, Enter: p.inItsList,
	})
}

// ReadAt implements Aged. What was found is not watched.
func (p *findList) ReadAt() time.Time { return p.find.DoneAt() }

func (p *findList) none(feed.State) string {
	if p.wanted == "" {
		return "Specify a name, label, IP address or host: :find web, :find app=web, :find 10.0.3.7, :find web -n shop"
	}
	return kube.NothingFound("No matching objects" + kube.InWords(p.Opened.Namespace) + ".")(p.State())
}

// Ref implements Pane.
func (p *findList) Ref() pane.Ref {
	r := p.Opened
	r.Filter = p.wanted
	return r
}

// Print implements Printer. It waits for the end of the search.
func (p *findList) Print(wide bool) (views.Printed, bool, error) {
	if p.wanted == "" {
		return views.Printed{}, false, errors.New("specify a name or label: fathom print 'find web'")
	}
	return p.mixed.Print(wide)
}

// UsedByView lists what refers to an object.
func UsedByView() views.View {
	return mixedView(views.View{Name: "usedby", Object: true, Title: "Used by", Open: newUsedBy})
}

func newUsedBy(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type U = *refs.Referrer
	used := kinds.ObjectName{Group: r.Object.GVR.Group, Kind: r.Object.Kind, Namespace: r.Object.Namespace, Name: r.Object.Name}
	p := newMixed(func() kube.Search { return refs.OpenReferrers(env.Group, env.Hub, used) }, func(u U) (kinds.Resource, feed.Row) { return u.Of, nil })
	return p, p.list(env, r, list.Spec{
		One: "object", Scope: used.Kind + " " + used.Name,
		Order: func(a, b feed.Row) int { // what runs comes first
			return cmp.Or(cmp.Compare(a.(U).Idle, b.(U).Idle), cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
		},
		Columns: []list.Column{
			p.kindColumn().WithPriority(0), kube.NamespaceColumn(), objectColumn(),
			list.Word("HOW", "how", func(u U) string { return u.How(used) }).WithPriority(1).Flex().WithMin(24).Long(),
		},
		Empty: kube.NothingFound("Not referenced by any workload, pod, ServiceAccount or Ingress. Volumes, custom resources and API clients may still use it."),
	})
}
