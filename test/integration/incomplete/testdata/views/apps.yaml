command: apps -A
identity: [namespace, name]
claims: [verdict]
needs: [pods]
warns: [networkpolicies.networking.k8s.io]
