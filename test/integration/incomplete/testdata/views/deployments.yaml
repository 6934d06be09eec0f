command: deployments -A
identity: [namespace, name]
claims: [verdict]
needs: [deployments.apps]
warns: [configmaps, secrets, serviceaccounts, services, events, nodes, persistentvolumeclaims, storageclasses.storage.k8s.io, replicasets.apps,
  endpointslices.discovery.k8s.io, namespaces, networkpolicies.networking.k8s.io]
