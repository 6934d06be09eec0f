package pane

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
)

// MergeMsg switches every pane without a source of its own to several contexts.
type MergeMsg struct {
	Contexts []string
	Command  string // as in [ContextMsg]
}

// Merger is a Lifecycle that can combine contexts. Merge is called from a command, and waits for no cluster.
type Merger interface {
	// Merge returns a source with the contexts as its members. It uses those among open that it needs.
	Merge(contexts []string, open []*Source) (*Source, error)
}

// Has reports whether a source is one of the members. s may be nil.
func (s *Source) Has(member *Source) bool { return s != nil && slices.Contains(s.Members, member) }

// MemberMsg makes the screen run a command as if a pane of a member had returned it.
type MemberMsg struct {
	Member *Source
	Cmd    tea.Cmd
}

// InMember binds a command of a merged pane to one of its clusters. Whatever it asks for then happens there.
func InMember(member *Source, cmd tea.Cmd) tea.Cmd {
	if cmd == nil {
		return nil
	}

	return func() tea.Msg { return MemberMsg{Member: member, Cmd: cmd} }
}

// MemberActed is [Acted] for a merged pane.
type MemberActed interface {
	ActedIn(member *Source, outcomes []actions.Outcome) tea.Cmd
}
