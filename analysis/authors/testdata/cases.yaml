# The change is an update of ConfigMap shop/web at second 100, from revision 5 to 9. The log covers seconds 0 to 200 of
# the cluster's only server. A ? marks candidates.
the only request:
  requests: [{at: 100, user: ada, verb: patch}]
  want: ada
impersonation:
  requests: [{at: 100, user: ada, as: admin, verb: patch}]
  want: ada as admin
a request at another time:
  requests: [{at: 80, user: ada, verb: patch}]
dry runs, refusals and reads are no changes:
  requests:
  - {at: 100, user: ada, verb: patch}
  - {at: 100, user: bob, verb: patch, query: dryRun=All}
  - {at: 100, user: cy, verb: update, code: 409}
  - {at: 100, user: di, verb: get}
  want: ada
without bodies, a no-op looks like a change:
  requests: [{at: 100, user: ada, verb: patch}, {at: 104, user: bob, verb: patch}]
  want: "? ada bob"
a request that timed out may have been carried out:
  requests: [{at: 100, user: ada, verb: patch}, {at: 70, took: 34, user: bob, verb: patch, code: 504}]
  want: "? ada bob"
updates of other versions:
  requests:
  - {at: 99, user: cy, verb: update, precondition: "3"}
  - {at: 100, user: ada, verb: update, precondition: "5"}
  - {at: 101, user: bob, verb: update, precondition: "9"}
  want: ada
a later no-op repeats the revision:
  requests:
  - {at: 100, user: ada, verb: patch, response: {metadata: {resourceVersion: "9"}}}
  - {at: 101, user: bob, verb: patch, response: {metadata: {resourceVersion: "9"}}}
  want: ada
a no-op is logged before the change that it has seen:
  requests:
  - {at: 100.1, user: bob, verb: patch, body: {data: {a: old}}, response: {metadata: {resourceVersion: "9"}}}
  - {at: 100, took: 1, user: ada, verb: patch, body: {data: {b: new}}, response: {metadata: {resourceVersion: "9"}}}
  want: ada
two equal patches at once:
  requests:
  - {at: 100.1, user: bob, verb: patch, body: {data: {b: new}}, response: {metadata: {resourceVersion: "9"}}}
  - {at: 100, took: 1, user: ada, verb: patch, body: {data: {b: new}}, response: {metadata: {resourceVersion: "9"}}}
  want: "? ada bob"
the controller updates the status:
  manager: kubectl
  requests: [{at: 100, user: ada, verb: patch}, {at: 100, user: ctl, agent: ctl/1, verb: update, resource: configmaps/status}]
  want: ada
the policy omits the writer:
  manager: helm
  requests: [{at: 100, user: ada, verb: patch}]
  want: "? ada"
another server's log is missing:
  servers: [apiserver-a, apiserver-b]
  requests: [{at: 100, user: ada, verb: patch}]
  want: "? ada"
a conditional update needs no other log:
  servers: [apiserver-a, apiserver-b]
  requests: [{at: 100, user: ada, verb: update, precondition: "5", response: {metadata: {resourceVersion: "9"}}}]
  want: ada
the log of another cluster:
  servers: [apiserver-z]
  requests: [{at: 100, user: ada, verb: patch}]
  want: "? ada"
the log ends too early:
  ends: 102
  requests: [{at: 100, user: ada, verb: patch}]
  want: "? ada"
a line of that time is torn:
  torn: true
  requests: [{at: 100, user: ada, verb: patch}]
  want: "? ada"
generateName:
  operation: create
  requests: [{at: 100, user: ada, verb: create, name: "-", code: 201}]
  want: ada
apply creates:
  operation: create
  requests: [{at: 100, user: ada, verb: patch, code: 201}, {at: 100, user: bob, verb: create, name: "-", code: 201}]
  want: ada
without bodies, a dry run looks like a deletion:
  operation: delete
  requests: [{at: 98, user: bob, verb: delete, gone: u}, {at: 100, user: ada, verb: delete, gone: u}]
  want: "? ada bob"
an earlier dry run:
  operation: delete
  requests: [{at: 50, user: bob, verb: delete, gone: u}, {at: 100, user: ada, verb: delete, gone: u}]
  want: ada
with finalizers, the first delete counts:
  began: 30
  operation: delete
  requests:
  - {at: 20, user: cy, verb: delete, body: {dryRun: [All]}}
  - {at: 30, user: ada, verb: delete, body: {}}
  - {at: 99, user: bob, verb: delete, body: {}}
  - {at: 100, user: ctl, verb: patch}
  want: ada
an earlier object of that name:
  operation: delete
  requests:
  - {at: 20, user: bob, verb: delete, body: {}}
  - {at: 30, user: bob, verb: create, code: 201}
  - {at: 100, user: ada, verb: delete, body: {}}
  want: ada
the kubelet only finishes an eviction:
  began: 100
  operation: delete
  resource: pods
  requests: [{at: 70, user: ada, verb: create, resource: pods/eviction, code: 201}, {at: 100, user: "system:node:a", verb: delete, resource: pods}]
  want: ada
the kubelet deletes its mirror pod:
  began: 100
  operation: delete
  resource: pods
  name: etcd-a
  requests: [{at: 100, user: "system:node:a", verb: delete, resource: pods, name: etcd-a}]
  want: "system:node:a"
the CRD was deleted beside a dry run:
  began: 100
  operation: delete
  resource: widgets.example.com
  requests:
  - {at: 99, user: bob, verb: delete, resource: widgets.example.com}
  - {at: 100, user: ada, verb: delete, resource: customresourcedefinitions.apiextensions.k8s.io, name: widgets.example.com}
  want: "? ada bob"
the namespace was deleted:
  began: 100
  operation: delete
  requests:
  - {at: 95, user: ada, verb: delete, resource: namespaces, name: shop}
  - {at: 100, user: "system:serviceaccount:kube-system:namespace-controller", verb: deletecollection, name: "-"}
  want: ada via namespace-controller
a deletecollection began it:
  operation: delete
  began: 70
  requests: [{at: 70, user: ada, verb: deletecollection, name: "-"}, {at: 99, user: bob, verb: delete, body: {}}]
  want: ada
a deletecollection may have begun it:
  operation: delete
  requests: [{at: 70, user: ada, verb: deletecollection, name: "-"}, {at: 99, user: bob, verb: delete, body: {}}]
  want: "? ada bob"
it began before the log:
  operation: delete
  began: -500
  requests: [{at: 99, user: bob, verb: delete, body: {}}]
  want: ""
it may have begun before the log:
  operation: delete
  requests: [{at: 99, user: bob, verb: delete, body: {}}]
  want: "? bob"
lines are missing:
  operation: delete
  lost: [95, 128]
  requests: [{at: 94, user: bob, verb: delete, gone: u}]
  want: "? bob"
a truncated event may be a dry run:
  operation: delete
  requests:
  - {at: 98, user: bob, verb: delete, gone: u, body: {}, annotations: {audit.k8s.io/truncated: "true"}}
  - {at: 100, user: ada, verb: delete, gone: u, body: {}}
  want: "? ada bob"
