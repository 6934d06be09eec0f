package mask

import (
	"archive/zip"
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	pemcodec "encoding/pem"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	sigsyaml "sigs.k8s.io/yaml"
)

func objectOf(t *testing.T, format string, args ...any) (object map[string]any) {
	t.Helper()

	if err := sigsyaml.Unmarshal(fmt.Appendf(nil, format, args...), &object); err != nil {
		t.Fatal(err)
	}
	return object
}

func exported(e *Exporter, object map[string]any) string {
	e.Object(object)
	return fmt.Sprint(object)
}

func exporterWith(t *testing.T, key, value string) *Exporter {
	e := NewExporter(false)
	e.LearnSecret(objectOf(t, "{kind: Secret, metadata: {namespace: shop, name: login}, data: {%s: %q}}", key, toBase64(value)))
	return e
}

func TestExportedFields(t *testing.T) {
	text, err := os.ReadFile("testdata/export.yaml")
	if err != nil {
		t.Fatal(err)
	}
	documents := strings.Split(string(text), "\n---\n")

	for _, strict := range []bool{false, true} {
		e := NewExporter(strict)
		e.LearnSecret(objectOf(t, "%s", documents[0]))

		for _, document := range documents[1:] {
			got := exported(e, objectOf(t, "%s", document))

			for word, stays := range map[string]bool{"canary": false, "kept": true, "loose": !strict} {
				if n := strings.Count(got, word); stays && n != strings.Count(document, word) || !stays && n > 0 {
					t.Errorf("strict=%v: %q occurs %d times in %s", strict, word, n, got)
				}
			}
		}
	}
}

func TestExportMasksLikelySecrets(t *testing.T) {
	for _, text := range []string{
		"keycloak.credentials.secret=canary", "auth.secret=my canary", "[Global]\napplication-credential-secret=canary",
		"smtp_auth_secret: 'canary'", "X-Origin-Secret: canary", "auth_secret: |\n  canary\n", "<authSecret>canary</authSecret>",
		"[core]\nfernet_key = canary", "pagerduty_configs:\n- routing_key: canary", "  aws_sec_key canary",
		"datadog:\n  api:\n    site: eu\n    key: canary", `{"Jwt": {"Key": "canary"}}`, `{"a":"{\"Jwt\": {\"Key\": \"canary\"}}"}`,
		"[client.admin]\n\tkey = AQBcanaryAAAABAAx7Kq2mZp9w==", "<match **>\n  user app\n  password sunny24canary\n</match>",
		" neighbor 10.0.0.1 password canary", "[OUTPUT]\n    apikey canary", "basic.auth.user.info=app:canary",
		`cloud.auth: "elastic:canary"`, `PlainLoginModule required user_bob="canary";`, `"bob" "canary"`,
		"  secureJsonData:\n    httpHeaderValue1: canary\n", `{"secureJsonData": {"a": "canary"}}`,
		`{"encrypt": "pUqJrVyVRj5jsiYEkcanary="}`, "x-honeycomb-team: canary", "HEADERS=x-honeycomb-team=canary",
		"db.auth('root','canary')", `mongosh --eval "db.auth(\"root\", \"canary\")"`, `smtp.login(user, "canary")`,
		"The initial admin password:\n\ncanary\n", `{"set-cookie":["sid=canary; Path=/"]}`,
		`[(b'host', b'a'), (b'x-api-key', b'canary')]`, `[('cookie', 'sid=canary')]`, `[(b'authorization', b'Token canary')]`,
	} {
		e := NewExporter(false)
		if got := exported(e, objectOf(t, "{kind: ConfigMap, data: {file: %q}}", text)) + e.Text(text); strings.Contains(got, "canary") {
			t.Errorf("got %q", got)
		}
	}
}

