package engine

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Verdicts has the verdict on every object, as of a moment. It reads its judge, so it is not safe for concurrent use either.
type Verdicts struct {
	rules.Clock // its deadline is when they have to be put together again

	judge    *judge
	scanned  map[string]scan.Result[rules.Scanned]
	scanGaps map[string]coverage.Gap      // why a scan has not judged all of its objects
	parts    []*part                      // the faults of what was scanned
	byID     map[string]finding.Verdict   // the verdicts on all suspects
	partsOf  map[kinds.ObjectName][]*part // see [rules.Suspect.PartOf]
	further  []*rules.Fault
}

// Verdicts puts together what the judge has watched and what was scanned, by the full names of the resources.
func (j *judge) Verdicts(now time.Time, scanned map[string]scan.Result[rules.Scanned]) *Verdicts {
	v := &Verdicts{judge: j, Clock: rules.Clock{Now: now}, scanned: scanned, byID: map[string]finding.Verdict{}, partsOf: map[kinds.ObjectName][]*part{}}
	v.scanGaps = map[string]coverage.Gap{}
	v.takeFurther()

	for _, name := range slices.Sorted(maps.Keys(scanned)) { // of two faults, an object always shows the same
		r := scanned[name]
		if gap := cmp.Or(rules.GapOf(coverage.Read{Resource: name, Err: r.Err}), r.Found.Gap); gap.Resource == name {
			v.scanGaps[name] = gap
		}

		v.NoteGraces(r.Found.Suspects)
		for id := range r.Found.Reports {
			j.NoteEvents(id, &v.Clock)
		}

		for _, s := range r.Found.Suspects {
			events := j.EventsAbout(s.Of.NameOf(s), s)
			if len(events) > 0 {
				j.NoteEvents(s.Of.NameOf(s), &v.Clock)
				v.NoteRetries(events)
			}

			why := s.ReasonAt(events, j.EventCoverage(s.Namespace), now)
			if why == nil {
				if s.Meanwhile.Health != finding.Unknown || !v.byID[s.ID()].Health.IsFault() {
					v.byID[s.ID()] = s.Early()
				}
				continue
			}
			p := &part{Fault: why.Fault(s.Meta, s.Of, s.Severity), waiter: s.Waiter, told: s.Waiter != ""} // that pod has the row
			p.Row, p.ReadAt, p.Affects, p.Links = s.Row, s.ReadAt, s.Affects, s.Links
			if hasForeignController := s.Of == rules.IngressResource || !scan.IsBuiltIn(s.Of.GVR.Group); hasForeignController {
				p.Warning = rules.FurtherWarning(events, *why, now)
			}
			p.finalizers, p.StandsFor = s.Finalizers, s.StandsFor
			if s.Of.GVR == kinds.CronJobs() {
				p.Fault = v.withLatestJob(p.Fault)
			}
			if s.Of == rules.Operator { // its workload is watched, so the fault ends as soon as that is scaled up
				w, _ := j.Owners[s.Affects[0]].(*kinds.WorkloadRow)
				if p.Row = w; w == nil || s.ScaledTo0 && w.Desired > 0 {
					continue
				}
			}
			v.parts, v.byID[s.ID()] = append(v.parts, p), p.Verdict
			for _, id := range s.PartOf {
				v.partsOf[id] = append(v.partsOf[id], p)
			}
		}
	}
	return v
}

// All returns the faults, one for each cause. That of a custom resource is left out if a workload or pod that it owns has one, which says
// more.
func (v *Verdicts) All() (all []*rules.Fault) {
	for _, x := range slices.Concat(slices.Collect(maps.Values(v.judge.found))...) {
		if x.Of == rules.PodResource && x.Reason.AwaitsNode { // a pod's verdict follows from its row alone
			continue
		}

		fault := v.withTemplate(withParts(x, v.partsOf[x.Of.NameOf(x)]))
		for _, p := range v.partsOf[kinds.OwnerOf(x.Row)] {
			if x.Severity >= p.Severity {
				p.told, fault = true, p.quotedBy(fault)
			}
		}
		all = append(all, fault)
	}
	all = append(all, v.latentFaults(all)...)
	v.foldInstances()
	for _, p := range v.parts {
		if !p.told && !p.folded {
			all = append(all, p.Fault)
		}
	}
	all = withFurther(all, v.further)
	v.addHosts(all)
	return all
}

