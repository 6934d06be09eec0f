package versions

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"fathom/cluster"
	"fathom/internal/coverage"
)

var (
	noon       = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	configMaps = Stream{Resource: cluster.Resource{Version: "v1", Name: "configmaps", Kind: "ConfigMap", Namespaced: true}}
	roomy      = Limits{Size: 1 << 30}
)

// model writes ConfigMaps to a store, one each second, and remembers every state.
type model struct {
	*Store
	t        *testing.T
	now      time.Time
	revision int64
	objects  map[string]Object
	states   map[int64]string
	unseen   bool // the watch is broken
}

func newModel(t *testing.T, store *Store) *model {
	m := &model{Store: store, t: t, now: noon, revision: 10, objects: map[string]Object{}, states: map[int64]string{}}
	m.list()

	return m
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *model) list() {
	m.now, m.unseen = m.now.Add(time.Second), false

	listing := m.BeginList(configMaps, m.revision, m.now)
	for _, name := range slices.Sorted(maps.Keys(m.objects)) {
		listing.Add(m.objects[name], m.now)
	}
	listing.End(m.now)
}

func (m *model) lose(why string) {
	m.Lose(configMaps, m.now.Add(time.Millisecond), why)
	m.unseen = true
}

// set deletes the object if the value is empty.
func (m *model) set(name, value string) Event {
	const manifest = `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"namespace":"shop","name":%q,"uid":%q,"resourceVersion":"%d"},"data":{"v":%q}}`
	m.now, m.revision = m.now.Add(time.Second), m.revision+1

	old, exists := m.objects[name]
	if !exists {
		old.UID = fmt.Sprint("uid-", m.revision)
	}

	object, err := Describe(configMaps.Resource, fmt.Appendf(nil, manifest, name, old.UID, m.revision, value))
	must(m.t, err)

	if m.objects[name] = object; value == "" {
		delete(m.objects, name)
	}
	for _, name := range slices.Sorted(maps.Keys(m.objects)) {
		m.states[m.revision] += fmt.Sprintf("%s=%.20s ", name, valueIn(m.objects[name].Value))
	}

	event := Event{Object: object, Added: !exists, Deleted: value == "", At: m.now}
	if !m.unseen {
		m.Observe(configMaps, event)
	}
	return event
}

func (m *model) setRandom(random *rand.Rand, digits int) {
	name := fmt.Sprint("c", random.IntN(6))
	if _, exists := m.objects[name]; exists && random.IntN(4) == 0 {
		m.set(name, "")
		return
	}

	value := fmt.Append(nil, m.revision)
	for len(value) < digits {
		value = fmt.Append(value, " ", random.IntN(1e6))
	}
	m.set(name, string(value))
}

func valueIn(object []byte) string { return gjson.GetBytes(object, "data.v").Str }

func render(state *State, err error) (string, error) {
	if err != nil {
		return "", err
	}

	text := ""
	items, _ := state.Items("configmaps", "", "", 0)
	for _, item := range items {
		value, err := item.Value()
		if err != nil {
			return "", err
		}
		text += fmt.Sprintf("%s=%.20s ", strings.TrimPrefix(item.Key, "shop/"), valueIn(value))
	}

	return text, state.Lacks("configmaps", "shop")
}

// checkStates fails for a wrong state, and returns how many revisions a store has.
func (m *model) checkStates(store *Store) (known int) {
	m.t.Helper()

	for revision := int64(11); revision <= m.revision; revision++ {
		got, err := render(store.AtRevision(revision, time.Time{}))
		if err != nil {
			continue
		}

		if known++; got != m.states[revision] {
			m.t.Fatalf("revision %d has %q, want %q", revision, got, m.states[revision])
		}
	}

	return known
}

func changesOf(t *testing.T, store *Store, cursor *Cursor) string {
	var lines []string

	store.Changes(t.Context(), cursor, Visitor{
		Gap: func(gap Gap) { lines = append(lines, "gap: "+gap.Why) },
		Change: func(c Write) {
			line := fmt.Sprintf("%s %s>%s", c.Name, valueIn(c.Before), valueIn(c.After))
			if !c.Since.IsZero() {
				line += " found"
			}
			if c.Masked {
				line = c.Name + " masked"
			}
			lines = append(lines, line)
		},
	})

	slices.Reverse(lines)
	return strings.Join(slices.Compact(lines), ", ")
}

func (m *model) wantChanges(cursor *Cursor, want string) {
	m.t.Helper()
	if got := changesOf(m.t, m.Store, cursor); got != want {
		m.t.Errorf("got the changes %q, want %q", got, want)
	}
}

