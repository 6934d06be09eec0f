package versions

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	corev1 "k8s.io/api/core/v1"

	"fathom/watchers/encoded"
)

func recordIn(t *testing.T, dir string, limits Limits) *Store {
	t.Helper()

	store, err := Record(dir, "cluster-a", limits)
	must(t, err)
	t.Cleanup(store.Close)

	return store
}

func openIn(t *testing.T, dir string) *Store {
	t.Helper()

	store, err := OpenRecording(dir, "")
	must(t, err)
	t.Cleanup(store.Close)

	return store
}

func TestASecondProcessReadsWhileTheFirstWrites(t *testing.T) {
	dir := t.TempDir()
	m := newModel(t, recordIn(t, dir, roomy))
	reader, cursor := openIn(t, dir), &Cursor{}

	for _, step := range [][2]string{{"1", "a >1"}, {"2", "a 1>2"}} {
		m.set("a", step[0])
		m.Flush(m.now)
		must(t, reader.Refresh())

		state, err := render(reader.Newest())
		if got := changesOf(t, reader, cursor); got != step[1] || state != "a="+step[0]+" " {
			t.Errorf("got %q and the state %q (%v), want %q", got, state, err, step[1])
		}
	}

	if _, err := Record(dir, "cluster-a", roomy); !errors.Is(err, ErrLocked) {
		t.Errorf("a second writer: %v", err)
	}

	m.Close()
	if _, err := Record(dir, "cluster-b", roomy); err == nil || !strings.Contains(err.Error(), "another cluster") {
		t.Errorf("another cluster: %v", err)
	}
}

// writeTwoRuns kills the first writer. testdata/format-1 is its result, and must stay readable.
func writeTwoRuns(t *testing.T, dir string) *model {
	m := newModel(t, recordIn(t, dir, roomy))
	m.set("a", "1")
	m.set("b", "1")
	m.Flush(m.now)
	m.set("a", "2")
	m.Close()
	m.set("b", "")

	m.Store = recordIn(t, dir, roomy)
	m.list()
	m.set("a", "3")
	m.Flush(m.now)

	return m
}

func TestANewWriterGoesOnFromTheLastState(t *testing.T) {
	const want = "gap: fathom was not recording, a >1, b >1, gap: fathom was not recording, " +
		"a 1>2 found, b 1> found, gap: fathom was not recording, a 2>3"

	dir := t.TempDir()
	m := writeTwoRuns(t, dir)

	for _, dir := range []string{dir, "testdata/format-1"} {
		reader := openIn(t, dir)
		if got, known := changesOf(t, reader, &Cursor{}), m.checkStates(reader); got != want || known != 4 {
			t.Errorf("%s has %d states, and the changes %q", dir, known, got)
		}
	}
}

func TestANewerFormatIsLeftAlone(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, manifestName), []byte(`{"format":2,"cluster":"cluster-a"}`), 0o600))

	if _, err := Record(dir, "cluster-a", roomy); err == nil || !strings.Contains(err.Error(), "newer fathom") {
		t.Errorf("got %v", err)
	}
}

func TestDamageAtAnyByteGivesNoWrongAnswer(t *testing.T) {
	dir, random := t.TempDir(), rand.New(rand.NewPCG(3, 4))
	m := newModel(t, recordIn(t, dir, Limits{Size: 1 << 30, Age: 8 * 70 * time.Second}))

	written := map[int64]time.Time{}
	for i := range 9 {
		m.now = m.now.Add(10 * time.Second)
		m.setRandom(random, 0)
		if written[m.revision] = m.now; i%2 == 0 {
			m.Flush(m.now)
		}
	}

	files, err := filepath.Glob(filepath.Join(dir, "0*"))
	if known := m.checkStates(openIn(t, dir)); err != nil || len(files) != 6 || known != 9 {
		t.Fatalf("%d states in %v, want two segments of each log", known, files)
	}

	for _, file := range files {
		whole, err := os.ReadFile(file)
		must(t, err)

		for i := range whole {
			flipped := slices.Clone(whole)
			flipped[i] ^= 0x10

			for _, damaged := range [][]byte{whole[:i], flipped} {
				must(t, errors.Join(os.Remove(file), os.WriteFile(file, damaged, 0o600)))
				if m.checkDamaged(dir, written); t.Failed() {
					t.Fatalf("%s at byte %d of %d", file, i, len(damaged))
				}
			}
		}
		must(t, os.WriteFile(file, whole, 0o600))
	}
}

