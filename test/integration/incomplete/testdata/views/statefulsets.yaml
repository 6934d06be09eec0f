command: statefulsets -A
identity: [namespace, name]
claims: [verdict]
needs: [statefulsets.apps]
warns: [secrets, events, nodes, persistentvolumeclaims, storageclasses.storage.k8s.io, controllerrevisions.apps]
forRollouts: [apiservices.apiregistration.k8s.io, configmaps, cronjobs.batch, daemonsets.apps, deployments.apps,
  endpointslices.discovery.k8s.io, horizontalpodautoscalers.autoscaling, httproutes.gateway.networking.k8s.io,
  ingressclasses.networking.k8s.io, ingresses.networking.k8s.io, limitranges, mappings.getambassador.io,
  mutatingwebhookconfigurations.admissionregistration.k8s.io, namespaces, networkpolicies.networking.k8s.io, poddisruptionbudgets.policy,
  priorityclasses.scheduling.k8s.io, replicasets.apps, resourcequotas, serviceaccounts, services,
  validatingwebhookconfigurations.admissionregistration.k8s.io]
ignores:
  jobs.batch: a comparison of revisions needs them only for the pods of Jobs
