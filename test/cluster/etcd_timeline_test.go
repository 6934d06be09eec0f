package cluster

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"fathom/analysis/history"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testsandbox"
	"fathom/watchers"
	"fathom/watchers/stored"
	"fathom/watchers/versions"
)

// historyOfEtcd is one member that holds a cluster's keys, and a chooser that also knows its data directory.
type historyOfEtcd struct {
	*testcluster.Cluster
	chooser *stored.Chooser
}

func TestHistoryUnderDisruptions(t *testing.T) {
	h := &historyOfEtcd{Cluster: ownLong(t, "--etcd-only", "--members", "1")}
	h.put(t, "/registry/namespaces/kube-system", `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"kube-system"}}`)
	h.putConfigMap(t, "first")

	g := group(t)
	connected := testsandbox.Open(t, readOnly(etcdOptions(t, h.Cluster)))
	files := stored.FileOptions{DataDir: filepath.Join(h.HostRoot(), "var/lib/etcd"), WorkDir: t.TempDir()}

	h.chooser = stored.NewChooser(g, connected, watchers.NewHubOf(g, nil, watchers.Options{}), files)
	if err := h.chooser.Choose(stored.Etcd); err != nil {
		t.Fatal(err)
	}

	t.Run("a member freezes during a read", h.testFreezeDuringRead)
	t.Run("the timeline returns to etcd", h.testTimelineReturnsToEtcd)
	t.Run("the timeline goes on after a restore", h.testTimelineAfterRewind)
	t.Run("a compaction overtakes a read", h.testCompactionOvertakesRead)
}

func (h *historyOfEtcd) put(t *testing.T, key, value string) (revision int64) {
	client := h.Etcd(t)

	waitUntil(t, "etcd takes "+key, func(ctx context.Context) bool {
		answer, err := client.Put(ctx, key, value)
		if err == nil {
			revision = answer.Header.Revision
		}
		return err == nil
	})

	return revision
}

func (h *historyOfEtcd) putConfigMap(t *testing.T, name string) int64 {
	const object = `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"namespace":"shop","name":%q,"creationTimestamp":"2020-01-01T00:00:00Z"}}`
	return h.put(t, "/registry/configmaps/shop/"+name, fmt.Sprintf(object, name))
}

func (h *historyOfEtcd) readHistory(t *testing.T) (read *stored.History) {
	waitUntil(t, "etcd has a history", func(ctx context.Context) bool {
		var err error
		read, err = h.chooser.Running().History(ctx)
		return err == nil
	})

	return read
}

func (h *historyOfEtcd) testFreezeDuringRead(t *testing.T) {
	read := h.readHistory(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	freeze := sync.OnceFunc(func() { h.Run(t, "stop", "etcd-1") })
	defer h.Run(t, "cont", "etcd-1")

	err := read.Changes(ctx, stored.ChangeQuery{Follow: true}, func(versions.Write) error {
		freeze()
		return nil
	})
	if err == nil || ctx.Err() != nil {
		t.Errorf("got %v, want the read to fail by itself", err)
	}
}

func (h *historyOfEtcd) testTimelineReturnsToEtcd(t *testing.T) {
	client := h.Etcd(t)
	waitUntil(t, "the database file is up to date", func(ctx context.Context) bool {
		_, err := client.Defragment(ctx, client.Endpoints()[0])
		return err == nil
	})
	h.Run(t, "kill", "etcd-1")

	tracker := history.NewTracker(history.Sources{Hub: testorigin.New().Hub(t), Chooser: h.chooser}, history.Query{})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	var notes string
	restart := sync.OnceFunc(func() {
		h.Run(t, "restart", "etcd-1")
		h.putConfigMap(t, "later")
	})

	followed := false
	tracker.Run(ctx, func(shown *history.Timeline) {
		if shown.Reading != "" {
			return
		}

		notes += strings.Join(shown.Notes, " ")
		restart()

		if slices.ContainsFunc(shown.Entries, func(e *history.Change) bool { return e.Object.Name == "later" }) {
			followed = true
			cancel()
		}
	})

	if !strings.Contains(notes, "so its data directory is used") {
		t.Errorf("got the notes %q, want one that etcd cannot be read", notes)
	}
	if !followed {
		t.Error("the timeline lacks a change from after etcd's return")
	}
}

func (h *historyOfEtcd) testCompactionOvertakesRead(t *testing.T) {
	read := h.readHistory(t)

	h.putConfigMap(t, "compacted")
	if _, err := h.Etcd(t).Compact(t.Context(), h.putConfigMap(t, "kept")); err != nil {
		t.Fatal(err)
	}

	err := read.Changes(t.Context(), stored.ChangeQuery{}, func(versions.Write) error { return nil })
	if err == nil || strings.Count(err.Error(), "compacted") != 1 {
		t.Errorf("got %v, want one mention of the compaction", err)
	}
}

func (h *historyOfEtcd) testTimelineAfterRewind(t *testing.T) {
	h.Run(t, "keep")
	for i := range 5 {
		h.putConfigMap(t, fmt.Sprint("discarded-", i))
	}
	h.readHistory(t)

	tracker := history.NewTracker(history.Sources{Hub: testorigin.New().Hub(t), Chooser: h.chooser}, history.Query{})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	rewind := sync.OnceFunc(func() {
		h.Run(t, "rewind")
		h.putConfigMap(t, "afterwards")
	})

	var text string
	tracker.Run(ctx, func(shown *history.Timeline) {
		text = strings.Join(shown.Notes, " ")
		for _, entry := range shown.Entries {
			text += "\n" + entry.Object.Name + " " + entry.Summary
		}

		if strings.Contains(text, "discarded-4") {
			rewind()
		}
		if strings.Contains(text, "afterwards") {
			cancel()
		}
	})

	wantContains(t, text, "afterwards created", "revision went back", "Of Secrets, a running etcd reports only deletions")
}
