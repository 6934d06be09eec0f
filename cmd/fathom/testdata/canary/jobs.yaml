apiVersion: batch/v1
kind: JobList
items:
- apiVersion: batch/v1
  kind: Job
  metadata: {name: migrate, namespace: shop, uid: migrate, creationTimestamp: "1999-06-01T11:00:00Z"}
  spec: {template: {spec: {containers: [{name: app, image: "api:1"}]}}}
  status: {conditions: [{type: Failed, status: "True", reason: PodFailurePolicy, message: TEXT, lastTransitionTime: "1999-06-01T11:55:00Z"}]}
