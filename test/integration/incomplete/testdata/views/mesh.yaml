command: mesh store
identity: [name]
claims: [state, verdict]
needs: [pods]
weaker:
  namespaces:
    - reviews not meshed fine # its pods have no proxy; only the namespace says that they should
warns: [daemonsets.apps, deployments.apps, events, jobs.batch, persistentvolumeclaims, replicasets.apps, statefulsets.apps, nodes]
beyondTenant: [nodes]
