# A cluster that passes every check. The tests break it by replacing a part of this text, and fill in the words in capitals.
{apiVersion: v1, kind: Namespace, metadata: {name: kube-system, uid: one}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted}}}
---
apiVersion: v1
kind: Node
metadata: {name: cp-ZONE, labels: {topology.kubernetes.io/zone: ZONE, node-role.kubernetes.io/control-plane: ""}}
spec: {providerID: "aws:///ZONE"}
status: {nodeInfo: {kubeletVersion: v1.36.1}, capacity: {memory: 8Gi}, allocatable: {memory: 7Gi}}
---
apiVersion: v1
kind: Node
metadata: {name: worker-ZONE, labels: {topology.kubernetes.io/zone: "ZONE"}}
status: {nodeInfo: {kubeletVersion: v1.35.4}, capacity: {memory: 16Gi}, allocatable: {memory: 15Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: plane-ZONE, namespace: kube-system, annotations: {kubernetes.io/config.mirror: x}}
spec:
  nodeName: cp-ZONE
  hostNetwork: true
  containers:
  - name: kube-apiserver
    image: kube-apiserver:v1.36.1
    command: [kube-apiserver, "--authorization-mode=Node,RBAC", --enable-admission-plugins=NodeRestriction, --anonymous-auth=false, --profiling=false,
      "--oidc-issuer-url=https://login.example.com", --audit-log-path=/audit.log, --audit-policy-file=/audit.yaml, --kubelet-certificate-authority=/ca.crt,
      "--etcd-servers=https://127.0.0.1:2379", --etcd-cafile=/etcd/ca.crt, --client-ca-file=/ca.crt, --encryption-provider-config=/encryption.yaml,
      "--etcd-servers-overrides=/events#https://127.0.0.1:2479"]
  - {name: kube-controller-manager, image: "c:v1.36.1", command: [c, --profiling=false, --bind-address=127.0.0.1, --use-service-account-credentials=true]}
  - {name: kube-scheduler, image: "s:v1.36.1", command: [s, --profiling=false, "--bind-address=::1"]}
  - {name: etcd, image: "e:3.7.1-0", command: [etcd, --client-cert-auth=true, --peer-trusted-ca-file=/etcd/ca.crt, "--listen-peer-urls=https://192.0.2.1:2380",
      "--listen-client-urls=https://127.0.0.1:2379"]}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: apiserver-ZONE, namespace: kube-system, labels: {apiserver.kubernetes.io/identity: kube-apiserver, kubernetes.io/hostname: cp-ZONE}}
spec: {renewTime: "2026-01-01T00:00:00.000000Z"}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-1, namespace: shop, uid: rs, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: d, controller: true}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1-ZONE
  namespace: shop
  labels: {app: web}
  annotations: {sidecar.istio.io/status: injected}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: rs, controller: true}]
spec:
  nodeName: worker-ZONE
  serviceAccountName: web
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: token, projected: {sources: [{serviceAccountToken: {path: token}}]}}]
  containers:
  - name: web
    image: web@sha256:1234
    env: [{name: COLOUR, value: blue}, {name: PASSWORD_FILE, value: /run/secrets/db}]
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata: {name: kube-proxy-ZONE, namespace: kube-system}
spec: {nodeName: worker-ZONE, hostNetwork: true, containers: [{name: proxy, image: "proxy:1"}]}
status: {phase: Running, containerStatuses: [{name: proxy, image: "registry.example.com/proxy:1", imageID: "proxy@sha256:same", state: {running: {}}}]}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: tidy, namespace: kube-system}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: web, namespace: shop}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: quota, namespace: shop}, spec: {hard: {requests.cpu: 4, limits.memory: 8Gi}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: istio-ca-root-cert, namespace: shop}, data: {root-cert.pem: "CERTIFICATE", size: large, grafana.ini: "[auth]\nclient_secret = $__file{/run/secret}"}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: kube-proxy, namespace: kube-system}, data: {config.conf: "mode: nftables"}}
---
apiVersion: v1
kind: Secret
metadata: {name: sh.helm.release.v1.web.v1, namespace: shop, labels: {owner: helm, status: deployed, name: web}, annotations: {note: none}}
data: {release: RELEASE}
---
{apiVersion: v1, kind: Secret, metadata: {name: tls, namespace: shop}, type: kubernetes.io/tls, data: {tls.crt: BUNDLE}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: "web"}}}, status: {disruptionsAllowed: 1, expectedPods: 3}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: closed, namespace: shop}
spec: {policyTypes: [Ingress, Egress], egress: [{to: [{ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}}]}]}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {rules: [{host: shop.example.com}], tls: [{hosts: ["*.example.com"]}]}}
---
{apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: {name: more, managedFields: [{manager: argocd, apiVersion: "networking.k8s.io/v1"}]}}
---
{apiVersion: security.istio.io/v1, kind: PeerAuthentication, metadata: {name: all, namespace: istio-system}, spec: {mtls: {mode: STRICT}}}
---
{apiVersion: aquasecurity.github.io/v1alpha1, kind: VulnerabilityReport, metadata: {name: web, namespace: shop}, report: {summary: {criticalCount: 0}}}
---
{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.example.com}, spec: {service: {name: api}, caBundle: BUNDLE}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.com}
spec: {versions: [{name: v1beta1}, {name: v1, storage: true}]}
status: {storedVersions: [v1]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: policy}
webhooks: [{name: pods.example.com, clientConfig: {service: {namespace: shop, name: policy}}, rules: [{apiGroups: [""], resources: [pods]}]}]
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: calico-node, namespace: kube-system}, status: {desiredNumberScheduled: 6}}
---
{apiVersion: v1, kind: Service, metadata: {name: policy, namespace: shop}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: policy, namespace: shop, labels: {kubernetes.io/service-name: policy}}
endpoints: [{addresses: [192.0.2.7]}, {addresses: [192.0.2.8]}]
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: cluster-admin}, rules: [{apiGroups: ["*"], resources: ["*"], verbs: ["*"]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: reader}, rules: [{apiGroups: [""], resources: [services], verbs: [list]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: none, namespace: shop}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: none, namespace: shop}, roleRef: {kind: Role, name: none}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: cluster-admin}
roleRef: {kind: ClusterRole, name: cluster-admin}
subjects: [{kind: Group, name: "system:masters"}]
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: readers}, roleRef: {kind: ClusterRole, name: reader}, subjects: [{kind: Group, name: staff}]}
