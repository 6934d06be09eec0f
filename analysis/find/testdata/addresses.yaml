- resource: pods
  object:
    kind: Pod
    metadata: {name: db-0, namespace: data}
    spec: {hostname: db-0, subdomain: db}
    status: {phase: Running, podIP: 10.0.0.1, podIPs: [{ip: 10.0.0.1}, {ip: "fd00::1"}]}
  roles:
    10.0.0.1: pod IP
    10.0.0.1:5432: pod IP
    10.0.0.12: ""
    "[FD00:0::1]:80": pod IP
    db-0.db:5432: DNS name
    db-0.db.data: DNS name
    db-0.db.data.svc.cluster.local.: DNS name
    db-1.db.data.svc: ""
    10-0-0-1.data.pod.cluster.local: DNS name
    10-0-0-1.data: ""
- resource: pods
  object: {kind: Pod, metadata: {name: done, namespace: data}, status: {phase: Succeeded, podIP: 10.0.0.1}}
  roles: {10.0.0.1: former pod IP, 10-0-0-1.data.pod: former pod IP}
- resource: pods
  object: {kind: Pod, metadata: {name: agent}, spec: {hostNetwork: true}, status: {podIP: 192.0.2.1}}
  roles: {192.0.2.1: hostNetwork}
- resource: services
  object:
    kind: Service
    metadata: {name: web, namespace: shop}
    spec: {clusterIP: 10.96.0.5, externalIPs: [192.0.2.9]}
    status: {loadBalancer: {ingress: [{ip: 192.0.2.7}, {hostname: lb.example.com}]}}
  roles:
    10.96.0.5: cluster IP
    192.0.2.9: external IP
    192.0.2.7: load balancer
    LB.example.com: load balancer
    web.shop: DNS name
    web:8080: DNS name
    web:8080/cart: DNS name
    http://web/cart: DNS name
    '"http://user:word@web.shop.svc:8080/cart?id=1":': DNS name
    "10.96.0.5:8080:": cluster IP
    webs:8080: ""
    shop:8080: ""
    http://web.shop.svc.corp.internal:8080/cart: DNS name
    web.shop.example.com: ""
    web.shop.svcs: ""
- resource: nodes
  object: {kind: Node, spec: {podCIDRs: [10.0.0.0/24]}, status: {addresses: [{address: 192.0.2.1}, {address: a.example.com}]}}
  roles: {192.0.2.1: node address, a.example.com: node address, 10.0.0.1: in its pod CIDR, 10.0.1.1: ""}
- resource: endpointslices.discovery.k8s.io
  object: {kind: EndpointSlice, endpoints: [{addresses: [10.0.0.2]}, {addresses: [10.0.0.1]}]}
  roles: {10.0.0.1: endpoint, 10.0.0.3: ""}
- resource: endpointslices.discovery.k8s.io
  object: {kind: EndpointSlice, endpoints: null}
  roles: {10.0.0.1: ""}
- resource: ingresses.networking.k8s.io
  object: {kind: Ingress, spec: {rules: [{}, {host: shop.example.com}, {host: "*.example.org"}], tls: [{hosts: [old.example.com]}]}}
  roles: {shop.example.com: host, a.example.org: wildcard host, a.b.example.org: "", example.org: "", old.example.com: TLS host}
- resource: httproutes.gateway.networking.k8s.io
  object: {kind: HTTPRoute, spec: {hostnames: ["*.example.org"]}}
  roles: {a.b.example.org: wildcard host, example.org: "", 10.0.0.1: ""}
- resource: ingressroutes.traefik.io
  object: {kind: IngressRoute, spec: {routes: [{match: "Host(`shop.example.com`) && PathPrefix(`/api`)"}]}}
  roles: {shop.example.com: host, example.com: ""}
