package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"fathom/analysis/certs"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/host"
)

// NotChecked is said once in a report.
const NotChecked = "Power, storage hardware, runbooks and physical access are out of scope."

const (
	backupAge  = 24 * time.Hour
	drillAge   = 90 * 24 * time.Hour
	noticeTime = 30 * 24 * time.Hour // of a certificate's end: audits are rarer than looks at :faults
	manyNodes  = 500                 // from then on, events are a burden for etcd
)

var productionChecks = []*Check{
	{ID: "etcd-members", Title: "etcd has 3, 5 or 7 voting members", Severity: finding.Critical, scope: ownPlane, needs: []part{members},
		Problem: "etcd does not have 3, 5 or 7 voting members",
		Fix:     "Add or remove etcd members until there are three or five.", run: func(j *judge) {
			n := len(j.members)
			why := fmt.Sprintf("etcd has %s; failure tolerance is %d.", counted(n, "voting member"), (n-1)/2)
			j.say(j.wholeEtcd(), unless(n == 3 || n == 5 || n == 7, "", why))
			j.pass(j.members[0].source, "%s", why)
		}},
	{ID: "etcd-spread", Title: "etcd keeps quorum if any one host or zone fails", Severity: finding.Critical, scope: ownPlane, needs: []part{members, nodes},
		Problem: "etcd can lose quorum if one host or zone fails",
		Fix:     "Run each member on a separate host, across at least three zones.", run: func(j *judge) {
			var hosts []string
			for _, m := range j.members {
				hosts = append(hosts, m.host)
			}
			j.spread(j.wholeEtcd(), "member", hosts, len(hosts)/2+1)
		}},
	{ID: "etcd-advisories", Title: "No advisory in fathom's list applies to the etcd version", Severity: finding.Warning, scope: ownPlane, needs: []part{members},
		Problem: "Known advisories apply to the etcd version",
		Fix:     "Upgrade etcd. For details on each advisory, run fathom members.", run: etcdAdvisories},
	{ID: "api-servers", Title: "The API stays available if any one host or zone fails", Severity: finding.Warning, scope: ownPlane, needs: []part{leases, nodes},
		Problem: "All API servers run on one host or in one zone",
		Fix:     "Add control-plane nodes in other zones, behind a load balancer.", run: apiServers},
	{ID: "controllers-spread", Title: "Scheduler and controller manager have a standby", Severity: finding.Warning, scope: ownPlane, needs: []part{pods},
		Problem: "Scheduler or controller manager has no ready standby",
		Fix:     "Add control-plane nodes.", run: func(j *judge) {
			each(j, "component", []string{host.ControllerManager, host.Scheduler}, func(c string) (object, remark) {
				all := slices.DeleteFunc(j.serversOf(c), func(s *server) bool { return !s.static })
				if len(all) == 0 {
					return object{kind: c}, doubt("", "No static pod was found for this component.")
				}

				o := object{kind: c, place: all[0].place}
				if len(all) == 1 {
					return o, failure("", "The only instance is running on %s.", all[0].name)
				}

				ready := slices.DeleteFunc(slices.Clone(all), func(s *server) bool { return s.notReady })
				return o, unless(len(ready) > 1, "", fmt.Sprintf("%s pods ready: %d of %d; failover requires at least 2.", c, len(ready), len(all)))
			})
		}},
	{ID: "events-apart", Title: "Events are stored in a separate etcd (large clusters)", Severity: finding.Info, scope: ownPlane, needs: []part{nodes},
		Problem: "Events are stored in the main etcd of a large cluster",
		Fix:     "Start kube-apiserver with --etcd-servers-overrides=/events#URL.", run: func(j *judge) {
			if len(j.nodes) < manyNodes {
				j.skip(fmt.Sprintf("The cluster has fewer than %d nodes.", manyNodes))
				return
			}
			byFlags(eventsApart, host.APIServer)(j)
		}},
	{ID: "replicas-node", Title: "Replicated workloads span multiple nodes", Severity: finding.Warning, scope: inNamespaces, needs: []part{pods},
		covers:  []part{replicaOwners},
		Problem: "Workloads run all replicas on one node",
		Fix:     "Add a topologySpreadConstraint for kubernetes.io/hostname, and restart the workload. Running pods are not rebalanced automatically.", run: func(j *judge) {
			each(j, "replicated workload", j.replicated(), func(w *workload) (object, remark) {
				return w.vital(), unless(len(w.nodes) > 1, "spec.nodeName", fmt.Sprintf("All %d pods are running on %s.", w.replicas(), slices.Min(slices.Collect(maps.Keys(w.nodes)))))
			})
		}},
	{ID: "replicas-zone", Title: "Replicated workloads span multiple zones", Severity: finding.Info, scope: inNamespaces, needs: []part{pods, nodes},
		covers:  []part{replicaOwners},
		Problem: "Workloads run all replicas in one zone",
		Fix:     "Add a topologySpreadConstraint for topology.kubernetes.io/zone, and restart the workload.", run: func(j *judge) {
			if len(j.zonesOf(slices.Collect(maps.Keys(j.nodes)))) < 2 {
				j.skip("The nodes do not span multiple zones.")
				return
			}
			each(j, "replicated workload", j.replicated(), func(w *workload) (object, remark) {
				zones := slices.Collect(maps.Keys(j.zonesOf(slices.Collect(maps.Keys(w.nodes)))))
				if unzoned := j.withoutZone(slices.Sorted(maps.Keys(w.nodes))); len(zones) < 2 && len(unzoned) > 0 {
					return w.vital(), doubt("spec.nodeName", noZone, some(unzoned))
				}

				return w.vital(), unless(len(zones) != 1, "spec.nodeName", fmt.Sprintf("All %d pods are running in zone %s.", w.replicas(), some(zones)))
			})
		}},
	{ID: "budgets", Title: "PDBs prevent evicting all replicas of a workload at once", Severity: finding.Info, scope: inNamespaces, needs: []part{pods, budgets},
		covers:  []part{replicaOwners},
		Problem: "Replicated workloads are not protected by a PDB",
		Fix:     "Add a PodDisruptionBudget with maxUnavailable: 1.", run: func(j *judge) {
			each(j, "replicated workload", j.replicated(), j.budgetProtection)
		}},
	{ID: "quotas", Title: "Each namespace in use has a CPU and memory ResourceQuota", Severity: finding.Info, scope: inNamespaces, needs: []part{quotas},
		covers:  []part{workloads},
		Problem: "Namespaces lack a CPU or memory ResourceQuota",
		Fix:     "Add a ResourceQuota for CPU and memory.", run: func(j *judge) {
			each(j, "namespace", j.inUse(), func(n *namespace) (object, remark) {
				return objectOf(namespaces, n), n.judgeQuotas()
			})
		}},
	{ID: "reserved-memory", Title: "Nodes reserve memory for system daemons", Severity: finding.Warning, covers: []part{nodes},
		Problem: "Nodes reserve no memory for system daemons",
		Fix:     "Set kubeReserved and systemReserved in the kubelet's configuration.", run: func(j *judge) {
			each(j, "node", j.allNodes(), func(n *node) (object, remark) {
				if !n.memoryKnown {
					return n.object, doubt("status.allocatable", "The node does not report its memory capacity and allocatable memory.")
				}

				return n.object, unless(!n.unreserved, "status.allocatable", "Pods can use all of the node's memory and starve the kubelet.")
			})
		}},
	{ID: "backup-age", Title: "The latest etcd snapshot is less than a day old", Severity: finding.Critical, scope: ownPlane,
		Problem: "The latest known etcd snapshot is more than a day old",
		Fix:     "Run fathom snapshot save daily. Also back up the certificates and encryption keys, which a snapshot does not include.", run: newestBackup},
	{ID: "backup-drill", Title: "A restore drill passed in the last 90 days", Severity: finding.Warning, scope: ownPlane,
		Problem: "The last known restore drill failed or is over 90 days old",
		Fix:     "Run fathom snapshot drill FILE.", run: func(j *judge) {
			b := slices.MaxFunc(append([]Backup{{}}, j.backups...), func(a, b Backup) int { return a.Drilled.Compare(b.Drilled) })
			if b.Drilled.IsZero() {
				j.unknown("No restore drill found. Drills run by other users or on since-deleted snapshots are not counted.")
				return
			}
			why := "The last restore drill ran " + j.ago(b.Drilled) + "."
			j.say(b.whole(), cmp.Or(unless(!b.Failed, "", why+" The drill failed."), unless(j.now.Sub(b.Drilled) <= drillAge, "", why)))
			j.pass(b.Path, "%s", why)
		}},
	{ID: "certificates", Title: "No server or webhook certificate is about to expire", Severity: finding.Critical,
		Problem: "Cluster or webhook certificates have expired or expire soon",
		Fix:     "Renew the certificates. For instructions, run fathom certs.", run: noted("certificates", "certificate")},
	{ID: "secret-certificates", Title: "No certificate in a TLS Secret is about to expire", Severity: finding.Warning, needs: []part{tlsSecrets},
		Problem: "Certificates in TLS Secrets have expired or expire soon",
		Fix:     "Renew the certificate, or delete the Secret if it is unused.", run: noted("secret-certificates", "certificate")},
}

