package garbage

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/test/kit/testorigin"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

var now = time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)

var served = map[string]cluster.Resource{
	"ConfigMap":             {Name: "configmaps", Version: "v1", Kind: "ConfigMap", Namespaced: true},
	"Secret":                {Name: "secrets", Version: "v1", Kind: "Secret", Namespaced: true},
	"PersistentVolumeClaim": {Name: "persistentvolumeclaims", Version: "v1", Kind: "PersistentVolumeClaim", Namespaced: true},
	"PersistentVolume":      {Name: "persistentvolumes", Version: "v1", Kind: "PersistentVolume"},
	"Pod":                   {Name: "pods", Version: "v1", Kind: "Pod", Namespaced: true},
	"Service":               {Name: "services", Version: "v1", Kind: "Service", Namespaced: true},
	"Role":                  {Name: "roles", Group: "rbac.authorization.k8s.io", Version: "v1", Kind: "Role", Namespaced: true},
	"Ingress":               {Name: "ingresses", Group: "networking.k8s.io", Version: "v1", Kind: "Ingress", Namespaced: true},
	"Deployment":            {Name: "deployments", Group: "apps", Version: "v1", Kind: "Deployment", Namespaced: true},
	"StatefulSet":           {Name: "statefulsets", Group: "apps", Version: "v1", Kind: "StatefulSet", Namespaced: true},
	"ReplicaSet":            {Name: "replicasets", Group: "apps", Version: "v1", Kind: "ReplicaSet", Namespaced: true},
	"Job":                   {Name: "jobs", Group: "batch", Version: "v1", Kind: "Job", Namespaced: true},
	"ClusterIssuer":         {Name: "clusterissuers", Group: "cert-manager.io", Version: "v1", Kind: "ClusterIssuer"},
	"Widget":                {Name: "widgets", Group: "example.io", Version: "v1", Kind: "Widget", Namespaced: true},
}

// swept reads objects as the sweep does: first the configuration, then what may refer to it. Those without a namespace are in shop.
func swept(t *testing.T, objects ...string) readings {
	t.Helper()
	s := readings{}
	byKind := map[string][]*unstructured.Unstructured{}
	for _, text := range objects {
		o := object(t, text)
		byKind[o.GetKind()] = append(byKind[o.GetKind()], o)
	}
	read := func(kind string) {
		r := newReader(served[kind], s)
		for _, o := range byKind[kind] {
			o.SetAPIVersion(r.of.GVR.GroupVersion().String())
			if _, typed := kinds.RowOf(o, r.of); refs.PodSpec(o) != nil {
				r.object(t.Context(), typed.(watchers.Object))
			} else {
				r.object(t.Context(), o)
			}
		}
		r.named = r.configNames()
		s[r.kind] = scan.Result[reading]{Resource: served[kind], Found: r.reading, At: r.at}
		delete(byKind, kind)
	}
	for _, kind := range []string{"ConfigMap", "Secret", "PersistentVolumeClaim", "Pod"} {
		read(kind)
	}
	for kind := range byKind {
		read(kind)
	}
	return s
}

func object(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
		t.Fatal(err)
	}
	if o.GetNamespace() == "" && o.GetKind() != "PersistentVolume" && o.GetKind() != "ClusterIssuer" {
		o.SetNamespace("shop")
	}
	return o
}

// readAt changes when a kind was read. Zero means that it could not be.
func readAt(s readings, kind string, at time.Time) {
	r := s[kind]
	r.At = at
	s[kind] = r
}

// says returns the findings. owners are the fates of those with the UIDs g and h.
func says(s readings, owners ...fate) (all []string) {
	known := map[string]fate{}
	for i, f := range owners {
		known["gh"[i:i+1]] = f
	}
	leftOver(s, known, "", now, func(f Finding) { all = append(all, f.Category.String()+": "+f.Of.Kind+" "+f.Name+": "+f.Why) })
	return all
}

const (
	settings = "{kind: ConfigMap, metadata: {name: settings}}"
	token    = "{kind: Secret, metadata: {name: token}}"
	data     = "{kind: PersistentVolumeClaim, metadata: {name: data-db-0}}"
)

