package stored

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/storage/value"
)

func TestFindMissingKeys(t *testing.T) {
	secretOf := func(letter string) string {
		return base64.StdEncoding.EncodeToString([]byte(strings.Repeat(letter, 32)))
	}
	key := func(name, letter string) string {
		return fmt.Sprintf("{aesgcm: {keys: [{name: %s, secret: %s}]}}", name, secretOf(letter))
	}

	const login = "/registry/secrets/shop/login"
	seal, err := transformer("aesgcm", secretOf("a"))
	must(t, err)
	sealed, err := seal.TransformToStorage(t.Context(), stored(&corev1.Secret{}), value.DefaultContext(login))
	must(t, err)

	m := newMember(t)
	m.put(login, []byte("k8s:enc:aesgcm:v1:retired:an earlier revision needs no key"))
	m.put(login, append([]byte("k8s:enc:aesgcm:v1:key1:"), sealed...))
	m.put("/registry/secrets/shop/vault", []byte("k8s:enc:kms:v2:vault:opaque"))
	m.put("/registry/namespaces/kube-system", stored(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "kube-system", UID: "u-prod"}}))
	origin := opens(t, written(t, m.snapshot()), FileOptions{})

	const kms = ", {kms: {name: vault, apiVersion: v2}}"
	for _, c := range []struct{ name, resource, providers, want string }{
		{"complete", "secrets", key("key2", "b") + ", " + key("key1", "a") + kms, `[]`},
		{"rotated", "secrets", key("key2", "b") + kms, `[{aesgcm key "key1" [secrets]}]`},
		{"name reused", "secrets", key("key1", "b") + kms, `[{the original secret of aesgcm key "key1" [secrets]}]`},
		{"KMS v1", "secrets", key("key1", "a") + ", {kms: {name: vault}}", `[{KMS plugin "vault" [secrets]}]`},
		{"another resource", "configmaps", key("key1", "a") + kms, `[{KMS plugin "vault" [secrets]} {aesgcm key "key1" [secrets]}]`},
		{"core group", "*.", key("key1", "a") + kms + ", {identity: {}}", `[]`},
		{"no identity", "*.*", key("key1", "a") + kms, `[{the identity provider [namespaces]}]`},
	} {
		config, err := ReadEncryption(written(t, fmt.Appendf(nil, "resources: [{resources: [%q], providers: [%s]}]", c.resource, c.providers)))
		must(t, err)

		missing, err := origin.FindMissingKeys(t.Context(), config)
		if got := fmt.Sprint(missing); err != nil || got != c.want {
			t.Errorf("%s: %s, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestKeyNamesWithColons(t *testing.T) {
	for _, want := range []string{"key1", "aescbckey-2026-03-09T09:46:54+01:00", "aescbckey-2026-03-09T09:46:54Z"} {
		if _, name := sealedWith([]byte("k8s:enc:aescbc:v1:" + want + ":12:34\xff")); name != want {
			t.Errorf("got %q, want %q", name, want)
		}
	}
}
