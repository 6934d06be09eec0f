package networkrules

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/netpol"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

func (b *backend) noteServing(pod *kinds.PodRow) {
	const most = 8

	isKnown := func(other *kinds.PodRow) bool { return other.PodTemplate == pod.PodTemplate }
	if len(b.serving) < most && !slices.ContainsFunc(b.serving, isKnown) {
		b.serving = append(b.serving, pod)
	}
}

// findWideSelectors finds the workloads that get a share of a Service's requests, although only another one has its
// targetPort. A port's name is safe, because pods without it are no endpoints.
func findWideSelectors(ctx context.Context, s *rules.Facts, fine []*backend) (found []*rules.Suspect) {
	readsLeft := mostPodReads

	for _, b := range fine {
		if len(b.workloads) < 2 || b.ClusterIP == corev1.ClusterIPNone {
			continue
		}

		numbers := slices.DeleteFunc(b.targets(), func(target netpol.Port) bool { return target.Number == 0 })
		meant, stranger := b.splitByPorts(numbers)
		if meant == nil || stranger == nil || meant.BelongsTo() == stranger.BelongsTo() || readsLeft == 0 {
			continue
		}
		readsLeft--

		containers, _ := readContainers(coverage.Untracked(ctx), s.Hub, []*kinds.PodRow{stranger})
		if containers != nil && !slices.ContainsFunc(numbers, func(port netpol.Port) bool { return isProbed(port, containers) }) {
			why := b.describeWideSelector(meant.BelongsTo(), stranger.BelongsTo())
			found = append(found, &rules.Suspect{Meta: b.Meta, Of: rules.ServiceResource, Row: b.ServiceRow, Affects: b.workloads, Severity: finding.Info, Reason: why})
		}
	}

	return found
}

// splitByPorts returns a ready pod that declares one of some ports, and one that declares none. Either may be nil.
func (b *backend) splitByPorts(ports []netpol.Port) (with, without *kinds.PodRow) {
	for _, pod := range slices.Backward(scan.ByName(b.serving)) {
		declares := func(port netpol.Port) bool {
			return strings.Contains(string(pod.Ports)+",", fmt.Sprintf(":%d,", port.Number))
		}

		if slices.ContainsFunc(ports, declares) {
			with = pod
		} else {
			without = pod
		}
	}

	return with, without
}

func (b *backend) describeWideSelector(meant, stranger kinds.ObjectName) rules.Reason {
	return rules.Reason{
		Cause: "wide selector",
		Short: "also selects " + stranger.Kind + " " + stranger.Name,
		Why: fmt.Sprintf("Selector %s also matches the pods of %s %s, but only %s %s declares targetPort %s.",
			b.Selector, stranger.Kind, stranger.Name, meant.Kind, meant.Name, strings.Join(b.Targets.Split(), ", ")),
		Next: "Unless both serve that port, add a label to the selector that only the pods of " + meant.Kind + " " + meant.Name + " have.",
	}
}
