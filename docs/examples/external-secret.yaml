# A small dump for docs/reference/managed.md: a pod needs a Secret, whose store cannot log in to Vault.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata: {name: vault, creationTimestamp: "2026-01-01T11:00:00Z"}
status:
  conditions:
    - {type: Ready, status: "False", message: "unable to log in: permission denied", lastTransitionTime: "2026-01-01T11:20:00Z"}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: db, namespace: shop, creationTimestamp: "2026-01-01T11:20:00Z"}
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
  target: {name: db-login}
status:
  conditions:
    - {type: Ready, status: "False", message: could not get secret data from provider, lastTransitionTime: "2026-01-01T11:20:00Z"}
---
apiVersion: v1
kind: Pod
metadata: {name: api, namespace: shop, creationTimestamp: "2026-01-01T12:00:00Z"}
spec:
  nodeName: worker-1
  containers:
    - name: app
      image: shop/api:1
      envFrom: [{secretRef: {name: db-login}}]
status:
  phase: Pending
  containerStatuses:
    - name: app
      state:
        waiting: {reason: CreateContainerConfigError, message: 'secret "db-login" not found'}
