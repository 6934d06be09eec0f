package realistic

import (
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const appPort = 8080

// fault is the reason that Kubernetes gives for a broken pod.
type fault string

const (
	healthy       fault = ""
	crashing      fault = "CrashLoopBackOff"
	missingImage  fault = "ImagePullBackOff"
	missingKey    fault = "CreateContainerConfigError"
	unready       fault = "Unhealthy"
	unschedulable fault = "FailedScheduling"
)

func faultOf(workload int) fault {
	if workload%10 != 7 {
		return healthy
	}

	faults := []fault{crashing, missingImage, unschedulable, missingKey, unready}
	return faults[workload/10%len(faults)]
}

func (w *workload) environment(version string) []corev1.EnvVar {
	env := []corev1.EnvVar{
		{Name: "SERVICE_NAME", Value: w.name},
		{Name: "LOG_LEVEL", Value: "info"},
		{Name: "UPSTREAM_URL", Value: fmt.Sprintf("http://%s.%s.svc.cluster.local:80/v1", workloadName(w.upstream()), w.namespaceOf(w.upstream()))},
		{Name: "PUBLIC_URL", Value: "https://" + w.name + ".example.test"},
		{Name: "JAVA_TOOL_OPTIONS", Value: "-Xss512k -XX:+ExitOnOutOfMemoryError -Djava.io.tmpdir=/tmp"},
		{Name: "OTEL_RESOURCE_ATTRIBUTES", Value: "service.name=" + w.name + ",service.version=" + version},
		{Name: "FEATURES", Value: "export,recommendations,new-checkout"},
		{Name: "WORKERS", Value: fmt.Sprint(4 + w.index%13)},
		{Name: "TZ", Value: "UTC"},
		{Name: "DB_PASSWORD", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{Name: w.name, Key: "password"}}},
		{Name: "POD_IP", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "status.podIP"}}},
	}

	if w.fault == missingKey {
		env = append(env, corev1.EnvVar{Name: "LIMIT", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{Name: w.name, Key: "limit"}}})
	}
	return env
}

func container(name, image string, port int32, requests corev1.ResourceList) corev1.Container {
	return corev1.Container{
		Name: name, Image: registry + image, ImagePullPolicy: corev1.PullIfNotPresent,
		Ports:                  []corev1.ContainerPort{{Name: name, ContainerPort: port, Protocol: corev1.ProtocolTCP}},
		Resources:              corev1.ResourceRequirements{Requests: requests, Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}},
		SecurityContext:        &corev1.SecurityContext{AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}},
		TerminationMessagePath: corev1.TerminationMessagePathDefault, TerminationMessagePolicy: corev1.TerminationMessageReadFile,
	}
}

func probe(path string) *corev1.Probe {
	return &corev1.Probe{
		HTTPGet:       &corev1.HTTPGetAction{Path: path, Port: intstr.FromInt32(appPort), Scheme: corev1.URISchemeHTTP},
		PeriodSeconds: 10, TimeoutSeconds: 1, SuccessThreshold: 1, FailureThreshold: 3,
	}
}

func imageVersion(revision int) string { return fmt.Sprintf("1.%d.0", revision) }

func (w *workload) template(revision int) corev1.PodTemplateSpec {
	version := imageVersion(revision)
	cpu := fmt.Sprint(100+w.index%10*10, "m")
	if w.fault == unschedulable {
		cpu = "96"
	}

	app := container("app", w.name+":"+version, appPort, resources(cpu, "256Mi"))
	app.Env = w.environment(version)
	app.ReadinessProbe = probe("/readyz")
	app.LivenessProbe = probe("/livez")
	app.VolumeMounts = []corev1.VolumeMount{{Name: "config", MountPath: "/etc/app"}, {Name: "tmp", MountPath: "/tmp"}}

	sidecar := container("metrics", "exporter:2.0.1", 9090, resources("20m", "64Mi"))
	sidecar.Args = []string{"--listen=:9090", "--log-format=json"}

	return corev1.PodTemplateSpec{
		Labels:      maps.Clone(w.labels),
		Annotations: labels.Set{"checksum/config": digest(w.name, version), "prometheus.io/scrape": "true", "prometheus.io/port": "9090"},
		Spec: corev1.PodSpec{
			ServiceAccountName: w.name, Containers: []corev1.Container{app, sidecar},
			RestartPolicy: corev1.RestartPolicyAlways, DNSPolicy: corev1.DNSClusterFirst, SchedulerName: corev1.DefaultSchedulerName,
			TerminationGracePeriodSeconds: new(int64(30)), SecurityContext: &corev1.PodSecurityContext{RunAsNonRoot: new(w.index%3 > 0)},
			Affinity: &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{
				{Weight: 100, PodAffinityTerm: corev1.PodAffinityTerm{TopologyKey: corev1.LabelHostname, LabelSelector: w.selector()}},
			}}},
			TopologySpreadConstraints: []corev1.TopologySpreadConstraint{
				{MaxSkew: 1, TopologyKey: corev1.LabelTopologyZone, WhenUnsatisfiable: corev1.ScheduleAnyway, LabelSelector: w.selector()},
			},
			Volumes: []corev1.Volume{
				{Name: "config", ConfigMap: &corev1.ConfigMapVolumeSource{Name: w.name, DefaultMode: new(corev1.ConfigMapVolumeSourceDefaultMode)}},
				{Name: "tmp", EmptyDir: &corev1.EmptyDirVolumeSource{}},
			},
		},
	}
}

