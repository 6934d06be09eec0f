apiVersion: v1
kind: Pod
metadata:
  name: web
  namespace: shop
  uid: 7f3a
  creationTimestamp: "2026-03-01T09:00:00Z"
  labels: {track: canary}
  managedFields:
  - {manager: kubectl-label, operation: Update, time: "2026-03-01T11:00:00Z", fieldsType: FieldsV1, fieldsV1: {"f:metadata": {"f:labels": {"f:track": {}}}}}
spec:
  nodeName: worker
  containers:
  - name: app
    resources: {requests: {cpu: 250m}}
    envFrom:
    - configMapRef: {name: settings}
    - secretRef: {name: db}
      prefix: DB_
    - configMapRef: {name: extras, optional: true}
    env:
    - {name: REGION, value: eu}
    - {name: EARLY, value: "$(LATE) $$(REGION) $(REGION"}
    - {name: LATE, value: "$(REGION)-$(LEVEL)"}
    - {name: CACHE, value: "$(REDIS_SERVICE_HOST):$(REDIS_SERVICE_PORT)"}
    - {name: API_TOKEN, value: literal-canary-1}
    - {name: HEADER, value: "x $(API_TOKEN)"}
    - {name: DSN, value: "postgres://shop:$(DB_word)@db/shop"}
    - {name: PHRASE, valueFrom: {secretKeyRef: {name: db, key: word}}}
    - {name: RENAMED, valueFrom: {configMapKeyRef: {name: settings, key: SMTP_PASSWORD}}}
    - {name: MOTD, valueFrom: {configMapKeyRef: {name: settings, key: nosuch, optional: true}}}
    - {name: GONE, valueFrom: {configMapKeyRef: {name: deleted, key: GONE}}}
    - {name: TRACK, valueFrom: {fieldRef: {fieldPath: "metadata.labels['track']"}}}
    - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
    - {name: CPU, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: 1m}}}
    - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
  - name: waiting
    envFrom:
    - configMapRef: {name: deleted}
    env:
    - {name: LEVEL, valueFrom: {configMapKeyRef: {name: settings, key: LEVEL}}}
    - {name: TYPO, valueFrom: {configMapKeyRef: {name: settings, key: LEVLE}}}
status:
  podIP: 10.244.0.7
  containerStatuses:
  - {name: app, state: {running: {startedAt: "2026-03-01T10:00:00Z"}}}
  - {name: waiting, state: {waiting: {reason: CreateContainerConfigError}}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  namespace: shop
  creationTimestamp: "2026-03-01T09:00:00Z"
  managedFields:
  - {manager: helm, operation: Update, time: "2026-03-01T09:00:00Z", fieldsType: FieldsV1, fieldsV1: {"f:data": {"f:REGION": {}, "f:MOTD": {}}}}
  - {manager: kubectl-edit, operation: Update, time: "2026-03-01T11:00:00Z", fieldsType: FieldsV1, fieldsV1: {"f:data": {"f:LEVEL": {}}}}
data: {REGION: us, LEVEL: debug, MOTD: "two\nlines", DB_user: guest, SMTP_PASSWORD: configmap-canary-2}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: shop, creationTimestamp: "2026-03-01T09:00:00Z"}
data: {word: c2VjcmV0LWNhbmFyeS0z, user: c2hvcA==}
---
apiVersion: v1
kind: Service
metadata: {name: redis, namespace: shop, creationTimestamp: "2026-03-01T11:00:00Z"}
spec: {clusterIP: "fd00::9", ports: [{name: main-port, port: 6379, protocol: TCP}]}
---
apiVersion: v1
kind: Service
metadata: {name: headless, namespace: shop}
spec: {clusterIP: None, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: kubernetes, namespace: default}
spec: {clusterIP: 10.96.0.1, ports: [{port: 443}]}
---
apiVersion: v1
kind: Node
metadata: {name: worker}
status: {allocatable: {memory: 2Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: corners}
spec:
  containers:
  - name: mixed
    envFrom:
    - secretRef: {name: db}
    env:
    - {name: WHO, valueFrom: {secretKeyRef: {name: db, key: user}}}
    - {name: MAYBE, valueFrom: {secretKeyRef: {name: db, key: nosuch, optional: true}}}
    - {name: DSN, value: "postgres://$(WHO):a-canary@db/shop"}
    - {name: COPY, value: "$(DSN)"}
    - {name: LONGER_PASSWORD, value: "abc$(WHO)"}
    - {name: TWICE_PASSWORD, value: "$(WHO)$(WHO)"}
    - {name: ODD_PASSWORD, value: "x$(b-canary)y"}
    - {name: SCRIPT, value: "echo $(date +%s)"}
  - name: start-error
    env:
    - {name: ACCOUNT, valueFrom: {fieldRef: {fieldPath: spec.serviceAccountName}}}
status:
  containerStatuses:
  - {name: start-error, state: {terminated: {reason: StartError, exitCode: 128, startedAt: "1970-01-01T00:00:00Z"}}}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: corners}
data: {user: c2hvcA==}
---
apiVersion: v1
kind: Service
metadata: {name: kubernetes, namespace: corners}
spec: {clusterIP: 10.96.0.2, ports: [{port: 80}]}
