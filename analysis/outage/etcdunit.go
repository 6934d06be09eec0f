package outage

import (
	"fmt"
	"slices"

	"fathom/cluster/discover"
	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/watchers/host"
)

// This file judges an etcd that systemd runs.

const etcdService = discover.EtcdUnit + ".service"

func (r *Report) etcdUnitAnswers() bool { return r.Local() != nil && r.Local().Answers }

// etcdUnitStopped reports whether etcd is known not to run. Without a process list, the closed port has to do.
func (r *Report) etcdUnitStopped() bool {
	if r.Unknown[host.OfProcesses] != "" {
		return r.EtcdUnit.Refused != ""
	}
	return r.Process(host.Etcd) == nil
}

func (r *Report) checkEtcdUnit() {
	if r.EtcdUnit == nil || r.etcdUnitAnswers() {
		return
	}

	process := r.Process(host.Etcd)
	failure := r.serviceFailure(discover.EtcdUnit, process)
	switch {
	case process != nil && process.Frozen:
		r.frozen(host.Etcd, process)
	case failure != nil:
		r.reportEtcdUnitFailure(failure)
	case r.etcdUnitStopped() && r.EtcdUnit.NoData:
		r.add(finding.Critical, DataLost, host.Etcd, fmt.Sprintf("%s is not running, and %s has no etcd data.", etcdService, r.DataDir()),
			"Do not start it yet: check that the data directory is mounted. "+r.etcdUnitRecovery())
	case r.etcdUnitStopped():
		stopped := r.add(finding.Critical, NotStarted, host.Etcd, etcdService+" is not running.", r.adviseStart(discover.EtcdUnit),
			prefixed("connection refused at ", r.EtcdUnit.Refused))
		stopped.allowsRecovery = r.Unknown[host.OfJournal] != "" // its data may be the reason
	default:
		r.checkSilentEtcdUnit(process)
	}
}

func (r *Report) reportEtcdUnitFailure(failure *host.Line) {
	// Only the failed run counts: the journal may also hold a failure that has been repaired since.
	var log host.Log
	for _, run := range splitRuns(r.Services[discover.EtcdUnit].Log) {
		if slices.Contains(run.log, *failure) {
			log = run.log
		}
	}

	if cause := r.explainEtcdData(log, failure); cause != nil {
		if cause.Cause != DataDamaged || !r.failed[Disks] {
			r.Causes = append(r.Causes, *cause)
		}
		return
	}
	r.add(finding.Critical, Exits, host.Etcd, etcdService+" failed: "+sentence(gist(failure.Text)),
		r.advise(componentlog.ErrorText(failure.Text), r.readMore(discover.EtcdUnit)), "logged "+r.ago(failure.At))
}

// checkSilentEtcdUnit covers a process that has not answered fathom. That alone is no fault: fathom may lack a certificate.
func (r *Report) checkSilentEtcdUnit(process *host.Process) {
	log := r.serviceLog(discover.EtcdUnit, process)
	if said := lostElection(log, r.At); said != nil {
		r.add(finding.Critical, NoQuorum, host.Etcd, etcdService+" is running, but cannot reach enough members for quorum.",
			restorePeers, quote(host.Etcd, said), peerError(log))
		return
	}

	if url := r.EtcdUnit.Refused; url != "" && process != nil {
		r.add(finding.Critical, Unanswered, host.Etcd, etcdService+" is running, but is not listening at "+url+".",
			r.readMore(discover.EtcdUnit), "started "+r.ago(process.Started), quote(host.Etcd, repeatedError(log, r.At)))
	}
}

func (r *Report) etcdUnitState() (finding.Health, []string) {
	facts := []string{"unit " + etcdService}
	if dir := r.EtcdUnit.Flags["data-dir"]; dir != "" {
		facts = append(facts, "data directory "+dir)
	}

	switch {
	case r.etcdUnitAnswers():
		return finding.Fine, slices.Insert(facts, 0, "responding")
	case r.etcdUnitStopped():
		return finding.Down, slices.Insert(facts, 0, "not running")
	case r.Process(host.Etcd) != nil:
		return finding.Unknown, slices.Insert(facts, 0, "running, but its status was not read")
	}
	return finding.Unknown, slices.Insert(facts, 0, "status not read")
}

// etcdUnitRecovery is advice only, because the steps of fathom recover move and edit a static pod's manifest.
func (r *Report) etcdUnitRecovery() string {
	return fmt.Sprintf("systemd runs this etcd, so recovery is manual. If the other members have quorum, replace this member: "+
		"etcdctl member remove, move %[1]s aside, etcdctl member add, and start %[2]s with initial-cluster-state=existing. "+
		"Otherwise stop %[2]s and the API servers on all nodes, move each data directory aside, and run etcdutl snapshot restore "+
		"with the same snapshot on each member. On Kubespray, use the playbook recover-control-plane.yml.", r.DataDir(), etcdService)
}
