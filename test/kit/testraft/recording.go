package testraft

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"

	"fathom/analysis/raft"
)

// Recording is what a monitor knew about a real cluster when it had found an injected fault.
type Recording struct {
	Version string     `json:"version"` // of etcd
	Truths  Truths     `json:"truths"`
	Facts   raft.Facts `json:"facts"`
}

// Save writes compressed JSON, a line for each recording.
func Save(file string, recordings ...Recording) error {
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	for _, r := range recordings {
		if err := json.NewEncoder(writer).Encode(r); err != nil {
			return err
		}
	}
	if err := writer.Close(); err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, compressed.Bytes(), 0o644)
}

// Load refuses fields that the facts no longer have, because the judge would then miss what was recorded.
func Load(file string) (all []Recording, err error) {
	compressed, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	reader, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}

	decoder := json.NewDecoder(reader)
	decoder.DisallowUnknownFields()
	for decoder.More() {
		var r Recording
		if err := decoder.Decode(&r); err != nil {
			return nil, err
		}
		all = append(all, r)
	}

	return all, nil
}
