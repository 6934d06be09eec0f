package realistic

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// revisions is how many ReplicaSets a Deployment has, and how many records a Helm release.
const revisions = 4

const upgradedReleases = 2 // at size 1

func revisionAge(revision int) time.Duration { return time.Duration(revisions+1-revision) * day }

type workload struct {
	*builder
	index           int
	namespace, name string
	labels          labels.Set
	fault           fault
	isRelease       bool

	applied  []Object // by Helm or kubectl
	replicas []*corev1.Pod
}

func workloadName(i int) string { return fmt.Sprint("app-", i) }

func (b *builder) namespaceOf(workload int) string {
	return namespaceName(workload * b.shape.namespaces(b.size) / b.shape.workloads(b.size))
}

// upstream is the workload that this one calls.
func (w *workload) upstream() int { return (w.index + 1) % w.shape.workloads(w.size) }

func (w *workload) caller() int {
	all := w.shape.workloads(w.size)
	return (w.index + all - 1) % all
}

func (b *builder) addWorkload(i int) {
	w := &workload{builder: b, index: i, namespace: b.namespaceOf(i), name: workloadName(i), fault: faultOf(i), isRelease: i%b.shape.ReleaseEvery == 0}
	w.labels = labels.Set{
		"app": w.name, "team": w.namespace,
		"app.kubernetes.io/name": w.name, "app.kubernetes.io/instance": w.name, "app.kubernetes.io/part-of": fmt.Sprint("product-", i/10),
	}
	if w.isRelease {
		w.labels["app.kubernetes.io/managed-by"] = "Helm"
	}

	w.addSettings()
	if i%10 == 9 {
		w.addStatefulSet()
		b.addCronJob(w.namespace, w.name+"-report")
	} else {
		w.addDeployment()
	}
	w.addBudget()
	w.addNetwork()

	if w.isRelease {
		w.addRelease()
	}
	if i == 0 {
		b.Pod = w.replicas[0].Name
	}
	if w.isRelease && i/b.shape.ReleaseEvery < upgradedReleases*b.size {
		w.addUpgrade()
	}
}

// apply adds an object of the workload's manifest.
func (w *workload) apply(o Object) {
	o.SetNamespace(w.namespace)
	o.SetName(w.name)
	o.SetLabels(maps.Clone(w.labels))

	manager := byKubectl
	if w.isRelease {
		manager = byHelm
		o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{"meta.helm.sh/release-name": w.name, "meta.helm.sh/release-namespace": w.namespace}))
	}

	w.add(o, manager, 30*day)
	w.applied = append(w.applied, o)
}

func (w *workload) addUpgrade() {
	for _, o := range w.applied {
		if deployment, ok := o.(*appsv1.Deployment); ok {
			upgraded := deployment.DeepCopy()
			upgraded.Spec.Template = w.template(revisions + 1)
			o = upgraded
		}
		w.Upgrade = append(w.Upgrade, manifestOf(o))
	}
}

func (w *workload) selector() *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: labels.Set{"app": w.name}}
}

func (w *workload) desired() int32 { return int32(w.shape.Replicas) }

func (w *workload) ready() int32 {
	if w.fault != healthy {
		return 0
	}
	return w.desired()
}

func (w *workload) addSettings() {
	w.apply(&corev1.ServiceAccount{})
	w.apply(&corev1.ConfigMap{Data: map[string]string{"application.yaml": settings(w.name, 100)}})
	w.apply(&corev1.Secret{Type: corev1.SecretTypeOpaque, Data: map[string][]byte{
		"password": []byte(digest(w.name, "password")[:24]), "api-key": []byte(digest(w.name, "key")[:40]),
	}})

	account := []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: w.namespace, Name: w.name}}
	w.apply(&rbacv1.Role{Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"get", "list", "watch"}},
		{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{w.name}, Verbs: []string{"get"}},
	}})
	w.apply(&rbacv1.RoleBinding{Subjects: account, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: w.name}})

	if w.index%5 == 0 {
		reader := rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "team-reader"}
		w.add(&rbacv1.ClusterRoleBinding{Name: w.name, Subjects: account, RoleRef: reader}, byKubectl, 30*day)
	}
}

func (w *workload) addBudget() {
	w.apply(&policyv1.PodDisruptionBudget{
		Generation: 1,
		Spec:       policyv1.PodDisruptionBudgetSpec{MaxUnavailable: new(intstr.FromInt32(1)), Selector: w.selector()},
		Status: policyv1.PodDisruptionBudgetStatus{
			ObservedGeneration: 1, CurrentHealthy: w.ready(), DesiredHealthy: w.desired() - 1, ExpectedPods: w.desired(), DisruptionsAllowed: min(1, w.ready()),
		},
	})
}