func TestAListAfterAGapFindsWhatWasMissed(t *testing.T) {
	m, cursor := newModel(t, NewStore(roomy)), &Cursor{}
	for _, name := range []string{"edited", "gone", "replaced", "same"} {
		m.set(name, "1")
	}
	m.set("same", "1")
	m.wantChanges(cursor, "edited >1, gone >1, replaced >1, same >1")

	m.lose("410")
	inGap := m.set("edited", "2").At
	m.set("edited", "3")
	m.set("gone", "")
	m.set("replaced", "")
	m.set("replaced", "2")
	m.list()
	m.set("same", "")

	m.wantChanges(cursor, "edited 1>3 found, replaced 1> found, replaced >2 found, gone 1> found, gap: 410, same 1>")
	if known := m.checkStates(m.Store); known != 7 {
		t.Errorf("%d revisions are known, want the 7 outside the gap", known)
	}

	_, err := m.At(inGap)
	if miss, ok := errors.AsType[*MissError](err); !ok || miss.Before.IsZero() || miss.After.IsZero() {
		t.Errorf("a time in the gap: %v", err)
	}
}

func TestTheSizeLimitDropsTheOldest(t *testing.T) {
	const limit = 3 << 20
	m, random := newModel(t, NewStore(Limits{Size: limit})), rand.New(rand.NewPCG(1, 2))

	for range 1200 {
		if m.setRandom(random, 8000); m.Size() > limit {
			t.Fatalf("%d bytes at revision %d", m.Size(), m.revision)
		}
	}

	if known := m.checkStates(m.Store); known < 200 || known == 1200 || !m.Reach().Expired || m.Err() != nil {
		t.Errorf("%d revisions are known; reach %+v; error %v", known, m.Reach(), m.Err())
	}
}

func TestLateRecordsCorrectThePreviousSegment(t *testing.T) {
	m := newModel(t, NewStore(Limits{Size: 1 << 30, Age: time.Hour}))

	m.unseen = true
	delayed := m.set("slow", "1")
	m.unseen = false
	m.set("fast", "1")
	broke := m.set("fast", "2").At

	m.Flush(m.now.Add(10 * time.Minute))
	m.Observe(configMaps, delayed)
	m.Lose(configMaps, broke.Add(time.Second), "410")

	if known := m.checkStates(m.Store); known != 3 || len(m.Store.states.Segments()) != 2 {
		t.Errorf("%d revisions are known in %d segments", known, len(m.Store.states.Segments()))
	}
	if state, err := m.At(broke.Add(time.Minute)); err == nil {
		t.Errorf("got the state %+v after the watch broke", state)
	}
}

func TestARestoreBeginsAnotherSequenceOfRevisions(t *testing.T) {
	m, cursor := newModel(t, NewStore(roomy)), &Cursor{}
	m.set("a", "1")
	saved := maps.Clone(m.objects)
	discarded := m.set("a", "2")
	m.wantChanges(cursor, "a >1, a 1>2")

	m.objects, m.revision, m.now = saved, 11, m.now.Add(time.Minute)
	if m.IsRewound(12, m.now) || !m.IsRewound(11, m.now) {
		t.Fatal("only a lower revision is a restore")
	}

	m.Rewind(m.now)
	m.list()
	m.set("a", "3")
	m.wantChanges(cursor, "gap: etcd was restored, a 2>1 found, gap: etcd was restored, a 1>3")

	for near, want := range map[time.Time]string{discarded.At: "a=2 ", {}: "a=3 "} {
		if got, err := render(m.AtRevision(12, near)); got != want {
			t.Errorf("revision 12 near %v: got %q and %v, want %q", near, got, err, want)
		}
	}
}

func TestARestoreWithABumpIsRecognised(t *testing.T) {
	m := newModel(t, NewStore(roomy))
	m.set("a", "1")
	saved := maps.Clone(m.objects)
	m.set("a", "2")

	m.lose("unreachable")
	m.objects, m.revision = saved, 1e9
	m.list()

	m.wantChanges(&Cursor{}, "a >1, a 1>2, gap: etcd was restored, a 2>1 found, gap: unreachable")
}

func TestManyPodsAreKeptOnlyAsChanges(t *testing.T) {
	const pod = `{"metadata":{"name":"p%d","namespace":"shop","uid":"%[1]d","resourceVersion":"%d",
		"ownerReferences":[{"kind":"ReplicaSet","controller":true}]},"status":%s}`
	const restarted = `{"containerStatuses":[{"restartCount":1,"lastState":{"terminated":{"finishedAt":"2026-03-01T12:00:00Z"}}}]}`

	m := newModel(t, NewStore(Limits{Size: 1 << 30, Routine: 2}))
	stream := Stream{Resource: cluster.Resource{Version: "v1", Name: "pods", Namespaced: true}}
	version := func(i int, status string) Object {
		m.revision++
		object, err := Describe(stream.Resource, fmt.Appendf(nil, pod, i, m.revision, status))
		must(t, err)
		return object
	}

	listing := m.BeginList(stream, 15, m.now)
	for i := range 5 {
		listing.Add(version(i, "{}"), m.now)
	}
	listing.End(m.now)

	m.Observe(stream, Event{Object: version(3, `{"phase":"Running"}`), At: m.now})
	m.Observe(stream, Event{Object: version(4, restarted), At: m.now})
	m.wantChanges(&Cursor{}, "p4 >")

	state, err := m.Newest()
	must(t, err)
	if err := state.Lacks("pods", "shop"); !errors.Is(err, coverage.ErrNotCollected) || !strings.Contains(err.Error(), "--record") {
		t.Errorf("the state's pods: %v", err)
	}
}