func TestExportMasksListsOfAccounts(t *testing.T) {
	for value, want := range map[string]string{
		"ada:canary:1001 bob:canary:::upload": "ada:<masked, 6 bytes, REDACTED>:1001 bob:<masked, 6 bytes, REDACTED>:::upload",
		"ada::1001 system:admin bob":          "ada::1001 system:admin bob",
		"http://users:8080":                   "http://users:8080",
	} {
		pod := objectOf(t, "{kind: Pod, spec: {containers: [{env: [{name: SFTP_USERS, value: %q}]}]}}", value)
		if got := exported(NewExporter(false), pod); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestOnlyMaskedChecksumsAreDropped(t *testing.T) {
	for name, dropped := range map[string]bool{
		"checksum/config": true, "checksum/db-password": true, "example.com/config-hash": true, "configSHA256": true,
		"password-hash": false, "client-secret": false,
	} {
		const manifest = `{"kind":"Deployment","metadata":{"annotations":{%q:%q}},"spec":{"template":{"metadata":{"annotations":{%q:%q}}}}}`
		hash := strings.Repeat("3fa9", 16)
		object := objectOf(t, manifest, copies[0], fmt.Sprintf(manifest, "a", "b", name, hash), name, hash)

		if paths := DropChecksums(object); paths != nil {
			t.Errorf("%v is not masked", paths)
		}

		NewSeries().Object(object)
		if paths, left := DropChecksums(object), MaskedFields(object); (len(paths) == 1) != dropped || (left == nil) != dropped {
			t.Errorf("%s: dropped %v, and left %v", name, paths, left)
		}
	}
}

func TestErrorsAreNoSecrets(t *testing.T) {
	for _, text := range []string{
		"panic: open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory",
		"/var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory",
		"cat: can't open '/run/keys/token': No such file or directory", "cat: /etc/db/password: Permission denied",
		`{"error":"/etc/db/password: is a directory"}`, `Post "https://login.example/token": dial tcp: i/o timeout`,
		`secret "db-2" not found`, "token expired", `password authentication failed for user "app"`,
		`"Syncing" key="shop/web-5d8f7c9b4d-x2k9p"`, "couldn't find key password in Secret shop/login",
	} {
		if screen, export := Text(text), NewExporter(false).Text(text); screen != text || export != text {
			t.Errorf("got %q on screen and %q in an export", screen, export)
		}
	}

	if got := Text("/config/db/password: correct horse"); strings.Contains(got, "horse") {
		t.Errorf("got %q", got)
	}
}

func TestExportMasksACopyAsAnObject(t *testing.T) {
	for program, args := range map[string]string{
		"mysqldump": "-uroot, -pcanary", "redis-cli": "-a, canary", "curl": "-u, 'admin:canary'",
		"sqlcmd": "-P, canary", "sshpass": "-p, canary, scp", "mongodump": "-p, canary",
	} {
		applied, _ := json.Marshal(objectOf(t, "{kind: Pod, spec: {containers: [{command: [%s], args: [%s]}]}}", program, args))
		got := exported(NewExporter(false), objectOf(t, "{kind: Pod, metadata: {annotations: {%s: %q}}}", copies[0], applied))

		if !strings.Contains(got, strings.ReplaceAll(string(applied), "canary", "<masked, 6 bytes>")) {
			t.Errorf("got %s", got)
		}
	}
}

// A diff compares the text around masks, and their lengths.
func TestExportKeepsTheLayoutOfCopies(t *testing.T) {
	e := exporterWith(t, "file", "canary one\ncanary two")

	for _, text := range []string{
		` {"kind": "Secret", "data": {"b": "canary0=", "a": "canary1="}, "z": [1, null, true, "\u0026 token=canary\u0026x"]}`,
		`{"kind": "Secret", "stringData": {"a": "canary"}, "stringData": {}}`,
		"kind: Secret\nnote: |\n  canary one\n  canary two\n",
	} {
		annotations := map[string]any{"kapp.k14s.io/original": text}
		e.Object(map[string]any{"kind": "Secret", "metadata": map[string]any{"annotations": annotations}})

		got := annotations["kapp.k14s.io/original"].(string)
		if strings.Contains(got, "canary") || !MayStandFor(got, text) || strings.Count(got, "\n") != strings.Count(text, "\n") {
			t.Errorf("got %s", got)
		}
	}
}

func TestExportMasksBinaryDataButNotCertificates(t *testing.T) {
	key := ed25519.NewKeyFromSeed([]byte("0123456789abcdefghijklmnopqrstuv"))
	template := &x509.Certificate{DNSNames: []string{"db.shop.example"}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	inPEM := string(pemcodec.EncodeToMemory(&pemcodec.Block{Type: "CERTIFICATE", Bytes: certificate}))
	pkcs8, _ := x509.MarshalPKCS8PrivateKey(key)

	var zipped bytes.Buffer
	archive := zip.NewWriter(&zipped)
	file, _ := archive.Create("original")
	fmt.Fprint(file, `{"data":{"password":"canary"}}`)
	archive.Close()

	for _, e := range []*Exporter{exporterWith(t, "ca.crt", inPEM), exporterWith(t, "host", "db.shop.example")} {
		for value, stays := range map[string]bool{string(pkcs8): false, zipped.String(): false, string(certificate): true, inPEM: true, "a text": true} {
			for _, place := range []string{
				"binaryData: {file: %s}", "data: {file: 'store: %s'}", "metadata: {annotations: {banzaicloud.com/last-applied: %s}}",
				`metadata: {annotations: {` + copies[0] + `: '{"kind":"ConfigMap","metadata":{"annotations":{"a":"%s"}}}'}}`,
			} {
				object := objectOf(t, "{kind: ConfigMap, "+place+"}", toBase64(value))
				if got := exported(e, object); strings.Contains(got, toBase64(value)) != stays || (RedactedFields(object) == nil) != stays {
					t.Errorf("got %s", got)
				}
			}
		}

		if got := e.Text(inPEM); got != inPEM {
			t.Errorf("got %s", got)
		}
	}
}

func TestExportMasksPartsOfSecrets(t *testing.T) {
	for _, c := range []struct{ value, log, want string }{
		{"Zq8Lm3Xt9Rv2\n", "as app/Zq8Lm3Xt9Rv2", "as app/<masked, 12 bytes>"},
		{"A=1\nJWT_SECRET=tall-green-door\n", "signing with tall-green-door", "signing with <masked, 15 bytes>"},
		{`{"client_secret":"tall-green-door","api_key":"sunnyday"}`, "tall-green-door sunnyday", "<masked, 15 bytes> <masked, 8 bytes>"},
		{`{"auths":{"r":{"auth":"` + toBase64("bob:sunnyday") + `"}}}`, "bob tried sunnyday", "bob tried <masked, 8 bytes>"},
		{"https://chat.example/hooks/Zq8Lm3Xt9Rv2Kp4W", "POST /hooks/Zq8Lm3Xt9Rv2Kp4W", "POST /hooks/<masked, 16 bytes>"},
		{"sunny$day", "run sunny$$day", "run <masked, 10 bytes>"},
		{"seven77", "seven77", "seven77"},
		{"db://app:sunny%40day@db", "tried sunny@day", "tried <masked, 9 bytes>"},
		{"apiVersion: v1\npassword: sunnyday\n", "apiVersion: v1 sunnyday", "apiVersion: v1 <masked, 8 bytes>"},
		{"first1line\nsecond2line", "I first1line\nI second2line", "I <masked, 10 bytes>\nI <masked, 11 bytes>"},
		{"correct horse battery", "with password=correct horse battery", "with password=<masked, 21 bytes>"},
		{"smile😀now", `"smile\ud83d\ude00now"`, `"<masked, 20 bytes>"`},
	} {
		if got := exporterWith(t, "file", c.value).Text(c.log); got != c.want {
			t.Errorf("%q: got %q, want %q", c.value, got, c.want)
		}
	}
}

func TestExportMasksNumericPasswords(t *testing.T) {
	object := objectOf(t, `{apiVersion: example.com/v1, kind: Agent, metadata: {annotations: {%s: '{"kind":"Agent","pin":73914628}'}}}`, copies[0])
	object["spec"] = map[string]any{
		"pins": []any{int64(73914628)}, "adminPassword": int64(91827364), "again": int64(91827364), "size": int64(10485760),
	}

	e := exporterWith(t, "password", "73914628")
	e.LearnSecret(objectOf(t, "{kind: Secret, data: {size: %s}}", toBase64("10485760")))

	if got := exported(e, object); strings.Contains(got, "73914628") || strings.Contains(got, "91827364") || !strings.Contains(got, "10485760") {
		t.Errorf("got %s", got)
	}
}

func TestExportWarnsOfAPasswordInAMapKey(t *testing.T) {
	e := exporterWith(t, "token", "Zq8Lm3Xt9Rv2")
	e.Object(objectOf(t, "{apiVersion: example.com/v1, kind: Agent, metadata: {name: a}, spec: {roles: {Zq8Lm3Xt9Rv2: admin}}}"))

	want := []Exposure{{Source: "Secret shop/login (key token)", Place: "spec.roles.<masked, 12 bytes> of Agent a"}}
	if got := e.Summary().Exposures; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAPrecautionIsNoEvidence(t *testing.T) {
	mark := precaution("db.shop.example")

	for value, want := range map[string]Secrecy{mark: MaybeSecret, toBase64(mark): MaybeSecret, mark + " password=<masked, 3 bytes>": IsSecret} {
		if got := BehindMarkers("DB_PASSWORD", value); got != want {
			t.Errorf("%q: got %v, want %v", value, got, want)
		}
	}
	if !AllMasked(mark) || !MayStandFor(mark, "db.shop.example") || MayStandFor(mark, "db") || Holds("password: "+mark) {
		t.Errorf("%q is not treated as a mask", mark)
	}
}

func FuzzExport(f *testing.F) {
	for _, text := range slices.Concat(hostile, shapes, forms) {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		const value = "Zq8Lm3Xt9Rv2"

		e := exporterWith(t, "a", value)
		e.LearnSecret(map[string]any{"data": map[string]any{"a": toBase64(text)}})
		text += " " + value + "." + text

		if got := e.Text(text) + exported(e, map[string]any{"message": text}); strings.Contains(got, value) {
			t.Errorf("got %q", got)
		}
	})
}
