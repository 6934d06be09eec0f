package actions

import (
	"errors"
	"strings"
	"testing"
)

// A deleted claim gets the volume back that has its data. If that is not possible, the question says so.
func TestUndeleteClaim(t *testing.T) {
	const claims, volume = "/api/v1/namespaces/shop/persistentvolumeclaims", "/api/v1/persistentvolumes/disk-b"
	target := Target{Kind: "PersistentVolumeClaim", Version: "v1", Resource: "persistentvolumeclaims", Namespace: "shop", Name: "data", UID: "u-data"}
	for _, x := range []struct{ policy, of, why string }{
		{"Retain", "data", ""},
		{"Delete", "data", "it is deleted with its claim"},
		{"Retain", "other", "it belongs to claim shop/other now"},
	} {
		api := newFakeAPI(t)
		api.seed()
		r := newKubeRig(t, servers{api: api})
		api.set(claims, "{}")
		api.set(claims+"/data", `{"kind":"PersistentVolumeClaim","apiVersion":"v1","metadata":{"name":"data","namespace":"shop","uid":"u-data"},"spec":{"volumeName":"disk-b"}}`)
		o := r.act("objects.delete", "", target)
		api.set(volume, `{"kind":"PersistentVolume","apiVersion":"v1","metadata":{"name":"disk-b","uid":"u-b","resourceVersion":"5"},
			"spec":{"persistentVolumeReclaimPolicy":"`+x.policy+`","claimRef":{"namespace":"shop","name":"`+x.of+`","uid":"u-data"}}}`)
		past, err := r.Past(t.Context(), 1)
		must(t, err)
		u, err := r.Undo(past[0])
		must(t, err)
		a, back, input, err := Back(u, nil)
		must(t, err)
		about, err := r.Preview(t.Context(), a, back, input)
		c, invalid := r.Confirm(a, input, back)
		must(t, invalid)
		if refused, ok := errors.AsType[*Refusal](err); ok {
			wantContains(t, refused.Reason, "It was on volume disk-b", x.why)
			c.Override(refused.Override)
		} else {
			must(t, err)
			wantContains(t, strings.Join(about.Lines, "\n"), "It gets volume disk-b back")
		}
		o = r.Run(t.Context(), c, nil)[0]
		sent := api.mutations()
		created := sent[len(sent)-1]
		if o.Status != Done || created.Path != claims || strings.Contains(created.Body, "disk-b") != (x.why == "") || strings.Contains(api.objects[volume], "u-data") != (x.why != "") {
			t.Errorf("%+v: %+v after %+v; the volume is %s", x, o, sent, api.objects[volume])
		}
	}
}
