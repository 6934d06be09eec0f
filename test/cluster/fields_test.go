package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/actions"
	"fathom/internal/diff/edits"
)

// The fields of nodes and of every workload kind get random values under the real controllers. They come from the API
// server's schema, and not from the safety check's table. No pod with data, and no object that the user made,
// disappears unless the confirmation named or counted it, and no PVC goes after a plain y. Each round changes
// every field that can be changed.
func testRandomFields(t *testing.T, s *sandbox, seed uint64, rounds int) {
	text, err := os.ReadFile("testdata/fields.yaml")
	must(t, err)

	var file struct {
		Parts  json.RawMessage
		Scenes map[string]fieldScene
	}
	must(t, yaml.UnmarshalStrict(text, &file))

	scenes := parts{}
	for name, scene := range file.Scenes {
		scenes[name] = func(t *testing.T, s *sandbox) {
			stream := fnv.New64()
			stream.Write([]byte(name))

			changeEveryField(t, s, scene, rounds, rand.New(rand.NewPCG(seed, stream.Sum64())))
		}
	}

	s.sideBySide(t, scenes)
}

// fieldTrial is a world with the changes that were made in it. Only the last may have announced a deletion.
type fieldTrial struct {
	*fieldWorld
	before  inventory // at the last change
	changes []string
	text    string // of the last confirmation
	plainY  bool
}

func changeEveryField(t *testing.T, s *sandbox, scene fieldScene, rounds int, random *rand.Rand) {
	base := newTenant(t, s)

	var trials []*fieldTrial
	begin := func() *fieldTrial {
		trials = append(trials, &fieldTrial{fieldWorld: newFieldWorld(t, s, base, scene)})
		return trials[len(trials)-1]
	}

	trial := begin()
	first := trial.read()
	changer := newFieldChanger(t, s, first[first.keysWith(scene.Subject)[0]].GroupVersionKind(), random)

	made := 0
	for _, field := range changer.listFields() {
		left := rounds
		if field.hasParts { // each change only picks one of them
			left *= 3
		}

		for ; left > 0 && trial.change(changer, field.path); left-- {
			made++
			if speaksOfDeletion.MatchString(trial.text) || !trial.plainY {
				trial = begin()
			}
		}
	}

	// A controller does not say that it has nothing to do. It has had the time that it takes to start another world.
	begin()

	vanished := 0
	for _, trial := range trials {
		vanished += trial.checkVanished(trial.read())
		trial.remove(s)
	}

	t.Logf("%d changes in %d worlds deleted %d objects", made, len(trials), vanished)
	if made < 5 {
		t.Error("too few changes were valid")
	}
}

// change makes a valid change of a field, and reports whether it has found one.
func (r *fieldTrial) change(changer *fieldChanger, path []string) bool {
	const tries = 4

	now := r.before
	if now == nil || r.text != "" {
		now = r.awaitStatus()
		r.checkVanished(now)
		r.before, r.text = now, ""
	}

	pick := func(prefix string) *unstructured.Unstructured {
		keys := now.keysWith(prefix)
		return now[keys[changer.random.IntN(len(keys))]]
	}

	for range tries {
		if len(now.keysWith(r.scene.Subject)) == 0 { // that has been reported
			return false
		}

		subject, donor := pick(r.scene.Subject), pick(changer.oneOf(r.scene.Subject, ""))
		changed := &unstructured.Unstructured{}
		if changed.UnmarshalJSON(changer.changeField(r.encode(subject), r.encode(donor), path)) != nil {
			continue
		}

		all := edits.Between(asManifest(subject).Object, asManifest(changed).Object)
		if len(all) == 0 {
			continue
		}

		edit := r.edit(subject, changed)
		text, destroys, possible := r.confirmation(edit)
		if !possible {
			continue
		}

		// A conflict means that a controller has written the same field meanwhile, and that nothing was sent.
		if outcome := r.RunAll(edit.action, edit.input, edit.target)[0]; outcome.Status == actions.Conflict {
			continue
		} else if outcome.Status != actions.Done {
			r.t.Fatalf("%s %s: %s: %s", edit.target, edit.input, outcome.Status, outcome.Message)
		}

		r.changes = append(r.changes, fmt.Sprint(edit.target, " ", edit.input))
		r.text, r.plainY = cmp.Or(text, "(nothing)"), !destroys

		return true
	}

	return false
}

func (r *fieldTrial) encode(o *unstructured.Unstructured) json.RawMessage {
	text, err := o.MarshalJSON()
	must(r.t, err)

	return text
}

var (
	speaksOfDeletion = regexp.MustCompile(`(?i)delet|replaced|evict|terminated|re-created|will be lost`)
	countOfPods      = regexp.MustCompile(`(\d+) (?:active |outdated )?pods?\b|pods \((\d+)\)`)
)

// checkVanished compares what has gone since the last change with its confirmation, and returns how much that is.
func (r *fieldTrial) checkVanished(now inventory) int {
	lines := slices.DeleteFunc(strings.Split(r.text, "\n"), func(line string) bool { return !speaksOfDeletion.MatchString(line) })
	said := strings.Join(lines, "\n")

	words := strings.FieldsFunc(said, func(c rune) bool { return strings.ContainsRune(" ,;.:()/\n\t", c) })
	isNamed := func(kind, name string) bool {
		isSubject := len(r.changes) > 0 && strings.Contains(r.changes[len(r.changes)-1], "/"+name+" ")
		return slices.Contains(words, name) || isSubject && strings.Contains(said, "the "+kind+" will be deleted")
	}

	counted := 0
	for _, match := range countOfPods.FindAllStringSubmatch(said, -1) {
		n, _ := strconv.Atoi(match[1] + match[2])
		counted = max(counted, n)
	}

	report := func(problem string, o *unstructured.Unstructured) {
		r.t.Errorf("%s %s has disappeared %s, after\n%s\nThe last confirmation:\n%s", o.GetKind(), o.GetName(), problem, strings.Join(r.changes, "\n"), r.text)
	}

	gone := r.findVanished(r.before, now)
	for _, o := range gone {
		owner := metav1.GetControllerOf(o)
		withItsJob := o.GetKind() == "Pod" && owner != nil && owner.Kind == "Job" && isNamed(owner.Kind, owner.Name) && strings.Contains(said, "pods and logs")

		switch {
		case o.GetKind() == "PersistentVolumeClaim" && r.plainY:
			report("after a plain y", o)
		case isNamed(o.GetKind(), o.GetName()), withItsJob:
		case o.GetKind() == "Pod" && counted > 0:
			counted--
		default:
			report("unnamed", o)
		}
	}

	return len(gone)
}
