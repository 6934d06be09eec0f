package stored

import (
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/pkg/v3/traceutil"
	corev1 "k8s.io/api/core/v1"
)

func TestCensusFollowsASecretOutOfTheFile(t *testing.T) {
	const key = "/registry/secrets/shop/old"
	m := newMember(t)
	expect := func(want string) {
		t.Helper()
		c, err := opens(t, written(t, m.snapshot()), FileOptions{}).Census(t.Context(), func(int) {})
		must(t, err)
		s := c.Resources[secrets.GroupResource()]
		if got := fmt.Sprint(len(s.Seals), " ", s.Newest, "; old: ", s.OldRevisions.Names, "; freed: ", c.FreedSecrets > 0); got != want {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
	m.put(key, stored(&corev1.Secret{StringData: map[string]string{"a": strings.Repeat("x", 40000)}}))
	expect("1 clear text; old: []; freed: false")
	m.put("/registry/secrets/shop/new", []byte("k8s:enc:aescbc:v1:key1:sealed"))
	revision := m.put(key, []byte("k8s:enc:kms:v2:vault:\x0a\x01x\x12\x02k7"))
	done, err := m.Compact(traceutil.TODO(), revision-1)
	must(t, err)
	<-done
	expect(`2 KMS "vault" key "k7"; old: [shop/old]; freed: true`) // each write of its page has left a copy
	done, err = m.Compact(traceutil.TODO(), revision)
	must(t, err)
	<-done
	expect(`2 KMS "vault" key "k7"; old: []; freed: true`)
	must(t, m.backend.Defrag())
	expect(`2 KMS "vault" key "k7"; old: []; freed: false`)
}
