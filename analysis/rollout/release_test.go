package rollout

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/analysis/diagnosis"
	"fathom/analysis/helm"
	"fathom/internal/mask"
)

// record is a revision of a Helm release.
type record struct {
	Status, Description string
	Manifest            string // the Deployment web by default
	Hooks               []helm.Hook
}

func (w *world) putRecords(t *testing.T, all []record) {
	var secrets []runtime.Object

	for i, r := range all {
		type info struct{ Status, Description string }
		text, err := json.Marshal(struct {
			Info     info
			Manifest string
			Hooks    []helm.Hook
		}{info{r.Status, r.Description}, cmp.Or(r.Manifest, "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}}"), r.Hooks})
		must(t, err)

		secret := &corev1.Secret{ObjectMeta: w.meta(helm.SecretName("shop", i+1), 0)}
		secret.Labels, secret.Data = map[string]string{"status": r.Status}, map[string][]byte{"release": []byte(base64.StdEncoding.EncodeToString(text))}
		secrets = append(secrets, secret)
	}

	w.Put(helm.Secrets, secrets...)
}

func followRelease(ctx context.Context, t *testing.T, service *diagnosis.Service, report func(Step)) Summary {
	release, err := ReadRelease(ctx, service.Hub(), "shop", "shop")
	must(t, err)

	batch := Batch{Targets: release.Targets, Namespace: "shop", Release: release, Masker: mask.NewExporter(false)}
	return batch.Follow(ctx, service, DefaultSettle, report)
}

// While a hook runs, the Deployment is still that of the revision before: neither complete, nor superseded by the upgrade.
func TestReleaseWaitsForHelm(t *testing.T) {
	for status, want := range map[string]Outcome{"deployed": Complete, "failed": Failed} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld()
			w.enter(t, state{New: []string{"ready"}})
			w.putRecords(t, []record{{Status: "pending-upgrade"}})

			time.AfterFunc(2*time.Minute, func() { w.enter(t, state{Revision: 3, New: []string{"ready"}}) })
			time.AfterFunc(2*time.Minute+time.Millisecond, func() { w.putRecords(t, []record{{Status: status}}) })

			hub := w.Hub(t)
			release, err := ReadRelease(t.Context(), hub, "shop", "shop")
			must(t, err)

			ofHelm := make(chan Step)
			go func() {
				ofHelm <- release.follow(t.Context(), diagnosis.New(hub, nil), mask.NewExporter(false), func(Step) {})
			}()

			end := Follow(t.Context(), diagnosis.New(hub, nil), release.Targets[0], DefaultSettle, func(Step) {})
			if end.Outcome != Complete || end.Revision != 3 {
				t.Errorf("the Deployment: %+v, want revision 3 complete", end)
			}
			if end := <-ofHelm; end.Outcome != want {
				t.Errorf("the release: %+v, want %s", end, want)
			}
		})
	}
}
