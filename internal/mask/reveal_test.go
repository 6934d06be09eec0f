package mask

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Of several secrets one is revealed at a time, in the order of the YAML. The copy of the object that kubectl apply leaves in an annotation reveals
// only what the object no longer holds.
func TestOneSecretIsRevealedAtATime(t *testing.T) {
	secrets := []string{"first-horse", "second-horse", "third \"horse\"\n", "older-horse"}
	code := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	applied := func(o string) string {
		return `{"annotations":{"kubectl.kubernetes.io/last-applied-configuration":` + mustJSON(t, o+"\n") + `}}`
	}
	env := func(last string) string {
		return `"spec":{"containers":[{"name":"c","env":[{"name":"A_PASSWORD","value":"first-horse"},{"name":"B_PASSWORD","value":"second-horse"},{"name":"C_PASSWORD","value":` +
			mustJSON(t, last) + `}]}]}`
	}
	for name, c := range map[string]struct {
		object string
		order  []int // of secrets
	}{
		"Secret": {`{"kind":"Secret","data":{"a":"` + code(secrets[0]) + `","b":"` + code(secrets[1]) + `","c":"` + code(secrets[2]) + `"},"metadata":` +
			applied(`{"kind":"Secret","stringData":{"a":"first-horse","b":"second-horse","c":`+mustJSON(t, secrets[2])+`}}`) + `}`, []int{0, 1, 2}},
		"Secret with an older copy": {`{"kind":"Secret","data":{"a":"` + code(secrets[0]) + `"},"metadata":` +
			applied(`{"kind":"Secret","data":{"a":"`+code(secrets[0])+`"},"stringData":{"b":"older-horse"}}`) + `}`, []int{0, 3}},
		"Pod":                    {`{"kind":"Pod","metadata":` + applied(`{"kind":"Pod",`+env(secrets[2])+`}`) + `,` + env(secrets[2]) + `}`, []int{0, 1, 2}},
		"Pod with an older copy": {`{"kind":"Pod","metadata":` + applied(`{"kind":"Pod",`+env(secrets[3])+`}`) + `,` + env(secrets[2]) + `}`, []int{0, 1, 2, 3}},
		"text":                   {`{"kind":"ConfigMap","data":{"a.properties":"password=first-horse\nuser=me\ntoken=second-horse\n"}}`, []int{0, 1}},
		"arguments":              {`{"args":["sh","-c","redis-cli -a first-horse ping; mysqladmin -psecond-horse ping"]}`, []int{0, 1}},
	} {
		_, r := Object(parse(t, c.object), Options{})
		var order []int
		for _, n := range r.Names {
			v, one := Object(parse(t, c.object), Options{Reveal: n})
			got := one.Decoded(yaml(t, v))
			var seen []int
			for i, s := range secrets {
				if s, _, _ = strings.Cut(s, " "); strings.Contains(got, s) {
					seen = append(seen, i)
				}
			}
			if len(seen) != 1 {
				t.Errorf("%s: %s reveals %d secrets:\n%s", name, n, len(seen), got)
			}
			order = append(order, seen...)
		}
		if !slices.Equal(order, c.order) {
			t.Errorf("%s: %q reveal %v, want %v", name, r.Names, order, c.order)
		}
	}
}

// What is revealed of a Secret is readable, below its base64, and the YAML is still that of the Secret.
func TestRevealedDataIsDecoded(t *testing.T) {
	const object = `{"kind":"Secret","data":{"a":"aHVudGVyMg==","b":"b25lCnR3bwo=","c":"//79"}}`
	for name, want := range map[string]string{
		"a": "  a: aHVudGVyMg==\n  # decoded: hunter2\n  b: <masked",
		"b": "  b: b25lCnR3bwo=\n  # decoded:\n  #   one\n  #   two\n  c: <masked",
		"c": "  c: //79\nkind: Secret\n",
	} {
		v, r := Object(parse(t, object), Options{Reveal: name})
		if got := r.Decoded(yaml(t, v)); !strings.Contains(got, want) {
			t.Errorf("%s: %q is not in\n%s", name, want, got)
		}
	}
}

// AllData shows the values of the Secret itself, and neither their copies nor anything else that is masked.
func TestRevealAllData(t *testing.T) {
	secret := func(data map[string]any) map[string]any {
		return map[string]any{"kind": "Secret", "data": data, "metadata": map[string]any{"annotations": map[string]any{
			"password": "another-hush-1", copies[0]: `{"kind":"Secret","data":{"a":"b2xkLWh1c2g="}}`}}}
	}
	v, r := Object(secret(map[string]any{"a": "b25l", "b": "dHdv"}), Options{Reveal: AllData})
	if got := fmt.Sprint(v); !r.All || !r.Masked || !strings.Contains(got, "a:b25l b:dHdv") || strings.Contains(got, "another-hush") || strings.Contains(got, "b2xk") {
		t.Errorf("%+v: %s", r, got)
	}
	if _, r = Object(secret(map[string]any{"a": "b25l"}), Options{}); r.All {
		t.Error("all values are offered of a Secret that has one")
	}
	if _, r = Object(secret(map[string]any{"a": "b25l"}), Options{Reveal: AllData}); !r.All {
		t.Error("the last value of a Secret is shown, but not reported")
	}
	list := map[string]any{"kind": "SecretList", "items": []any{secret(map[string]any{"a": "b25l", "b": "dHdv"})}}
	if v, r = Object(list, Options{Reveal: AllData}); r.All || strings.Contains(fmt.Sprint(v), "b25l") {
		t.Errorf("a Secret in another object: %+v: %v", r, v)
	}
}
