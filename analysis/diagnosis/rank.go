package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"fathom/internal/finding"
	"fathom/watchers/controlplane"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// walk visits a member, and then those beneath it.
func (m *member) walk(visit func(*member)) {
	visit(m)
	for _, victim := range m.beneath {
		victim.walk(visit)
	}
}

// arrangeIncident completes the entries of the incident that a member stands for.
func (m *member) arrangeIncident() {
	m.walk((*member).countAffected)
	order := m.order()

	name := m.Namespace + " " + m.Name + " " + m.Of.Kind
	m.incident = &identity{fault: faultKey{m.ObjectName(), m.Culprit, m.Symptom()}}
	if m.found != unexamined && !m.found.lacksLog {
		m.incident.trace = traceKey{known: true, class: m.found.Error.Class, culprit: m.found.Culprit}
	}

	m.nameCronJob()

	position := 0
	m.walk(func(part *member) {
		part.incident, part.Order = m.incident, order
		part.Order.Text = name

		if position++; part != m {
			part.Order.Text = fmt.Sprintf("%s %06d", name, position)
			part.nameCause()
		}
	})
}

// order puts the control plane first, then the worst severity, the newest, and the widest. An unknown start counts as the oldest.
func (m *member) order() feed.SortKey {
	const lastPlace, lastSecond, mostReach = 1<<8 - 1, 1<<34 - 1, 1<<16 - 1

	var isOfPlane, isOutage bool
	m.walk(func(part *member) {
		isOfPlane = isOfPlane || part.harmsControlPlane()
		isOutage = isOutage || part.Plane.IsOutage || part.Of == APIServer
	})

	group, severity, place := int64(1), m.Worst, int64(lastPlace)
	switch {
	case m.isRecoveringComponent():
		severity = min(severity, finding.Warning)
	case !isOfPlane:
	case m.Of == Etcd || m.Plane.IsOfEndpoint: // every workload depends on it, and its judge has ordered the findings
		group, place = 0, min(int64(m.Plane.Place), lastPlace-2)
	case isOutage:
		group, place = 0, lastPlace-1
	default:
		group = 0
	}

	// A sort key has one number, so these are its digits.
	age := lastSecond - min(max(m.Since.Unix(), 0), lastSecond)
	reach := int64(min(max(m.Affected, 1), mostReach))
	return feed.SortKey{Number: group<<61 | int64(finding.Critical-severity)<<58 | place<<50 | age<<16 | (mostReach - reach)}
}

func (m *member) harmsControlPlane() bool {
	pod, isPod := m.Row.(*kinds.PodRow)
	isComponent := isPod && controlplane.IsComponent(pod)
	isPart := isComponent || isOfControlPlane(m.Fault)

	return isPart && m.Severity >= finding.Warning
}

// isRecoveringComponent reports whether a control-plane pod is ready again. Its crashes count for a while, but must not
// precede what is down now.
func (m *member) isRecoveringComponent() bool {
	pod, ok := m.Row.(*kinds.PodRow)
	return ok && controlplane.IsComponent(pod) && pod.Class == kinds.PodRunning && len(m.beneath) == 0
}

// nameCronJob says where the fix belongs if several runs have the same fault.
func (m *member) nameCronJob() {
	cronJob, runs := cronJobOf(m.Fault), 1
	for _, other := range m.beneath {
		if cronJob.Name != "" && cronJobOf(other.Fault) == cronJob {
			runs++
		}
	}

	if runs > 1 {
		m.Summary = "CronJob " + cronJob.Name + ": " + m.Summary
		m.Because = fmt.Sprintf("%d Jobs of %s have this fault.", runs, Describe(cronJob))
	}
}

func (m *member) countAffected() {
	var workloads []kinds.ObjectName

	m.Victims = -1
	m.walk(func(part *member) {
		m.Victims++
		m.Worst = max(m.Worst, part.Severity)
		workloads = append(workloads, part.Affects...)

		switch part.Row.(type) {
		case *kinds.WorkloadRow, *kinds.JobRow, *kinds.PodRow:
			if part.Of != Operator { // its workload is among those that it affects
				workloads = append(workloads, cmp.Or(cronJobOf(part.Fault), part.ObjectName()))
			}
		}
	})

	slices.SortFunc(workloads, func(a, b kinds.ObjectName) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind))
	})
	m.Affected = len(slices.Compact(workloads))
}

func (m *member) nameCause() {
	m.Depth = m.above().Depth + 1

	if m.cause == nil {
		relation := ": both depend on "
		if m.CausedBy == cronJobOf(m.Fault) || m.CausedBy == m.Links.Owner {
			relation = ": both belong to "
		}
		m.Because = "Same incident as " + Describe(m.leader.ObjectName()) + relation + Describe(m.CausedBy) + "."
		return
	}

	root := m.cause
	for root.cause != nil {
		root = root.cause
	}

	m.CausedBy, m.Step, m.Suspected = m.cause.ObjectName(), "", root.Suspected
	m.Because = "Caused by " + Describe(m.CausedBy)
	if m.found.NeedsOnset {
		m.Because = "Probably caused by " + Describe(m.CausedBy) + ", which failed at the same time"
	} else if m.found.IsGuess {
		m.Because = "Probably caused by " + Describe(m.CausedBy)
	}
	if root != m.cause {
		m.Because += ", and that by " + Describe(root.ObjectName())
	}
	m.Because += " (" + root.Summary + ")."
}
