package codec

import (
	"slices"
	"strings"
	"testing"

	"fathom/internal/mask"
)

// What a key's own name calls secret is masked, whatever it is, in a difference too, and can be edited around.
func TestSecretByTheNameOfItsKey(t *testing.T) {
	for _, key := range []string{
		"/config/db/password", "/app/tokens/api_key", "app.db.password", "/shop/DB_PASSWORD", "/shop/password/current", "/app/tokens/stripe", "/jwt/signing-key/",
		"/passwords/2024/jane", "/tokens/" + strings.Repeat("team/", 50) + "jane",
	} {
		for _, value := range []string{hush, hush + "\n", `"` + hush + `"`, `{"a":"` + hush + `"}`, `["` + hush + `"]`, "\x00\xff" + hush} {
			d := Decode(key, []byte(value), Options{})
			if tells(d) || !d.Masked || !slices.Equal(d.Keys, []string{mask.Everything}) || !strings.Contains(d.Note, "key name suggests") {
				t.Errorf("%q at %s: %+v", value, key, d)
			}
			if d := Decode(key, []byte(value), Options{Reveal: mask.Everything}); d.Format != Binary && !tells(d) || d.Masked {
				t.Errorf("%q at %s, revealed: %+v", value, key, d)
			}
			if d.Format == Binary {
				continue
			}
			diff := Diff(key, []byte(value), []byte("another-"+hush), Options{})
			if diff.Removed != 1 || diff.Added != 1 || strings.Contains(diff.Lines[0].Text+diff.Lines[1].Text, hush) {
				t.Errorf("%q at %s, changed: %+v", value, key, diff)
			}
			e, err := Edit(key, []byte(value), Options{})
			if err != nil || strings.Contains(e.Text, hush) || !strings.HasSuffix(e.Text, "\n") {
				t.Fatalf("%q at %s, edited: %+v, %v", value, key, e, err)
			}
			if got, err := e.Encode(e.Text); string(got) != value || err != nil {
				t.Errorf("%q at %s, left as it is, became %q, %v", value, key, got, err)
			}
		}
	}
	object := []byte(`{"apiVersion":"example.io/v1","kind":"Widget","metadata":{"name":"password"},"spec":{"a":"` + hush + `"}}`)
	for key, value := range map[string]string{
		"/registry/example.io/widgets/shop/password": string(object), "/registry/configmaps/shop/token": string(object),
		"/config/db/user": hush, "/config/db/password_file": hush, "/app/tokens/count": hush, "/app/public_key": hush, "/password/policy": hush, "/config/monkey": hush,
		"/passwords/2024/count": hush, "/registry/example.io/passwords/shop/web": string(object),
	} {
		if d := Decode(key, []byte(value), Options{}); !tells(d) || d.Masked {
			t.Errorf("%s is masked: %+v", key, d)
		}
	}
	if d := Decode("/config/use-password", []byte("true"), Options{}); d.Masked {
		t.Errorf("a switch is masked: %+v", d)
	}
}
