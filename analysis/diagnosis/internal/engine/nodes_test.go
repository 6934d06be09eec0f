package engine

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/watchers/kinds"
)

func TestVerdictOnNodes(t *testing.T) {
	const noNetwork = "Ready=False=container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady"
	for name, c := range map[string]struct {
		conditions string // type=status=message;…
		young      bool
		spec       corev1.NodeSpec
		want       string
	}{
		"k3s": {conditions: "Ready=True;EtcdIsVoter=True;NetworkUnavailable=False", want: "fine"},
		"EKS": {conditions: "Ready=True;KernelReady=True;NetworkingReady=True;StorageReady=True;ContainerRuntimeReady=True", want: "fine"},
		"GKE": {conditions: "Ready=True;SysctlChanged=True;DeprecatedUsingV1Alpha2Cri=True;KernelDeadlock=False;FrequentKubeletRestart=Unknown", want: "fine"},
		"AKS": {conditions: "Ready=True;VMEventScheduled=False;KubeletProblem=False", want: "fine"},

		"EKS without addresses": {conditions: "Ready=True;NetworkingReady=False=IPAMD is down", want: "degraded networking not ready NetworkingReady is False: IPAMD is down."},
		"deadlock":              {conditions: "Ready=True;KernelDeadlock=True", want: "degraded kerneldeadlock KernelDeadlock is True."},
		"announced reboot":      {conditions: "Ready=True;VMEventScheduled=True=Reboot", want: "degraded vmeventscheduled VMEventScheduled is True: Reboot."},
		"full disk":             {conditions: "Ready=True;DiskPressure=True", want: "degraded disk full DiskPressure: the kubelet is evicting pods and rejecting new ones."},
		"kubelet that answers":  {conditions: "Ready=False=container runtime is down", young: true, want: "down node not ready Not ready: container runtime is down."},
		"lost": {conditions: "Ready=Unknown;DiskPressure=Unknown",
			want: "down node lost Kubelet stopped posting node status. The node is down or cannot reach the API server."},

		"joins":                    {conditions: noNetwork, young: true, want: "progressing joining"},
		"waits for route":          {conditions: "Ready=True;NetworkUnavailable=True", young: true, want: "progressing joining"},
		"failed to join":           {conditions: "Ready=False=cni plugin not initialized", want: "down node not ready Not ready: cni plugin not initialized."},
		"never posted node status": {want: "unknown no status"},
		"cordoned":                 {conditions: "Ready=True", spec: corev1.NodeSpec{Unschedulable: true}, want: "resting cordoned"},
		"scaled away": {conditions: "Ready=Unknown", young: true, spec: corev1.NodeSpec{Taints: []corev1.Taint{{Key: "karpenter.sh/disrupted"}}},
			want: "progressing being removed"},
		"not removed in time": {conditions: "Ready=False=node is shutting down", spec: corev1.NodeSpec{Taints: []corev1.Taint{{Key: "ToBeDeletedByClusterAutoscaler"}}},
			want: "down node not ready Not ready: node is shutting down."},
	} {
		synctest.Test(t, func(t *testing.T) {
			since := metav1.Now()
			if !c.young {
				since.Time = since.Add(-time.Hour)
			}
			n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1", CreationTimestamp: since}, Spec: c.spec}
			for text := range strings.FieldsFuncSeq(c.conditions, func(r rune) bool { return r == ';' }) {
				part := append(strings.SplitN(text, "=", 3), "")
				n.Status.Conditions = append(n.Status.Conditions, corev1.NodeCondition{
					Type: corev1.NodeConditionType(part[0]), Status: corev1.ConditionStatus(part[1]), Message: part[2], LastTransitionTime: since})
			}
			row := kinds.Of(kinds.Nodes()).Row(kinds.NewProjector(), n)
			v := podrules.OfNode(row.(*kinds.NodeRow), time.Now())
			if got := strings.TrimSpace(v.Health.String() + " " + v.Cause + " " + v.Why); got != c.want {
				t.Errorf("%s: %q, want %q", name, got, c.want)
			}
			if listed := row.(*kinds.NodeRow).Conditions; c.want == "fine" && listed != nil {
				t.Errorf("%s: its row lists %v", name, listed)
			}
		})
	}
}
