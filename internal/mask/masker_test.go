package mask

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	sigsyaml "sigs.k8s.io/yaml"
)

const unremarkable = "purple-walrus-orbit-42"

func parsed(t testing.TB, manifest string) (object map[string]any) {
	t.Helper()

	if err := sigsyaml.Unmarshal([]byte(manifest), &object); err != nil {
		t.Fatal(err)
	}
	return object
}

func podWith(container string) string {
	return "{kind: Pod, metadata: {name: web}, spec: {containers: [{name: app, " + container + "}]}}"
}

func podWithPassword(password string) string {
	quoted, _ := json.Marshal(password)
	return podWith("env: [{name: DB_PASSWORD, value: " + string(quoted) + "}]")
}

func TestMaskerLearnsWhatObjectMasks(t *testing.T) {
	const value = unremarkable
	applied, _ := json.Marshal(parsed(t, podWithPassword(value)))

	for name, manifest := range map[string]string{
		"variable":    podWithPassword(value),
		"token":       podWith("env: [{name: API_TOKEN, value: " + value + "}]"),
		"flag":        podWith("args: [--password=" + value + "]"),
		"argument":    podWith("args: [--password, " + value + "]"),
		"URL":         podWith("env: [{name: DSN, value: 'postgres://shop:" + value + "@db/shop'}]"),
		"data":        "{kind: Secret, data: {any: " + toBase64(value) + "}}",
		"stringData":  "{kind: Secret, stringData: {any: " + value + "}}",
		"in a Secret": "{kind: Secret, stringData: {url: 'postgres://shop:" + value + "@db/shop'}}",
		"file":        `{kind: ConfigMap, data: {app.yaml: "user: shop\npassword: ` + value + `\n"}}`,
		"applied":     "{kind: Pod, metadata: {annotations: {kubectl.kubernetes.io/last-applied-configuration: '" + string(applied) + "'}}}",
	} {
		var m Masker
		object := parsed(t, manifest)
		m.Learn(object)

		if got, want := m.Text("the relay takes "+value+" today"), "the relay takes <masked, 22 bytes> today"; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
		if got := m.Learned("sent " + toBase64("shop:"+value)); got != "sent <masked, 36 bytes>" {
			t.Errorf("%s: in base64, got %q", name, got)
		}
		if !reflect.DeepEqual(object, parsed(t, manifest)) {
			t.Errorf("%s: learning has changed the object to %v", name, object)
		}
	}
}

func TestMaskerKeepsNames(t *testing.T) {
	const line = "cannot resolve postgres for shop-orders"

	var m Masker
	m.Learn(parsed(t, podWith("env: [{name: DB_HOST, value: postgres}, {name: DB_PASSWORD, value: postgres}]")))
	m.Learn(parsed(t, "{kind: Secret, stringData: {database: shop-orders}}"))
	m.Learn(parsed(t, "{kind: Service, metadata: {name: shop-orders}}"))

	if got := m.Text(line); got != line {
		t.Errorf("got %q", got)
	}
	if got := m.Text("password=postgres"); got != "password=<masked, 8 bytes>" {
		t.Errorf("got %q", got)
	}
}

func TestLearnedValueIsMaskedWhereverItWasCut(t *testing.T) {
	for _, value := range []string{unremarkable, "correct horse, battery staple"} {
		exporter := NewExporter(false)
		exporter.Learn(parsed(t, podWithPassword(value)))

		for kept := 1; kept <= len(value); kept++ {
			for _, cut := range []string{Message("sent "+value+" today", len("sent ")+kept), Shorten("sent "+value+" today", len("sent ")+kept)} {
				for _, got := range []string{exporter.Text(cut), exporter.read.Text(cut)} {
					if rest := marks.ReplaceAllString(got, "#"); rest != "sent #…" && rest != "sent #..." {
						t.Errorf("%q became %q", cut, got)
					}
				}
			}
		}

		if line := "starting up... stop…"; exporter.Text(line) != line {
			t.Errorf("%q became %q", line, exporter.Text(line))
		}
	}
}

// Whatever is masked in a text is masked in a log.
func TestLogMasksAllShapes(t *testing.T) {
	var m Masker

	for _, shape := range shapes {
		text := strings.NewReplacer("«", "", "»", "").Replace(shape)
		lines := strings.Split(text, "\n")
		got := m.Log(lines)

		if len(got) != len(lines) {
			t.Errorf("%q has become %d lines", text, len(got))
		}

		left := func(masked string) string {
			masked = strings.ReplaceAll(marks.ReplaceAllString(masked, ""), `[""]`, "") // a log keeps JSON valid
			return strings.Join(strings.Fields(masked), "")
		}
		if inLog, inText := left(strings.Join(got, "\n")), left(Text(text)); len(inLog) > len(inText) {
			t.Errorf("a log keeps %q, and a text only %q", inLog, inText)
		}
	}
}

func TestLearningReachesOuterLearners(t *testing.T) {
	var outer, inner Masker
	Learn(Learning(Learning(t.Context(), &outer), &inner), parsed(t, podWithPassword(unremarkable)))

	if got := []string{outer.Learned(unremarkable), inner.Learned(unremarkable)}; slices.Contains(got, unremarkable) {
		t.Errorf("got %q", got)
	}
}

func TestShorten(t *testing.T) {
	for text, want := range map[string]string{
		"abcde": "abcde", "äbcdef": "äbcde...",
		"a <masked, 8 bytes>": "a <masked, 8 bytes>", "a <masked, 8 bytes> b": "a <masked, 8 bytes>...", "abcde<masked, 8 bytes>": "abcde...",
	} {
		if got := Shorten(text, 5); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func BenchmarkMaskerLog(b *testing.B) {
	var m Masker
	m.Learn(parsed(b, podWithPassword(unremarkable)))

	b.SetBytes(int64(len(strings.Join(logLines, ""))))
	b.ReportAllocs()
	for b.Loop() {
		for i := range logLines {
			m.Log(logLines[i : i+1])
		}
	}
}

func BenchmarkLearn(b *testing.B) {
	pod := parsed(b, podWithPassword(unremarkable))

	for b.Loop() {
		new(Masker).Learn(pod)
	}
}