func eventsApart(_ *judge, s *server) remark {
	const field = "--etcd-servers-overrides"

	for _, override := range s.list("etcd-servers-overrides") {
		if urls, ofEvents := strings.CutPrefix(override, "/events#"); ofEvents {
			isMain := func(url string) bool { return slices.Contains(s.list("etcd-servers"), url) }
			return unless(!slices.ContainsFunc(strings.Split(urls, ";"), isMain), field, "The override for /events points to an endpoint in --etcd-servers.")
		}
	}

	return failure(field, "A burst of Events can slow down all other writes.")
}

var computeResources = []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory}

func (e *evidence) takeQuota(q *corev1.ResourceQuota) {
	n := e.namespace(q.Namespace)
	n.quotas = append(n.quotas, q.Name)

	if len(q.Spec.Scopes) > 0 || q.Spec.ScopeSelector != nil && len(q.Spec.ScopeSelector.MatchExpressions) > 0 {
		return // a pod can stay outside of a scope
	}

	for _, resource := range computeResources {
		for _, name := range []corev1.ResourceName{resource, "requests." + resource, "limits." + resource} {
			if _, has := q.Spec.Hard[name]; has {
				n.limited = append(n.limited, resource)
			}
		}
	}
}

func (n *namespace) judgeQuotas() remark {
	if len(n.quotas) == 0 {
		return failure("", "The namespace has no ResourceQuota.")
	}

	var unlimited []string
	for _, resource := range computeResources {
		if !slices.Contains(n.limited, resource) {
			unlimited = append(unlimited, string(resource))
		}
	}

	return unless(len(unlimited) == 0, "",
		fmt.Sprintf("No unscoped ResourceQuota has %s in spec.hard (existing quotas: %s).", strings.Join(unlimited, " or "), some(n.quotas)))
}

