package coverage

import (
	"slices"
	"strings"
	"testing"
)

func uncollected(why, resources string) (gaps []Gap) {
	for resource := range strings.FieldsSeq(resources) {
		gaps = append(gaps, Gap{Resource: resource, Level: NotCollected, Why: why})
	}

	return gaps
}

func TestGapsOfADumpLeadWithWhatMatters(t *testing.T) {
	rare := uncollected("not collected", "alertmanagerconfigs.monitoring.coreos.com apiservices.apiregistration.k8s.io baremetalhosts.metal3.io")

	for want, gaps := range map[string][]Gap{
		"not collected: pods, nodes, events, secrets, limitranges and 3 other kinds": slices.Concat(
			rare, uncollected("not collected", "events limitranges nodes pods secrets")),
		"collected in only 56 namespaces: pods, events; only partly collected: nodes; 3 other kinds are incomplete": slices.Concat(
			rare, uncollected("only partly collected", "nodes"), uncollected("collected in only 56 namespaces", "events pods")),
		"not collected: nodes; not collected: secrets (forbidden)": slices.Concat(
			uncollected("not collected: forbidden", "secrets"), uncollected("not collected", "nodes")),
	} {
		if got := Describe(gaps); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOmissionHasNoCause(t *testing.T) {
	for why, want := range map[string]bool{
		"not collected":                                       true,
		"collected only in bank":                              true,
		"only partly collected":                               false,
		"not collected: forbidden":                            false,
		"collected only in bank: shop.json could not be read": false,
		"encrypted":                                           false,
	} {
		if got := uncollected(why, "jobs.batch")[0].IsOmission(); got != want {
			t.Errorf("%s: got %t", why, got)
		}
	}
}
