command: services -A
identity: [namespace, name]
claims: [verdict]
needs: [services]
warns: [events, endpointslices.discovery.k8s.io, controllerrevisions.apps]
ignores:
  jobs.batch: a comparison of revisions needs them only for the pods of Jobs
  nodes: a comparison of revisions needs them only to explain faults of pods
  secrets: only the verdicts on Ingresses, which share the scan, depend on them
  ingressclasses.networking.k8s.io: the same
forRollouts: [apiservices.apiregistration.k8s.io, configmaps, cronjobs.batch, daemonsets.apps, horizontalpodautoscalers.autoscaling,
  httproutes.gateway.networking.k8s.io, limitranges, mappings.getambassador.io,
  mutatingwebhookconfigurations.admissionregistration.k8s.io, namespaces, networkpolicies.networking.k8s.io, persistentvolumeclaims,
  poddisruptionbudgets.policy, priorityclasses.scheduling.k8s.io, replicasets.apps, resourcequotas, serviceaccounts,
  validatingwebhookconfigurations.admissionregistration.k8s.io]
