package actions

import (
	"encoding/json"
	"fmt"

	utiljson "k8s.io/apimachinery/pkg/util/json"

	"fathom/actions/journal"
	"fathom/internal/diff/edits"
)

// Undo is what is kept of a change so that it can be taken back. It contains no secrets.
type Undo struct {
	Format      int          `json:"format"` // see [journal.UndoFormat]
	Action      string       `json:"action"` // the ID of the action that made the change
	Target      Target       `json:"target"`
	Subresource string       `json:"subresource,omitempty"`
	Edits       []edits.Edit `json:"edits,omitempty"`
	// Created means that the change created the target, so that taking it back deletes it.
	Created bool `json:"created,omitempty"`
	// Deleted is the object that was deleted, without what the API server generates.
	Deleted map[string]any `json:"deleted,omitempty"`
	AuditID string         `json:"-"` // of the change
	Unended string         `json:"-"` // the title of the action, if it is not recorded that it has ended
	// Lost are the fields whose values are not kept because they are secret.
	Lost []string `json:"lost,omitempty"`
}

// keep stores how to take back what a request is about to do.
func (r *Runner) keep(req Request, a Action, u *Undo) error {
	u.Format, u.Action = journal.UndoFormat, a.ID
	data, err := json.Marshal(u)
	if err != nil {
		return err
	}
	return r.journal.Keep(req.AuditID, data)
}

func decodeUndo(kept []byte) (*Undo, error) {
	var u Undo
	if err := utiljson.Unmarshal(kept, &u); err != nil {
		return nil, fmt.Errorf("read what was kept of the change: %w", err)
	}
	return &u, nil
}
