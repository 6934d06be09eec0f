package network

import (
	"context"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/network"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
)

func reachView() views.View {
	return views.View{
		Name: "reach", Aliases: []string{"whoreaches"}, Help: "allowed connections: reach NAMESPACE[/WORKLOAD]", Asks: true, Open: newReach,
		Arg: words(1, "specify a namespace, or a workload as NAMESPACE/NAME: reach shop/checkout"),
		Words: func(ctx context.Context, env *views.Env, before []string) (all []string) {
			if len(before) > 0 {
				return nil
			}
			for _, name := range workloadNames(ctx, env) {
				namespace, _, _ := strings.Cut(name, "/")
				all = append(all, namespace, name)
			}
			slices.Sort(all)
			return slices.Compact(all)
		},
	}
}

func newReach(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type P = *network.Peer
	if !strings.Contains(r.Object.Name, "/") {
		return newMatrix(env, r)
	}
	return kube.NewAnswered(env, r, network.Reach(r.Object.Name, namespaceOf(env, r)), list.Spec{
		One: "peer", Scope: r.Object.Name,
		Enter: func(row feed.Row) tea.Cmd {
			if p := row.(P); p.From != "" {
				return ask("path", r.Namespace, p.From, p.To)
			}
			return views.Toast("for an external address or hostname, use :path FROM HOST:PORT", false)
		},
		Columns: []list.Column{
			list.Word("WAY", "direction", func(p P) string {
				if p.Incoming {
					return "from"
				}
				return "to"
			}).WithWidth(4).WithPriority(0),
			list.Word("PEER", "peer", func(p P) string { return p.Who }).Styled(theme.Strong).WithWidth(26).WithMax(52).WithPriority(0),
			stateColumn(env, func(p P) network.State { return p.State }),
			list.Word("PORTS", "ports", func(p P) string { return p.Ports }).WithWidth(8).WithMax(36).WithPriority(0),
			list.Word("POLICY", "policy", func(p P) string { return network.Full(p.By) }).Styled(theme.Dim).WithPriority(1).Flex().WithMin(20).Long(),
		},
	})
}

func newMatrix(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type C = *network.Client
	namespace := r.Object.Name
	if namespace == "" {
		namespace = namespaceOf(env, r)
	}
	from := list.Word("FROM", "from", func(c C) string { return c.Who }).Styled(theme.Strong).WithWidth(12).WithMax(32).WithPriority(0)
	return kube.NewAnswered(env, r, network.Matrix(namespace), list.Spec{
		One: "client", Scope: namespace, Columns: []list.Column{from},
		Enter: func(row feed.Row) tea.Cmd {
			if c := row.(C); c.Asked != "" {
				return ask("reach", r.Namespace, c.Asked)
			}
			return views.Toast("this row is not a workload: select the destination workload", false)
		},
		Told: func(servers []feed.TableColumn) []list.Column {
			all := []list.Column{from}
			for i, server := range servers {
				c := list.Styled(server.Name, "to "+server.Name, func(c C) (string, theme.Style) {
					if i >= len(c.To) {
						return "", theme.Default
					}
					return stateCell(env, c.To[i].State, c.To[i].Ports)
				}).WithWidth(6).WithMax(20).WithPriority(1 + i)
				c.Printed = func(r feed.Row) string {
					if to := r.(C).To; i < len(to) && to[i].State == network.Unknown && to[i].Ports != network.UnknownPorts {
						return to[i].Ports + "?"
					} else if i < len(to) {
						return to[i].Ports
					}
					return ""
				}
				all = append(all, c.JSON(func(r feed.Row) any { return c.Printed(r) }))
			}
			return all
		},
	})
}
