package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fathom/internal/config/remember"
	"fathom/watchers/versions"
)

func TestLogFieldsOf050(t *testing.T) {
	file := filepath.Join(releasedState(t, "0.5.0").dir, "remembered.jsonl")
	memory := remember.Open(file, remember.Context{Name: "https://127.0.0.1:41051", Source: "flags"}, false)

	if got := memory.LogFields()["shop/checkout"]; !slices.Equal(got, []string{"status", "took"}) {
		t.Errorf("fields: %q", got)
	}
}

func TestRecordingOf050KnowsWhetherAMaskedValueChanged(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/files/0.5.0/recording")); err != nil {
		t.Fatal(err)
	}

	store, err := versions.Record(dir, versions.ClusterOf(dir), versions.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()

	var newestFirst []versions.Hidden
	store.Changes(t.Context(), &versions.Cursor{}, versions.Visitor{Change: func(c versions.Write) {
		if strings.Contains(string(c.Before), `"colour"`) {
			newestFirst = append(newestFirst, c.Hidden)
		}
	}})

	if want := []versions.Hidden{versions.HiddenChanged, versions.HiddenSame}; !slices.Equal(newestFirst, want) {
		t.Errorf("got %v, want %v", newestFirst, want)
	}
}