func (e *evidence) ago(t time.Time) string { return figure.Age(max(0, e.now.Sub(t))) + " ago" }

func (e *evidence) wholeEtcd() object {
	o := e.members[0].object
	o.name = ""
	return o
}

// whole stands for all backups, so that an exception outlasts the name of the newest.
func (b Backup) whole() object {
	return object{kind: "backups", source: b.Path, place: b.object().place}
}

func (e *evidence) zonesOf(hosts []string) map[string]int {
	zones := map[string]int{}
	for _, name := range hosts {
		if n := e.nodes[name]; n != nil && n.zone != "" {
			zones[n.zone]++
		}
	}
	return zones
}

const noZone = "Label " + corev1.LabelTopologyZone + " is missing for %s."

func (e *evidence) withoutZone(hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(name string) bool { return e.nodes[name] != nil && e.nodes[name].zone != "" })
}

// spread fails if fewer than needed of some servers are left without one host, or without one zone.
func (j *judge) spread(o object, sort string, hosts []string, needed int) {
	onHost, zones := map[string]int{}, j.zonesOf(hosts)
	for _, name := range hosts {
		onHost[name]++
	}
	for i, places := range []map[string]int{onHost, zones} {
		for _, name := range slices.Sorted(maps.Keys(places)) {
			if len(hosts)-places[name] < needed {
				what := [...]string{"host", "zone"}[i]
				m := failure(what, "Losing %s %s would cause an outage: it runs %d of %s.", what, name, places[name], counted(len(hosts), sort))
				if len(hosts) == 1 {
					m.why = "The only " + sort + " runs on " + name + "."
				}
				j.say(o, m)
				return
			}
		}
	}

	largestZone := slices.Max(append(slices.Collect(maps.Values(zones)), 0))
	if unzoned := j.withoutZone(hosts); len(hosts)-largestZone-len(unzoned) < needed {
		j.say(o, doubt("zone", "A single host failure is tolerated. "+noZone, some(unzoned)))
	} else {
		j.pass(o.source, "Found %s on %s, in %s.", counted(len(hosts), sort), counted(len(onHost), "host"), counted(len(zones), "zone"))
	}
}

