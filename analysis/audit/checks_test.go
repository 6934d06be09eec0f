package audit

import (
	"os"
	"strings"
	"testing"
	"time"

	"fathom/watchers/stored"
)

type trial struct {
	change func(*world)
	says   string
}

var inClear = &stored.Tally{Count: 1, Names: []string{"shop/old"}}

// failing has a change for each check that makes it fail.
var failing = map[string]trial{
	"authorization-modes":      {replace(`"--authorization-mode=Node,RBAC",`, ""), "kube-apiserver/cp-a --authorization-mode: AlwaysAllow"},
	"node-restriction":         {replace("=NodeRestriction", "=Other"), "NodeRestriction is not enabled"},
	"anonymous-requests":       {replace("--anonymous-auth=false,", ""), "system:anonymous"},
	"token-file":               {replace("--anonymous-auth=false", "--token-auth-file=/tokens.csv"), "/tokens.csv"},
	"single-sign-on":           {replace("--oidc-issuer-url", "--other"), "no identity provider"},
	"audit-log":                {replace("--audit-policy-file=/audit.yaml,", ""), "Without a policy"},
	"kubelet-verified":         {replace("--kubelet-certificate-authority", "--other"), "is not set"},
	"profiling":                {replace("[s, --profiling=false", "[s, --profiling"), "kube-scheduler/cp-a"},
	"controllers-address":      {replace("--bind-address=127.0.0.1,", ""), "0.0.0.0"},
	"controller-accounts":      {replace("credentials=true", "credentials=false"), "share the controller manager's permissions"},
	"etcd-tls":                 {replace("https://192.0.2.1", "http://192.0.2.1"), "--listen-peer-urls"},
	"etcd-client-certificates": {replace("--client-cert-auth=true", "--auto-tls"), "--auto-tls"},
	"etcd-peer-certificates":   {replace("--peer-trusted-ca-file", "--other"), "impersonate a member"},
	"etcd-own-ca":              {replace("--etcd-cafile=/etcd/", "--etcd-cafile=/"), "share a CA"},
	"etcd-apart":               {replace("  nodeName: worker-", "  nodeName: cp-"), "Deployment/shop/web"},
	"kubelet-anonymous":        {replace(`"enabled": false`, `"enabled": true`), "Node/cp-a authentication.anonymous.enabled"},
	"kubelet-authorization":    {replace(`"Webhook"`, `"AlwaysAllow"`), "exec into every container"},
	"kubelet-read-only-port":   {replace(`"rotateCertificates"`, `"readOnlyPort": 10255, "rotateCertificates"`), "readOnlyPort"},
	"kubelet-rotation":         {replace(`, "rotateCertificates": true`, ""), "does not rotate"},
	"cluster-admins":           {replace(`{kind: Group, name: "system:masters"}`, "{kind: ServiceAccount, namespace: kube-system, name: tiller}"), "ServiceAccount/kube-system/tiller"},
	"escalation": {replace(`{kind: Group, name: "system:masters"}`, "{kind: ServiceAccount, namespace: shop, name: web}", "[services], verbs: [list]", "[pods], verbs: [create]"),
		"Group/staff ClusterRoleBinding readers: The subject can run a pod as ServiceAccount shop/web. That identity is cluster-admin."},
	"open-bindings":        {replace("name: staff", `name: "system:unauthenticated"`), "all unauthenticated users"},
	"secret-readers":       {replace("[services]", "[secrets]"), "Group staff can read all Secrets"},
	"wildcards":            {replace("verbs: [list]", `verbs: ["*"]`), "ClusterRole reader"},
	"token-secrets":        {replace("{note: none}", "{kubernetes.io/service-account.name: web}"), "ServiceAccount web"},
	"encryption":           {replace("providers: [", "providers: [{identity: {}}, "), "identity"},
	"stored-in-clear":      {func(w *world) { w.secrets.Seals[stored.Clear] = inClear }, "1 of 3 values stored unencrypted: shop/old."},
	"stored-under-old-key": {replace("name: key1", "name: key2"), `2 of 2 values stored with secretbox key "key1"`},
	"history-in-clear":     {func(w *world) { w.secrets.OldRevisions = *inClear }, "1 old revision is still stored unencrypted: shop/old."},
	"backups-in-clear":     {func(w *world) { w.backedUp.OldRevisions = *inClear }, "snapshot/a.db"},
	"pod-security-enforced": {replace("enforce: restricted", "warn: restricted", "allowPrivilegeEscalation: false, ", ""),
		"Namespace/shop metadata.labels: The namespace admits privileged pods. No current pod violates the baseline level."},
	"pod-security-baseline": {replace("serviceAccountName: web", "hostPID: true"), "Deployment/shop/web spec: Violates PodSecurity baseline: host namespaces"},
	"pod-security-drift":    {replace("drop: [ALL]", "drop: []"), "enforces restricted"},
	"non-root":              {replace("runAsNonRoot: true", "runAsUser: 0"), "spec.containers[web].securityContext.runAsUser"},
	"default-account-token": {replace("serviceAccountName: web", "serviceAccountName: default"), "the default ServiceAccount's token"},
	"secret-in-variable":    {replace("{name: COLOUR, value: blue}", "{name: DB_PASSWORD, value: hunter2hunter2}"), "env[DB_PASSWORD]"},
	"secret-in-configmap":   {replace("size: large", `url: "postgres://app:hunter2hunter2@db/app"`), "hold a secret: url."},
	"image-latest":          {replace("web@sha256:1234", "registry.example.com:5000/web"), "has no version"},
	"image-digest":          {replace("web@sha256:1234", "web:1.2"), "web:1.2 uses a mutable tag"},
	"image-drift":           {replace("sha256:same", "sha256:ZONE"), "image/proxy:1 imageID: Pods run 3 different digests"},
	"image-scans":           {replace("criticalCount: 0", "criticalCount: 4"), ": 4."},
	"ingress-isolated":      {replace("policyTypes: [Ingress, Egress]", "ingress: [{}]"), "Deployment web. NetworkPolicy closed allows this traffic."},
	"egress-isolated":       {replace("[Ingress, Egress]", "[Ingress]"), "Deployment web"},
	"metadata-service":      {replace(", except: [169.254.0.0/16]", ""), "NetworkPolicy closed allows this traffic"},
	"ingress-tls":           {replace("host: shop.example.com", "host: eu.shop.example.com"), "eu.shop.example.com"},
	"apiservice-tls":        {replace("caBundle: BUNDLE", "insecureSkipTLSVerify: true"), "any certificate"},
	"mesh-coverage":         {replace("sidecar.istio.io/status: injected", "linkerd.io/inject: enabled"), "Restart Deployment web to inject the sidecar"},
	"mesh-strict":           {replace("mode: STRICT", "mode: UNSET"), "No PeerAuthentication sets a mode"},
	"mesh-roots":            {func(w *world) { w.certificateEnds = 48 * time.Hour }, "Expires on"},
	"etcd-members":          {replace("{name: etcd, image", "{name: etcd-ZONE, image", "{name: kube-proxy-ZONE, namespace: kube-system}", "{name: e, namespace: kube-system, annotations: {kubernetes.io/config.mirror: x}}", "{nodeName: worker-ZONE, hostNetwork: true, containers: [{name: proxy,", "{nodeName: cp-a, containers: [{name: etcd,"), "1 voting member"},
	"etcd-spread":           {replace("zone: ZONE,", "zone: a,"), "Losing zone a would cause an outage: it runs 3 of 3 members."},
	"etcd-advisories":       {replace("e:3.7.1-0", "e:3.6.4-0"), "advisory/"},
	"api-servers":           {replace("kubernetes.io/hostname: cp-ZONE", "kubernetes.io/hostname: cp-a"), "Losing host cp-a would cause an outage: it runs 3 of 3 API servers"},
	"controllers-spread":    {replace("plane-ZONE", "plane", "nodeName: cp-ZONE", "nodeName: cp-a"), "The only instance is running on cp-a."},
	"events-apart":          {replace("/events#", "/leases#"), "burst of Events"},
	"replicas-node":         {replace("  nodeName: worker-ZONE", "  nodeName: worker-b"), "All 3 pods are running on worker-b."},
	"replicas-zone":         {replace(`zone: "ZONE"`, "zone: c"), "All 3 pods are running in zone c."},
	"budgets":               {replace(`app: "web"`, "app: db"), "Deployment/shop/web"},
	"quotas":                {replace("name: quota, namespace: shop", "name: quota, namespace: kube-system"), "Namespace/shop"},
	"reserved-memory":       {replace("memory: 15Gi", "memory: 16284Mi"), "Node/worker-a"},
	"backup-age":            {func(w *world) { w.backup.Date = dated(time.Now().AddDate(0, 0, -3)) }, "ago"},
	"backup-drill":          {func(w *world) { w.backup.Failed = true }, "The drill failed."},
	"certificates":          {func(w *world) { w.certificateEnds = -time.Hour }, "Expired on"},
	"secret-certificates":   {func(w *world) { w.certificateEnds = -time.Hour }, "certificate/shop/tls"},
	"removed-api-requests":  {replace(`removed_release=""`, `removed_release="1.37"`), "API/v1/endpoints"},
	"removed-api-writers":   {replace(`"networking.k8s.io/v1"`, "networking.k8s.io/v1beta1"), "argocd writes this object as networking.k8s.io/v1beta1, which is removed in 1.37."},
	"removed-api-helm": {func(w *world) {
		w.helm = "{apiVersion: policy/v1beta1, kind: PodSecurityPolicy, metadata: {name: web}}"
	}, "Release/shop/web"},
	"stored-versions":   {replace("storedVersions: [v1]", "storedVersions: [v1beta1, v1]"), "stored as v1beta1"},
	"stored-removed":    {func(w *world) { w.secrets.Versions = map[string]*stored.Tally{"networking.k8s.io/v1beta1": inClear} }, "etcd/ipaddresses.networking.k8s.io"},
	"version-skew":      {replace("v1.35.4", "v1.33.9-eks-1234"), "more than 3 minor versions behind 1.37"},
	"blocking-budgets":  {replace("disruptionsAllowed: 1", "disruptionsAllowed: 0"), "PodDisruptionBudget/shop/web"},
	"blocking-webhooks": {replace(", {addresses: [192.0.2.8]}", ""), "has one endpoint"},
	"kube-proxy-ipvs":   {replace("mode: nftables", "mode: ipvs"), "deprecated"},
}

