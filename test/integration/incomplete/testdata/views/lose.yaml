command: lose worker-a1
identity: [name]
claims: [outcome]
needs: [namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, storageclasses.storage.k8s.io]
warns: [jobs.batch, limitranges, mutatingwebhookconfigurations.admissionregistration.k8s.io, replicasets.apps, resourcequotas, serviceaccounts, services,
  priorityclasses.scheduling.k8s.io, statefulsets.apps, validatingwebhookconfigurations.admissionregistration.k8s.io]
