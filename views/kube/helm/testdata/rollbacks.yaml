# Each case installs first, upgrades to second, and opens the confirmation of a rollback. All objects are in the namespace shop.
#
#   manual      what kubectl then sets; manager names somebody else
#   removed     a field that is then removed from the first object
#   others      objects that are not part of the release
#   clientSide  the release was applied by Helm 3
#   unreadable  the first object cannot be read
#   rejected    the API server finds spec.selector invalid in a dry run
#   notes       the findings from the level Info upwards. One that is a loss requires the name
#   diff        the headings and the changed lines

an untouched ConfigMap:
  first: [&one {apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {v: "1"}}]
  second: [&two {apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {v: "2"}}]
  diff: ['+++ ConfigMap shop/shop', '-  v: "2"', '+  v: "1"']

a value that was fixed by hand: &fixed
  first: [*one]
  second: [*two]
  manual: &fix {apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {v: fixed-by-hand}}
  notes:
    - &lost 'loss: ConfigMap shop/shop: Changes made outside Helm by kubectl will be overwritten: data.v. The current revision does not have them, and there is no undo.'
  diff: ['+++ ConfigMap shop/shop', '-  v: fixed-by-hand', '+  v: "1"']

the same with Helm 3:
  <<: *fixed
  clientSide: true

a value that both revisions share:
  <<: *fixed
  second: [*one]

a value that only the target revision has:
  <<: *fixed
  second: [{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}}]

a fix that equals the target revision:
  first: [*one]
  second: [*two]
  manual: *one

a key that was added by hand stays:
  first: [*one]
  second: [*two]
  manual: {apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {note: mine}}
  diff: ['+++ ConfigMap shop/shop', '-  v: "2"', '+  v: "1"']

server-side apply leaves a changed key that the target revision lacks: &dropped
  first: [{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {a: b}}]
  second: [{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {a: b, v: "2"}}]
  manual: *fix

Helm 3 removes that key:
  <<: *dropped
  clientSide: true
  notes: [*lost]
  diff: ['+++ ConfigMap shop/shop', '-  v: fixed-by-hand']

an object with a manual change is deleted:
  second: [*two]
  manual: *fix
  notes:
    - 'loss: ConfigMap shop/shop: Changes made outside Helm by kubectl will be deleted: data.v. The current revision does not have them, and there is no undo.'
    - 'warning: Will be deleted (not in the target revision): ConfigMap shop.'

a key that was removed by hand:
  first: [&both {apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {a: b, v: "1"}}]
  second: [*both]
  removed: [data, v]
  notes: ['warning: ConfigMap shop/shop: Fields that were removed outside Helm will be restored: data.v.']
  diff: ['+++ ConfigMap shop/shop', '+  v: "1"']

an object that cannot be read:
  first: [*one]
  second: [*two]
  unreadable: true
  notes: ['loss: ConfigMap shop/shop: Could not check for data loss: ']

defaults and normalised quantities are no manual change:
  first:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        revisionHistoryLimit: 12
        selector: &selector {matchLabels: {app: web}}
        template: &template
          metadata: {labels: {app: web}}
          spec: {containers: [{name: app, image: "web:1", resources: {requests: {cpu: 0.5, memory: 1024Mi}}}]}
  second: [{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: *selector, template: *template}}]
  diff: ['+++ Deployment shop/web', '-  revisionHistoryLimit: 10', '+  revisionHistoryLimit: 12']

replicas that were set by hand: &scaled
  first: [&web {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 4, selector: *selector, template: *template}}]
  second: [*web]
  manual: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 3}}
  notes: ['loss: Deployment shop/web: Changes made outside Helm by kubectl will be overwritten: spec.replicas.']
  diff: ['+++ Deployment shop/web', '-  replicas: 3', '+  replicas: 4']

replicas of an HPA:
  <<: *scaled
  manager: some-autoscaler
  others:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web}
      spec: {maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
  notes: ['warning: Deployment shop/web: HorizontalPodAutoscaler web']

a field in a list:
  first: [*web]
  second: [*web]
  manual: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: [{name: app, image: "web:hotfix"}]}}}}
  notes:
    - 'loss: Deployment shop/web: Changes made outside Helm by kubectl will be overwritten: spec.template.spec.containers[app].image.'
    - 'info: Deployment shop/web: No pods will be replaced.'
  diff: ['+++ Deployment shop/web', '-      - image: web:hotfix', '+      - image: web:1']

a change that the API server rejects:
  first: [*one]
  second: [*two]
  rejected: true
  notes: ['warning: ConfigMap shop/shop: A dry run rejects the change as invalid (spec.selector), so the rollback may fail halfway.']
  diff: ['+++ ConfigMap shop/shop', '-  v: "2"', '+  v: "1"']

an untouched Secret, and a copy of its value: &secret
  first:
    - {apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {pw: canary-first-1}}
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {copy: canary-first-1}}
  second:
    - {apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {pw: canary-other-2}}
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {copy: canary-other-2}}
  clientSide: true
  diff:
    - '+++ Secret shop/login'
    - '-  pw: <masked, 14 bytes>'
    - '+  pw: <masked, 14 bytes, changed>'
    - '+++ ConfigMap shop/shop'
    - '-  copy: <masked, 14 bytes>'
    - '+  copy: <masked, 14 bytes, changed>'

a password that was rotated to one of the same length:
  <<: *secret
  manual: {apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {pw: canary-third-3}}
  notes: ['loss: Secret shop/login: The current content of pw will be lost']

a custom resource keeps its drift with Helm 3: &custom
  first: [&cache {apiVersion: example.com/v1, kind: Cache, metadata: {name: db}, spec: {size: 1}}]
  second: [*cache]
  manual: {apiVersion: example.com/v1, kind: Cache, metadata: {name: db}, spec: {size: 5}}
  clientSide: true

but not with server-side apply:
  <<: *custom
  clientSide: false
  notes: ['loss: Cache shop/db: Changes made outside Helm by kubectl will be overwritten: spec.size.']
  diff: ['+++ Cache shop/db', '-  size: 5', '+  size: 1']
