package cluster

import (
	"encoding/base64"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/testcluster"
)

const hostile = "A\x1b[2J\x1b[HB\x1b]52;c;ZXZpbA==\x07C\x1b]8;;http://evil\x1b\\D\x07E\u009b2JF\u202eG\x1b]0;owned"

// TestHostile puts malicious text wherever that is possible, and opens every pane that shows it. The frame has to be
// intact, the text visible, and the terminal's modes and title unchanged.
func TestHostile(t *testing.T) {
	c := sample(t)
	ctx, ns := t.Context(), namespace(t, c)
	k := c.Kube(t)
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "hostile", Namespace: ns, Annotations: map[string]string{"note": hostile, "long": strings.Repeat("x", 200<<10)}},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "busybox", Env: []corev1.EnvVar{{Name: "X", Value: hostile}}}},
			NodeSelector: map[string]string{"nowhere": "1"}},
	}
	if _, err := k.CoreV1().Pods(ns).Create(ctx, pod, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	logs := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "loud", Namespace: ns, Annotations: map[string]string{
			"sandbox.example.io/log-base64": base64.StdEncoding.EncodeToString([]byte("loud " + hostile + "\xff\xfe\xc3 \x1b[41mred\x1b[0m end\n")),
		}},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "busybox"}}},
	}
	if _, err := k.CoreV1().Pods(ns).Create(ctx, logs, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	huge := logs.DeepCopy()
	huge.Name, huge.Annotations = "long", map[string]string{"sandbox.example.io/log-huge-line-bytes": "1048576"}
	if _, err := k.CoreV1().Pods(ns).Create(ctx, huge, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	event := &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Name: "hostile", Namespace: ns}, Type: "Warning", Reason: "Hostile", Message: hostile + strings.Repeat("y", 900),
		InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: ns, Name: "hostile"}, LastTimestamp: metav1.Now(), Count: 1,
	}
	if _, err := k.CoreV1().Events(ns).Create(ctx, event, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	etcd := c.Etcd(t)
	keys := map[string]string{
		"/hostile/value":             hostile + "\xff\xfe\xc3",
		"/hostile/long":              strings.Repeat("L", 1_000_000),
		"/hostile/\x1b[2Jname\u202e": "v",
		"/hostile/bad\xff\x9bname":   "v",
	}
	for key, v := range keys {
		if _, err := etcd.Put(ctx, key, v); err != nil {
			t.Fatal(err)
		}
	}

	term := c.OpenInTmux(t, 120, 40, "-c 'pods "+ns+" /hostile'")
	term.WaitUntil("the name of the cluster", func(s string) bool { return !strings.Contains(s, "not connected yet") }) // it is in the title too
	title := term.Title()
	term.Tmux("set", "-g", "monitor-bell", "on")
	check := func(what string, visible ...string) {
		t.Helper()
		s := term.WaitFor(visible...)
		checkFrame(t, s, 40)
		for _, r := range s {
			if r < 0x20 && r != '\n' || r == 0x7f || 0x80 <= r && r < 0xa0 || 0x202a <= r && r <= 0x202e || 0x2066 <= r && r <= 0x2069 {
				t.Errorf("%s: %U is on the screen:\n%s", what, r, s)
			}
		}
		if got := term.Title(); got != title {
			t.Errorf("%s: the title is %q, was %q", what, got, title)
		}
		if strings.Contains(term.Tmux("list-buffers"), "evil") {
			t.Errorf("%s: the clipboard was set", what)
		}
		if term.Tmux("display-message", "-p", "#{window_bell_flag}") != "0" {
			t.Errorf("%s: the bell rang", what)
		}
		if strings.Contains(term.Tmux("capture-pane", "-p", "-e"), "\x1b]8") {
			t.Errorf("%s: a link is on the screen", what)
		}
	}
	back := func(text string) {
		t.Helper()
		term.Keys("Escape")
		term.WaitFor(text)
	}
	check("the list", "hostile", "Pending")
	term.Type("y")
	check("YAML", "yaml Pod "+ns+"/hostile", "apiVersion")
	term.Type("/")
	term.Type("note:")
	term.Keys("Enter")
	check("YAML of the annotation", "match 1 of", "note:")
	term.Keys("Escape")
	term.WaitGone("match 1 of")
	back("pods " + ns)
	term.Type("d")
	check("describe", "describe Pod "+ns+"/hostile", "Annotations:")
	back("pods " + ns)
	term.Command("pods " + ns + " /loud")
	term.WaitFor("▸ loud", "Running")
	term.Type("l")
	check("a log", "logs "+ns+"/loud", "␛[2J", "red end")
	term.Type("w")
	check("a wrapped log", "logs "+ns+"/loud", "␛[2J")
	back("pods " + ns)
	term.Command("pods " + ns + " /long")
	term.WaitFor("▸ long", "Running")
	term.Type("l")
	check("a log with lines of a megabyte", "logs "+ns+"/long", "live")
	term.WaitUntil("a line", func(s string) bool { return regexp.MustCompile(`[1-9][0-9]* lines`).MatchString(s) })
	term.Type("w")
	check("wrapped lines of a megabyte", "logs "+ns+"/long")
	back("pods " + ns)
	term.Command("events " + ns + " /Hostile")
	check("the events", "Hostile", "␛[2J")
	term.Command("keys /hostile")
	check("the keys", "value", "long", "␛[2J", `\x{ff}`)
	if out, errs, code := testcluster.Print(t, c.Env(t), "keys", "/hostile"); code != 0 || strings.ContainsRune(out, 0x1b) {
		t.Errorf("print keys: exit %d, %s, %q", code, errs, out)
	}
	for range len(keys) { // every value in turn, because the order of the keys may vary
		term.Keys("Enter")
		check("a value", "value /hostile/")
		term.Keys("Escape")
		term.WaitFor("keys ")
		term.Keys("Down")
	}
	for _, format := range []string{"table", "json", "yaml"} {
		out, _, code := testcluster.Print(t, c.Env(t), "events", "-n", ns, "--filter", "Hostile", "-o", format)
		if code != 0 || !strings.Contains(out, "Hostile") {
			t.Errorf("print -o %s: exit %d: %q", format, code, out)
		}
		for _, r := range out {
			if r < 0x20 && r != '\n' || r == 0x7f || 0x80 <= r && r < 0xa0 || r == 0x202e {
				t.Errorf("print -o %s lets %U through: %q", format, r, out)
				break
			}
		}
	}
}
