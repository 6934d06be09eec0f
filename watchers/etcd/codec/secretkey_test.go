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

func TestAddressUnderASecretNameIsShown(t *testing.T) {
	for key, values := range map[string][]string{
		"/services/token/1": {
			"10.0.0.5:8080", "10.0.0.5", "[fd00::5]:8080\n", "10.0.0.5:8080, 10.0.0.6:8080", "localhost:8080", "token-1:8080", "token.shop.svc:443",
			"ip-10-0-0-5.ec2.internal:80", "http://10.0.0.5:8080", "grpc://node1:9000", "https://login.example.com/oauth2/v1/token",
		},
		"/services/token/1/addr": {"node1:8080"},
		"/discovery/tokens/a":    {"10.0.0.5:8200"},
	} {
		for _, value := range values {
			if d := Decode(key, []byte(value), Options{}); d.Masked || d.Text != value {
				t.Errorf("%q at %s is shown as %q", value, key, d.Text)
			}
		}
	}
}

func TestWhatMayNotBeAnAddressStaysMasked(t *testing.T) {
	for key, values := range map[string][]string{
		"/services/token/1": {
			"admin:1234", "jane.doe:1234", "example.com", "token-1:123456", "10.0.0.5:8080 hunter2", "10.0.0.5:8080,hunter2", "10.0.0.5:8080\nhunter2",
			"fe80::1%hunter2", "https://jane:hunter2@example.com", "https://hunter2@example.com", "https://example.com/?t=hunter2",
			"https://example.com/#hunter2", "https://ntfy.sh/mytopic", "https://eo1a2b3c4d5e6f.example.net", "hunter2://example.com",
			"redis://admin:hunter2", "https://", `{"addr":"10.0.0.5:8080","key":"hunter2"}`,
		},
		"/services/token/password":       {"10.0.0.5:8080", "https://example.com"},
		"/services/postgres/passwords/1": {"postgres:12345"},
		"/secrets/db":                    {"password:1234"},
	} {
		for _, value := range values {
			if d := Decode(key, []byte(value), Options{}); !mask.AllMasked(strings.TrimSpace(d.Text)) {
				t.Errorf("%q at %s is shown as %q", value, key, d.Text)
			}
		}
	}
}
