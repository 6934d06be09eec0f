package helm

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/diagnosis"
	"fathom/analysis/helm"
	"fathom/internal/run"
	"fathom/test/kit/testlive"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/scan"
)

func TestChartsDoNotWaitForEachOther(t *testing.T) {
	const count, roundTrip = 48, time.Second // of the bubble's clock

	for name, c := range map[string]struct {
		owner, selection string
		refusesList      bool
		wantGets         int
	}{
		"by label":            {owner: "helm"},
		"without labels":      {wantGets: count},
		"the list fails":      {owner: "helm", refusesList: true, wantGets: count},
		"in a few namespaces": {owner: "helm", selection: "shop,data", wantGets: count},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := testlive.Start(t)
			server.Delay = roundTrip
			server.Refuse = func(r *http.Request) int {
				if c.refusesList && strings.Contains(r.URL.Query().Get("labelSelector"), "superseded") {
					return http.StatusForbidden
				}
				return 0
			}

			for i := range count {
				for revision, status := range []string{"superseded", "deployed"} {
					secret := helmSecret(fmt.Sprint("app", i), revision+1, status, "1.0", "1").(*corev1.Secret)
					secret.APIVersion, secret.Kind = "v1", "Secret"
					secret.Labels = map[string]string{"owner": c.owner, "status": status}
					manifest, _ := json.Marshal(secret)
					server.Put(string(manifest))
				}
			}

			hub := server.Hub(watchers.Options{})
			asked := newReleases(diagnosis.New(hub, nil), hub.Group(), helm.Secrets, c.selection, "").begin().(*scan.Asked)
			defer asked.Close()

			await := func(isThere func(feed.Row) bool) time.Time {
				for range 10_000 {
					rows := asked.Latest().Rows
					if len(rows) == count && !slices.ContainsFunc(rows, func(row feed.Row) bool { return !isThere(row) }) {
						return time.Now()
					}
					run.Sleep(t.Context(), 10*time.Millisecond, nil)
				}

				t.Fatalf("%s: got %+v", name, asked.Latest())
				return time.Time{}
			}
			listed := await(func(feed.Row) bool { return true })
			read := await(func(row feed.Row) bool { return row.(*releaseRow).Chart == "deployed-1.0" })

			gets := slices.DeleteFunc(server.Take(), func(request string) bool { return !strings.Contains(request, "/secrets/") })
			if chain := read.Sub(listed) / roundTrip; chain > 5 || len(gets) != c.wantGets {
				t.Errorf("%s: %d Secrets were read singly, with a chain of %d requests", name, len(gets), chain)
			}
		})
	}
}
