# dump is the output of kubectl get, and live the cluster. Objects default to v1 and the namespace shop.
# want has the differences; unread has parts of what was not compared; unproven has the objects whose masks may hide a change.
only one namespace and one kind were collected:
  dump:
  - {kind: ConfigMap, metadata: {name: old}}
  live:
  - {kind: ConfigMap, metadata: {name: new}}
  - {kind: ConfigMap, metadata: {name: other, namespace: data}}
  - {kind: Service, metadata: {name: web}}
  - {apiVersion: example.io/v1, kind: Database, metadata: {name: main}}
  want: [added new, removed old]
  unread: [kinds missing from, in some or all namespaces, use -n shop to]

a selection begins with a namespace that was not collected:
  selection: data,shop
  dump:
  - {kind: ConfigMap, metadata: {name: old}}
  live:
  - {kind: ConfigMap, metadata: {name: other, namespace: data}}
  want: [removed old]

masked Secrets:
  dump:
  - {kind: Secret, metadata: {name: same, uid: a, resourceVersion: "1"}, data: &masked {password: PG1hc2tlZCwgNyBieXRlcz4=}}
  - {kind: Secret, metadata: {name: written, uid: b, resourceVersion: "1"}, data: *masked}
  - {kind: Secret, metadata: {name: recreated, uid: c, resourceVersion: "1"}, data: *masked}
  - {kind: Secret, metadata: {name: keys, uid: d, resourceVersion: "1"}, data: *masked}
  live:
  - {kind: Secret, metadata: {name: same, uid: a, resourceVersion: "1"}, data: &plain {password: aHVudGVyMg==}}
  - {kind: Secret, metadata: {name: written, uid: b, resourceVersion: "2"}, data: *plain}
  - {kind: Secret, metadata: {name: recreated, uid: x, resourceVersion: "1"}, data: *plain}
  - {kind: Secret, metadata: {name: keys, uid: d, resourceVersion: "1"}, data: {password: aHVudGVyMg==, user: Ym9i}}
  want: [changed keys, changed recreated, changed written]
  masked: 4

a password of the same length may be another one:
  dump:
  - {kind: ConfigMap, metadata: {name: same, uid: a, resourceVersion: "1"}, data: &hidden {db_password: "<masked, 11 bytes>"}}
  - {kind: ConfigMap, metadata: {name: rotated, uid: b, resourceVersion: "1"}, data: *hidden}
  - {kind: ConfigMap, metadata: {name: plain, uid: c, resourceVersion: "1"}, data: {host: db}}
  live:
  - {kind: ConfigMap, metadata: {name: same, uid: a, resourceVersion: "1"}, data: {db_password: madeUp01xyz}}
  - {kind: ConfigMap, metadata: {name: rotated, uid: b, resourceVersion: "2"}, data: {db_password: madeUp02abc}}
  - {kind: ConfigMap, metadata: {name: plain, uid: c, resourceVersion: "2"}, data: {host: db}}
  unproven: [ConfigMap shop/rotated]
  masked: 2

the generation vouches for the spec:
  dump:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: status, uid: a, resourceVersion: "1", generation: 1}
    spec: &spec {selector: null, strategy: {}, template: {metadata: {annotations: &note {password: "<masked, 7 bytes>"}}, spec: {containers: null}}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: rotated, uid: b, resourceVersion: "1", generation: 1}, spec: *spec}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: annotated, uid: c, resourceVersion: "1", generation: 1, annotations: *note}, spec: *spec}
  live:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: status, uid: a, resourceVersion: "2", generation: 1}
    spec: &live {template: {metadata: {annotations: &clear {password: hunter2}}}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: rotated, uid: b, resourceVersion: "2", generation: 2}, spec: *live}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: annotated, uid: c, resourceVersion: "2", generation: 1, annotations: *clear}, spec: *live}
  unproven: [Deployment shop/annotated, Deployment shop/rotated]
  masked: 4

the text around a marker is compared:
  dump:
  - {kind: ConfigMap, metadata: {name: same, resourceVersion: "1"}, data: &url {url: "db://***HIDDEN***:5432"}}
  - {kind: ConfigMap, metadata: {name: port}, data: *url}
  - {kind: ConfigMap, metadata: {name: line}, data: {file: "password: <masked, 7 bytes>\n"}}
  live:
  - {kind: ConfigMap, metadata: {name: same, resourceVersion: "2"}, data: {url: "db://10.0.0.1:5432"}}
  - {kind: ConfigMap, metadata: {name: port}, data: {url: "db://10.0.0.1:6432"}}
  - {kind: ConfigMap, metadata: {name: line}, data: {file: "password: hunter2\ndebug: true\n"}}
  want: [changed line, changed port]
  unproven: [ConfigMap shop/same]
  masked: 3

a stated length is compared:
  dump:
  - {kind: ConfigMap, metadata: {name: longer}, data: {password: "<masked, 3 bytes>"}}
  - {kind: ConfigMap, metadata: {name: appended}, data: {url: "password=<masked, 7 bytes>"}}
  - {kind: ConfigMap, metadata: {name: oc}, data: {secret: 7 bytes long, proxy: "http://bob:****@proxy"}}
  - {apiVersion: example.io/v1, kind: Database, metadata: {name: number}, spec: {password: "<masked, 7 bytes>"}}
  live:
  - {kind: ConfigMap, metadata: {name: longer}, data: {password: hunter2}}
  - {kind: ConfigMap, metadata: {name: appended}, data: {url: password=hunter2 sslmode=disable}}
  - {kind: ConfigMap, metadata: {name: oc}, data: {secret: hunter2, proxy: "http://bob:hunter2@proxy"}}
  - {apiVersion: example.io/v1, kind: Database, metadata: {name: number}, spec: {password: 1234567}}
  want: [changed appended, changed longer]
  unproven: [ConfigMap shop/oc, Database shop/number]
  masked: 5

a marker in the live cluster is a value:
  dump:
  - {kind: ConfigMap, metadata: {name: pasted}, data: {host: db}}
  live:
  - {kind: ConfigMap, metadata: {name: pasted}, data: {host: "***HIDDEN***"}}
  want: [changed pasted]

a file is truncated:
  files: {services.json: '{"apiVersion":"v1","kind":"ServiceList","items":[{"metadata":'}
  dump:
  - {kind: ConfigMap, metadata: {name: same}}
  live:
  - {kind: ConfigMap, metadata: {name: same}}
  - {kind: Service, metadata: {name: web}}
  unread: [could not be parsed (services.json]
