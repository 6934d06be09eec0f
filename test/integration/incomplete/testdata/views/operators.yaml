command: operators
identity: [name]
claims: [cause, verdict]
warns: [endpointslices.discovery.k8s.io, events, namespaces, pods, replicasets.apps, services]