func (w *workload) addDeployment() {
	const revisionAnnotation = "deployment.kubernetes.io/revision"

	deployment := &appsv1.Deployment{
		Generation: revisions, Annotations: labels.Set{revisionAnnotation: fmt.Sprint(revisions)},
		Spec: appsv1.DeploymentSpec{Replicas: new(w.desired()), Selector: w.selector(), Template: w.template(revisions)},
		Status: appsv1.DeploymentStatus{
			ObservedGeneration: revisions, Replicas: w.desired(), UpdatedReplicas: w.desired(), ReadyReplicas: w.ready(), AvailableReplicas: w.ready(),
			Conditions: []appsv1.DeploymentCondition{
				{Type: appsv1.DeploymentAvailable, Status: conditionStatus(w.fault == healthy), LastTransitionTime: w.ago(day), LastUpdateTime: w.ago(day)},
				{Type: appsv1.DeploymentProgressing, Status: corev1.ConditionTrue, Reason: "NewReplicaSetAvailable", LastTransitionTime: w.ago(day), LastUpdateTime: w.ago(day)},
			},
		},
	}
	w.apply(deployment)

	var set *appsv1.ReplicaSet
	for revision := 1; revision <= revisions; revision++ {
		hash := digest(w.name, fmt.Sprint(revision))[:10]
		template := w.template(revision)
		template.Labels[appsv1.DefaultDeploymentUniqueLabelKey] = hash
		selector := metav1.AddLabelToSelector(w.selector(), appsv1.DefaultDeploymentUniqueLabelKey, hash)

		set = &appsv1.ReplicaSet{
			Namespace: w.namespace, Name: w.name + "-" + hash, Generation: 1, OwnerReferences: controlledBy(deployment),
			Labels: template.Labels, Annotations: labels.Set{revisionAnnotation: fmt.Sprint(revision)},
			Spec:   appsv1.ReplicaSetSpec{Replicas: new(int32(0)), Selector: selector, Template: template},
			Status: appsv1.ReplicaSetStatus{ObservedGeneration: 1},
		}
		if revision == revisions {
			set.Spec.Replicas = new(w.desired())
			set.Status = appsv1.ReplicaSetStatus{ObservedGeneration: 1, Replicas: w.desired(), ReadyReplicas: w.ready(), AvailableReplicas: w.ready()}
		}
		w.add(set, byController, revisionAge(revision))
	}

	for i := range w.shape.Replicas {
		w.addPod(set.Name+"-"+digest(set.Name, fmt.Sprint(i))[:5], set, set.Spec.Template.DeepCopy())
	}

	if w.index%2 == 1 {
		w.apply(&autoscalingv2.HorizontalPodAutoscaler{
			Spec: autoscalingv2.HorizontalPodAutoscalerSpec{
				MinReplicas: new(w.desired()), MaxReplicas: 3 * w.desired(),
				ScaleTargetRef: autoscalingv2.CrossVersionObjectReference{APIVersion: "apps/v1", Kind: "Deployment", Name: w.name},
			},
			Status: autoscalingv2.HorizontalPodAutoscalerStatus{CurrentReplicas: w.desired(), DesiredReplicas: w.desired()},
		})
	}
}

func (w *workload) addStatefulSet() {
	revision := w.name + "-" + digest(w.name)[:10]
	claim := corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: new(className),
		Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("10Gi")}},
	}

	set := &appsv1.StatefulSet{
		Generation: 1,
		Spec: appsv1.StatefulSetSpec{
			Replicas: new(w.desired()), ServiceName: w.name, Selector: w.selector(), Template: w.template(revisions),
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{Name: "data", Spec: claim}},
		},
		Status: appsv1.StatefulSetStatus{
			ObservedGeneration: 1, Replicas: w.desired(), CurrentReplicas: w.desired(), UpdatedReplicas: w.desired(),
			ReadyReplicas: w.ready(), AvailableReplicas: w.ready(), CurrentRevision: revision, UpdateRevision: revision,
		},
	}
	w.apply(set)
	w.add(&appsv1.ControllerRevision{
		Namespace: w.namespace, Name: revision, Labels: w.labels, OwnerReferences: controlledBy(set), Revision: 1,
		Data: runtime.RawExtension{Raw: fmt.Appendf(nil, `{"spec":{"template":%s}}`, must(json.Marshal(set.Spec.Template)))},
	}, byController, day)

	for i := range w.shape.Replicas {
		name := fmt.Sprint(w.name, "-", i)
		w.addVolume("data-"+name, claim)

		template := w.template(revisions)
		template.Labels[appsv1.StatefulSetRevisionLabel] = revision
		template.Spec.Volumes = append(template.Spec.Volumes,
			corev1.Volume{Name: "data", PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-" + name}})
		w.addPod(name, set, &template)
	}
}

func (w *workload) addVolume(claimName string, spec corev1.PersistentVolumeClaimSpec) {
	spec.VolumeName = "pvc-" + digest(claimName)[:32]
	claim := &corev1.PersistentVolumeClaim{
		Namespace: w.namespace, Name: claimName, Labels: w.selector().MatchLabels, Annotations: labels.Set{"pv.kubernetes.io/bind-completed": "yes"},
		Spec: spec, Status: corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, AccessModes: spec.AccessModes, Capacity: spec.Resources.Requests},
	}
	w.add(claim, byController, 30*day)

	w.add(&corev1.PersistentVolume{Name: spec.VolumeName, Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeBound}, Spec: corev1.PersistentVolumeSpec{
		AccessModes: spec.AccessModes, Capacity: spec.Resources.Requests, StorageClassName: className, ClaimRef: new(referenceTo(claim)),
		PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
		CSI:                           &corev1.CSIPersistentVolumeSource{Driver: csiDriver, VolumeHandle: spec.VolumeName},
	}}, byController, 30*day)
}

func referenceTo(o Object) corev1.ObjectReference {
	apiVersion, kind := o.GetObjectKind().GroupVersionKind().ToAPIVersionAndKind()
	return corev1.ObjectReference{APIVersion: apiVersion, Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName(), UID: o.GetUID()}
}
