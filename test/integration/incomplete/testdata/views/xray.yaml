command: xray deploy frontend -n shop
identity: [kind, name]
claims: [verdict]
needs: [pods]
warns: [namespaces]
beyondTenant: [namespaces, nodes, ingressclasses.networking.k8s.io]
forRollouts: [apiservices.apiregistration.k8s.io, mutatingwebhookconfigurations.admissionregistration.k8s.io,
  priorityclasses.scheduling.k8s.io, validatingwebhookconfigurations.admissionregistration.k8s.io]
