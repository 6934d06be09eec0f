package main

import (
	"testing"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
)

func TestUndoRecordsOf070(t *testing.T) {
	s := releasedState(t, "0.7.0")
	changes, err := s.runner().Past(t.Context(), 100)
	s.must(err)

	records := map[string]*actions.Undo{}
	for _, change := range changes {
		records[change.Object.Resource], err = s.runner().Changed(change)
		s.must(err)
	}

	if secret := records["secrets"]; secret == nil || secret.ResourceVersion == "" || len(secret.Edits) != 1 || !secret.Edits[0].Lost {
		t.Errorf("the Secret's edit: %+v", secret)
	}

	key := records["keys"]
	if key == nil || key.Key == nil || key.Key.Revision == 0 || key.Key.EtcdID == "" || string(key.Key.Is.Bytes()) != "host: db\nport: 5432\n" {
		t.Fatalf("the key's edit: %+v", key)
	}
	if got := etcdactions.Secrets(key)["value"]; got != "host: db\npassword: <masked, 12 bytes>\nport: 5432\n" {
		t.Errorf("undo asks for %q", got)
	}

	_, target, _, err := etcdactions.Back(key, map[string]string{"value": "password: madeUp01"})
	if err != nil || target.Name != "/stored/db" {
		t.Errorf("undo of %s: %v", target, err)
	}

	verifyRecords(t, s.journal().Path(), 4)
}
