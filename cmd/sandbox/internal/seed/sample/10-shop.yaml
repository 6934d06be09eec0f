apiVersion: v1
kind: ConfigMap
metadata: {name: frontend-config, namespace: shop}
data:
  nginx.conf: |
    worker_processes auto;
    events { worker_connections 1024; }
    http { server { listen 8080; location / { proxy_pass http://checkout:8080; } } }
  features.json: '{"newCheckout":true,"recommendations":true,"betaBanner":false}'
---
apiVersion: v1
kind: Secret
metadata: {name: payment-gateway, namespace: shop}
type: Opaque
stringData:
  api-key: sandbox-not-a-real-key-4f1c
  webhook-secret: sandbox-not-a-real-secret-91aa
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: checkout, namespace: shop}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: frontend
  namespace: shop
  labels: {app: frontend, tier: web}
spec:
  replicas: 4
  selector: {matchLabels: {app: frontend}}
  template:
    metadata:
      labels: {app: frontend, tier: web, version: 2.14.0}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9113"}
    spec:
      priorityClassName: storefront-critical
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {app: frontend}}
      containers:
      - name: nginx
        image: shop/frontend:2.14.0
        ports: [{name: http, containerPort: 8080}]
        env:
        - {name: UPSTREAM, value: "http://checkout:8080"}
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        resources:
          requests: {cpu: 250m, memory: 128Mi}
          limits: {cpu: "1", memory: 256Mi}
        livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 10}
        readinessProbe: {httpGet: {path: /ready, port: http}, periodSeconds: 5}
        volumeMounts: [{name: config, mountPath: /etc/nginx/conf.d}]
      - name: exporter
        image: monitoring/nginx-exporter:1.4.1
        ports: [{name: metrics, containerPort: 9113}]
        resources:
          requests: {cpu: 20m, memory: 24Mi}
          limits: {memory: 48Mi}
      volumes: [{name: config, configMap: {name: frontend-config}}]
---
apiVersion: v1
kind: Service
metadata: {name: frontend, namespace: shop, labels: {app: frontend}}
spec:
  type: LoadBalancer
  selector: {app: frontend}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: public}
spec: {controller: ingress.example.io/controller}
---
# Its TLS Secret is missing, on purpose.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: storefront, namespace: shop}
spec:
  ingressClassName: public
  tls: [{hosts: [shop.example.com], secretName: storefront-tls}]
  rules:
  - host: shop.example.com
    http:
      paths:
      - {path: /, pathType: Prefix, backend: {service: {name: frontend, port: {name: http}}}}
      - {path: /checkout, pathType: Prefix, backend: {service: {name: checkout, port: {number: 8080}}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: frontend, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: frontend}
  minReplicas: 4
  maxReplicas: 12
  metrics:
  - type: Resource
    resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: frontend, namespace: shop}
spec:
  minAvailable: 3
  selector: {matchLabels: {app: frontend}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: checkout
  namespace: shop
  labels: {app: checkout, tier: backend}
spec:
  replicas: 3
  selector: {matchLabels: {app: checkout}}
  template:
    metadata: {labels: {app: checkout, tier: backend}}
    spec:
      serviceAccountName: checkout
      initContainers:
      - {name: wait-for-db, image: "shop/wait-for:1.0.2", args: [postgres.data:5432]}
      containers:
      - name: checkout
        image: shop/checkout:1.9.3
        ports: [{containerPort: 8080}]
        envFrom: [{secretRef: {name: payment-gateway}}]
        resources:
          requests: {cpu: 500m, memory: 512Mi}
          limits: {cpu: "2", memory: 1Gi}
---
apiVersion: v1
kind: Service
metadata: {name: checkout, namespace: shop}
spec:
  selector: {app: checkout}
  ports: [{name: http, port: 8080}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: checkout, namespace: shop}
spec:
  maxUnavailable: 0
  selector: {matchLabels: {app: checkout}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: checkout-only-from-frontend, namespace: shop}
spec:
  podSelector: {matchLabels: {app: checkout}}
  policyTypes: [Ingress]
  ingress:
  - from: [{podSelector: {matchLabels: {app: frontend}}}]
    ports: [{protocol: TCP, port: 8080}]
---
# The seed rolls this one out to an image that cannot be pulled.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: payments
  namespace: shop
  labels: {app: payments, tier: backend}
spec:
  replicas: 2
  progressDeadlineSeconds: 600
  selector: {matchLabels: {app: payments}}
  template:
    metadata: {labels: {app: payments, tier: backend}}
    spec:
      nodeSelector: {node.example.io/pool: general}
      containers:
      - name: payments
        image: shop/payments:3.1.4
        ports: [{containerPort: 8443}]
        resources:
          requests: {cpu: 300m, memory: 256Mi}
          limits: {memory: 512Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: recommendations
  namespace: shop
  labels: {app: recommendations, tier: backend}
spec:
  replicas: 1
  selector: {matchLabels: {app: recommendations}}
  template:
    metadata: {labels: {app: recommendations, tier: backend, sandbox.example.io/behaviour: crash-loop}}
    spec:
      nodeSelector: {node.example.io/pool: general}
      containers:
      - name: recommender
        image: shop/recommendations:0.8.0-rc2
        args: [--model=/models/latest]
        resources:
          requests: {cpu: 200m, memory: 1Gi}
          limits: {memory: 1Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sessions
  namespace: shop
  labels: {app: sessions, tier: backend}
spec:
  replicas: 2
  selector: {matchLabels: {app: sessions}}
  template:
    metadata: {labels: {app: sessions, tier: backend, sandbox.example.io/behaviour: unready}}
    spec:
      nodeSelector: {node.example.io/pool: general}
      containers:
      - name: sessions
        image: shop/sessions:1.2.0
        ports: [{containerPort: 8080}]
        readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 5}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