// addHosts tells each fault the hosts that lead to its object, or to a Service that it stands for.
func (v *Verdicts) addHosts(all []*rules.Fault) {
	var routed []map[kinds.ObjectName][]string
	for _, result := range v.scanned {
		if len(result.Found.Hosts) > 0 {
			routed = append(routed, result.Found.Hosts)
		}
	}

	for i, fault := range all {
		var hosts []string
		for _, hostsOf := range routed {
			hosts = append(hosts, hostsOf[fault.ObjectName()]...)
			for _, name := range fault.StandsFor {
				hosts = append(hosts, hostsOf[name]...)
			}
		}

		all[i] = fault.Involving(hosts)
	}
}

// foldInstances leaves one row for a VirtualMachine, its instance and its pod. KubeVirt copies conditions from each to its owner.
func (v *Verdicts) foldInstances() {
	for _, instance := range v.parts {
		owner := instance.Of.NameOf(instance)
		if owner.Kind != "VirtualMachineInstance" {
			continue
		}

		owner.Kind = "VirtualMachine"
		for _, machine := range v.partsOf[owner] {
			if machine.Severity >= instance.Severity {
				machine.told = machine.told || instance.told
				instance.folded = true
			}
		}
	}
}

// Of returns the verdict on an object. Its row must be a typed one, if its kind has them.
func (v *Verdicts) Of(of kinds.Resource, row feed.Row) finding.Verdict {
	return v.unlessUncompared(v.byEvidence(of, row), of, row.GetNamespace())
}

func (v *Verdicts) byEvidence(of kinds.Resource, row feed.Row) finding.Verdict {
	if w, ok := row.(*kinds.WorkloadRow); ok && !w.AtStrength() && v.judge.Unread[kinds.Pods()].Loading {
		return rules.Checking
	}
	if f := v.furtherFault(of, row); f != nil {
		return f.Verdict
	}
	if f := v.fault(of, row); f != nil {
		return f.Verdict
	}
	switch r := row.(type) {
	case *kinds.PodRow:
		return podrules.PodHealth(r, v.Now)
	case *kinds.NodeRow:
		return podrules.OfNode(r, v.Now)
	case *kinds.WorkloadRow:
		if v.judge.LacksStatus(r) {
			return rules.StatusNotSaved
		}
		return v.unlessUnchecked(rules.UnlessMissing(workloadrules.WorkloadHealth(r), v.judge.MissingPods(r.Namespace)), of.NameOf(r))
	case *kinds.JobRow:
		return rules.UnlessMissing(workloadrules.JobHealth(v.judge.Index, r), v.missingForJob(r))
	case *kinds.NamespaceRow:
		if r.Phase == "Terminating" {
			return finding.Is(finding.Progressing, "terminating")
		}
		return finding.Is(finding.Fine, "")
	case *kinds.CronJobRow:
		if r.Suspended {
			return finding.Is(finding.Resting, "suspended")
		}
		for job := range v.judge.Runs[of.NameOf(r)] {
			if v.judge.LacksStatus(job) {
				return rules.StatusNotSaved
			}
		}
		return v.unlessUnchecked(rules.UnlessMissing(finding.Is(finding.Fine, ""), v.missingForCronJob(of.NameOf(r))), of.NameOf(r))
	}
	return v.ofScanned(of, kinds.MetaOf(row))
}

func (v *Verdicts) missingForJob(job *kinds.JobRow) coverage.Gap {
	gap := v.judge.MissingPods(job.Namespace)
	if job.Active == 0 { // only an event says that its pods are refused
		gap = cmp.Or(gap, v.judge.Missing(job.Namespace, kinds.Events()))
	}

	return gap
}

func (v *Verdicts) missingForCronJob(id kinds.ObjectName) coverage.Gap {
	gap := v.judge.Missing(id.Namespace, kinds.Jobs())
	for job := range v.judge.Runs[id] {
		if job.Finished.IsZero() {
			gap = cmp.Or(gap, v.missingForJob(job))
		}
	}

	return gap
}

