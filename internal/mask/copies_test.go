package mask

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

const passwordVariable = "env: [{name: DB_PASSWORD, value: madeUp4711xyz}]"

func maskedJSON(t *testing.T, manifest string, o Options) string {
	t.Helper()

	masked, _ := Object(parsed(t, manifest), o)
	text, err := json.Marshal(masked)
	if err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer(`\u003c`, "<", `\u003e`, ">").Replace(string(text))
}

func TestObjectMasksCopies(t *testing.T) {
	for name, c := range map[string]struct{ manifest, want string }{
		"argument":     {podWith(passwordVariable + ", args: [--connect, app/madeUp4711xyz@db]"), `"app/<masked, 13 bytes>@db"`},
		"base64":       {podWith(passwordVariable + ", args: [" + toBase64("app:madeUp4711xyz") + "]"), `["<masked, 24 bytes>"]`},
		"status":       {"{spec: {password: madeUp4711xyz}, status: {message: madeUp4711xyz was refused}}", `"<masked, 13 bytes> was refused"`},
		"label":        {"{metadata: {labels: {a: madeUp4711xyz}}, spec: {password: madeUp4711xyz}}", `"a":"<masked, 13 bytes>"`},
		"Secret":       {"{kind: Secret, metadata: {annotations: {a: is madeUp4711xyz}}, data: {b: " + toBase64("madeUp4711xyz") + "}}", `"is <masked, 13 bytes>"`},
		"same text":    {`{data: {a: "password=madeUp4711xyz\nconnect madeUp4711xyz"}}`, `connect <masked, 13 bytes>`},
		"in a file":    {"{file: " + toBase64("user: app\npassword: madeUp4711xyz\n") + ", note: is madeUp4711xyz}", `"is <masked, 13 bytes>"`},
		"in part":      {"{password: madeUp and more, run: app --token=madeUp and more}", `"app --token=<masked, 15 bytes>"`},
		"a word":       {podWith("env: [{name: DB_PASSWORD, value: madeupword}], args: [madeupword]"), `["<masked, 10 bytes>"]`},
		"digits":       {"{password: '47114711', note: pin 47114711}", `"pin <masked, 8 bytes>"`},
		"short":        {podWith("env: [{name: DB_PASSWORD, value: abc4711}], args: [abc4711]"), `"args":["abc4711"],"env":[{"name":"DB_PASSWORD","value":"<masked, 7 bytes>"}]`},
		"a name":       {"{metadata: {name: postgres-0}, spec: {password: postgres, run: wait postgres}}", `"password":"<masked, 8 bytes>","run":"wait postgres"`},
		"an image":     {podWith("image: 'postgresql:16', env: [{name: DB_PASSWORD, value: postgres}]"), `"image":"postgresql:16"`},
		"a scheme":     {"{url: 'postgres://app:postgres@db'}", `"postgres://app:<masked, 8 bytes>@db"`},
		"its own name": {`{data: {a: "password: password"}}`, `"password: <masked, 8 bytes>"`},
	} {
		if got := maskedJSON(t, c.manifest, Options{}); !strings.Contains(got, c.want) || strings.Contains(got, "madeUp") {
			t.Errorf("%s: got %s, want %s in it", name, got, c.want)
		}
	}
}

func TestRevealShowsAValueOnlyInItsOwnField(t *testing.T) {
	pod := podWith(passwordVariable + ", args: [app/madeUp4711xyz@db]")

	got := maskedJSON(t, pod, Options{Reveal: "spec.containers[0].env[0].value"})
	if !strings.Contains(got, `"value":"madeUp4711xyz"`) || !strings.Contains(got, "app/<masked, 13 bytes>@db") {
		t.Error(got)
	}
	if got := maskedJSON(t, pod, Options{Reveal: Everything}); Marked(got) {
		t.Error(got)
	}
}

func TestObjectMasksWhatIsKnownFromOthers(t *testing.T) {
	known := Knowing(parsed(t, podWith(passwordVariable)), nil)

	got := maskedJSON(t, "{kind: ConfigMap, data: {a: app/madeUp4711xyz@db}, binaryData: {b: "+toBase64("madeUp4711xyz")+"}}", Options{Known: known, Typed: true})
	if want := `{"binaryData":{"b":"` + toBase64("<masked, 13 bytes>") + `"},"data":{"a":"app/<masked, 13 bytes>@db"},"kind":"ConfigMap"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEditThatLeavesMasksUntouchedIsAccepted(t *testing.T) {
	pod := podWith("image: 'web:1', " + passwordVariable + ", args: [--connect, app/madeUp4711xyz@db]")
	const line = `{"host":"alpha","password":"made-up-value","url":"https://app:other-value@alpha"}`

	for name, c := range map[string]struct {
		manifest string
		changes  []string
	}{
		"one line of JSON":    {"{a: '" + line + "'}", []string{"alpha", "beta", "app:", "shop:"}},
		"a word and its copy": {`{a: '{"host":"alpha","password":"made-up-value","note":"alpha takes made-up-value"}'}`, []string{"alpha", "beta"}},
		"around a copy":       {pod, []string{"app/", "shop/", "@db", "@replica"}},
		"and a longer list":   {pod, []string{"app/", "shop/", `"--connect"`, `"-v","--connect"`}},
		"and a container":     {pod, []string{"web:1", "web:2", `"containers":[`, `"containers":[{"name":"proxy"},`}},
		"a variable's name":   {pod, []string{"DB_PASSWORD", "PGPASSWORD", `"env":[`, `"env":[{"name":"A"},`}},
	} {
		edit := strings.NewReplacer(c.changes...).Replace
		shown := Number(maskedJSON(t, c.manifest, Options{}))
		want := parsed(t, edit(maskedJSON(t, c.manifest, Options{Reveal: Everything})))

		got, err := Restore(parsed(t, edit(shown)), parsed(t, shown), parsed(t, c.manifest))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
		}
	}
}

func TestPlaceholdersAreNotMasked(t *testing.T) {
	for _, advice := range []string{"set ETCDCTL_USER=NAME:PASSWORD. In read-only mode, use a certificate", "pass --token=TOKEN"} {
		if got := Line(Text(advice)); got != advice {
			t.Errorf("got %q", got)
		}
	}
}
