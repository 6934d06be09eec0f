package networkrules

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/webhooks"
	"fathom/test/kit/testlive"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// The user may get objects, but list none. Each is in a namespace of its own.
func TestSingleReadsDoNotWaitForEachOther(t *testing.T) {
	const count, roundTrip = 64, time.Second // of the bubble's clock

	synctest.Test(t, func(t *testing.T) {
		server := testlive.Start(t)
		server.Delay = roundTrip
		server.Refuse = func(r *http.Request) int {
			if strings.HasSuffix(r.URL.Path, "/secrets") {
				return http.StatusForbidden
			}
			return 0
		}

		used := map[types.NamespacedName]*tlsSecret{}
		var aliases []*kinds.ServiceRow
		var hooks []webhooks.Hook

		for i := range count {
			id := types.NamespacedName{Namespace: fmt.Sprint("team-", i), Name: "web"}
			server.Put(fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: web, namespace: %s}}", id.Namespace))

			used[id] = &tlsSecret{user: "Ingress web"}
			hooks = append(hooks, webhooks.Hook{Service: id})
			aliases = append(aliases, &kinds.ServiceRow{Meta: kinds.Meta{Namespace: "shop", Name: id.Namespace}, Type: "ExternalName", External: "web." + id.Namespace + ".svc.cluster.local"})
		}

		facts := rules.NewFacts(server.Hub(watchers.Options{}), "")
		facts.Certificates.Forbidden = nil

		for name, read := range map[string]func() (answered int){
			"metadata of Secrets": func() int {
				absent, _ := absentSecrets(t.Context(), facts, used)
				return count - len(absent)
			},
			"certificates": func() int {
				expiredCertificates(t.Context(), facts, used)
				return count - countUnread(facts.Certificates, used)
			},
			"aliases":  func() int { return len(danglingAliases(t.Context(), facts, aliases)) },
			"webhooks": func() int { return len(webhooks.ReadBackends(t.Context(), facts.Hub, hooks)) },
		} {
			began := time.Now()
			answered := read()

			if chain := time.Since(began) / roundTrip; answered != count || chain > 10 {
				t.Errorf("%s: %d answers, after a chain of %d requests", name, answered, chain)
			}
		}
	})
}
