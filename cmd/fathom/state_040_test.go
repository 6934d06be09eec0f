package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"fathom/watchers/versions"
)

const releasedRecording = filesOf040 + "recording"

func TestStateOf040(t *testing.T) {
	memory := releasedState(t, "0.4.0").remembered()

	if memory.Prometheus() != "monitoring/prometheus-operated:9090" || memory.View().Name != "dashboard" {
		t.Errorf("Prometheus %q, view %+v", memory.Prometheus(), memory.View())
	}
}

func TestLayoutOf040(t *testing.T) {
	f, err := startWith(t, readTestFile(t, filesOf040+"config.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%q", f.config.layouts["triage"]); got != `[["pods /!ok" "placement"] ["logs"]]` {
		t.Errorf("panes: %s", got)
	}

	memory := releasedState(t, "0.4.0-layout").remembered()
	if view := memory.View(); view.Name != "layout" || !strings.HasSuffix(view.Command, "triage") {
		t.Errorf("last view: %+v", view)
	}
}

func TestRecordingOf040CanBeContinued(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(releasedRecording)); err != nil {
		t.Fatal(err)
	}

	store, err := versions.Record(dir, versions.ClusterOf(dir), versions.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()

	if store.Flush(store.Reach().Until.Add(time.Hour)); store.Err() != nil {
		t.Fatal(store.Err())
	}

	recoloured := 0
	store.Changes(t.Context(), &versions.Cursor{}, versions.Visitor{Change: func(c versions.Write) {
		if strings.Contains(string(c.Before), `"colour":"red"`) && strings.Contains(string(c.After), `"colour":"blue"`) {
			recoloured++
		}
	}})
	if recoloured != 1 {
		t.Errorf("%d changes from red to blue", recoloured)
	}

	if manifest := readTestFile(t, dir+"/fathom-recording.json"); !strings.Contains(manifest, `"maxSize":50000000,`) {
		t.Errorf("the size limit was not kept: %s", manifest)
	}
}
