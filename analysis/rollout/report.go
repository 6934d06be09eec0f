package rollout

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/diff/linediff"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/watchers/etcd/codec"
)

func (t *tracker) describeEnd(end ending) Step {
	step := t.maskedStep(End, end.why, "")
	step.Outcome, step.Warnings = end.outcome, t.concerns()
	step.gaps, step.Unread = t.gaps, t.masker.Text(describeGaps(t.gaps, fewKinds))

	if end.outcome == Complete || t.revision == nil {
		return step
	}

	// What the rollout has got over does not explain a timeout.
	if hasPassed := t.stability.isStable && end.outcome != Failed; !hasPassed && len(t.causes.chain) > 0 {
		step.Summary = t.masker.Text(t.causes.chain[0].Summary)
		for _, entry := range t.causes.chain {
			step.Chain = append(step.Chain, linkOf(entry, t.masker))
		}
	}
	if t.revision.previous != nil {
		step.Diff = t.masker.Log(diffTemplates(t.revision.previous, t.revision.template))
	}

	return step
}

// fewKinds keeps a step short, because a tenant has some gaps in most.
const fewKinds = 2

// describeGaps names the most resources for each reason, and counts the rest. It returns "" for none.
func describeGaps(gaps []coverage.Gap, most int) string {
	byReason := map[string]sets.Set[string]{}
	for _, gap := range gaps {
		resource, _, _ := strings.Cut(gap.Resource, ".")
		byReason[gap.Why] = byReason[gap.Why].Union(sets.New(resource))
	}

	var parts []string
	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		parts = append(parts, "not read: "+figure.Some(sets.List(byReason[why]), most)+" ("+why+")")
	}

	return JoinClauses(parts...)
}

func linkOf(e *diagnosis.Entry, masker *mask.Exporter) Link {
	return Link{
		Object: diagnosis.Describe(e.ObjectName()), Cause: e.Cause, Pod: e.Pod, name: e.ObjectName(),
		Why: masker.Text(joinSentences(e.Reason(), e.Setting, e.Step)), Log: e.QuoteExcerpt(masker),
	}
}

func joinSentences(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), " ")
}

// diffTemplates returns masked lines as in a unified diff.
func diffTemplates(before, after *corev1.PodTemplateSpec) (lines []string) {
	const context = 2

	encode := func(template *corev1.PodTemplateSpec) []byte {
		text, _ := json.Marshal(corev1.PodTemplate{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "PodTemplate"}, Template: *template})
		return text
	}
	signs := map[linediff.Kind]string{linediff.Same: " ", linediff.Removed: "-", linediff.Added: "+"}

	hunks, _ := linediff.Hunks(codec.Diff("", encode(before), encode(after), codec.Options{}).Lines, context)
	for i, hunk := range hunks {
		if i > 0 {
			lines = append(lines, "...")
		}
		for _, line := range hunk.Lines {
			lines = append(lines, signs[line.Kind]+line.Text)
		}
	}

	return lines
}