// admit adds what the default admission plugins do.
func admit(pod *corev1.Pod) {
	for _, taint := range []string{corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable} {
		pod.Spec.Tolerations = append(pod.Spec.Tolerations,
			corev1.Toleration{Key: taint, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute, TolerationSeconds: new(int64(300))})
	}

	token := "kube-api-access-" + digest(pod.Name)[:5]
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: token, Projected: &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{
		{ServiceAccountToken: &corev1.ServiceAccountTokenProjection{ExpirationSeconds: new(int64(3607)), Path: "token"}},
		{ConfigMap: &corev1.ConfigMapProjection{Name: "kube-root-ca.crt", Items: []corev1.KeyToPath{{Key: "ca.crt", Path: "ca.crt"}}}},
	}}})
	for i := range pod.Spec.Containers {
		c := &pod.Spec.Containers[i]
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: token, ReadOnly: true, MountPath: "/var/run/secrets/kubernetes.io/serviceaccount"})
	}
}

// addPod takes over the template.
func (w *workload) addPod(name string, owner Object, template *corev1.PodTemplateSpec) {
	pod := &corev1.Pod{
		Namespace: w.namespace, Name: name, Labels: template.Labels, Annotations: template.Annotations, OwnerReferences: controlledBy(owner), Spec: template.Spec,
	}
	admit(pod)

	w.start(pod)
	warning := w.breakPod(pod)
	w.add(pod, byController, day)
	w.replicas = append(w.replicas, pod)

	if warning != "" {
		w.addEvent(pod, corev1.EventTypeWarning, string(w.fault), warning)
	}
	if w.index%2 == 0 {
		for _, reason := range []string{"Scheduled", "Pulled", "Created", "Started"} {
			w.addEvent(pod, corev1.EventTypeNormal, reason, reason+" container app with image "+pod.Spec.Containers[0].Image)
		}
	}
}

func (w *workload) start(pod *corev1.Pod) {
	ip := fmt.Sprintf("10.244.%d.%d", w.pods/250, w.pods%250+1)
	pod.Spec.NodeName = nodeName(w.pods % w.nodes())
	w.pods++

	pod.Status = corev1.PodStatus{Phase: corev1.PodRunning, QOSClass: corev1.PodQOSBurstable, PodIP: ip, PodIPs: []corev1.PodIP{{IP: ip}}, StartTime: new(w.ago(day))}
	for _, kind := range []corev1.PodConditionType{corev1.PodScheduled, corev1.PodReadyToStartContainers, corev1.PodInitialized} {
		pod.Status.Conditions = append(pod.Status.Conditions, corev1.PodCondition{Type: kind, Status: corev1.ConditionTrue, LastTransitionTime: w.ago(day)})
	}
	for _, kind := range []corev1.PodConditionType{corev1.ContainersReady, corev1.PodReady} {
		pod.Status.Conditions = append(pod.Status.Conditions, corev1.PodCondition{Type: kind, Status: conditionStatus(w.fault == healthy), LastTransitionTime: w.ago(day)})
	}

	for _, c := range pod.Spec.Containers {
		pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, corev1.ContainerStatus{
			Name: c.Name, Image: c.Image, ImageID: c.Image + "@sha256:" + digest(c.Image), ContainerID: "containerd://" + digest(pod.Name, c.Name),
			Ready: true, Started: new(true), State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: w.ago(day)}},
			Resources: &c.Resources, AllocatedResources: c.Resources.Requests,
		})
	}
}

// breakPod gives a started pod the workload's fault, and returns the message of its event.
func (w *workload) breakPod(pod *corev1.Pod) (warning string) {
	app := &pod.Status.ContainerStatuses[0]
	app.Ready = w.fault == healthy

	switch w.fault {
	case healthy:
		return ""
	case unready:
		return "Readiness probe failed: HTTP probe failed with statuscode: 503"
	case unschedulable:
		warning = fmt.Sprintf("0/%d nodes are available: %[1]d Insufficient cpu.", w.nodes())
		pod.Spec.NodeName = ""
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending, QOSClass: corev1.PodQOSBurstable, Conditions: []corev1.PodCondition{{
			Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: warning, LastTransitionTime: w.ago(day),
		}}}
		return warning
	case crashing:
		warning = "back-off 5m0s restarting failed container"
		app.RestartCount = 12
		app.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error", StartedAt: w.ago(70 * time.Second), FinishedAt: w.ago(time.Minute)}
	case missingImage:
		warning = fmt.Sprintf("Back-off pulling image %q", app.Image)
		pod.Status.Phase = corev1.PodPending
	case missingKey:
		warning = fmt.Sprintf("couldn't find key limit in ConfigMap %s/%s", w.namespace, w.name)
		pod.Status.Phase = corev1.PodPending
	}

	app.Started = new(false)
	app.State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: string(w.fault), Message: warning}}
	return warning
}

func (w *workload) addEvent(pod *corev1.Pod, kind, reason, message string) {
	const age = 25 * time.Minute

	event := &corev1.Event{
		Namespace: pod.Namespace, Name: pod.Name + "." + digest(pod.Name, reason)[:16], InvolvedObject: referenceTo(pod),
		Type: kind, Reason: reason, Message: message, Count: 1, FirstTimestamp: w.ago(age), LastTimestamp: w.ago(age),
		Source: corev1.EventSource{Component: byKubelet, Host: pod.Spec.NodeName},
	}
	if kind == corev1.EventTypeWarning {
		event.Count = 40
		event.LastTimestamp = w.ago(0)
	}
	w.add(event, byKubelet, age)
}
