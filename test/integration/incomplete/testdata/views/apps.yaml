command: apps -A
identity: [namespace, name]
claims: [verdict]
needs: [pods]
warns: [networkpolicies.networking.k8s.io, controllerrevisions.apps]
forRollouts: [apiservices.apiregistration.k8s.io, limitranges, mappings.getambassador.io,
  mutatingwebhookconfigurations.admissionregistration.k8s.io, poddisruptionbudgets.policy, priorityclasses.scheduling.k8s.io,
  resourcequotas, validatingwebhookconfigurations.admissionregistration.k8s.io]
