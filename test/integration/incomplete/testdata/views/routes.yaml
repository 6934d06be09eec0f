command: routes -A
identity: [object, host, path]
claims: [cause, verdict]
needs: [services]
warns: [deployments.apps, statefulsets.apps, pods, secrets, events]
