package edits

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
)

func object(t *testing.T, text string) map[string]any {
	t.Helper()
	var o map[string]any
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		t.Fatal(err)
	}
	return o
}

const deployment = `{"metadata":{"name":"web","labels":{"app":"web"}},"spec":{"replicas":3,"template":{"spec":{
	"containers":[{"name":"app","image":"web:1","args":["-v"]},{"name":"proxy","image":"proxy:1"}]}}}}`

func TestBetween(t *testing.T) {
	was := object(t, deployment)
	is := object(t, strings.NewReplacer(`web:1`, `web:2`, `"replicas":3,`, ``, `"app":"web"`, `"app":"web","tier":"front"`).Replace(deployment))
	all := Between(was, is)
	var fields []string
	for _, e := range all {
		fields = append(fields, e.Field())
	}
	want := "metadata.labels.tier spec.replicas spec.template.spec.containers[app].image"
	if got := strings.Join(fields, " "); got != want {
		t.Fatalf("fields %s, want %s", got, want)
	}
	if all[1].Was != int64(3) || all[1].Is != nil {
		t.Errorf("replicas %#v", all[1])
	}
}

// An edit reaches its field although others have changed since, but not if it is the same field.
func TestApplyToNewerVersion(t *testing.T) {
	was := object(t, deployment)
	image := Between(was, object(t, strings.Replace(deployment, "web:1", "web:2", 1)))
	now := object(t, strings.Replace(deployment, "proxy:1", "proxy:7", 1))
	if c := Apply(now, image); c != nil {
		t.Fatalf("conflicts %+v", c)
	}
	if want := object(t, strings.NewReplacer("web:1", "web:2", "proxy:1", "proxy:7").Replace(deployment)); !reflect.DeepEqual(now, want) {
		t.Errorf("got %v", now)
	}
	now = object(t, strings.Replace(deployment, "web:1", "web:9", 1))
	c := Apply(now, image)
	if len(c) != 1 || c[0].Was != "web:9" || !reflect.DeepEqual(now, object(t, strings.Replace(deployment, "web:1", "web:9", 1))) {
		t.Errorf("conflicts %+v, object %v", c, now)
	}
	// A container that was renamed meanwhile cannot get a field, and the others do not change either.
	port := []Edit{{Path: []string{"spec", "replicas"}, Was: int64(3), Is: int64(4)}, {Path: []string{"spec", "template", "spec", "containers", "[proxy]", "tty"}, Is: true}}
	now = object(t, strings.Replace(deployment, `"proxy"`, `"sidecar"`, 1))
	if c := Apply(now, port); len(c) != 1 || !reflect.DeepEqual(now, object(t, strings.Replace(deployment, `"proxy"`, `"sidecar"`, 1))) {
		t.Errorf("conflicts %+v, object %v", c, now)
	}
	if c := Apply(object(t, deployment), []Edit{{Path: []string{"data", "password"}, Lost: true}}); len(c) != 1 {
		t.Errorf("a lost value was applied: %+v", c)
	}
}

// Any change can be made and taken back, and its merge patch has the same effect.
func TestRoundTrip(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		a, b := random(r, 4).(map[string]any), random(r, 4).(map[string]any)
		all, got := Between(a, b), runtime.DeepCopyJSON(a)
		if c := Apply(got, all); c != nil || !reflect.DeepEqual(got, b) || !Made(got, all) {
			t.Fatalf("from %v\nto   %v\ngot  %v (conflicts %v)", a, b, got, c)
		}
		if c := Apply(got, Reverse(all)); c != nil || !reflect.DeepEqual(got, a) {
			t.Fatalf("back from %v\nto   %v\ngot  %v (conflicts %v)", b, a, got, c)
		}
		if got := merge(runtime.DeepCopyJSON(a), Patch(a, b)); !reflect.DeepEqual(got, b) {
			t.Fatalf("patched %v\nto   %v\ngot  %v", a, b, got)
		}
	}
}

// merge applies a merge patch as RFC 7386 describes it.
func merge(o, patch map[string]any) map[string]any {
	for k, v := range patch {
		m, isMap := v.(map[string]any)
		was, _ := o[k].(map[string]any)
		switch {
		case v == nil:
			delete(o, k)
		case isMap && was != nil:
			o[k] = merge(was, m)
		default:
			o[k] = v
		}
	}
	return o
}

// random returns an object with few different keys and values, so that two of them have much in common.
func random(r *rand.Rand, depth int) any {
	m := map[string]any{}
	for _, k := range []string{"a", "b", "c"} {
		switch n := r.IntN(6); {
		case n == 0:
		case n < 3 && depth > 0:
			m[k] = random(r, depth-1)
		case n == 3 && depth > 0:
			list := []any{}
			for i := range r.IntN(3) {
				e := random(r, 0).(map[string]any)
				e["name"] = string(rune('x' + i))
				list = append(list, e)
			}
			m[k] = list
		default:
			m[k] = int64(r.IntN(3))
		}
	}
	return m
}
