# What may not be listed is a gap. Other namespaces, and what is older than since, are left out.
query: {namespace: shop, since: "2026-03-01T10:00:00Z"}
forbidden:
  - {gvr: {version: v1, resource: secrets}, kind: Secret, namespaced: true}
  - {gvr: {version: v1, resource: events}, kind: Event, namespaced: true}
objects:
  - {apiVersion: v1, kind: ConfigMap,
     metadata: {name: old, namespace: shop, uid: old, creationTimestamp: "2026-03-01T09:00:00Z"}}
  - {apiVersion: v1, kind: ConfigMap,
     metadata: {name: new, namespace: shop, uid: new, creationTimestamp: "2026-03-01T11:00:00Z"}}
  - {apiVersion: v1, kind: ConfigMap,
     metadata: {name: elsewhere, namespace: blog, uid: elsewhere, creationTimestamp: "2026-03-01T11:00:00Z"}}
  - {apiVersion: v1, kind: Node, status: {conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-03-01T11:00:00Z"}]},
     metadata: {name: node-1, uid: node--node-1, creationTimestamp: "2026-03-01T08:00:00Z"}}
