package cluster

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"fathom/test/kit/testsandbox"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
)

// testEveryStoredKind checks that everything the API server has stored decodes to the object that it serves,
// and that the object leads back to its key. Keys that do not contain an object are listed with the reason. For each
// kind, it also reports whether it can be edited.
func testEveryStoredKind(t *testing.T, s *sandbox) {
	c, ctx := testsandbox.Open(t, readOnly(s.options(t))), t.Context()
	k := keys.NewReader(c.Etcd())
	var names []string
	for after := ""; ; {
		p, err := k.Page(ctx, "/registry/", after, keys.MaxPage, true)
		if err != nil {
			t.Fatal(err)
		}
		for _, kv := range p.KVs {
			names = append(names, kv.Key)
		}
		if !p.More {
			break
		}
		after = names[len(names)-1]
	}
	converted := map[string]string{}
	kinds, editable, none := map[string]int{}, map[string]error{}, map[string]string{}
	for _, key := range names {
		id, err := codec.ObjectOf("", key)
		if err != nil {
			none[key] = err.Error()
			continue
		}
		var check keys.CrossCheck
		// The sandbox lives: objects come, go and change while they are looked at.
		for range 10 {
			if check, err = k.CrossCheck(ctx, c.Kube(), key); err != nil || check.Same || !strings.Contains(check.Verdict, "changes while") {
				break
			}
		}
		if err != nil {
			if _, gone := k.Get(ctx, key); errors.Is(gone, keys.ErrNoKey) {
				continue
			}
			t.Errorf("%s: %v", key, err)
			continue
		}
		kind := check.Format.APIVersion + " " + check.Format.Kind + " (" + string(check.Format.Format) + ")"
		kinds[kind]++
		if check.Served != "" {
			converted[kind] = check.Verdict
			for _, d := range check.Differences {
				if strings.HasPrefix(d.Path, "metadata.") || strings.HasPrefix(d.Path, "spec.names.") || d.Path == "spec.group" || d.Path == "spec.scope" {
					t.Errorf("%s: no conversion makes this: %+v", key, d)
				}
			}
			continue
		}
		if strings.HasSuffix(key, "claims/warehouse/scans") { // no controller has written its status, so the server adds the default when it reads it
			if d := check.Differences; len(d) != 1 || d[0].Path != "status.phase" || d[0].Stored != nil || d[0].Served != "Pending" {
				t.Errorf("%s: %s %+v", key, check.Verdict, d)
			}
			continue
		}
		if !check.Same {
			t.Errorf("%s: %s %+v", key, check.Verdict, check.Differences)
		}
		if check.StoredYAML != check.ServedYAML {
			t.Errorf("%s: the YAML differs:\n%s\n%s", key, check.StoredYAML, check.ServedYAML)
		}
		id.Group = check.GVR.Group
		if again, _ := codec.KeyOf("", id); again != key {
			t.Errorf("%s is the key of %s, whose key is %s", key, id, again)
		}
		kv, err := k.Get(ctx, key)
		if err != nil {
			continue
		}
		e, err := codec.Edit(key, kv.Value, codec.Options{})
		if err == nil {
			if same, encErr := e.Encode(e.Text); encErr != nil || check.Format.Format == codec.Protobuf && string(same) != string(kv.Value) {
				t.Errorf("%s: what was not edited is not what it was (%v)", key, encErr)
			}
		}
		if was, seen := editable[kind]; !seen || was == nil {
			editable[kind] = err
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		t.Logf("%4d %s; edit: %v", kinds[kind], kind, editable[kind])
	}
	for _, key := range slices.Sorted(maps.Keys(none)) {
		t.Logf("no object: %s", none[key])
	}
	for kind, verdict := range converted {
		t.Logf("converted: %s: %s", kind, verdict)
		isStoredAsBeta := strings.Contains(kind, "CustomResourceDefinition") || strings.Contains(kind, "ClusterTrustBundle")
		if !isStoredAsBeta {
			t.Errorf("%s is compared across a conversion", kind)
		}
	}
	if len(kinds) < 25 {
		t.Errorf("only %d kinds were compared", len(kinds))
	}
	for key := range none {
		if !strings.HasPrefix(key, "/registry/ranges/") && !strings.HasPrefix(key, "/registry/masterleases/") && !strings.HasPrefix(key, "/registry/peerserverleases/") {
			t.Errorf("%s is taken for no object", key)
		}
	}
}
