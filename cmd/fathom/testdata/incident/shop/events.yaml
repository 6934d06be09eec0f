apiVersion: v1
kind: EventList
metadata: {}
items:
- metadata: {name: own, namespace: shop, creationTimestamp: "1999-06-01T09:00:00Z", uid: own}
  type: Normal
  reason: Noted
  message: Started container app
  involvedObject: {kind: Pod, namespace: shop, name: web-7d9f8b6c5-x2x2x}
  lastTimestamp: "1999-06-01T12:00:00Z"
- metadata: {name: other, namespace: shop, creationTimestamp: "1999-06-01T09:00:00Z", uid: other}
  type: Normal
  reason: Noted
  message: about something else
  involvedObject: {kind: Job, namespace: shop, name: mail}
  lastTimestamp: "1999-06-01T12:00:00Z"
