apiVersion: v1
kind: NodeList
metadata: {}
items:
- metadata: {name: plain, creationTimestamp: "1999-06-01T09:00:00Z", uid: plain, labels: {}}
  spec: {taints: []}
  status: {conditions: [{type: Ready, status: "True"}]}
- metadata: {name: cp-one, creationTimestamp: "1999-06-01T09:00:00Z", uid: cp-one, labels: {}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status: {conditions: [{type: Ready, status: "True"}]}
- metadata: {name: fast, creationTimestamp: "1999-06-01T09:00:00Z", uid: fast, labels: {pool: fast}}
  spec: {taints: [{key: accelerator, effect: NoSchedule}]}
  status: {conditions: [{type: Ready, status: "True"}]}
