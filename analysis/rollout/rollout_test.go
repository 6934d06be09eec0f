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
	"fathom/analysis/helm"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
)

// TestCases plays the files in testdata. Each section is named after a time, and has the [state] from then on. Then follow
//   - "follow TYPE [IMAGE|alone|scaled]", "follow release" or "follow files", with the steps;
//   - "exit CODE", with the summary, which TestFollowGateOnTheCases in cmd/fathom judges.
//
// FATHOM_UPDATE=1 writes the steps and the summary, but not the code; then read the difference.
func TestCases(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.txtar")
	if len(files) == 0 {
		t.Fatal("no cases")
	}

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			archive, err := txtar.ParseFile(file)
			must(t, err)

			last := len(archive.Files) - 2
			states, steps, summary := archive.Files[:last], &archive.Files[last], &archive.Files[last+1]

			var gotSteps string
			var gotSummary Summary
			synctest.Test(t, func(t *testing.T) { gotSteps, gotSummary = play(t, states, strings.Fields(steps.Name)[1:]) })

			if os.Getenv("FATHOM_UPDATE") != "" {
				steps.Data, summary.Data = []byte(gotSteps), []byte(outline(gotSummary))
				must(t, os.WriteFile(file, txtar.Format(archive), 0o644))
			}
			if got, want := gotSteps+outline(gotSummary), string(steps.Data)+string(summary.Data); got != want {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
		})
	}
}

// outline has all of a summary that an exit code depends on.
func outline(s Summary) string {
	var lines []string
	for _, end := range s.Ends {
		lines = append(lines, fmt.Sprintf("end: %s\n", end.Outcome))
	}
	for _, c := range s.Warnings {
		lines = append(lines, fmt.Sprintf("%s: %s\n", c.Bearing, c.Severity))
	}
	if s.Unread != "" {
		lines = append(lines, s.Unread+"\n")
	}

	slices.Sort(lines)
	return strings.Join(lines, "")
}

func followFiles(ctx context.Context, service *diagnosis.Service, manifests string, report func(Step)) Summary {
	batch := Batch{Namespace: "shop", Masker: mask.NewExporter(false)}

	objects, _ := helm.Objects("{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}}\n---\n" + manifests)
	for _, o := range objects {
		if target, ok := TargetOf(o.Manifest, "shop"); ok {
			batch.Targets = append(batch.Targets, target)
		} else {
			batch.Others = append(batch.Others, o.Manifest)
		}
	}

	return batch.Follow(ctx, service, DefaultSettle, report)
}

func play(t *testing.T, states []txtar.File, args []string) (string, Summary) {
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
	if args[0] == "release" || args[0] == "files" {
		var summary Summary
		if args[0] == "release" {
			summary = followRelease(ctx, t, service, report)
		} else {
			summary = followFiles(ctx, service, w.present.Load().Manifests, report)
		}

		slices.SortStableFunc(steps, func(a, b Step) int { return strings.Compare(a.Kind, b.Kind) }) // each has a goroutine of its own
		for _, step := range slices.DeleteFunc(steps, func(step Step) bool { return step.Type == Progress }) {
			fmt.Fprintln(&out, w.periodOf(step), step.Kind, step.Text())
		}
		return out.String(), summary
	}

	of, _ := ResourceNamed(args[0])
	target := Target{Of: of, Namespace: "shop", Name: "web", Images: args[1:]}
	if word := strings.Join(target.Images, " "); word == "alone" || word == "scaled" {
		target.Images, target.IsAlone, target.IsScaled = nil, true, word == "scaled"
	}
	summary := Batch{Targets: []Target{target}, Masker: mask.NewExporter(false)}.Follow(ctx, service, DefaultSettle, report)
	end, steps := summary.Ends[0], steps[:len(steps)-1]

	for _, step := range append(w.withProgressFirst(steps), end) {
		fmt.Fprintln(&out, w.periodOf(step), step.Text())
	}
	for _, link := range end.Chain {
		fmt.Fprintf(&out, "  %s: %s %q\n", link.Object, link.Why, link.Log)
	}
	if diff := strings.Join(end.Diff, "\n"); diff != "" && (!strings.Contains(diff, "image: web:2") || strings.Contains(diff, "horse")) {
		t.Errorf("the diff lacks the image, or has the password:\n%s", diff)
	}

	return out.String(), summary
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
