package outage

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/watchers/host"
)

const toRecover = "Run fathom recover. It shows the recovery plan with the least data loss, and asks for confirmation before any change."

// checkStore judges what the members of etcd say.
func (r *Report) checkStore() {
	r.loss()
	for _, m := range r.Store.Members {
		for _, said := range m.Errors {
			switch {
			case strings.Contains(said, "NOSPACE") && r.Has(NoSpace) == nil:
				full := r.add(finding.Critical, NoSpace, host.Etcd,
					"etcd has reached its quota (NOSPACE alarm) and is rejecting writes, so the cluster is read-only.",
					"Compact, defragment and disarm the alarm in :members; :space shows what is filling the database. No restore is needed.", m.Name+" reports: "+said)
				full.allowsRecovery = !r.Store.Quorum() // disarming needs one
			case strings.Contains(said, "CORRUPT") && r.Has(DataDamaged) == nil:
				r.add(finding.Critical, DataDamaged, host.Etcd, "etcd members have inconsistent data (CORRUPT alarm).",
					r.adviseRecovery(), m.Name+" reports: "+said)
			}
		}
	}
	r.checkQuorum()
}

func (r *Report) adviseRecovery() string { return cmp.Or(r.DistributionRecovery(), toRecover) }

// What etcd and bbolt say as they exit.
var (
	removal         = []string{"permanently removed from the cluster", "has already been bootstrapped"}
	missingDatabase = []string{"failed to find database snapshot file", "snapshot file doesn't exist"}
	damage          = regexp.MustCompile(strings.Join(missingDatabase, "|") + `|assertion failed|freepages: failed to get all reachable pages|` +
		`invalid page type|invalid freelist page|page \d+ already freed|crc mismatch|invalid database|checksum error|` +
		`data inconsistency|(^|\s)wal(pb)?: |failed to read WAL|Was the raft log corrupted|failed to open database|` +
		`failed to recover v3 backend|fatal error: fault|failed to unmarshal mvccpb|file size too small|cannot use none as id`)
	// inaccessible matches reasons for which intact data cannot be opened.
	inaccessible = regexp.MustCompile(`no space left on device|permission denied|operation not permitted|read-only file system|` +
		`file already locked|cannot allocate memory|too many open files|disk quota exceeded`)
)

func isDamage(text string) bool { return damage.MatchString(text) && !inaccessible.MatchString(text) }

// explainEtcdData recognises an exit that needs a recovery, or is nil. A warning that etcd survived proves no damage.
func (r *Report) explainEtcdData(log host.Log, exit *host.Line) *Cause {
	if said := log.Last(removal...); said != nil {
		return newCause(finding.Critical, Removed, host.Etcd,
			"etcd cannot start: this member cannot rejoin the cluster with its current data directory.", r.adviseRecovery(), quote(host.Etcd, said))
	}

	var fatal []string
	for _, line := range log {
		isExit := exit != nil && line == *exit
		if isExit || componentlog.Parse(line.Text).Level == componentlog.Fatal {
			fatal = append(fatal, componentlog.ErrorText(line.Text))
		}
	}
	text := strings.Join(fatal, "; ")
	if !isDamage(text) {
		return nil
	}

	what := "its data in " + r.DataDir() + " is corrupt"
	if log.Last(missingDatabase...) != nil {
		what = "its database is missing or older than its WAL (" + r.DataDir() + "/member/snap/db)"
	}
	return newCause(finding.Critical, DataDamaged, host.Etcd, "etcd cannot start: "+what+".", r.adviseRecovery(), "etcd log: "+shortened(fatal[0]))
}

// loss finds an empty cluster on a node that has had another.
func (r *Report) loss() {
	s := r.Store
	if !s.Read || !s.Empty {
		return
	}
	began, age := cmp.Or(s.Created, r.At), "etcd has no kube-system namespace"
	if !s.Created.IsZero() {
		age = "kube-system was created " + r.ago(s.Created) + ", and there are no workloads"
	}
	var evidence []string
	older := slices.DeleteFunc(slices.Clone(r.Pods), func(p host.Pod) bool { return p.Static || !p.Created.Before(began) })
	if len(older) > 0 {
		evidence = append(evidence, fmt.Sprintf("this node has %s older than the etcd data, such as %s/%s", figure.Plural(len(older), "pod"), older[0].Namespace, older[0].Name))
	}
	if i := slices.IndexFunc(r.Certificates, func(c host.Certificate) bool { return c.Where == r.CA }); i >= 0 && r.HasKubelet && began.Sub(r.Certificates[i].NotBefore) > 24*time.Hour {
		evidence = append(evidence, "the cluster's CA was created "+r.ago(r.Certificates[i].NotBefore))
	}
	if m := r.Manifest(host.Etcd); m != nil && slices.Contains(m.Unmounted, "data-dir") {
		r.add(finding.Critical, BadFlag, host.Etcd, "etcd started with no data, because --data-dir is not on a mounted volume ("+place(m, "data-dir")+").",
			"Set --data-dir to the volume's mountPath. Check the previous data directory before restoring anything.", age)
		return
	}
	if len(evidence) == 0 {
		return
	}
	next := "Do not restart the kubelets: they would remove the running containers. " + r.adviseRecovery()
	if r.Credentials.Refused {
		next = strings.TrimSpace(next + " " + r.otherKubeconfig())
	}
	r.add(finding.Critical, DataLost, host.Etcd, "The cluster's data is lost: etcd started with an empty data directory ("+r.DataDir()+").", next, append([]string{age}, evidence...)...).Since = s.Created
}
