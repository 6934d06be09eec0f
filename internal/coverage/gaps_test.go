package coverage

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func uncollected(collected Collected, resources string) (gaps []Gap) {
	for resource := range strings.FieldsSeq(resources) {
		gaps = append(gaps, Gap{Resource: resource, Level: NotCollected, Why: collected.String(), Collected: collected})
	}

	return gaps
}

var partly = Collected{Extent: SomeObjects, Summary: "only partly collected"}

func TestGapsOfADumpLeadWithWhatMatters(t *testing.T) {
	rare := uncollected(Uncollected(""), "alertmanagerconfigs.monitoring.coreos.com apiservices.apiregistration.k8s.io baremetalhosts.metal3.io")

	for want, gaps := range map[string][]Gap{
		"not collected: pods, nodes, events, secrets, limitranges and 3 other kinds": slices.Concat(
			rare, uncollected(Uncollected(""), "events limitranges nodes pods secrets")),
		"collected in only 56 namespaces: pods, events; only partly collected: nodes; 3 other kinds are incomplete": slices.Concat(
			rare, uncollected(partly, "nodes"), uncollected(Collected{Extent: SomeNamespaces, Summary: "collected in only 56 namespaces"}, "events pods")),
		"not collected: nodes; not collected: secrets (forbidden)": slices.Concat(
			uncollected(Uncollected("forbidden"), "secrets"), uncollected(Uncollected(""), "nodes")),
	} {
		if got := Describe(gaps); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOmissionHasNoCause(t *testing.T) {
	inBank := Collected{Extent: SomeNamespaces, Covered: &Namespaces{"bank"}, Summary: "collected only in bank"}
	unreadable := inBank
	unreadable.Cause = "shop.json could not be read"

	for _, test := range []struct {
		err  error
		want bool
	}{
		{ErrNotCollected, true},
		{Uncollected("").Err(), true},
		{inBank.Err(), true},
		{inBank.Mark(errors.New("in other words")), true},
		{partly.Err(), false},
		{Uncollected("forbidden").Err(), false},
		{unreadable.Err(), false},
		{AsNotCollected(errors.New("encrypted")), false},
		{AsNotCollected(errors.New("not collected")), false},
	} {
		gap := Gap{Resource: "jobs.batch", Level: LevelOf(test.err), Why: test.err.Error(), Collected: CollectedOf(test.err)}
		if got := gap.IsOmission(); got != test.want {
			t.Errorf("%v: got %t", test.err, got)
		}
	}
}
