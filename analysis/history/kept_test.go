package history

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fathom/analysis/helm"
	"fathom/cluster"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

func watchedChange(revision int64, before, after string) versions.Write {
	const manifest = `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"namespace":"shop","name":"settings","labels":{"a":%q}},"data":{"mode":%q}}`
	version := func(labelAndMode string) []byte {
		label, mode, _ := strings.Cut(labelAndMode, " ")
		return fmt.Appendf(nil, manifest, label, mode)
	}

	return versions.Write{
		Resource:  cluster.Resource{Version: "v1", Name: "configmaps", Kind: "ConfigMap", Namespaced: true},
		Namespace: "shop", Name: "settings", Revision: revision, At: noon, Before: version(before), After: version(after),
	}
}

func TestOneChangeInSeveralSourcesIsOneSuspect(t *testing.T) {
	store, gathered := versions.NewStore(versions.Limits{}), newMerger(time.Time{})
	change := watchedChange(7, "1 fast", "1 slow")

	if label := newRecorder().keptEntries(store, watchedChange(6, "1 fast", "2 fast")); phraseOf(label[0], kinds.ObjectName{}) != "" {
		t.Errorf("a label is a suspect: %s", phraseOf(label[0], kinds.ObjectName{}))
	}

	encrypted := versions.Write{Namespace: "shop", Name: "settings", Revision: 7, At: noon.Add(-2 * time.Second)}
	gathered.add(newRecorder().entriesOf(helm.ConfigMaps, encrypted)...)
	gathered.add(newRecorder().keptEntries(store, change)...)

	for name, second := range map[string]int{"settings": 2, "other": -60} {
		inferred := updateAt(name, second, 0)
		inferred.Source, inferred.ofData = FromManagedFields, true
		gathered.add(inferred)
	}

	entries := gathered.merged()
	if len(entries) != 2 {
		t.Fatalf("got %s", summariesOf(&Timeline{Entries: entries}))
	}

	for limit, rest := range map[int]string{1: "after 1 earlier change.", 8: "2m after ConfigMap other was changed."} {
		want := "The problem began 60s after ConfigMap settings was changed (key mode changed); " + rest
		if got := DescribeSuspects([]*Change{entries[1], entries[0]}, kinds.ObjectName{}, noon.Add(time.Minute), limit); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRowsFollowRevisionsUntilARestore(t *testing.T) {
	var entries []*Change
	for name, at := range map[string][2]int{"first": {10, 5}, "second": {11, 2}, "third": {12, 6}, "restored": {3, 40}} {
		entry := updateAt(name, at[1], 0)
		entry.Source, entry.Revision = FromWatch, int64(at[0])
		entries = append(entries, entry)
	}

	ordered := orderByRevision(entries, []time.Time{noon.Add(30 * time.Second)})
	if got := summariesOf(&Timeline{Entries: ordered}); got != "first , second , third , restored " {
		t.Errorf("got %q", got)
	}
}

func TestARestoreIsOneRow(t *testing.T) {
	created := updateAt("settings", 1, 0)
	created.Type, created.Source, created.Manager = Creation, FromWatch, "fathom-restore"
	record := JournalRecord{ID: "1", At: noon, Namespace: "shop", Name: "settings", User: "ada", Message: "1 of 1 ready\nReady"}

	merged := mergeDuplicates([]*Change{journalEntry(helm.ConfigMaps, record), created})
	if len(merged) != 1 || merged[0].Author() != "fathom (ada)" {
		t.Errorf("got %s", summariesOf(&Timeline{Entries: merged}))
	}
}

func TestARowNamesTheMaskedPartOfAChange(t *testing.T) {
	for hidden, want := range map[versions.Hidden]Change{
		versions.HiddenUnknown: {Summary: "key mode changed"},
		versions.HiddenSame:    {Summary: "key mode changed", MaskedSame: true},
		versions.HiddenChanged: {Summary: "key mode changed, masked value changed", Masked: true},
	} {
		change := watchedChange(7, "1 fast", "1 slow")
		change.Hidden = hidden

		got := newRecorder().keptEntries(versions.NewStore(versions.Limits{}), change)[0]
		if got.Summary != want.Summary || got.Masked != want.Masked || got.MaskedSame != want.MaskedSame {
			t.Errorf("%d: got %+v", hidden, got)
		}
	}
}

func TestAConversionIsNoChangeByTheWriter(t *testing.T) {
	const manifest = `{"apiVersion":"example.com/%s","kind":"Widget","metadata":{"name":"a","generation":%d,"labels":{"a":%q}},"spec":{%s}}`

	for want, after := range map[string][]byte{
		"":                fmt.Appendf(nil, manifest, "v2", 1, "x", `"renamed":1`),
		"label a changed": fmt.Appendf(nil, manifest, "v2", 1, "y", `"renamed":1`),
		"size 1 → 2":      fmt.Appendf(nil, manifest, "v2", 2, "x", `"size":2`),
	} {
		change := versions.Write{
			Resource: cluster.Resource{Group: "example.com", Version: "v2", Name: "widgets", Kind: "Widget"},
			Name:     "a", At: noon, Before: fmt.Appendf(nil, manifest, "v1", 1, "x", `"size":1`), After: after,
		}

		got := ""
		for _, entry := range newRecorder().keptEntries(versions.NewStore(versions.Limits{}), change) {
			got += entry.Summary
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
