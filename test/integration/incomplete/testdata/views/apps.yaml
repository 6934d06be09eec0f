command: apps -A
identity: [namespace, name]
claims: [verdict]
needs: [pods]
warns: [networkpolicies.networking.k8s.io]
weaker: # its pods prove that an application runs; the policy that blocks its DNS lookups is a fault of its own
  networkpolicies.networking.k8s.io: [data/postgres fine, data/redis fine]
  namespaces: [data/postgres fine, data/redis fine]
