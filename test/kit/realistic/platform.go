package realistic

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

const (
	podsPerNode = 20
	className   = "standard"
	csiDriver   = "disk.example.test"
	registry    = "registry.example.test/"
)

func (b *builder) nodes() int { return b.size * PodsPerSize / podsPerNode }

func nodeName(i int) string      { return fmt.Sprint("node-", i) }
func namespaceName(i int) string { return fmt.Sprint("team-", i) }

func resources(cpu, memory string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory)}
}

func (b *builder) addClasses() {
	b.add(&networkingv1.IngressClass{Name: className, Spec: networkingv1.IngressClassSpec{Controller: "example.test/ingress"}}, byKubectl, 90*day)
	b.add(&storagev1.StorageClass{Name: className, Provisioner: csiDriver}, byKubectl, 90*day)

	for _, role := range []struct{ name, verbs string }{{"team-reader", "get list watch"}, {"team-editor", "get list watch create update patch delete"}} {
		verbs := strings.Fields(role.verbs)
		b.add(&rbacv1.ClusterRole{Name: role.name, Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{""}, Resources: []string{"pods", "pods/log", "services", "configmaps", "events"}, Verbs: verbs},
			{APIGroups: []string{"apps"}, Resources: []string{"deployments", "statefulsets", "replicasets"}, Verbs: verbs},
			{APIGroups: []string{"batch"}, Resources: []string{"jobs", "cronjobs"}, Verbs: verbs},
		}}, byKubectl, 90*day)
	}
}

// addNode gives the node no address, so that an API server has nowhere to connect to for logs or for the kubelet.
func (b *builder) addNode(i int) {
	capacity := resources("16", "64Gi")
	capacity[corev1.ResourcePods] = resource.MustParse("110")

	node := &corev1.Node{
		Name: nodeName(i),
		Labels: labels.Set{
			corev1.LabelHostname: nodeName(i), corev1.LabelOSStable: "linux", corev1.LabelArchStable: "amd64",
			corev1.LabelTopologyZone: fmt.Sprint("zone-", i%3), corev1.LabelInstanceTypeStable: "large",
		},
		Status: corev1.NodeStatus{Capacity: capacity, Allocatable: capacity, NodeInfo: corev1.NodeSystemInfo{
			KubeletVersion: "v1.36.0", OperatingSystem: "linux", Architecture: "amd64", ContainerRuntimeVersion: "containerd://2.1.0",
		}},
	}

	for _, kind := range []corev1.NodeConditionType{corev1.NodeMemoryPressure, corev1.NodeDiskPressure, corev1.NodePIDPressure, corev1.NodeReady} {
		node.Status.Conditions = append(node.Status.Conditions, corev1.NodeCondition{
			Type: kind, Status: conditionStatus(kind == corev1.NodeReady), LastHeartbeatTime: b.ago(0), LastTransitionTime: b.ago(20 * day),
		})
	}
	for n := range 50 { // the most that a kubelet reports
		image := fmt.Sprint(registry, "app-", n)
		node.Status.Images = append(node.Status.Images, corev1.ContainerImage{Names: []string{image + "@sha256:" + digest(image), image + ":1.4.0"}, SizeBytes: 1e8})
	}

	b.add(node, byKubelet, 60*day)
}

func conditionStatus(isTrue bool) corev1.ConditionStatus {
	if isTrue {
		return corev1.ConditionTrue
	}
	return corev1.ConditionFalse
}