// fault returns the fault of a watched object, or nil. That of a cron job is the fault of one of its jobs.
func (v *Verdicts) fault(of kinds.Resource, row feed.Row) (f *rules.Fault) {
	switch id := of.NameOf(row); r := row.(type) {
	case *kinds.WorkloadRow:
		if f = v.judge.faultOf(r, v.Now); f == nil {
			return v.latentFault(id)
		}
	case *kinds.CronJobRow:
		if own := v.scannedFault(r); r.Suspended || own != nil {
			return own
		}
		if f = workloadrules.CronJobFault(v.judge.Index, id, v.Now); f == nil {
			return v.latentFault(id)
		}
	default:
		f = v.judge.faultOf(row, v.Now)
	}
	if f == nil {
		return nil
	}
	return v.withTemplate(withParts(f, v.partsOf[f.Of.NameOf(f)]))
}

// scannedFault returns the fault that a scan has found in an object, or nil.
func (v *Verdicts) scannedFault(row feed.Row) *rules.Fault {
	if !v.byID[row.ID()].Health.IsFault() {
		return nil
	}

	for _, p := range slices.Backward(v.parts) {
		if p.ID() == row.ID() {
			return p.Fault
		}
	}
	return nil
}

// faultOf returns the fault of an object of any kind, or nil.
func (v *Verdicts) faultOf(of kinds.Resource, row feed.Row) *rules.Fault {
	return cmp.Or(v.furtherFault(of, row), v.fault(of, row), v.scannedFault(row))
}

// withLatestJob gives a CronJob one verdict, if both it and its Job have a fault.
func (v *Verdicts) withLatestJob(own *rules.Fault) *rules.Fault {
	job := workloadrules.CronJobFault(v.judge.Index, own.ObjectName(), v.Now)
	if job == nil || own.Cause == rules.StuckDeletion {
		return own
	}

	why := own.Reason.And(job.Reason)
	why.Short, why.Culprit = "new Jobs are skipped", job.ObjectName()

	out := own.Restated(why, max(own.Severity, job.Severity))
	out.PodRow = job.PodRow

	return out
}

// lag is how old a scan may be to count for an object that has changed since. A fault stays until it is read again.
const lag = 10 * time.Second

// ofScanned returns the verdict on an object of a kind that a pass judges.
func (v *Verdicts) ofScanned(of kinds.Resource, m *kinds.Meta) finding.Verdict {
	switch verdict, isSuspect := v.byID[m.ID()]; {
	case of == rules.Release && !isSuspect && len(v.scanned) > 0:
		return statusrules.ReleaseHealth(m)
	case of == rules.Release, !Judged(of): // only their suspects are kept
		return verdict
	}

	name := scannedWith(of)
	r := v.scanned[name]
	if r.Err != nil {
		unknown := finding.Is(finding.Unknown, "")
		unknown.Why = "Health unknown: " + rules.CannotList(name, r.Err)
		return unknown
	}
	if verdict, ok := v.byID[m.ID()]; ok {
		return verdict
	}
	was, ok := r.Found.Verdicts[m.ID()]
	if !ok && rules.IsGap(r.Found.Gap) {
		return rules.UnknownWithout(r.Found.Gap)
	}
	if !ok || was.Version != m.ResourceVersion && !r.At.IsZero() && v.Now.Sub(r.At) > lag {
		return rules.Checking
	}
	return was.Verdict
}

// Confirm withdraws the pass of a group of workloads, unless all workloads and the resources that affect them could be read.
// A kind that a dump just omits does not count: kubectl get all shows no kind without objects, and the view names the gap.
func (v *Verdicts) Confirm(verdict finding.Verdict, namespace string) finding.Verdict {
	for _, resource := range rules.Workloads {
		if gap := v.judge.Missing(namespace, resource); !gap.IsOmission() {
			verdict = rules.UnlessMissing(verdict, gap)
		}
	}

	isTenant := v.judge.PodNamespaces != nil // whose lists of all namespaces are always forbidden
	for _, resource := range rules.AffectWorkloads {
		gap := v.scanGaps[resource].In(namespace)
		if expected := gap.IsOmission() || isTenant && gap.Level == coverage.Forbidden; !expected {
			verdict = rules.UnlessMissing(verdict, gap)
		}
	}

	return verdict
}

// ForOwner returns what a pod's verdict says about its workload, if that was not read: other replicas may be missing.
func (v *Verdicts) ForOwner(verdict finding.Verdict, owner kinds.ObjectName) finding.Verdict {
	return rules.UnlessMissing(verdict, v.judge.Missing(owner.Namespace, rules.WorkloadGVR(owner.Kind)))
}
