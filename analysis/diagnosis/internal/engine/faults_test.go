package engine

import (
	"strings"
	"testing"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/ruletest"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

var now = time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)

// explain returns the fault of an object among some others, or nil.
func explain(now time.Time, object feed.Row, others ...feed.Row) (found *rules.Fault) {
	j := newJudge(nil, "")
	for _, r := range append(others, object) {
		j.add(r)
	}
	j.Each(now, func(f *rules.Fault) {
		if f.Row == object {
			found = f
		}
	})
	return found
}

const (
	head    = "metadata: {creationTimestamp: '2026-11-21T09:00:00Z'}\nspec: {nodeName: n1, containers: [{name: app, resources: {limits: {memory: 64Mi}}}]}\n"
	waiting = head + "status: {phase: Running, containerStatuses: [{name: app, restartCount: 5, state: {waiting: {reason: %REASON, message: '%MESSAGE'}}, lastState: {terminated: {%LAST}}}]}"
)

func pod(reason, message, last string) string {
	return strings.NewReplacer("%REASON", reason, "%MESSAGE", message, "%LAST", last).Replace(waiting)
}

// The messages are those of the kubelet and the scheduler.
func TestPodFaults(t *testing.T) {
	const crashed = "startedAt: '2026-11-21T09:59:00Z', finishedAt: '2026-11-21T09:59:10Z', "
	for name, c := range map[string]struct {
		pod    string
		events map[string]string
		cause  string
		why    string
	}{
		"exit code": {pod: pod("CrashLoopBackOff", "back-off 5m0s restarting failed container", crashed+"exitCode: 1, reason: Error"),
			cause: "crash loop", why: "Container app keeps exiting with exit code 1."},
		"no such command": {pod: pod("CrashLoopBackOff", "back-off", crashed+"exitCode: 127, reason: Error"),
			cause: "does not start", why: "exit code 127 (command not found)"},
		"out of memory": {pod: pod("CrashLoopBackOff", "back-off", crashed+"exitCode: 137, reason: OOMKilled"),
			cause: "out of memory", why: "Container app was OOMKilled. Its resources.limits.memory is 64Mi."},
		"liveness": {pod: pod("CrashLoopBackOff", "back-off", crashed+"exitCode: 137, reason: Error"),
			events: map[string]string{"Unhealthy": "Liveness probe failed: HTTP probe failed with statuscode: 500"},
			cause:  "liveness probe", why: "HTTP probe failed with statuscode: 500."},
		"no such image": {pod: pod("ImagePullBackOff", `Back-off pulling image "shop/web:9": ErrImagePull: failed to pull and unpack image "docker.io/shop/web:9": not found`, ""),
			cause: "image pull", why: "The registry does not have image docker.io/shop/web:9."},
		"private image": {pod: pod("ErrImagePull", `failed to pull image "shop/web:9": pull access denied, repository does not exist or may require authorization`, ""),
			cause: "image pull", why: "(imagePullSecrets: none): pull access denied"},
		"a date as tag": {pod: pod("ErrImagePull", `failed to pull image "web:20260429": docker.io/library/web:20260429: not found`, ""),
			cause: "image pull", why: "The registry does not have image web:20260429."},
		"a misleading name": {pod: pod("ErrImagePull", `failed to pull image "acme/certificate-api:1": dial tcp: lookup denied.example.com: no such host`, ""),
			cause: "image pull", why: "cannot reach the registry"},
		"CRI-O":      {pod: pod("ErrImagePull", `reading manifest fix-forbidden in quay.io/a/b: manifest unknown`, ""), cause: "image pull", why: "does not have"},
		"Docker":     {pod: pod("ErrImagePull", `manifest for access-denied-page:1 not found`, ""), cause: "image pull", why: "does not have"},
		"rate limit": {pod: pod("ErrImagePull", `failed to pull image "web:1": 429 Too Many Requests`, ""), cause: "image pull", why: "is rate-limiting pulls of image web:1: 429"},
		"liveness, and it ends well": {pod: pod("CrashLoopBackOff", "back-off", crashed+"exitCode: 0, reason: Completed"),
			events: map[string]string{"Unhealthy": "Liveness probe failed: timeout"}, cause: "liveness probe", why: "timeout."},
		"a probe fails because it crashes": {pod: pod("CrashLoopBackOff", "back-off", crashed+"exitCode: 1, reason: Error, message: line 137"),
			events: map[string]string{"Unhealthy": "Liveness probe failed: timeout"}, cause: "crash loop", why: "exit code 1"},
		"image name": {pod: pod("InvalidImageName", `Failed to apply default image tag "WEB:": couldn''t parse image name "WEB:": invalid reference format`, ""),
			cause: "image pull", why: "Invalid reference for"},
		"ConfigMap": {pod: pod("CreateContainerConfigError", `configmap "settings" not found`, ""),
			cause: "configuration", why: "ConfigMap settings does not exist."},
		"key": {pod: pod("CreateContainerConfigError", `couldn''t find key token in Secret shop/api`, ""),
			cause: "configuration", why: "Secret shop/api has no key token."},
		"start": {pod: pod("RunContainerError", `exec: "serve": executable file not found in $PATH`, ""),
			cause: "does not start", why: "executable file not found"},
		"CPU": {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z'}\nspec: {containers: [{name: app}]}\n" +
			"status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: '0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.'}]}",
			cause: "no node fits", why: "0/3 nodes are available: 2 Insufficient cpu, 1 cordoned."},
		"claim": {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z'}\nspec: {containers: [{name: app}]}\n" +
			`status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: '0/3 nodes are available: persistentvolumeclaim "data" not found. preemption: 0/3'}]}`,
			cause: "volume", why: "PVC data does not exist."},
		"mount": {pod: head + "status: {phase: Pending, containerStatuses: [{name: app, state: {waiting: {reason: ContainerCreating}}}]}",
			events: map[string]string{"FailedMount": `MountVolume.SetUp failed for volume "conf" : configmap "settings" not found`},
			cause:  "configuration", why: "ConfigMap settings does not exist."},
		"readiness": {pod: head + "status: {phase: Running, conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-11-21T09:30:00Z'}], containerStatuses: [{name: app, ready: false, state: {running: {}}}]}",
			events: map[string]string{"Unhealthy": "Readiness probe failed: Get \"http://10.0.0.1/\": dial tcp 10.0.0.1:80: connect: connection refused"},
			cause:  "readiness probe", why: "connection refused."},
		"evicted": {pod: head + "status: {phase: Failed, reason: Evicted, message: 'The node was low on resource: ephemeral-storage. '}",
			cause: "evicted", why: "low on resource: ephemeral-storage."},
		"deletion": {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z', deletionTimestamp: '2026-11-21T09:30:00Z'}\nspec: {nodeName: n1, containers: [{name: app}]}\nstatus: {phase: Running}",
			cause: "stuck deletion", why: "the containers have not exited"},
		"kept": {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z', deletionTimestamp: '2026-11-21T09:30:00Z', finalizers: [example.io/keep]}\nspec: {nodeName: n1, containers: [{name: app}]}",
			cause: "stuck deletion", why: "Deletion is blocked by finalizer example.io/keep."},
		"killed now and then": {pod: head + "status: {phase: Running, conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: app, ready: true, restartCount: 11, state: {running: {}}, " +
			"lastState: {terminated: {reason: OOMKilled, exitCode: 137, startedAt: '2026-11-21T09:40:00Z', finishedAt: '2026-11-21T09:50:00Z'}}}]}",
			cause: "out of memory", why: "Container app was OOMKilled. Its resources.limits.memory is 64Mi. The container is running again after 11 restarts."},
		"containerd cannot start it": {pod: pod("CrashLoopBackOff", "back-off", "startedAt: '1970-01-01T00:00:00Z', finishedAt: '2026-11-21T09:59:10Z', exitCode: 128, reason: StartError, "+
			`message: 'failed to create containerd task: runc create failed: unable to start container process: exec: "serve": executable file not found in $PATH: unknown'`),
			cause: "does not start", why: `Container app cannot be started: exec: "serve": executable file not found in $PATH.`},
		"after a reboot": {pod: head + "status: {phase: Running, containerStatuses: [{name: app, state: {terminated: {reason: Unknown, exitCode: 255}}}]}",
			cause: "unknown", why: "The pod's status is Unknown."},
		"a step of a pipeline has ended": {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z'}\nspec: {nodeName: n1, restartPolicy: Never, containers: [{name: a}, {name: b}]}\n" +
			"status: {phase: Running, containerStatuses: [{name: a, state: {terminated: {reason: Completed, exitCode: 0}}}, {name: b, ready: true, state: {running: {}}}]}"},
		"it must not end": {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z'}\nspec: {nodeName: n1, restartPolicy: Always, containers: [{name: app}]}\n" +
			"status: {phase: Running, containerStatuses: [{name: app, restartCount: 9, state: {terminated: {reason: Completed, exitCode: 0}}}]}",
			cause: "crash loop", why: "must be a long-running process"},
		"a gate waits for the probe": {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z'}\nspec: {nodeName: n1, readinessGates: [{conditionType: lb}], containers: [{name: app}]}\n" +
			"status: {phase: Running, containerStatuses: [{name: app, state: {running: {}}}]}",
			events: map[string]string{"Unhealthy": "Readiness probe failed: 503"}, cause: "readiness probe"},
		"no scheduler":                    {pod: "metadata: {creationTimestamp: '2026-11-21T09:00:00Z'}\nspec: {containers: [{name: app}]}\nstatus: {phase: Pending}", cause: "no scheduler"},
		"its startup probe gives it time": {pod: head + "status: {phase: Running, containerStatuses: [{name: app, started: false, state: {running: {}}}]}"},
		"killed long ago": {pod: head + "status: {phase: Running, conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: app, ready: true, restartCount: 11, state: {running: {}}, " +
			"lastState: {terminated: {reason: OOMKilled, exitCode: 137, startedAt: '2026-11-20T09:40:00Z', finishedAt: '2026-11-21T07:50:00Z'}}}]}"},
		"healthy": {pod: head + "status: {phase: Running, conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: app, ready: true, state: {running: {}}}]}"},
		"just started": {pod: "metadata: {creationTimestamp: '2026-11-21T09:59:50Z'}\nspec: {nodeName: n1, containers: [{name: app}]}\n" +
			"status: {phase: Pending, containerStatuses: [{name: app, state: {waiting: {reason: ContainerCreating}}}]}"},
	} {
		t.Run(name, func(t *testing.T) {
			p, events := ruletest.PodRow(t, c.pod), []feed.Row{}
			for reason, said := range c.events {
				events = append(events, &kinds.EventRow{Type: "Warning", About: rules.PodResource.NameOf(p), Reason: reason, Message: said, First: now.Add(-time.Minute), Last: now})
			}
			f := explain(now, p, events...)
			switch {
			case f == nil && c.cause != "":
				t.Fatal("no fault was found")
			case f != nil && (f.Cause != c.cause || !strings.Contains(f.Why, c.why)):
				t.Errorf("%s: %s", f.Cause, f.Why)
			}
		})
	}
}

