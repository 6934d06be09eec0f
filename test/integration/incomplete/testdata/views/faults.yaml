command: faults -A
identity: [kind, namespace, name]
claims: [cause, verdict]
needs: [pods]
warns: [controllerrevisions.apps]
weaker:
  daemonsets.apps:
    - Pod/kube-system/kube-proxy-56929 node lost down
    - Pod/monitoring/node-exporter-575xj node lost down
  deployments.apps:
    - ReplicaSet/monitoring/prometheus-84946c5fc7 node lost down
    - ReplicaSet/shop/checkout-64cc66dbd5 node lost degraded
    - ReplicaSet/shop/frontend-6ccb456b5 node lost degraded
    - ReplicaSet/search/indexer-56f77dd549 quota degraded
    - ReplicaSet/shop/payments-5d9cd5fbd6 image pull down
    - ReplicaSet/shop/recommendations-7d58df9489 crash loop down
  nodes:
    - DaemonSet/kube-system/kube-proxy not ready degraded
    - DaemonSet/monitoring/node-exporter not ready degraded
    - Deployment/monitoring/prometheus not ready down
    - Deployment/shop/checkout not ready degraded
    - Deployment/shop/frontend not ready degraded
  replicasets.apps:
    - Pod/warehouse/routing-6b8f7c9d54-dcf9t crash loop down
    - Pod/warehouse/routing-6b8f7c9d54-wgbx4 crash loop down
