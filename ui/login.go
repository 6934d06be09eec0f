package ui

import (
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

// refreshIntent also logs in, when that is what reconnecting takes.
const refreshIntent keymap.Intent = "global.refresh"

// refreshOrLogIn lends the terminal if a credential plugin needs it.
func (m *Model) refreshOrLogIn() tea.Cmd {
	if m.loggingIn { // the key was repeated before the terminal changed hands
		return nil
	}

	if source, ok := m.source().Opener.(pane.Authenticator); ok {
		if cmd := source.LogIn(); cmd != nil {
			m.loggingIn = true
			return cmd
		}
	}
	return m.refresh()
}

// logsIn reports whether the header offers a key for a login.
func (m *Model) logsIn(key string) bool {
	b, _ := m.o.Keys.Lookup([]keymap.Scope{keymap.Global}, key)
	isText := utf8.RuneCountInString(key) == 1

	return b.Intent == refreshIntent && !isText && m.source().Identity().NeedsLogin
}

// noteKey lets paused logins resume. The key that logs in on the terminal would otherwise open two logins.
func (m *Model) noteKey(key string) {
	if m.o.OnKey != nil && !m.logsIn(key) {
		m.o.OnKey()
	}
}

// loggedIn does not refresh the source, which would run a plugin again that the user has just cancelled.
func (m *Model) loggedIn(msg pane.LoggedInMsg) tea.Cmd {
	if msg.Err != nil {
		m.failed(msg.Err)
		return nil
	}

	m.Say(pane.ToastMsg{Text: safe.Lit("reconnecting with the new credentials")}) // the server may still reject them
	return m.refreshPane()
}

// withLoginKey adds the key that logs in after the API server's health, which comes first.
func (m *Model) withLoginKey(id pane.Identity) []draw.Span {
	if !id.NeedsLogin || len(id.Health) == 0 {
		return id.Health
	}

	for _, b := range m.o.Keys.Bindings() {
		if b.Intent == refreshIntent && len(b.Keys) > 0 {
			key := draw.Span{Text: safe.Sprintf("(%s) ", b.Keys[0]), Style: theme.Key}
			return append([]draw.Span{id.Health[0], key}, id.Health[1:]...)
		}
	}
	return id.Health
}
