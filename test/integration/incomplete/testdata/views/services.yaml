command: services -A
identity: [namespace, name]
claims: [verdict]
needs: [services]
warns: [events, endpointslices.discovery.k8s.io]
ignores:
  secrets: only the verdicts on Ingresses, which share the scan, depend on them
  ingressclasses.networking.k8s.io: the same
