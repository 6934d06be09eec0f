package network

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/kinds"
)

func hostWith(spec string) string {
	return object("getambassador.io/v3alpha1", "Host", "data/h", "spec: {"+spec+"}")
}

func TestEmissaryShares(t *testing.T) {
	for want, specs := range map[string][]string{
		"emissary a:80;":                     {"service: a", "service: b, shadow: true"},
		"emissary b:80;":                     {"service: a, shadow: true", "service: b"},
		"emissary a:80 (30%), b:80 (20%);":   {"service: a, weight: 30", "service: b, weight: 20"},
		"emissary a:80 (100%), b:80 (0%);":   {"service: a, weight: 100", "service: b, weight: 20"},
		"emissary a:80;emissary inner a:80;": {"service: a, ambassador_id: [default, inner]"},
		"emissary inner a:80;":               {"service: a, ambassador_id: inner"},
	} {
		var objects []string
		for i, spec := range specs {
			objects = append(objects, mappingOf(fmt.Sprint("m", i), "hostname: a.test, prefix: /, "+spec))
		}

		got := ""
		for _, row := range origin(t, objects...).Answer(t, Routes(func(kinds.ObjectName) bool { return true })).Rows {
			got += row.(*Route).Via() + " " + row.(*Route).LeadsTo() + ";"
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestEmissaryMatches(t *testing.T) {
	const routed, noRoute = "requestPolicy: {insecure: {action: Route}}, ", "Probably fails at the route"

	for _, c := range []struct{ mapping, host, says, why string }{
		{"weight: 0", "", allowed, ""},
		{"method: GET|POST, method_regex: true", "", allowed, ""},
		{"method: PUT|POST, method_regex: true", "", "Fails at the route", ""},
		{"host: '[ab].test', host_regex: true", "", allowed, ""},
		{"host: '[bc].test', host_regex: true", "", "Fails at the route", ""},
		{"headers: {':authority': a.test}", "", allowed, ""},
		{"host: '*.test'", "", "Fails at the route", "cannot contain *"},
		{"query_parameters: {v: true}", "", allowed, ""},
		{"regex_query_parameters: {v: '[3-9]'}", "", "Fails at the route", ""},
		{"hostname: '*'", routed + "hostname: '*.test'", allowed, ""},
		{"hostname: a.test", routed + "hostname: b.test", noRoute, "no Host matches a.test"},
		{"hostname: a.test", routed + "hostname: b.test, ambassador_id: [other]", allowed, ""},
		{"", routed + "hostname: a.test", noRoute, "Host data/h does not accept it"},
		{"", routed + "hostname: a.test, mappingSelector: {matchLabels: {site: a}}", allowed, ""},
		{"hostname: a.test", routed + "hostname: a.test, mappingSelector: {matchLabels: {site: b}}", noRoute, "does not accept it"},
		{"hostname: a.test", "hostname: a.test", "Inconclusive", "redirects insecure requests"},
		{"hostname: a.test", "hostname: a.test, requestPolicy: {insecure: {action: Reject}}", "Probably fails at the entry", "rejects"},
	} {
		t.Run(c.mapping+" "+c.host, func(t *testing.T) {
			objects := append([]string{mappingOf("m labels: {site: a}", "prefix: /, service: api, "+c.mapping)}, ingressClasses...)
			if c.host != "" {
				objects = append(objects, hostWith(c.host))
			}
			mustSay(t, follow(t, origin(t, objects...), Outside, "http://a.test/?v=2"), c.says, c.why)
		})
	}
}

func TestMappingsOnSeparateHostsAreNoFault(t *testing.T) {
	version := schema.GroupVersion{Group: "getambassador.io", Version: "v3alpha1"}
	o := origin(t,
		mappingOf("all labels: {site: a}", "prefix: /, precedence: 1, service: 'api:81'"),
		mappingOf("some labels: {site: b}", "prefix: /x, service: api"))

	diagnose := func() Diagnosis {
		of := kinds.Resource{GVR: version.WithResource("mappings"), Kind: "Mapping", Namespaced: true}
		return Diagnose(t.Context(), o.Hub(t), of, "")[kinds.ObjectName{Group: version.Group, Kind: of.Kind, Namespace: "data", Name: "some"}]
	}
	host := func(site string) string {
		return object(version.String(), "Host", "data/"+site, "spec: {mappingSelector: {matchLabels: {site: "+site+"}}}")
	}

	if d := diagnose(); len(d.Problems) != 1 || d.Problems[0].Cause != "hidden" {
		t.Errorf("without Hosts: %+v", d)
	}

	o.PutYAML(t, host("a"), host("b"))
	if d := diagnose(); len(d.Problems) > 0 || d.Doubt != "" {
		t.Errorf("on separate Hosts: %+v", d)
	}

	o.Deny(kinds.Resource{GVR: version.WithResource("hosts"), Kind: "Host", Namespaced: true})
	if d := diagnose(); len(d.Problems) > 0 || !strings.Contains(d.Doubt, "same Host") {
		t.Errorf("Hosts are forbidden: %+v", d)
	}
}
