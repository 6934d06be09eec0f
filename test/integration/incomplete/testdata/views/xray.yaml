command: xray deploy frontend -n shop
identity: [kind, name]
claims: [verdict]
needs: [pods]
warns: [namespaces]
beyondTenant: [namespaces, nodes, ingressclasses.networking.k8s.io]