// Objects of other kinds are judged by their conditions. Without any, nothing is said about them.
func TestOtherFaults(t *testing.T) {
	for name, c := range map[string]struct {
		resource, object string
		cause, why       string
	}{
		"not ready": {"widgets.example.io", "kind: Widget\nstatus: {conditions: [{type: Ready, status: 'False', message: no backend}]}", "widget", "Not ready: no backend."},
		"degraded":  {"widgets.example.io", "kind: Widget\nstatus: {conditions: [{type: Ready, status: 'True'}, {type: Degraded, status: 'True', reason: Slow}]}", "widget", "Degraded: Slow."},
		"phase":     {"widgets.example.io", "kind: Widget\nstatus: {phase: Failed, message: out of licences}", "widget", "The phase is Failed: out of licences."},
		"Strimzi":   {"kafkas.strimzi.io", "kind: Kafka\nstatus: {conditions: [{type: NotReady, status: 'True', message: no brokers}]}", "kafka", "Not ready: no brokers."},
		"Argo CD":   {"applications.argoproj.io", "kind: Application\nstatus: {health: {status: Degraded, message: web is down}}", "application", "The health is Degraded: web is down."},
		"Velero":    {"backups.velero.io", "kind: Backup\nstatus: {phase: PartiallyFailed}", "backup", "The phase is PartiallyFailed."},
		"ECK":       {"elasticsearches.k8s.elastic.co", "kind: Elasticsearch\nstatus: {health: red, phase: Ready}", "elasticsearch", "The health is red."},
		"snapshot":  {"volumesnapshots.snapshot.storage.k8s.io", "kind: VolumeSnapshot\nstatus: {readyToUse: false, error: {message: no driver}}", "volumesnapshot", "Snapshot failed: no driver."},
		"route": {"httproutes.gateway.networking.k8s.io", "kind: HTTPRoute\nstatus: {parents: [{conditions: [{type: Accepted, status: 'True'}, {type: ResolvedRefs, status: 'False', message: service api not found}]}]}",
			"httproute", "Unresolved reference: service api not found."},
		"listener": {"gateways.gateway.networking.k8s.io", "kind: Gateway\nstatus: {listeners: [{conditions: [{type: ResolvedRefs, status: 'False', message: no Secret tls}]}]}",
			"gateway", "Unresolved reference: no Secret tls."},
		"policy": {"backendtlspolicies.gateway.networking.k8s.io", "kind: Policy\nstatus: {ancestors: [{conditions: [{type: Accepted, status: 'False', reason: Conflicted}]}]}",
			"policy", "Not accepted: Conflicted."},
		"Argo CD without its repository": {"applications.argoproj.io", "kind: Application\nstatus: {health: {status: Healthy}, conditions: [{type: ComparisonError, message: repository not found}]}",
			"application", "Comparison error: repository not found."},
		"Argo CD warns":     {"applications.argoproj.io", "kind: Application\nstatus: {conditions: [{type: OrphanedResourceWarning, message: one}]}", "", ""},
		"Spark":             {"sparkapplications.sparkoperator.k8s.io", "kind: Spark\nstatus: {applicationState: {state: FAILED, errorMessage: no driver}}", "spark", "The application state is FAILED: no driver."},
		"Flink":             {"flinkdeployments.flink.apache.org", "kind: Flink\nstatus: {lifecycleState: FAILED, error: no jar}", "flink", "The lifecycle state is FAILED: no jar."},
		"Zalando":           {"postgresqls.acid.zalan.do", "kind: postgresql\nstatus: {PostgresClusterStatus: SyncFailed}", "postgresql", "The postgres cluster status is SyncFailed."},
		"canary that waits": {"rollouts.argoproj.io", "kind: Rollout\nstatus: {phase: Paused, conditions: [{type: Healthy, status: 'False'}]}", "", ""},
		"canary that fails": {"rollouts.argoproj.io", "kind: Rollout\nstatus: {phase: Degraded, message: it timed out, conditions: [{type: Healthy, status: 'False'}]}", "rollout", "The phase is Degraded: it timed out."},
		"ready":             {"widgets.example.io", "kind: Widget\nstatus: {conditions: [{type: Ready, status: 'True'}]}", "", ""},
		"unknown":           {"widgets.example.io", "kind: Widget\nstatus: {conditions: [{type: Ready, status: Unknown}]}", "", ""},
		"no status":         {"widgets.example.io", "kind: Widget", "", ""},
		"deletion": {"widgets.example.io", "kind: Widget\nmetadata: {name: w, deletionTimestamp: '2026-11-21T09:00:00Z', finalizers: [example.io/keep]}",
			"stuck deletion", "blocked by finalizers: example.io/keep."},
		"HPA": {"horizontalpodautoscalers.autoscaling", "status: {conditions: [{type: ScalingActive, status: 'False', reason: FailedGetResourceMetric, message: unable to get metrics}]}",
			"autoscaler", "Cannot scale: unable to get metrics."},
		"HPA without its target": {"horizontalpodautoscalers.autoscaling", "spec: {scaleTargetRef: {kind: Deployment, name: web}}\n" +
			"status: {conditions: [{type: AbleToScale, status: 'False', reason: FailedGetScale, message: deployments web not found}]}", "autoscaler", "Scale target Deployment web does not exist."},
		"a wrong clock":              {"widgets.example.io", "kind: Widget\nstatus: {conditions: [{type: Ready, status: 'False', lastTransitionTime: '2999-01-01T00:00:00Z'}]}", "widget", "Not ready."},
		"KubeVirt":                   {"virtualmachines.kubevirt.io", "kind: VM\nstatus: {printableStatus: ErrorUnschedulable}", "vm", "The VM is unschedulable."},
		"cron job that is never due": {"cronjobs.batch", "spec: {schedule: 0 0 31 2 *, concurrencyPolicy: Forbid}\nstatus: {active: [{name: j}], lastScheduleTime: '2026-01-01T00:00:00Z'}", "", ""},
		"HPA at its limit": {"horizontalpodautoscalers.autoscaling", "spec: {maxReplicas: 4}\nstatus: {conditions: [{type: ScalingLimited, status: 'True', reason: TooManyReplicas}]}",
			"autoscaler", "Scaling is limited by maxReplicas (4 replicas)."},
		"HPA that works": {"horizontalpodautoscalers.autoscaling", "status: {conditions: [{type: AbleToScale, status: 'True'}, {type: ScalingActive, status: 'True'}, " +
			"{type: ScalingLimited, status: 'True', reason: TooFewReplicas}]}", "", ""},
		"PDB without room": {"poddisruptionbudgets.policy", "status: {expectedPods: 3, desiredHealthy: 3, currentHealthy: 3, conditions: [{type: DisruptionAllowed, status: 'False', reason: InsufficientPods}]}",
			"drain blocked", "an eviction: all 3 pods must stay healthy"},
		"PDB that cannot be evaluated": {"poddisruptionbudgets.policy", "status: {conditions: [{type: DisruptionAllowed, status: 'False', reason: SyncFailed, message: no controller}]}",
			"drain blocked", "Evictions are blocked because the PDB cannot be evaluated: no controller."},
		"PDB that waits":   {"poddisruptionbudgets.policy", "status: {expectedPods: 3, desiredHealthy: 2, currentHealthy: 2, conditions: [{type: DisruptionAllowed, status: 'False', reason: InsufficientPods}]}", "", ""},
		"PDB without pods": {"poddisruptionbudgets.policy", "status: {expectedPods: 0, desiredHealthy: 0, conditions: [{type: DisruptionAllowed, status: 'False', reason: InsufficientPods}]}", "", ""},
		"certificate that is not renewed": {"certificates.cert-manager.io", "status: {renewalTime: '2026-11-01T00:00:00Z', notAfter: '2026-12-01T00:00:00Z', conditions: [{type: Ready, status: 'True'}]}",
			"certificate", "Renewal is overdue; the certificate expires on 2026-12-01 00:00 UTC."},
		"certificate that could not be issued": {"certificates.cert-manager.io", "kind: Certificate\nstatus: {conditions: [{type: Ready, status: 'False', message: no issuer}]}", "certificate", "Not ready: no issuer."},
		"certificate that is young":            {"certificates.cert-manager.io", "status: {renewalTime: '2026-12-01T00:00:00Z', notAfter: '2027-01-01T00:00:00Z', conditions: [{type: Ready, status: 'True'}]}", "", ""},
		"CSR denied":                           {"certificatesigningrequests.certificates.k8s.io", "status: {conditions: [{type: Denied, status: 'True', message: unknown host}]}", "certificate", "Signing request denied: unknown host."},
		"CSR approved":                         {"certificatesigningrequests.certificates.k8s.io", "status: {conditions: [{type: Approved, status: 'True'}]}", "", ""},
		"HPA at zero":                          {"horizontalpodautoscalers.autoscaling", "status: {conditions: [{type: ScalingActive, status: 'False', reason: ScalingDisabled}]}", "", ""},
		"HPA without metrics": {"horizontalpodautoscalers.autoscaling", "status: {conditions: [{type: ScalingActive, status: 'False', reason: FailedGetResourceMetric, " +
			"message: 'unable to fetch metrics from resource metrics API: the server could not find the requested resource (get pods.metrics.k8s.io)'}]}",
			"autoscaler", "without metrics: API metrics.k8s.io does not exist. It is usually provided by metrics-server"},
		"HPA whose adapter is down": {"horizontalpodautoscalers.autoscaling", "status: {conditions: [{type: ScalingActive, status: 'False', " +
			"message: 'unable to fetch metrics from custom metrics API: the server is currently unable to handle the request (get pods.custom.metrics.k8s.io *)'}]}",
			"autoscaler", "without metrics: API custom.metrics.k8s.io is unavailable."},
		"job that hangs": {"cronjobs.batch", "spec: {schedule: '0 * * * *', concurrencyPolicy: Forbid}\nstatus: {lastScheduleTime: '2026-11-21T08:00:00Z', active: [{name: backup-1}]}",
			"job hangs", "because backup-1 is still active"},
		"job that takes long":   {"cronjobs.batch", "spec: {schedule: '0 0 * * *', concurrencyPolicy: Forbid}\nstatus: {lastScheduleTime: '2026-11-21T00:00:00Z', active: [{name: backup-1}]}", "", ""},
		"jobs at the same time": {"cronjobs.batch", "spec: {schedule: '* * * * *', concurrencyPolicy: Allow}\nstatus: {lastScheduleTime: '2026-11-21T08:00:00Z', active: [{name: backup-1}]}", "", ""},
		"claim":                 {"persistentvolumeclaims", "spec: {storageClassName: fast}\nstatus: {phase: Pending}", "volume", "The provisioner for StorageClass fast reports no reason."},
		"bound claim":           {"persistentvolumeclaims", "spec: {storageClassName: fast}\nstatus: {phase: Bound}", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			resource, group, _ := strings.Cut(c.resource, ".")
			of := kinds.Resource{}
			of.GVR.Group, of.GVR.Resource = group, resource
			var f *rules.Reason
			if s, _ := statusrules.Suspicion(ruletest.Object(t, c.object), of); s != nil {
				f = s.ReasonAt(nil, coverage.Complete, now)
			}
			switch {
			case f == nil && c.cause != "":
				t.Fatal("no fault was found")
			case f != nil && (f.Cause != c.cause || !strings.Contains(f.Why, c.why)):
				t.Errorf("%s: %s", f.Cause, f.Why)
			}
		})
	}
}

