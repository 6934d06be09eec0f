package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fathom/analysis/network"
	"fathom/internal/finding"
	"fathom/watchers/controlplane"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// urgency orders incidents, the most urgent first.
type urgency int64

const (
	trafficLost urgency = iota // it has served requests, and has stopped
	down
	runFailed // a Job, a single pod, or a rollout whose old pods still serve
	degraded
	minor
)

func urgencyOf(f *Fault) urgency {
	// What fails this soon after its creation has never worked.
	const settling = 2 * time.Minute

	isService := func(name kinds.ObjectName) bool { return name.Kind == "Service" }
	isRoute := network.HasRoutes(f.Of)
	serves := isRoute || isService(f.ObjectName()) || slices.ContainsFunc(f.StandsFor, isService)
	wasNeverServed := isRoute && (f.Cause == "not served" || f.Cause == "not accepted")
	hasWorked := !wasNeverServed && (f.Since.IsZero() || f.Since.Sub(f.Created) > settling)

	// One dead path of several only degrades its route, but all of that path's requests fail.
	hasDeadPath := isRoute && slices.Contains([]string{"no service", "no backend", "wrong port", network.NoEndpoint}, f.Cause)
	isDown := f.Severity == finding.Critical || hasDeadPath

	switch {
	case f.Plane.IsOutage, f.Of == APIServer, f.Of == Etcd && isDown:
		return trafficLost
	case isDown && (serves && hasWorked || f.Of.GVR == kinds.Nodes()):
		return trafficLost
	case isDown && slices.Contains([]string{"Pod", "Job", "CronJob"}, f.Of.Kind):
		return runFailed
	case isDown:
		return down
	case f.Severity == finding.Warning && isRollingOut(f):
		return runFailed
	case f.Severity == finding.Warning:
		return degraded
	default:
		return minor
	}
}

// isRollingOut includes a rollout that has stopped making progress.
func isRollingOut(f *Fault) bool {
	workload, ok := f.Row.(*kinds.WorkloadRow)
	return ok && (workload.Updating || workload.Old > 0)
}

// walk visits a member, and then those beneath it.
func (m *member) walk(visit func(*member)) {
	visit(m)
	for _, victim := range m.beneath {
		victim.walk(visit)
	}
}

// arrangeIncident completes the entries of the incident that a member stands for.
func (m *member) arrangeIncident() {
	worst := minor
	m.walk(func(part *member) {
		worst = min(worst, urgencyOf(part.Fault))
		part.countAffected()
	})

	// A sort key has one number, so these are its digits: the severity, the urgency, 16 bits of reach, and 34 of the start in seconds.
	const mostReach, lastSecond = 1<<16 - 1, 1<<34 - 1

	reach := int64(min(max(m.Affected, 1), mostReach))
	if m.Of == Etcd || m.Plane.IsOfEndpoint { // every workload depends on it, and its judge has ordered the findings
		reach = mostReach - int64(m.Plane.Place)
	}

	severity := m.Worst
	if m.isRecoveringComponent() {
		severity, worst = min(severity, finding.Warning), minor
	}

	rank := int64(finding.Critical-severity)<<3 | int64(worst)
	order := feed.SortKey{Number: rank<<50 | (mostReach-reach)<<34 | (lastSecond - min(max(m.Since.Unix(), 0), lastSecond))}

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