// checkDamaged wants each state to be right or refused, and each change to be there, in a gap, or out of reach.
func (m *model) checkDamaged(dir string, written map[int64]time.Time) {
	reader, err := OpenRecording(dir, "")
	must(m.t, err)
	defer reader.Close()

	var gaps []Gap
	seen := map[int64]bool{}
	reader.Changes(m.t.Context(), &Cursor{}, Visitor{
		Change: func(c Write) { seen[c.Revision] = true },
		Gap:    func(gap Gap) { gaps = append(gaps, gap) },
	})

	m.checkStates(reader)
	for revision, at := range written {
		if got, err := render(reader.At(at.Add(time.Second))); err == nil && got != m.states[revision] {
			m.t.Errorf("the state at %v is %q, want %q", at, got, m.states[revision])
		}

		inGap := slices.ContainsFunc(gaps, func(gap Gap) bool { return !at.Before(gap.Since) && !at.After(gap.Until) })
		if !seen[revision] && !inGap && !at.Before(reader.Reach().Since) {
			m.t.Errorf("revision %d is missing outside the gaps %v", revision, gaps)
		}
	}
}

func TestOnlyItsOwnSegmentsExpire(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"0000000001.states", "notes.txt"} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte("mine"), 0o600))
	}

	m := newModel(t, recordIn(t, dir, Limits{Size: 1 << 30, Age: time.Hour}))
	m.set("a", "1")
	m.Flush(m.now.Add(2 * time.Hour))

	entries, err := os.ReadDir(dir)
	must(t, err)

	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
		if info, err := entry.Info(); err != nil || info.Mode() != 0o600 {
			t.Errorf("%v: %v", info, err)
		}
	}

	want := []string{"0000000001.states", "0000000002.changes", "0000000002.churn", "0000000003.states", manifestName, "notes.txt"}
	if state, err := render(openIn(t, dir).Newest()); !slices.Equal(names, want) || state != "a=1 " {
		t.Errorf("the files are %v, with the state %q (%v)", names, state, err)
	}
}

func TestAFailedWriteLeavesTheRecordingReadable(t *testing.T) {
	dir := t.TempDir()
	m := newModel(t, recordIn(t, dir, roomy))
	m.set("a", "1")
	m.Flush(m.now)

	m.Store.states.Close()
	m.set("a", "2")
	m.Flush(m.now)
	m.set("a", "3")

	if known := m.checkStates(openIn(t, dir)); m.Err() == nil || known != 1 {
		t.Errorf("%d states, and the error %v", known, m.Err())
	}
}

func TestAMaskedChangeKeepsItsRow(t *testing.T) {
	m, cursor := newModel(t, recordIn(t, t.TempDir(), roomy)), &Cursor{}

	m.set("a", "password: ZQXfirst1")
	m.wantChanges(cursor, "a >password: <masked, 9 bytes>")
	m.set("a", "password: ZQXother2")
	m.wantChanges(cursor, "a masked")

	if state, err := render(m.Newest()); err != nil || strings.Contains(state, "ZQX") {
		t.Errorf("the state is %q (%v)", state, err)
	}
}

func TestAPodWithACleanSpecIsStillExamined(t *testing.T) {
	masker := newMasker()
	clean := corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app"}}}}

	for _, change := range []func(*corev1.Pod){
		func(*corev1.Pod) {},
		func(pod *corev1.Pod) {
			exit := &corev1.ContainerStateTerminated{Message: "password=ZQXsecret4"}
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{LastTerminationState: corev1.ContainerState{Terminated: exit}}}
		},
		func(pod *corev1.Pod) { pod.Status.Message = "cannot reach postgres://app:ZQXsecret1@db" },
		func(pod *corev1.Pod) { pod.Annotations = map[string]string{"password": "ZQXsecret2"} },
		func(pod *corev1.Pod) {
			pod.Annotations = map[string]string{"password": "ZQXsecret2"}
			pod.Status.Message = "ZQXsecret2 was refused"
		},
		func(pod *corev1.Pod) {
			pod.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "DB_PASSWORD", Value: "ZQXsecret3"}}
		},
	} {
		pod := clean.DeepCopy()
		change(pod)
		raw, err := pod.Marshal()
		must(t, err)

		for range 2 {
			if got := string(masker.mask(encoded.WithKind(raw, "v1", "Pod"))); strings.Contains(got, "ZQX") || !strings.Contains(got, "app") {
				t.Errorf("got %q", got)
			}
		}
	}
}