func TestEveryCheckPassesFailsAndIsUnknown(t *testing.T) {
	good, denied := goodWorld(t), goodWorld(t)
	good.nodes, denied.denied = manyNodes, true
	passed, unknown := good.audit(t), denied.audit(t)
	manual, err := os.ReadFile("../../docs/reference/audit-checks.md")
	if err != nil || len(passed.Checks) != len(failing) {
		t.Errorf("%d checks, and %d cases that fail; %v", len(passed.Checks), len(failing), err)
	}
	for _, c := range passed.Checks {
		t.Run(c.ID, func(t *testing.T) {
			if c.Status != Pass || unknown.check(t, c.ID).Status != Unknown {
				t.Errorf("of the good cluster: %s\nwithout any right: %s", passed.said(t, c.ID), unknown.said(t, c.ID))
			}
			w := goodWorld(t)
			if failing[c.ID].change(w); c.ID == "events-apart" {
				w.nodes = manyNodes
			}

			failed := w.audit(t)
			problem := failed.check(t, c.ID).Problem
			if problem == "" || problem == c.Title || c.Problem != "" || unknown.check(t, c.ID).Problem != "" {
				t.Errorf("want a problem if and only if the check fails, got %q, and %q for a pass", problem, c.Problem)
			}
			if row := "| `" + c.ID + "` | " + c.Title + " | " + c.Severity + " | " + c.CIS + " |"; !strings.Contains(string(manual), row) {
				t.Errorf("docs/reference/audit-checks.md lacks\n%s", row)
			}
			if said := failed.said(t, c.ID); !strings.HasPrefix(said, "fail ") || !strings.Contains(said, failing[c.ID].says) || strings.Contains(said, "hunter2") {
				t.Errorf("%s\nwant a failure with: %s", said, failing[c.ID].says)
			}
		})
	}
}

