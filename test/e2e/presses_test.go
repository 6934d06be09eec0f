package e2e

// pressed is an action on an object, done with its key and read back with kubectl.
type pressed struct {
	id    string
	on    string // resource and name; all are in namespace "pressing" if they can be
	input string // replaces what is in the field, if the action asks for something
	name  bool   // the question asks for the name
	field string // JSONPath of what the action changes
	want  string // empty if the object is gone afterwards
}

// everyPress has an entry for each action on objects, in an order that works. TestIntegrationOperationKeys presses the
// keys of those on etcd.
var everyPress = []pressed{
	{id: "workloads.image", on: "deployments web", input: "app=web:2", field: "{.spec.template.spec.containers[0].image}", want: "web:2"},
	{id: "workloads.rollback", on: "deployments web", field: "{.spec.template.spec.containers[0].image}", want: "web:1"},
	{id: "workloads.scale", on: "deployments web", input: "1", field: "{.spec.replicas}", want: "1"},
	{id: "workloads.pause", on: "deployments web", field: "{.spec.paused}", want: "true"},
	{id: "workloads.resume", on: "deployments web", field: "{.spec.paused}"},
	{id: "workloads.restart", on: "deployments web", field: "{.spec.template.metadata.annotations}", want: "restartedAt"},
	{id: "objects.scale", on: "caches.pressing.example some", input: "4", field: "{.spec.replicas}", want: "4"},
	{id: "nodes.taint", on: "nodes pressed", input: "dedicated=db:NoSchedule", field: "{.spec.taints}", want: "dedicated"},
	{id: "nodes.cordon", on: "nodes pressed", field: "{.spec.unschedulable}", want: "true"},
	{id: "nodes.uncordon", on: "nodes pressed", field: "{.spec.unschedulable}"},
	{id: "nodes.drain", on: "nodes pressed", field: "{.spec.unschedulable}", want: "true"},
	{id: "cronjobs.suspend", on: "cronjobs tick", field: "{.spec.suspend}", want: "true"},
	{id: "cronjobs.resume", on: "cronjobs tick", field: "{.spec.suspend}", want: "false"},
	{id: "jobs.ttl", on: "jobs once", input: "2h", field: "{.spec.ttlSecondsAfterFinished}", want: "7200"},
	{id: "claims.expand", on: "persistentvolumeclaims disk", input: "2Gi", name: true, field: "{.spec.resources.requests.storage}", want: "2Gi"},
	{id: "certificates.approve", on: "certificatesigningrequests pressed-1", name: true, field: "{.status.conditions[0].type}", want: "Approved"},
	{id: "certificates.deny", on: "certificatesigningrequests pressed-2", field: "{.status.conditions[0].type}", want: "Denied"},
	{id: "objects.label", on: "configmaps ui", input: "team=shop", field: "{.metadata.labels.team}", want: "shop"},
	{id: "objects.annotate", on: "configmaps ui", input: "note=mine", field: "{.metadata.annotations.note}", want: "mine"},
	{id: "objects.finalizer", on: "configmaps ui", input: "pressing.example/held", name: true, field: "{.metadata.finalizers}"},
	{id: "objects.edit", on: "configmaps ui", field: "{.data.mode}", want: "dark"},
	{id: "objects.create", on: "configmaps ui", field: "{.metadata.name}", want: "ui-copy"},
	{id: "pods.resize", on: "pods waiting", input: "app cpu=20m", field: "{.spec.containers[0].resources.requests.cpu}", want: "20m"},
	{id: "pods.kill", on: "pods bare", field: "{.metadata.uid}"},
	{id: "objects.delete", on: "configmaps ui", field: "{.metadata.uid}"},
}