// Whatever may refer to an object keeps it from being called unused.
func TestReferences(t *testing.T) {
	for name, c := range map[string]struct {
		config, other string
		used          bool
	}{
		"nothing":              {settings, "{kind: Pod, metadata: {name: web}}", false},
		"volume":               {settings, "{kind: Pod, metadata: {name: web}, spec: {volumes: [{name: v, configMap: {name: settings}}]}}", true},
		"other kind":           {settings, "{kind: Pod, metadata: {name: web}, spec: {volumes: [{name: v, secret: {secretName: settings}}]}}", false},
		"other namespace":      {settings, "{kind: Pod, metadata: {name: web, namespace: data}, spec: {volumes: [{name: v, configMap: {name: settings}}]}}", false},
		"template":             {token, "{kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: [{name: a, envFrom: [{secretRef: {name: token}}]}]}}}}", true},
		"name of a container":  {settings, "{kind: Deployment, metadata: {name: settings}, spec: {template: {spec: {containers: [{name: settings}]}}}}", false},
		"argument":             {settings, "{kind: Pod, metadata: {name: web, namespace: ops}, spec: {containers: [{name: a, args: ['--config=shop/settings']}]}}", true},
		"TLS":                  {token, "{kind: Ingress, metadata: {name: web}, spec: {tls: [{secretName: token}]}}", true},
		"annotation":           {token, "{kind: Ingress, metadata: {name: web, annotations: {example.io/auth: shop/token}}}", true},
		"selector":             {settings, "{kind: Service, metadata: {name: web}, spec: {selector: {app: settings}}}", false},
		"role":                 {token, "{kind: Role, metadata: {name: web}, rules: [{resources: [secrets], resourceNames: [token]}]}", true},
		"custom resource":      {token, "{kind: Widget, metadata: {name: web}, spec: {deep: [{secretRef: {name: token}}]}}", true},
		"its status":           {token, "{kind: Widget, metadata: {name: web}, status: {secretRef: {name: token}}}", true},
		"its inventory":        {token, "{kind: Widget, metadata: {name: web}, status: {resources: [{name: token}]}}", false},
		"StatefulSet":          {data, "{kind: StatefulSet, metadata: {name: db}, spec: {volumeClaimTemplates: [{metadata: {name: data}}]}}", true},
		"other StatefulSet":    {data, "{kind: StatefulSet, metadata: {name: cache}, spec: {volumeClaimTemplates: [{metadata: {name: data}}]}}", false},
		"its volume":           {data, "{kind: PersistentVolume, metadata: {name: v}, spec: {claimRef: {namespace: shop, name: data-db-0}}, status: {phase: Bound}}", false},
		"Kubernetes' own":      {"{kind: ConfigMap, metadata: {name: kubeadm-config, namespace: kube-system}}", "{kind: Pod, metadata: {name: web}}", true},
		"found by its label":   {"{kind: ConfigMap, metadata: {name: board, labels: {grafana_dashboard: '1'}}}", "{kind: Pod, metadata: {name: web}}", true},
		"made by its owner":    {"{kind: Secret, metadata: {name: made, ownerReferences: [{kind: Widget, name: w, uid: w}]}}", "{kind: Widget, metadata: {name: w, uid: w}}", true},
		"a release of Helm":    {"{kind: Secret, metadata: {name: sh.helm.release.v1.web.v1, labels: {owner: helm}}}", "{kind: Pod, metadata: {name: web}}", true},
		"root certificates":    {"{kind: ConfigMap, metadata: {name: kube-root-ca.crt}}", "{kind: Pod, metadata: {name: web}}", true},
		"its own last version": {settings, `{kind: Deployment, metadata: {name: web, annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"name":"settings"}'}}}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			if said := says(swept(t, c.config, c.other)); (len(said) == 0) != c.used {
				t.Errorf("%q", said)
			}
		})
	}
}

// A reference without a namespace may mean that of its controller, unless it leads to something in its own.
func TestImpliedNamespaces(t *testing.T) {
	const far, near = "{kind: Secret, metadata: {name: token, namespace: gateways}}", "{kind: Secret, metadata: {name: token, labels: {owner: helm}}}"
	widget := func(spec string) string { return "{kind: Widget, metadata: {name: w}, spec: " + spec + "}" }
	for name, c := range map[string]struct {
		objects []string
		used    bool
	}{
		"Istio":              {[]string{widget("{servers: [{tls: {credentialName: token}}]}")}, true},
		"Istio, with a copy": {[]string{near, widget("{servers: [{tls: {credentialName: token}}]}")}, true},
		"leads nowhere":      {[]string{widget("{auth: {secretRef: {name: token}}}")}, true},
		"leads to its own":   {[]string{near, widget("{auth: {secretRef: {name: token}}}")}, false},
		"names another":      {[]string{widget("{secretRef: {name: token, namespace: data}}")}, false},
		"names this one":     {[]string{widget("{secretRef: {name: token, namespace: gateways}}")}, true},
		"no reference":       {[]string{widget("{auth: {type: token, name: token}}")}, false},
		"in no namespace":    {[]string{"{kind: ClusterIssuer, metadata: {name: i}, spec: {acme: {privateKeySecretRef: {name: token}}}}"}, true},
		"TLS of an ingress":  {[]string{"{kind: Ingress, metadata: {name: i}, spec: {ingressClassName: istio, tls: [{secretName: token}]}}"}, true},
		"annotation":         {[]string{"{kind: Ingress, metadata: {name: i, annotations: {nginx.ingress.kubernetes.io/auth-tls-secret: gateways/token}}}"}, true},
		"flag":               {[]string{"{kind: Pod, metadata: {name: p}, spec: {containers: [{name: c, args: [--default-ssl-certificate=gateways/token]}]}}"}, true},
		"volume of a pod":    {[]string{"{kind: Pod, metadata: {name: p}, spec: {volumes: [{name: v, secret: {secretName: token}}]}}"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if said := says(swept(t, append(c.objects, far)...)); (len(said) == 0) != c.used {
				t.Errorf("%q", said)
			}
		})
	}
}

// A claim that is being deleted waits for its pod. Only without one is its controller to blame.
func TestClaimInUse(t *testing.T) {
	o := testorigin.New()
	claims := served["PersistentVolumeClaim"]
	o.Put(kinds.Discovered(claims), &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "data",
		DeletionTimestamp: &metav1.Time{Time: now}, Finalizers: []string{"kubernetes.io/pvc-protection"}}})
	s := newSweep(o.Hub(t), "shop")
	for claim, want := range map[string]string{"data": "Waiting for Pod db: ", "other": "Finalizer kubernetes.io/pvc-protection is blocking deletion: "} {
		o.Put(kinds.ResourceOf(kinds.Pods()), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db"}, Spec: corev1.PodSpec{NodeName: "n1",
			Volumes: []corev1.Volume{{VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}}}}}})
		r, err := s.look(t.Context(), claims)
		if err != nil || len(r.found) != 1 {
			t.Fatal(r.found, err)
		}
		if x := r.found[0]; !strings.HasPrefix(x.Why, want) || x.Protected != (claim == "data") {
			t.Errorf("with a pod that uses %s: %+v", claim, x)
		}
	}
}

// Nothing is called unused while something that may refer to it has not been read since it exists.
func TestUnusedNeedsEveryKind(t *testing.T) {
	s := swept(t, settings, "{kind: Widget, metadata: {name: w}}")
	if said := says(s); len(said) != 1 {
		t.Fatalf("%q", said)
	}
	readAt(s, "widgets.example.io", time.Now().Add(-time.Hour))
	if said := says(s); len(said) != 0 {
		t.Errorf("before widgets were read again: %q", said)
	}
	readAt(s, "widgets.example.io", time.Time{})
	if said := says(s); len(said) != 1 || !strings.Contains(said[0], "could not list widgets.example.io") {
		t.Errorf("without permission for widgets: %q", said)
	}
	readAt(s, "pods", time.Time{})
	if said := says(s); len(said) != 0 {
		t.Errorf("without permission for pods: %q", said)
	}
}

func TestLeftOver(t *testing.T) {
	for name, c := range map[string]struct{ object, says string }{
		"finalizer": {"{kind: Widget, metadata: {name: w, deletionTimestamp: '2026-11-21T09:00:00Z', finalizers: [example.io/keep]}}", "stuck deletion: Widget w: Finalizer example.io/keep is blocking deletion"},
		"lost node": {"{kind: Pod, metadata: {name: w, deletionTimestamp: '2026-11-21T09:00:00Z'}, spec: {nodeName: n1}}", "stuck deletion: Pod w: Node n1 has not confirmed"},
		"in time":   {"{kind: Pod, metadata: {name: w, deletionTimestamp: '2026-11-21T10:00:20Z'}, spec: {nodeName: n1}}", ""},
		"released": {"{kind: PersistentVolume, metadata: {name: v}, spec: {persistentVolumeReclaimPolicy: Retain, claimRef: {namespace: shop, name: db}}, status: {phase: Released}}",
			"released volume: PersistentVolume v: PVC shop/db was deleted. The reclaim policy is Retain"},
		"bound": {"{kind: PersistentVolume, metadata: {name: v}, status: {phase: Bound}}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			said := strings.Join(says(swept(t, c.object)), "\n")
			if (said == "") != (c.says == "") || !strings.HasPrefix(said, c.says) {
				t.Errorf("%q", said)
			}
		})
	}
}

// An object has lost its owner if nobody can find that, and if Kubernetes had time to delete the object.
func TestOrphans(t *testing.T) {
	s := swept(t, "{kind: Widget, metadata: {name: w, uid: w, ownerReferences: [{kind: Gadget, name: g, uid: g}, {kind: Gadget, name: h, uid: h}]}}")
	read := s["widgets.example.io"].At
	for _, c := range []struct {
		g, h fate
		want int
	}{
		{want: 0}, // nobody has looked yet
		{g: fate{read.Add(-time.Hour), "gone"}, h: fate{at: read.Add(-time.Hour)}, want: 0},
		{g: fate{read.Add(-time.Hour), "gone"}, h: fate{read, "gone"}, want: 0},
		{g: fate{read.Add(-time.Hour), "gone"}, h: fate{read.Add(-time.Hour), "gone"}, want: 1},
	} {
		if said := says(s, c.g, c.h); len(said) != c.want {
			t.Errorf("%+v: %q", c, said)
		}
	}
}

func TestFinished(t *testing.T) {
	const finished = "status: {completionTime: '2026-11-21T09:00:00Z', conditions: [{type: Complete, status: 'True'}]}"
	for name, c := range map[string]struct {
		object string
		sort   Category
		says   string
	}{
		"job":           {"{kind: Job, metadata: {name: j}, " + finished + "}", Finished, "ttlSecondsAfterFinished is not set"},
		"with TTL":      {"{kind: Job, metadata: {name: j}, spec: {ttlSecondsAfterFinished: 86400}, " + finished + "}", Expiring, "TTL of 24h"},
		"after its TTL": {"{kind: Job, metadata: {name: j}, spec: {ttlSecondsAfterFinished: 60}, " + finished + "}", Overdue, "the Job was not deleted"},
		"of a cron job": {"{kind: Job, metadata: {name: j, ownerReferences: [{kind: CronJob, name: c, controller: true}]}, " + finished + "}", 0, ""},
		"running job":   {"{kind: Job, metadata: {name: j}, status: {active: 1}}", 0, ""},
		"evicted": {"{kind: Pod, metadata: {name: p, ownerReferences: [{kind: ReplicaSet, name: r, controller: true}]}, status: {phase: Failed, reason: Evicted, message: 'The node was low on resource: memory. '}}",
			Finished, "low on resource: memory. By default, Kubernetes deletes finished pods only when there are more than 12,500 (currently 1)."},
		"pod of a job": {"{kind: Pod, metadata: {name: p, ownerReferences: [{kind: Job, name: j, controller: true}]}, status: {phase: Succeeded}}", 0, ""},
		"running pod":  {"{kind: Pod, metadata: {name: p}, status: {phase: Running}}", 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			o := object(t, c.object)
			res := served[o.GetKind()]
			row, _ := kinds.RowOf(o, kinds.Resource{GVR: res.GVR()})
			var said []*Finding
			ended([]feed.Row{row}, true, now, facts{threshold: defaultThreshold}, func(f *Finding) { said = append(said, f) })
			if (len(said) == 0) != (c.says == "") || len(said) > 0 && (said[0].Category != c.sort || !strings.Contains(said[0].Why, c.says)) {
				t.Errorf("%+v", said)
			}
		})
	}
}

// The current ReplicaSet of a Deployment is never called old, even if the Deployment has no pods.
func TestOldRevisions(t *testing.T) {
	deployment := kinds.ObjectName{Group: "apps", Kind: "Deployment", Namespace: "shop", Name: "web"}
	set := func(name string, age time.Duration, pods int32) *kinds.WorkloadRow {
		return &kinds.WorkloadRow{Meta: kinds.Meta{UID: name, Name: name, Namespace: "shop", Created: now.Add(-age)}, Kind: "ReplicaSet", Desired: pods, Updated: pods,
			Owner: deployment}
	}
	for name, c := range map[string]struct {
		pods  int32
		age   time.Duration
		limit int
		want  string
	}{
		"more than the limit": {3, time.Hour, 1, "a"},
		"the limit":           {3, time.Hour, 2, ""},
		"during a rollout":    {3, time.Minute, 1, ""},
		"without pods":        {0, time.Hour, 1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			sets := []feed.Row{set("c", c.age, c.pods), set("a", 3*time.Hour, 0), set("b", 2*time.Hour, 0)}
			var said []string
			ended(sets, true, now, facts{limits: map[kinds.ObjectName]int{deployment: c.limit}}, func(f *Finding) { said = append(said, f.Name) })
			if strings.Join(said, " ") != c.want {
				t.Errorf("%q", said)
			}
		})
	}
}

// An owner only counts as gone if the API server says so.
func TestOwnersAreLookedUp(t *testing.T) {
	o := testorigin.New()
	o.Put(kinds.Discovered(served["Deployment"]), &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "present"}})
	o.Deny(kinds.Discovered(served["Job"]))
	for owner, want := range map[string]string{
		"{apiVersion: apps/v1, kind: Deployment, name: web, uid: present}": "",
		"{apiVersion: apps/v1, kind: Deployment, name: web, uid: earlier}": "Owned by a previous instance of Deployment web, which was deleted and recreated.",
		"{apiVersion: apps/v1, kind: Deployment, name: api, uid: gone}":    "Owned by Deployment api, which no longer exists.",
		"{apiVersion: batch/v1, kind: Job, name: backup, uid: forbidden}":  "",
		"{apiVersion: example.io/v1, kind: Gadget, name: g, uid: removed}": "Owned by Gadget g, a kind that the cluster no longer serves.",
	} {
		t.Run(owner, func(t *testing.T) {
			t.Parallel() // it waits for Kubernetes to delete what has lost its owner
			s := swept(t, "{kind: Widget, metadata: {name: w, uid: w, ownerReferences: ["+owner+"]}}")
			owners := map[string]fate{"of something deleted": {why: "gone"}}
			if again := findOwners(t.Context(), o.Hub(t), s, owners); (len(again) == 1) != (want != "") || len(owners) != 1 {
				t.Errorf("%v are read again, and these owners are known: %v", again, owners)
			}
			if early := orphans(s, owners); len(early) > 0 {
				t.Errorf("before it was read again: %+v", early[0])
			}
			readAt(s, "widgets.example.io", time.Now())
			got := ""
			for _, x := range orphans(s, owners) {
				got += x.Why
			}
			if got != want {
				t.Errorf("%q, want %q", got, want)
			}
		})
	}
}