func (b *builder) addNamespace(i int) {
	name := namespaceName(i)
	quota := corev1.ResourceList{corev1.ResourcePods: resource.MustParse("10000")}
	used := corev1.ResourceList{corev1.ResourcePods: resource.MustParse(fmt.Sprint(b.size * PodsPerSize / b.shape.namespaces(b.size)))}
	agent := labels.Set{"app": "gpu-agent"}

	b.add(&corev1.Namespace{
		Name: name, Labels: labels.Set{corev1.LabelMetadataName: name, "pod-security.kubernetes.io/enforce": "baseline"},
		Spec:   corev1.NamespaceSpec{Finalizers: []corev1.FinalizerName{corev1.FinalizerKubernetes}},
		Status: corev1.NamespaceStatus{Phase: corev1.NamespaceActive},
	}, byKubectl, 60*day)
	b.add(&corev1.ServiceAccount{Namespace: name, Name: "default"}, byController, 60*day)
	b.add(&corev1.ConfigMap{Namespace: name, Name: "kube-root-ca.crt", Data: map[string]string{"ca.crt": string(b.certificate)}}, byController, 60*day)
	b.add(&corev1.ConfigMap{Namespace: name, Name: "dashboards", Data: map[string]string{"panels.yaml": settings(name, 1000)}}, byOperator, 60*day)
	b.add(&corev1.ResourceQuota{Namespace: name, Name: "team", Spec: corev1.ResourceQuotaSpec{Hard: quota}, Status: corev1.ResourceQuotaStatus{Hard: quota, Used: used}}, byKubectl, 60*day)
	b.add(&appsv1.DaemonSet{Namespace: name, Name: "gpu-agent", Generation: 1, Status: appsv1.DaemonSetStatus{ObservedGeneration: 1}, Spec: appsv1.DaemonSetSpec{
		Selector: &metav1.LabelSelector{MatchLabels: agent},
		Template: corev1.PodTemplateSpec{Labels: agent, Spec: corev1.PodSpec{
			NodeSelector: labels.Set{"gpu": "true"}, Containers: []corev1.Container{{Name: "agent", Image: registry + "gpu-agent:1.0.0"}},
		}},
	}}, byKubectl, 60*day)

	for _, role := range []string{"team-reader", "team-editor"} {
		b.add(&rbacv1.RoleBinding{Namespace: name, Name: role, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role}, Subjects: []rbacv1.Subject{
			{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: name + "-" + role},
			{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: name + "-lead"},
		}}, byKubectl, 60*day)
	}
}

// addCronJob also adds the Jobs that a CronJob keeps by default.
func (b *builder) addCronJob(namespace, name string) {
	spec := batchv1.JobSpec{Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "report", Image: registry + "report:1.0.0"}},
	}}}

	cronJob := &batchv1.CronJob{
		Namespace: namespace, Name: name, Status: batchv1.CronJobStatus{LastScheduleTime: new(b.ago(day))},
		Spec: batchv1.CronJobSpec{Schedule: "0 3 * * *", Suspend: new(true), JobTemplate: batchv1.JobTemplateSpec{Spec: spec}},
	}
	b.add(cronJob, byKubectl, 30*day)

	for run := range 3 {
		age := time.Duration(3-run) * day
		ended := b.ago(age - time.Minute)
		b.add(&batchv1.Job{Namespace: namespace, Name: fmt.Sprint(name, "-", run), OwnerReferences: controlledBy(cronJob), Spec: spec, Status: batchv1.JobStatus{
			Succeeded: 1, StartTime: new(b.ago(age)), CompletionTime: &ended,
			Conditions: []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue, LastTransitionTime: ended}},
		}}, byController, age)
	}
}

// settings returns a configuration file.
func settings(name string, lines int) string {
	var text strings.Builder
	for i := range lines {
		values := []string{"true", "30s", "/var/lib/" + name, digest(name, fmt.Sprint(i))[:12]}
		fmt.Fprintf(&text, "option-%d: %s\n", i, values[i%len(values)])
	}
	return text.String()
}

func selfSigned(now time.Time) (certificate, privateKey []byte) {
	key := must(rsa.GenerateKey(rand.Reader, 2048))
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "example.test"}, DNSNames: []string{"*.example.test"}, NotBefore: now.Add(-day), NotAfter: now.Add(89 * day),
	}

	certificate = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))})
	privateKey = pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	return certificate, privateKey
}
