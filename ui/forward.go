package ui

import (
	"context"
	"errors"

	tea "charm.land/bubbletea/v2"

	"fathom/keymap"
	"fathom/ui/pane"
)

const forwardIntent keymap.Intent = "global.etcd-forward"

// forwardHints offers the key in a layout, which has no pane that could say why etcd is missing.
func (m *Model) forwardHints() []keymap.Intent {
	if f, ok := m.shared.Lifecycle.(pane.EtcdForwarder); ok && m.currentLayout() != nil && f.CanForwardEtcd() == nil {
		return []keymap.Intent{forwardIntent}
	}

	return nil
}

// forwardEtcd replaces the shared context by a new connection to it, since a source never gains or loses an etcd.
func (m *Model) forwardEtcd() tea.Cmd {
	old := m.shared
	forwarder, ok := old.Lifecycle.(pane.EtcdForwarder)
	pinned := func(b binding) bool { return b.own && (presentOf(b.chosen) == old || b.chosen.Has(old)) }

	if !ok || m.focused().chosen != old || m.anyPane(pinned) {
		m.failed(errors.New("cannot forward to etcd while panes show several contexts: switch to one with :ctx"))
		return nil
	}
	if err := forwarder.CanForwardEtcd(); err != nil {
		m.failed(err)
		return nil
	}

	// In k9s this key hides the header, so one press is no request for port-forwards into the control plane.
	sessions, statuses := m.o.Sessions.In(old.Name.Context)
	lost := unfinished(sessions, statuses, old.Kept())
	if len(lost.open) == 0 {
		lost = loss{open: []string{"Not connected to etcd."}, ends: "port-forwards to its pods"}
	}
	if !m.mayLose(lost, "etcd forward", "Pressing the key again", "reconnects") {
		return nil
	}

	return m.beginSwitch(&switching{
		context: old.Name.Context,
		open: func(ctx context.Context) ([]*pane.Source, error) {
			next, err := forwarder.ForwardEtcd(ctx)
			if err != nil {
				return nil, err
			}
			return []*pane.Source{next}, nil
		},
		then: func(next []*pane.Source) tea.Cmd {
			next[0].Namespace = old.Namespace
			cmd := m.share(next[0])
			m.endContext(old)
			return cmd
		},
	})
}
