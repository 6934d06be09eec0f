package outage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/finding"
	"fathom/internal/figure"
	"fathom/watchers/host"
)

const toRecover = "Run fathom recover. It shows the way back that loses least, and asks before it changes anything."

// store judges what etcd says.
func (r *Report) store() {
	r.loss()
	var voters int
	var silent []string
	for _, m := range r.Store.Members {
		if !m.IsLearner {
			voters++
		}
		if !m.IsLearner && !m.Answers {
			silent = append(silent, cmp.Or(m.Name, strings.Join(m.PeerURLs, ",")+neverStarted))
		}
		for _, said := range m.Errors {
			switch {
			case strings.Contains(said, "NOSPACE") && r.Has(NoSpace) == nil:
				r.add(finding.Critical, NoSpace, host.Etcd, "etcd has reached its quota (alarm NOSPACE) and takes no writes, so nothing in the cluster can change.",
					"Compact, defragment and disarm: :members does that, and :space shows what fills it. This needs no restore.", m.Name+" says: "+said)
			case strings.Contains(said, "CORRUPT") && r.Has(DataDamaged) == nil:
				r.add(finding.Critical, DataDamaged, host.Etcd, "The members of etcd do not have the same data (alarm CORRUPT).",
					"Find the member that differs with :consistency. Replace it and disarm the alarm in :members.", m.Name+" says: "+said)
			}
		}
	}
	switch who := strings.Join(silent, ", "); {
	case voters == 0:
	case !r.Store.Quorum() && len(silent) == 1 && strings.HasSuffix(who, neverStarted):
		r.add(finding.Critical, NoQuorum, host.Etcd, "etcd has no leader: it waits for "+who+".",
			"Start that member. If it is not to come, run fathom recover.", fmt.Sprintf("%d of %d members answer", voters-1, voters))
	case !r.Store.Quorum():
		r.add(finding.Critical, NoQuorum, host.Etcd, fmt.Sprintf("etcd has no leader: %d of %d members answer.", voters-len(silent), voters),
			"Bring the others back, which loses nothing; fathom says on each why it is down. If they are gone for good, run fathom recover.", prefixed("no answer from ", who))
	case len(silent) > 0:
		r.add(finding.Warning, MemberDown, host.Etcd, fmt.Sprintf("etcd has a quorum, but no answer comes from %s.", who),
			"Run fathom on that node to see why. If its data is gone, fathom recover replaces the member.")
	}
	if s := r.Store; s.Webhook != "" {
		log := r.Logs[host.APIServer].Since(r.At.Add(-time.Minute))
		blocked := slices.ContainsFunc([]string{host.ControllerManager, host.Scheduler}, func(c string) bool {
			return r.Logs[c].Since(r.At.Add(-time.Minute)).Last(s.Webhook) != nil
		})
		r.add(level(blocked), Webhook, host.APIServer, fmt.Sprintf("The webhook %s cannot be called, so the API server refuses the writes that it should check.", s.Webhook),
			"Bring its service back. If that needs those writes, save its configuration and delete it: kubectl delete "+s.Configuration,
			quote(host.APIServer, log.Last("failing closed "+s.Webhook)))
	}
}

// loss finds an empty cluster on a node that has had another.
func (r *Report) loss() {
	s := r.Store
	if !s.Read || !s.Empty {
		return
	}
	began, age := cmp.Or(s.Created, r.At), "etcd has no namespace kube-system"
	if !s.Created.IsZero() {
		age = "kube-system was made " + r.ago(s.Created) + ", and there is no workload"
	}
	var evidence []string
	older := slices.DeleteFunc(slices.Clone(r.Pods), func(p host.Pod) bool { return p.Static || !p.Created.Before(began) })
	if len(older) > 0 {
		evidence = append(evidence, fmt.Sprintf("this node has %s from before, such as %s/%s", figure.Plural(len(older), "pod"), older[0].Namespace, older[0].Name))
	}
	if i := slices.IndexFunc(r.Certificates, func(c host.Certificate) bool { return c.Where == r.CA }); i >= 0 && r.HasKubelet && began.Sub(r.Certificates[i].NotBefore) > 24*time.Hour {
		evidence = append(evidence, "the cluster's CA was made "+r.ago(r.Certificates[i].NotBefore))
	}
	if len(evidence) == 0 {
		return
	}
	if m := r.Manifest(host.Etcd); m != nil && slices.Contains(m.Unmounted, "data-dir") {
		r.add(finding.Critical, BadFlag, host.Etcd, "etcd has started empty, because no volume of its pod has --data-dir ("+place(m, "data-dir")+").",
			"Make the flag and the volume agree. Look for the data where it was before you restore anything.", age)
		return
	}
	next := "Do not restart the kubelets: they would remove the containers that still run. " + toRecover
	if r.Credentials.Refused {
		next = strings.TrimSpace(next + " " + r.otherKubeconfig())
	}
	r.add(finding.Critical, DataLost, host.Etcd, "The cluster's data is lost: etcd has started with an empty folder ("+r.DataDir()+").", next, append([]string{age}, evidence...)...).Since = s.Created
}