func TestOtherClusters(t *testing.T) {
	noMirrors := replace("kubernetes.io/config.mirror", "other")
	for name, x := range map[string]struct {
		check string
		trial
	}{
		"a refused read names the right": {"ingress-tls", trial{func(w *world) { w.denied = true }, "unknown  : Cannot list ingresses.networking.k8s.io in all namespaces: forbidden."}},
		"a provider's plane is one row":  {"control-plane", trial{func(w *world) { noMirrors(w); w.version = "v1.36.1-eks-4096722" }, "not applicable  : EKS manages the control plane"}},
		"flags from /flagz":              {"profiling", trial{func(w *world) { noMirrors(w); w.flagz = `{"flags": {"profiling": "true"}}` }, "fail kube-apiserver --profiling"}},
		"no flags":                       {"token-file", trial{noMirrors, "unknown  : The flags of kube-apiserver are unknown. No static pod was found. Cannot get /flagz: forbidden."}},
		"an audit log by its metric":     {"audit-log", trial{func(w *world) { noMirrors(w); w.metrics = auditMetric + " 0\n" }, "fail kube-apiserver " + auditMetric}},
		"the answer is in a file":        {"authorization-modes", trial{replace(`"--authorization-mode=Node,RBAC"`, "--authorization-config=/a.yaml"), "unknown kube-apiserver/cp-a"}},
		"RKE2's etcd has a file":         {"etcd-client-certificates", trial{replace("--client-cert-auth=true", "--config-file=/config"), "unknown etcd/cp-a"}},
		"the image decides the user":     {"non-root", trial{replace("runAsNonRoot: true, ", ""), "unknown Deployment/shop/web"}},
		"a user namespace is no root":    {"non-root", trial{replace("runAsNonRoot: true", "runAsUser: 0", "serviceAccountName: web", "hostUsers: false"), "pass"}},
		"Cilium may say otherwise": {"ingress-isolated", trial{func(w *world) {
			w.objects += "---\n{apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: {name: a, namespace: shop}}"
		}, "unknown Namespace/shop : Found ciliumnetworkpolicies.cilium.io"}},
		"an old version of Pod Security":     {"pod-security-drift", trial{replace("drop: [ALL]", "drop: []", "enforce: restricted", "enforce: restricted, pod-security.kubernetes.io/enforce-version: v1.21"), "pass"}},
		"a subject in a built-in binding":    {"cluster-admins", trial{replace(`"system:masters"}`, `"system:masters"}, {kind: User, name: eve}`), "fail User/eve"}},
		"a built-in group in a new binding":  {"cluster-admins", trial{replace("name: reader}, subjects: [{kind: Group, name: staff}", `name: cluster-admin}, subjects: [{kind: Group, name: "system:nodes"}`), "fail Group/system:nodes"}},
		"the admin of AKS":                   {"cluster-admins", trial{replace("name: readers}, roleRef: {kind: ClusterRole, name: reader}, subjects: [{kind: Group, name: staff}", "name: aks-cluster-admin-binding}, roleRef: {kind: ClusterRole, name: cluster-admin}, subjects: [{kind: User, name: clusterAdmin}"), "pass"}},
		"a pipeline that patches":            {"escalation", trial{replace(`{kind: Group, name: "system:masters"}`, "{kind: ServiceAccount, namespace: shop, name: web}", `[""], resources: [services], verbs: [list]`, "[apps], resources: [deployments], verbs: [patch]"), "fail Group/staff"}},
		"a default for Pod Security":         {"escalation", trial{replace("[services], verbs: [list]", "[pods], verbs: [create]", "--anonymous-auth=false", "--admission-control-config-file=/a"), "unknown Group/staff"}},
		"etcd without TLS asks for nothing":  {"etcd-peer-certificates", trial{replace("https://192.0.2.1", "http://192.0.2.1"), "fail etcd/cp-a --listen-peer-urls"}},
		"no URL of a peer":                   {"etcd-tls", trial{replace("--listen-peer-urls", "--other"), "fail etcd/cp-a --listen-peer-urls"}},
		"no policy holds the host's network": {"metadata-service", trial{replace("serviceAccountName: web", "hostNetwork: true"), "fail Namespace/shop"}},
		"the key of a KMS":                   {"stored-under-old-key", trial{replace("secretbox: {keys: [{name: key1, secret: c2VjcmV0}]}", "kms: {}"), "unknown etcd/secrets"}},
		"the name of a Secret":               {"secret-in-variable", trial{replace("{name: COLOUR, value: blue}", "{name: TLS_SECRET, value: shop-tls}"), "unknown Deployment/shop/web"}},
		"a masked variable":                  {"secret-in-variable", trial{replace("value: blue", `value: "<masked, 9 bytes>"`), "fail Deployment/shop/web"}},
		"a redacted variable":                {"secret-in-variable", trial{replace("value: blue", "value: REDACTED"), "unknown Deployment/shop/web"}},
		"a flag in a strict dump":            {"secret-in-variable", trial{replace("value: blue", `value: "run --tls-key=<masked, 9 bytes, REDACTED> -v"`), "unknown Deployment/shop/web"}},
		"a script in a strict dump":          {"anonymous-requests", trial{replace("--anonymous-auth=false", `"<masked, 99 bytes, REDACTED>"`), "unknown kube-apiserver"}},
		"a masked ConfigMap":                 {"secret-in-configmap", trial{replace("size: large", `password: "<masked, 9 bytes>"`), "fail ConfigMap"}},
		"a redacted ConfigMap":               {"secret-in-configmap", trial{replace("size: large", `url: "***HIDDEN***"`), "unknown ConfigMap"}},
		"Secrets are read on request":        {"removed-api-helm", trial{func(w *world) { w.options.Secrets = false }, "unknown  : " + notAsked}},
		"a release is skipped":               {"version-skew", trial{func(w *world) { w.options.To = must(ParseRelease("v1.38.2")) }, "fail kube-apiserver version: Upgrading from 1.36.1 to 1.38 would skip"}},
	} {
		w := goodWorld(t)
		if x.change(w); !strings.HasPrefix(w.audit(t).said(t, x.check), x.says) {
			t.Errorf("%s: %s\nwant: %s", name, w.audit(t).said(t, x.check), x.says)
		}
	}
}

