package mask

import (
	"encoding/base64"
	"strings"
	"testing"
)

// A secret is masked in all objects that belong together, but names and common values stay readable.
func TestRelated(t *testing.T) {
	encoded := base64.StdEncoding.EncodeToString([]byte(canary))
	values := parse(t, `{"v":"`+canary+`","encoded":"`+encoded+`","url":"http://x/?k=PART-77A","pin":12345678,"weak":"letmein","port":5432,"on":true,"off":"true","image":"postgres:17","ofFile":"HIDDEN77A","dsn":"correcthorsebattery","registry":"s3.cr/et"}`)
	secret := parse(t, `{"kind":"Secret","data":{"a":"`+encoded+`","on":"dHJ1ZQ=="},"stringData":{"pin":"12345678","weak":"letmein","part":"PART-77A","user":"postgres","port":"5432","on":"true","file":"x: HIDDEN77A\ny: 1","url":"postgres://app:correcthorsebattery@db/x",".dockerconfigjson":"{\"auths\":{\"r\":{\"password\":\"s3.cr/et\"}}}"}}`)
	pod := parse(t, `{"kind":"Pod","metadata":{"name":"postgres","labels":{"app":"postgres"}},"spec":{"x":["`+canary+`"]}}`)
	all := []any{values, secret, pod}
	Related(all, Options{})
	got := mustJSON(t, all)
	for _, s := range []string{canary, encoded, "12345678", "letmein", "HIDDEN77A", "PART-77A", "correcthorsebattery", "s3.cr/et"} {
		if strings.Contains(got, s) {
			t.Errorf("%s is shown in\n%s", s, got)
		}
	}
	for _, s := range []string{`"port":5432`, `"on":true`, `"off":"true"`, `"image":"postgres:17"`, `"name":"postgres"`, `"app":"postgres"`} {
		if !strings.Contains(got, s) {
			t.Errorf("%s is masked in\n%s", s, got)
		}
	}
}

// A value is masked if a Secret contains it anywhere, whatever separates it from the rest.
func TestRelatedPartsOfFiles(t *testing.T) {
	auth := base64.StdEncoding.EncodeToString([]byte("robot:CANARYregistry"))
	values := parse(t, `{"a":"CANARY/aB3xyzq9Lk","b":"CANARY.v2.xyzq77","c":"CANARYxyzqNoDigits","d":"CANARYdsn7xyzq","e":"CANARYregistry","f":"something else"}`)
	secret := parse(t, `{"kind":"Secret","stringData":{"file":"license = CANARY/aB3xyzq9Lk\nsalt = CANARY.v2.xyzq77\nseed = CANARYxyzqNoDigits","dsn":"Server=db;Pwd=CANARYdsn7xyzq;Ssl=true",
		".dockerconfigjson":"{\"auths\":{\"r\":{\"auth\":\"`+auth+`\"}}}"}}`)
	all := []any{values, secret}
	Related(all, Options{})
	if got := mustJSON(t, all); strings.Contains(got, "CANARY") || !strings.Contains(got, "something else") {
		t.Error(got)
	}
}
