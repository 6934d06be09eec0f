apiVersion: v1
kind: EventList
items:
- apiVersion: v1
  kind: Event
  metadata: {name: web.1, namespace: shop, uid: web.1, creationTimestamp: "1999-06-01T12:00:00Z"}
  involvedObject: {kind: Pod, namespace: shop, name: web, uid: web}
  type: Warning
  reason: FailedPostStartHook
  message: TEXT
  lastTimestamp: "1999-06-01T12:00:00Z"
