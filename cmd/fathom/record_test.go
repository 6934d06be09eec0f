package main

import (
	"testing"

	"fathom/cluster"
)

func TestSizesOfARecording(t *testing.T) {
	for text, want := range map[string]int64{"1GB": 1e9, "500m": 5e8, "1.5 gb": 15e8, "2GiB": 2 << 30, "64Mi": 64 << 20, "big": 0, "1.2.3G": 0} {
		if got := parseSize(text); got != want {
			t.Errorf("%s: got %d, want %d", text, got, want)
		}
	}
}

func TestWhereAContextIsRecorded(t *testing.T) {
	f, err := startWith(t, "contexts:\n  \"*prod*\":\n    record: /srv/{context}\n")
	if err != nil {
		t.Fatal(err)
	}
	f.record = recordFlags{given: true, dir: "/flag", context: "prod-us", selection: "shop"}

	for name, want := range map[string]string{"prod-us": "/flag shop", "eks/prod": "/srv/eks%2Fprod ", "staging": " "} {
		if dir, selection, err := f.recordingOf(cluster.Identity{Context: name}); dir+" "+selection != want || err != nil {
			t.Errorf("%s: got %q, %q and %v, want %q", name, dir, selection, err, want)
		}
	}
}