// apiServers goes by the leases that they renew every ten seconds. That of one which is gone stays for an hour.
func apiServers(j *judge) {
	var hosts []string
	var newest time.Time
	renewed := func(l *coordinationv1.Lease) time.Time { return ptr.Deref(l.Spec.RenewTime, metav1.MicroTime{}).Time }
	for _, l := range j.leases {
		if renewed(l).After(newest) {
			newest = renewed(l)
		}
	}
	o := object{kind: host.APIServer}
	for _, l := range j.leases {
		if newest.Sub(renewed(l)) < time.Minute {
			hosts, o.place = append(hosts, cmp.Or(l.Labels[corev1.LabelHostname], l.Name)), objectOf(leases, l).place
		}
	}
	if len(hosts) == 0 {
		j.unknown("No API server identity Lease found in kube-system (requires Kubernetes 1.26 or later).")
		return
	}
	j.spread(o, "API server", hosts, 1)
}

// replicated returns the workloads that have several pods in order to stay up.
func (e *evidence) replicated() []*workload {
	return slices.DeleteFunc(slices.Clone(e.loads), func(w *workload) bool {
		return w.replicas() < 2 || w.ownerUnread != "" || slices.Contains([]string{"DaemonSet", "Job", "CronJob", "Workflow"}, w.kind)
	})
}

// vital does not fold the cluster's DNS, which everything needs.
func (w *workload) vital() object {
	o := w.object
	o.system = o.system && w.labels["k8s-app"] != "kube-dns"
	return o
}

func (e *evidence) readAvailability(ctx context.Context) {
	typed(ctx, e, quotas, e.takeQuota)
	if e.Namespaces != "" {
		return
	}

	query := watchers.Query{Namespace: metav1.NamespaceSystem}
	e.list(ctx, leases, string(leases), query, watchers.AsTyped("Lease", nil, func(o watchers.Object) {
		if l := o.(*coordinationv1.Lease); l.Labels["apiserver.kubernetes.io/identity"] == host.APIServer {
			e.leases = append(e.leases, l)
		}
	}))
}

func (e *evidence) expiry(c host.Certificate) remark {
	left, end := c.NotAfter.Sub(e.now), c.NotAfter.UTC().Format(time.DateOnly)
	switch {
	case left < 0:
		return failure("notAfter", "Expired on %s.", end)
	case left < noticeTime && left < c.NotAfter.Sub(c.NotBefore)/5: // short ones are renewed by a program
		return failure("notAfter", "Expires on %s, in %s.", end, figure.Age(left))
	}
	return remark{}
}

func (e *evidence) readCertificates(ctx context.Context) {
	ctx, ledger := coverage.Track(ctx)

	var l certs.List
	e.doing("reading certificates")
	if e.Host != nil {
		l.OfNode(e.Host.ReadCertificates())
	}
	if !e.isLive() {
		l.Unread = []string{"serving certificates are not part of a snapshot or dump"}
	} else if e.Cluster != nil {
		l.OfServers(ctx, e.Cluster)
	}
	l.OfBundles(ctx, e.Reader)
	e.takeCertificates("certificates", l, ledger.Gaps())
}

func (e *evidence) readTLSSecrets(ctx context.Context) {
	ctx, ledger := coverage.Track(ctx)

	var l certs.List
	if e.Secrets {
		l.OfSecrets(ctx, e.Reader)
	} else {
		e.unread[tlsSecrets] = notAsked
	}
	e.takeCertificates("secret-certificates", l, ledger.Gaps())
}

func (e *evidence) takeCertificates(check string, l certs.List, gaps []coverage.Gap) {
	e.gaps = append(e.gaps, gaps...)

	for _, row := range l.Rows {
		c := row.(*certs.Row)
		m := e.expiry(c.Certificate)
		m.fix = c.Renew
		e.note(check, object{kind: "certificate", name: strings.TrimPrefix(c.Where, "/"), source: c.Where, place: Place{View: "certs"}}, m)
	}
	if len(l.Unread) > 0 {
		e.unread[part(check)] = "Some certificates were not read: " + strings.Join(l.Unread, "; ") + "."
		e.note(check, object{}, doubt("", "%s", e.unread[part(check)]))
	}
}