// The rest of what is watched: workloads whose pods are refused, and nodes.
func TestExplain(t *testing.T) {
	workload := func(resource kinds.Resource, text string) feed.Row {
		row, _ := kinds.RowOf(ruletest.Object(t, text), resource)
		return row
	}
	refused := &kinds.EventRow{Type: "Warning", About: kinds.ObjectName{Group: "apps", Kind: "StatefulSet", Name: "db"}, Reason: "FailedCreate", First: now.Add(-time.Hour), Last: now,
		Message: `create Pod db-0 in StatefulSet db failed error: pods "db-0" is forbidden: exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2`}
	f := explain(now, workload(kinds.ResourceOf(kinds.StatefulSets()), "metadata: {name: db}\nspec: {replicas: 1}"), refused)
	if f == nil || f.Cause != "quota" || !f.Since.Equal(refused.First) || f.Severity != finding.Critical {
		t.Errorf("a StatefulSet over its quota: %+v", f)
	}
	since := "2026-11-21T09:30:00Z"
	for condition, cause := range map[string]string{"DiskPressure": "disk full", "MemoryPressure": "out of memory", "PIDPressure": "too many processes"} {
		n := workload(rules.NodeResource, "metadata: {name: n1}\nstatus: {conditions: [{type: "+condition+", status: 'True', lastTransitionTime: '"+since+"'}, {type: Ready, status: 'True'}]}")
		if f := explain(now, n); f == nil || f.Cause != cause || f.Since.UTC().Format(time.RFC3339) != since {
			t.Errorf("%s: %+v", condition, f)
		}
	}
	if f := explain(now, workload(rules.NodeResource, "metadata: {name: n1}\nstatus: {conditions: [{type: DiskPressure, status: 'False'}, {type: Ready, status: 'True'}]}")); f != nil {
		t.Errorf("a node that works: %+v", f)
	}
}

// An update that makes progress is no fault, however long it takes.
func TestUpdatesAreNoFault(t *testing.T) {
	now := time.Now()
	for updating, want := range map[bool]int{true: 0, false: 1} {
		b, found := newJudge(nil, ""), 0
		b.change(nil, &kinds.WorkloadRow{Meta: kinds.Meta{Namespace: "shop", Name: "web"}, Kind: "Deployment", Desired: 5, Ready: 4, Updated: 3, Updating: updating})
		b.Each(now, func(*rules.Fault) {})
		b.Each(now.Add(time.Hour), func(*rules.Fault) { found++ })
		if found != want {
			t.Errorf("updating %v: %d faults, want %d", updating, found, want)
		}
	}
}