func TestSystemComponentsAreFolded(t *testing.T) {
	c := goodWorld(t).audit(t).check(t, "pod-security-baseline")
	if own, system := c.Split(); c.Status != Pass || len(own) != 1 || len(system) != 6 || system[0].Status != Fail {
		t.Errorf("%+v", c)
	}
}

func TestPassNamesTheDefaultAdmins(t *testing.T) {
	said := goodWorld(t).audit(t).said(t, AdminsCheck)
	if !strings.HasPrefix(said, "pass") || !strings.Contains(said, "Default subjects with cluster-admin: Group/system:masters.") {
		t.Error(said)
	}
}

func TestOneNamespace(t *testing.T) {
	w := goodWorld(t)
	w.options.Namespaces = "shpo"
	if _, err := Run(t.Context(), Target{Reader: w.origin(t).Hub(t)}, w.options); err == nil {
		t.Error("a namespace that does not exist has passed")
	}
	w.options.Namespaces = "shop"
	r := w.audit(t)
	if said := r.said(t, "non-root"); said != "pass  : Checked: 1 workload." {
		t.Error(said)
	}
	for _, c := range r.Checks {
		if _, system := c.Split(); len(system) > 0 || c.ID == "cluster-admins" || c.ID == "etcd-apart" {
			t.Errorf("%+v", c)
		}
	}
}
