package rollout

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"

	"fathom/analysis/diagnosis"
	"fathom/internal/run"
	"fathom/watchers"
)

// TestCases plays the files in testdata. Each section is named after a time, and has the [state] from then on. The last one
// is named "follow TYPE [IMAGE|alone|scaled]" or "follow release", and has the steps. FATHOM_UPDATE=1 writes these; then read the difference.
func TestCases(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.txtar")
	if len(files) == 0 {
		t.Fatal("no cases")
	}

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			archive, err := txtar.ParseFile(file)
			must(t, err)

			var got string
			states, want := archive.Files[:len(archive.Files)-1], &archive.Files[len(archive.Files)-1]
			synctest.Test(t, func(t *testing.T) { got = play(t, states, strings.Fields(want.Name)[1:]) })

			if os.Getenv("FATHOM_UPDATE") != "" {
				want.Data = []byte(got)
				must(t, os.WriteFile(file, txtar.Format(archive), 0o644))
			}
			if got != string(want.Data) {
				t.Errorf("got\n%s\nwant\n%s", got, want.Data)
			}
		})
	}
}

func play(t *testing.T, states []txtar.File, args []string) string {
	group := run.NewGroup(t.Context(), nil)
	defer group.Stop()

	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()

	w := newWorld()
	for _, section := range states {
		var s state
		at, err := time.ParseDuration(section.Name)
		must(t, err)
		must(t, yaml.UnmarshalStrict(section.Data, &s))

		if at == 0 {
			w.enter(t, s)
		} else {
			defer time.AfterFunc(at+lookEvery/3, func() { w.enter(t, s) }).Stop()
		}
	}

	var out strings.Builder
	var steps []Step
	report := func(step Step) { steps = append(steps, step) }

	service := diagnosis.New(watchers.NewHubOf(group, w, watchers.Options{}), nil)
	if args[0] == "release" {
		followRelease(ctx, t, service, report)

		slices.SortStableFunc(steps, func(a, b Step) int { return strings.Compare(a.Kind, b.Kind) }) // each has a goroutine of its own
		for _, step := range slices.DeleteFunc(steps, func(step Step) bool { return step.Type == Progress }) {
			fmt.Fprintln(&out, w.periodOf(step), step.Kind, step.Text())
		}
		return out.String()
	}

	of, _ := ResourceNamed(args[0])
	target := Target{Of: of, Namespace: "shop", Name: "web", Images: args[1:]}
	if word := strings.Join(target.Images, " "); word == "alone" || word == "scaled" {
		target.Images, target.IsAlone, target.IsScaled = nil, true, word == "scaled"
	}
	end := Follow(ctx, service, target, DefaultSettle, report)

	for _, step := range append(w.withProgressFirst(steps), end) {
		fmt.Fprintln(&out, w.periodOf(step), step.Text())
	}
	for _, link := range end.Chain {
		fmt.Fprintf(&out, "  %s: %s %q\n", link.Object, link.Why, link.Log)
	}
	if diff := strings.Join(end.Diff, "\n"); diff != "" && (!strings.Contains(diff, "image: web:2") || strings.Contains(diff, "horse")) {
		t.Errorf("the diff lacks the image, or has the password:\n%s", diff)
	}

	return out.String()
}

// periodOf is coarse, because the order of goroutines decides in which look a change is first seen.
func (w *world) periodOf(step Step) time.Duration {
	return step.Time.Sub(w.began).Truncate(10 * time.Second)
}

// withProgressFirst orders the steps of each period. Progress comes from the watch and the others from the diagnosis, and
// either may see a change one look before the other.
func (w *world) withProgressFirst(steps []Step) []Step {
	rank := func(step Step) int {
		if step.Type == Progress {
			return 0
		}
		return 1
	}

	return slices.SortedStableFunc(slices.Values(steps), func(a, b Step) int {
		return cmp.Or(cmp.Compare(w.periodOf(a), w.periodOf(b)), cmp.Compare(rank(a), rank(b)))
	})
}

func TestIsImage(t *testing.T) {
	const reference = "registry.example.com:5000/shop/web:1.4@sha256:abc"

	for expected, want := range map[string]bool{
		reference: true, "shop/web:1.4": true, "web@sha256:abc": true,
		"web": false, "web:1": false, "eb:1.4": false, "other/web:1.4": false, "web:1.4@sha256:def": false,
	} {
		if got := isImage(reference, expected); got != want {
			t.Errorf("%s: %v, want %v", expected, got, want)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}
