// Package monitoring has the views that read from Prometheus, and the one that chooses it.
package monitoring

import (
	"cmp"
	"context"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"
	corev1 "k8s.io/api/core/v1"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/prometheus"
)

// Views returns all of them.
func Views() []views.View {
	return []views.View{usageView(), firingView(), rightsizeView(), {
		Name: "monitoring", Aliases: []string{"prometheus"}, Help: "choose a Prometheus: monitoring [NAMESPACE/SERVICE:PORT | none]",
		Needs: views.Objects | views.APIServer, Bare: true, Over: []keymap.Scope{keymap.Table}, Go: choose, Open: newChooser,
	}}
}

// withPrometheus opens a view only if there is one to ask.
func withPrometheus(open func(*views.Env, pane.Ref) (pane.Pane, error)) func(*views.Env, pane.Ref) (pane.Pane, error) {
	return func(env *views.Env, r pane.Ref) (pane.Pane, error) {
		if _, err := env.PrometheusClient(env.PrometheusAddress()); err != nil {
			return views.Unavailable(env, r, err.Error()), nil
		}
		return open(env, r)
	}
}

type candidate struct {
	feed.NamedRow
	product string
}

func newChooser(env *views.Env, r pane.Ref) (pane.Pane, error) {
	status := func(c *candidate) (string, theme.Style) {
		if c.Name == env.PrometheusAddress() {
			return "in use", theme.Good
		}
		return "candidate", theme.Default
	}

	return list.New(env, r, list.Spec{
		One: "Service", Ages: true,
		Above: func(a draw.Area) int {
			return list.Sentence(document.Padded(a), 0, 1, theme.Dim, "Enter queries a Service, and remembers it.")
		},
		Empty: func(state feed.State) string {
			return kube.NothingFound("No Service looks like a Prometheus.")(state) + " Type :monitoring NAMESPACE/SERVICE:PORT, or configure a URL."
		},
		Columns: []list.Column{
			list.Word("ADDRESS", "address", (*candidate).GetName).Styled(theme.Strong).WithMax(90).WithPriority(0),
			list.Word("PRODUCT", "product", func(c *candidate) string { return c.product }), list.Styled("STATUS", "status", status),
		},
		Enter: func(row feed.Row) tea.Cmd { return choose(env, row.GetName()) },
		Read:  func(ctx context.Context) ([]feed.Row, any, error) { return listCandidates(ctx, env), nil, nil },
	})
}

func listCandidates(ctx context.Context, env *views.Env) (rows []feed.Row) {
	add := func(address, product string) {
		if address != "" && !slices.ContainsFunc(rows, func(r feed.Row) bool { return r.ID() == address }) {
			rows = append(rows, &candidate{feed.NamedRow{UID: address, Name: address}, product})
		}
	}

	query := watchers.Query{GVR: kinds.Services(), EachNamespace: true}
	env.Hub.List(ctx, query, watchers.AsTyped("Service", nil, func(o watchers.Object) { add(prometheus.Candidate(o.(*corev1.Service))) }))
	add(env.PrometheusAddress(), "")

	return rows
}

// choose remembers a Service once it has proven to have this cluster's series.
func choose(env *views.Env, address string) tea.Cmd {
	named, memory := env.Cluster.NamedPrometheus(), env.Present().Memory
	use := func(address string) {
		env.ChoosePrometheus(address)
		memory.SetPrometheus(address)
	}

	switch address = strings.TrimSpace(address); {
	case named != "" && address != named:
		return views.Toast("cannot switch: --prometheus or the configuration names "+named, true)
	case address == "none":
		use("")
		return views.Toast("no Prometheus is used", false)
	}

	client, err := env.PrometheusClient(address)
	if err = cmp.Or(env.Lacks(views.Objects), err); err != nil {
		return views.Toast(err.Error(), true)
	}

	return env.Go(views.Job{What: "checking Prometheus", Awaited: address}, func(ctx context.Context) tea.Msg {
		proven, err := prometheus.Prove(ctx, client, env.Hub)
		if err != nil {
			return views.Failed(err)
		}

		if named == "" {
			use(address)
		}
		return pane.ToastMsg{Text: safe.String(proven.Describe())}
	})
}