func TestFieldsOfANewerKubernetesAreNotWrittenUnexamined(t *testing.T) {
	field := func(number protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
	}
	metadata := field(encoded.Metadata, field(1, []byte("web")))
	newer := field(999, []byte("password=ZQXsecret1"))

	for _, kind := range []string{"Pod", "Node"} {
		for _, part := range []protowire.Number{encoded.Metadata, encoded.Spec, encoded.Status} {
			masker := newMasker()

			for range 2 { // the second time, a pod's spec is known
				raw := append(field(part, newer), metadata...)
				if got := string(masker.mask(encoded.WithKind(raw, "v1", kind))); strings.Contains(got, "ZQX") || !strings.Contains(got, "web") {
					t.Errorf("%s, field %d: got %q", kind, part, got)
				}
			}
		}
	}
}

func TestAWriterWithoutLimitsKeepsTheRecordingsOwn(t *testing.T) {
	dir := t.TempDir()
	recordIn(t, dir, Limits{Size: 5e10, Age: 1000 * time.Hour}).Close()
	recordIn(t, dir, Limits{Size: 2e7}).Close()

	if got := recordIn(t, dir, Limits{}).limits; got != (Limits{Size: 2e7, Age: 1000 * time.Hour}) {
		t.Errorf("got %+v", got)
	}
}

func TestAMaskedChangeBetweenTwoRunsKeepsItsRow(t *testing.T) {
	dir := t.TempDir()
	m := newModel(t, recordIn(t, dir, roomy))
	m.set("a", "password: ZQXfirst1")
	m.Flush(m.now)
	m.Close()

	m.set("a", "password: ZQXother2")
	m.Store = recordIn(t, dir, roomy)
	m.list()

	if got := changesOf(t, m.Store, &Cursor{}); !strings.Contains(got, "a masked") {
		t.Errorf("got %q", got)
	}
}

func TestAnEventDoesNotRepeatAMaskedPassword(t *testing.T) {
	masker := newMasker()
	masker.mask([]byte(`{"apiVersion":"v1","kind":"Pod","spec":{"containers":[{"env":[{"name":"DB_PASSWORD","value":"ZQXpod123456"}]}]}}`))

	got := string(masker.mask([]byte(`{"apiVersion":"v1","kind":"Event","message":"login with ZQXpod123456 failed"}`)))
	if strings.Contains(got, "ZQX") || !strings.Contains(got, "login with") {
		t.Errorf("got %s", got)
	}
}

func TestARecordingKnowsWhetherEqualMasksHideAChange(t *testing.T) {
	const manifest = `{"apiVersion":"v1","kind":"ConfigMap","data":{"DB_HOST":"db-%d","DB_PASSWORD":%q},
		"metadata":{"namespace":"shop","name":"a","uid":"u","resourceVersion":"%[1]d","annotations":{"checksum/config":"%064[1]d"}}}`

	dir := t.TempDir()
	m := newModel(t, recordIn(t, dir, roomy))

	write := func(password string) Event {
		m.now, m.revision = m.now.Add(time.Second), m.revision+1
		object, err := Describe(configMaps.Resource, fmt.Appendf(nil, manifest, m.revision, password))
		must(t, err)

		_, exists := m.objects["a"]
		m.objects["a"] = object
		return Event{Object: object, Added: !exists, At: m.now}
	}
	restart := func() {
		m.Flush(m.now)
		m.Close()
		m.Store = recordIn(t, dir, roomy)
		m.list()
	}

	m.Observe(configMaps, write("ZQXfirst1"))
	m.Observe(configMaps, write("ZQXfirst1"))
	m.Observe(configMaps, write("ZQXother2"))
	restart()
	m.Observe(configMaps, write("ZQXthird3"))
	write("ZQXfirst1")
	restart()

	var got []Hidden
	m.Changes(t.Context(), &Cursor{}, Visitor{Change: func(c Write) { got = slices.Insert(got, 0, c.Hidden) }})

	if want := []Hidden{HiddenUnknown, HiddenSame, HiddenChanged, HiddenChanged, HiddenUnknown}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
