command: deployments -A
identity: [namespace, name]
claims: [verdict]
needs: [deployments.apps]
warns: [configmaps, secrets, serviceaccounts, services, events, nodes, persistentvolumeclaims, storageclasses.storage.k8s.io,
  replicasets.apps, endpointslices.discovery.k8s.io, namespaces, networkpolicies.networking.k8s.io, controllerrevisions.apps]
forRollouts: [apiservices.apiregistration.k8s.io, cronjobs.batch, daemonsets.apps, horizontalpodautoscalers.autoscaling,
  httproutes.gateway.networking.k8s.io, ingressclasses.networking.k8s.io, ingresses.networking.k8s.io, limitranges,
  mappings.getambassador.io, mutatingwebhookconfigurations.admissionregistration.k8s.io, poddisruptionbudgets.policy,
  priorityclasses.scheduling.k8s.io, resourcequotas, statefulsets.apps, validatingwebhookconfigurations.admissionregistration.k8s.io]
ignores:
  jobs.batch: a comparison of revisions needs them only for the pods of Jobs
