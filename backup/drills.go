package backup

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"time"

	"fathom/internal/private"
)

const (
	drillsFile   = "drills.jsonl"
	drillsFormat = 1
	mostDrills   = 200
	maxDrills    = 1 << 20 // bytes
)

// Drilled is the record of a drill.
type Drilled struct {
	Format  int       `json:"format"`
	File    string    `json:"file"` // an absolute path
	At      time.Time `json:"at"`
	Verdict Verdict   `json:"verdict"`
}

func noteDrill(stateDir string, r Report) error {
	file, err := filepath.Abs(r.File)
	if err != nil {
		return err
	}
	line, err := json.Marshal(Drilled{drillsFormat, file, r.Began.UTC(), r.Verdict})
	if err != nil {
		return err
	}
	return private.Update(filepath.Join(stateDir, drillsFile), maxDrills, drillsFormat, func(was []byte) ([]byte, error) {
		lines := append(slices.Collect(bytes.Lines(was)), append(line, '\n'))
		return bytes.Join(lines[max(0, len(lines)-mostDrills):], nil), nil
	})
}

// Drills returns the last drills that this user has made, the oldest first. It reads a file, and leaves out what is damaged.
func (f *Folder) Drills() (all []Drilled) {
	if f.o.StateDir == "" {
		return nil
	}
	text, _ := private.ReadFormat(filepath.Join(f.o.StateDir, drillsFile), maxDrills, drillsFormat)
	for line := range bytes.Lines(text) {
		if d := (Drilled{}); json.Unmarshal(line, &d) == nil {
			all = append(all, d)
		}
	}
	return all
}
