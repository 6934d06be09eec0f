package scenario

// Pressed is an action on an object, done with its key and read back with kubectl.
type Pressed struct {
	ID    string
	On    string // resource and name; all are in namespace "pressing" if they can be
	Input string // replaces what is in the field, if the action asks for something
	Name  bool   // the question asks for the name
	Field string // JSONPath of what the action changes
	Want  string // empty if the object is gone afterwards
}

// EveryPress has an entry for each action on objects, in an order that works. test/cluster/pressed_test.go presses the
// keys of those on etcd.
var EveryPress = []Pressed{
	{ID: "workloads.image", On: "deployments web", Input: "app=web:2", Field: "{.spec.template.spec.containers[0].image}", Want: "web:2"},
	{ID: "workloads.rollback", On: "deployments web", Field: "{.spec.template.spec.containers[0].image}", Want: "web:1"},
	{ID: "workloads.scale", On: "deployments web", Input: "1", Field: "{.spec.replicas}", Want: "1"},
	{ID: "workloads.rightsize", On: "deployments web", Field: "{.spec.template.spec.containers[0].resources.requests.memory}", Want: "115Mi"},
	{ID: "workloads.resize", On: "deployments web", Input: "memory=256Mi/512Mi", Field: "{.spec.template.spec.containers[0].resources.limits.memory}", Want: "512Mi"},
	{ID: "workloads.pause", On: "deployments web", Field: "{.spec.paused}", Want: "true"},
	{ID: "workloads.resume", On: "deployments web", Field: "{.spec.paused}"},
	{ID: "workloads.restart", On: "deployments web", Field: "{.spec.template.metadata.annotations}", Want: "restartedAt"},
	{ID: "objects.scale", On: "caches.pressing.example some", Input: "4", Field: "{.spec.replicas}", Want: "4"},
	{ID: "autoscalers.scale", On: "horizontalpodautoscalers idle", Input: "2-7", Field: "{.spec.maxReplicas}", Want: "7"},
	{ID: "nodes.taint", On: "nodes pressed", Input: "dedicated=db:NoSchedule", Field: "{.spec.taints}", Want: "dedicated"},
	{ID: "nodes.cordon", On: "nodes pressed", Field: "{.spec.unschedulable}", Want: "true"},
	{ID: "nodes.uncordon", On: "nodes pressed", Field: "{.spec.unschedulable}"},
	{ID: "nodes.drain", On: "nodes pressed", Field: "{.spec.unschedulable}", Want: "true"},
	{ID: "cronjobs.suspend", On: "cronjobs tick", Field: "{.spec.suspend}", Want: "true"},
	{ID: "cronjobs.resume", On: "cronjobs tick", Field: "{.spec.suspend}", Want: "false"},
	{ID: "jobs.ttl", On: "jobs once", Input: "2h", Field: "{.spec.ttlSecondsAfterFinished}", Want: "7200"},
	{ID: "claims.expand", On: "persistentvolumeclaims disk", Input: "2Gi", Name: true, Field: "{.spec.resources.requests.storage}", Want: "2Gi"},
	{ID: "certificates.approve", On: "certificatesigningrequests pressed-1", Name: true, Field: "{.status.conditions[0].type}", Want: "Approved"},
	{ID: "certificates.deny", On: "certificatesigningrequests pressed-2", Field: "{.status.conditions[0].type}", Want: "Denied"},
	{ID: "objects.label", On: "configmaps ui", Input: "team=shop", Field: "{.metadata.labels.team}", Want: "shop"},
	{ID: "objects.annotate", On: "configmaps ui", Input: "note=mine", Field: "{.metadata.annotations.note}", Want: "mine"},
	{ID: "objects.finalizer", On: "configmaps ui", Input: "pressing.example/held", Name: true, Field: "{.metadata.finalizers}"},
	{ID: "objects.edit", On: "configmaps ui", Field: "{.data.mode}", Want: "dark"},
	{ID: "objects.create", On: "configmaps ui", Field: "{.metadata.name}", Want: "ui-copy"},
	{ID: "pods.resize", On: "pods waiting", Input: "app cpu=20m", Field: "{.spec.containers[0].resources.requests.cpu}", Want: "20m"},
	{ID: "pods.prune", On: "pods finished", Field: "{.metadata.uid}"},
	{ID: "pods.kill", On: "pods bare", Field: "{.metadata.uid}"},
	{ID: "objects.delete", On: "configmaps ui", Field: "{.metadata.uid}"},
}
