# An export masks each value with "canary", and keeps each with "kept". It keeps "loose" unless it is strict.
kind: Secret
metadata: {namespace: kept-space, name: kept-login}
data: {namespace: a2VwdC1zcGFjZQ==, kept-field: YQ==}
---
kind: Pod
metadata:
  namespace: kept-space
  labels: {app: kept}
  annotations: {note: loose, meta.helm.sh/release-name: kept, example.com/customer-name: loose}
spec:
  containers:
  - image: kept:1
    command: [/bin/kept, loose]
    args: [--kept=loose, --kept, loose, --auth-secret, canary, --fernet-key=canary2]
    livenessProbe: {httpGet: {httpHeaders: [{name: X-Origin-Secret, value: canary3}, {name: Accept, value: loose}]}}
    env:
    - {name: API_KEY_WEATHER, value: a-canary}
    - {name: ENCRYPTION_KEY_V2, value: b-canary}
    - {name: SSH_KEY_B64, value: c-canary}
    - {name: Stripe__Secret, value: d-canary}
    - {name: MODE, value: loose}
    - {name: API_KEY, valueFrom: {secretKeyRef: {name: kept, key: kept}}}
  tolerations: [{key: kept, value: kept, effect: NoSchedule}]
status: {message: assigned to kept-space}
---
kind: Pod
spec: {containers: [{image: kept, env: [{name: PASSWORD, value: canary}], args: [app/canary]}]}
status: {message: rejected canary}
---
kind: ConfigMap
data: {kind: loose, name: loose, file: "Time_Key loose\ntlsSecret: loose-tls\nsortKey=loose\n"}
---
apiVersion: example.com/v1
kind: Agent
metadata:
  managedFields:
  - manager: kept
    fieldsV1:
      f:spec:
        f:flags: {'v:"--password=canary1"': {}, 'v:"--password=old-canary"': {}, 'v:"loose"': {}}
        f:users: {'k:{"token":"canary2"}': {}, 'k:{"name":"kept"}': {}}
spec:
  flags: [--password=canary1, loose]
  users: [{token: canary2}, {name: kept}]
  api: {key: canary3}
  authSecret: canary4
  secureJsonData: {httpHeaderValue1: canary5}
  loginSecret: kept-login
  existingSecret: kept-missing
  apiKeyRef: {name: kept, key: kept}
  selector: {matchExpressions: [{key: kept, operator: In, values: [kept]}]}
  customerName: loose
  storageClassName: kept
status: {conditions: [{type: kept, reason: kept, message: loose}]}
---
kind: ConfigMap
data: {plain: "user: loose\npassword: canary\n", encoded: dXNlcjogbG9vc2UKcGFzc3dvcmQ6IGNhbmFyeQo=}
