package cluster

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"text/template"
)

// choice is one part of testdata/appliers.yaml.tmpl.
type choice struct {
	values []string
	// later are only for an upgrade, because they may be rejected.
	later []string
	// isRisky means that a change is often rejected, and so is made less often.
	isRisky bool
}

var choices = map[string]choice{
	"policy":         {values: []string{"", "80", "8080"}},
	"budget":         {values: []string{"", "minAvailable: 1", "maxUnavailable: 1"}},
	"secret":         {values: []string{"stringData: {user: shop}", "stringData: {user: shop, role: admin}", "data: {user: c2hvcA==}", "data: {role: YQ==}"}},
	"settingsName":   {values: []string{"settings", "config"}},
	"settingsLabels": {values: []string{"", ", tier: front"}},
	"keep":           {values: []string{"", "", "helm.sh/resource-policy: keep"}},
	"settings":       {values: []string{"mode: live", "mode: test", "mode: live, host: db", "host: cache"}},
	"frozen":         {values: []string{"", "a", "b"}, isRisky: true},
	"added":          {values: []string{"", "extra"}, later: []string{"foreign"}},
	"claim":          {values: []string{"", "1Gi", "1024Mi"}, later: []string{"2Gi"}},
	"ports": {values: []string{
		"{name: http, port: 80, targetPort: http}", "{name: http, port: 8080}", "{name: http, port: 80}, {name: metrics, port: 9090}",
	}},
	"serviceType":   {values: []string{"", "type: ClusterIP", "type: NodePort"}, later: []string{"clusterIP: None"}},
	"agent":         {values: []string{"", "agent:1", "agent:2", "agent"}},
	"replicas":      {values: []string{"", "replicas: 1", "replicas: 2"}},
	"strategy":      {values: []string{"", "strategy: {rollingUpdate: {maxSurge: 1}}", "strategy: {type: Recreate}"}},
	"selector":      {values: []string{"", ", part: shop"}, isRisky: true},
	"podLabels":     {values: []string{"", ", tier: front"}},
	"volume":        {values: []string{"emptyDir: {}", "secret: {secretName: login}", "projected: {sources: [{serviceAccountToken: {path: token}}]}"}},
	"image":         {values: []string{"web:1", "web:2", "web:latest"}},
	"containerPort": {values: []string{"8080", "9000"}},
	"env": {
		values: []string{
			"", "{name: MODE, value: live}", "{name: LEVEL, value: info}, {name: MODE, value: test}",
			"{name: MODE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}",
		},
		later: []string{"{name: MODE, value: a}, {name: LEVEL, value: b}, {name: MODE, value: c}"},
	},
	"probe":     {values: []string{"tcpSocket: {port: http}", "httpGet: {port: http}", "httpGet: {port: http, path: /ready}, periodSeconds: 5"}},
	"resources": {values: []string{"", "resources: {requests: {cpu: 0.001}}", "resources: {requests: {cpu: 2m}, limits: {memory: 16Mi}}"}},
	"stray":     {values: []string{""}, later: []string{"securityContext: {fsGroup: 1000}"}, isRisky: true},
	"sidecar":   {values: []string{"", "- {name: proxy, image: 'proxy:1'}"}},
	"store":     {values: []string{"", "store:1", "store:2"}},
	"storeSize": {values: []string{"1Gi", "2Gi"}, isRisky: true},
	"job":       {values: []string{"", "migrate-1", "migrate-2"}},
	"jobImage":  {values: []string{"migrate:1", "migrate:2"}, isRisky: true},
	"schedule":  {values: []string{"", "0 0 29 2 *", "30 0 29 2 *"}},
	"cache":     {values: []string{"", "size: 1, backends: [{name: a}]", "size: 1, mode: lru, backends: [{name: a}]", "size: 2, backends: [{name: a}, {name: b}]"}},
}

// drifts are the arguments of kubectl for what happens between an installation and its upgrade. An object may not exist.
var drifts = [][]string{
	{"scale", "deployment/web", "--replicas=3"},
	{"set", "image", "deployment/web", "app=web:hotfix"},
	{"set", "env", "deployment/web", "DEBUG=true"},
	{"set", "resources", "deployment/web", "-c", "app", "--limits=memory=32Mi"},
	{"rollout", "restart", "deployment/web"},
	{"patch", "configmap/settings", "--field-manager=kubectl-edit", "-p", `{"data": {"mode": "debug"}}`},
	{"patch", "configmap/settings", "--field-manager=kubectl-edit", "-p", `{"data": {"note": "by hand"}}`},
	{"patch", "service/web", "--field-manager=kubectl-edit", "-p", `{"spec": {"type": "NodePort"}}`},
	{"patch", "cache/cache", "--field-manager=cache-operator", "--type=merge", "-p", `{"spec": {"size": 5}}`},
	{"patch", "deployment/web", "--field-manager=injector", "-p", `{"spec": {"template": {"spec": {"initContainers": [{"name": "init", "image": "init:1"}]}}}}`},
	{"delete", "service/web"},
}

// upgradeHistory is an installation, some drift, and an upgrade.
type upgradeHistory struct {
	installed, upgraded string
	drifts              [][]string
}

func newHistory(t *testing.T, seed uint64) (h upgradeHistory) {
	random := rand.New(rand.NewPCG(92, seed))
	oneOf := func(values []string) string { return values[random.IntN(len(values))] }
	before, after := map[string]string{}, map[string]string{}

	for _, name := range slices.Sorted(maps.Keys(choices)) {
		c, chance := choices[name], 0.3
		if c.isRisky {
			chance = 0.1
		}

		before[name] = oneOf(c.values)
		if after[name] = before[name]; random.Float64() < chance {
			after[name] = oneOf(slices.Concat(c.values, c.later))
		}
	}

	for range random.IntN(3) {
		h.drifts = append(h.drifts, drifts[random.IntN(len(drifts))])
	}

	h.installed, h.upgraded = render(t, before), render(t, after)
	return h
}

func render(t *testing.T, values map[string]string) string {
	var text strings.Builder
	must(t, template.Must(template.ParseFiles("testdata/appliers.yaml.tmpl")).Option("missingkey=error").Execute(&text, values))

	return text.String()
}
