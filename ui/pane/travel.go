package pane

import (
	"context"

	"fathom/internal/moment"
)

// TravelMsg goes to another moment in the history of a pane's source.
type TravelMsg struct {
	To moment.Target
	// Command opens a view that alone shows that moment. If it is empty, the panes that are open move there.
	Command string
}

// Traveler is a [Lifecycle] whose source has a history.
type Traveler interface {
	// Travel returns a new saved state, or the context's present. It may take seconds, and is called from a command.
	Travel(ctx context.Context, target moment.Target) (to *Source, message string, err error)
}
