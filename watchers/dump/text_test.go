package dump

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func surround(before, after string) func(string) string {
	return func(text string) string { return before + text + after }
}

func indent(margin string) func(string) string {
	return func(text string) string {
		return margin + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\n"+margin) + "\n"
	}
}

// Two outputs in one file, in any two encodings, give the same objects however they were saved.
func TestTextAroundDocuments(t *testing.T) {
	for name, save := range map[string]func(string) string{
		"prompt":            surround("$ kubectl get cm -o yaml\n", "$ \n"),
		"Debian's prompt":   surround("Last login: Wed May  1\nme@box:~$ k get cm\n", "me@box:~$ exit\nlogout\n"),
		"Red Hat's prompt":  surround("[root@box ~]# oc get cm\n", "[root@box ~]# \n"),
		"root's prompt":     surround("# kubectl get cm\n", "#\n"),
		"PowerShell":        surround("PS C:\\> kubectl get cm\n", "PS C:\\>\n"),
		"script":            surround("\x1b[?2004hme@box:~$ k get cm\n\x1b[?2004l\r", ""),
		"table":             surround("$ kubectl get cm\nNAME  DATA\nc0    1\n$ kubectl get cm -o yaml\n", ""),
		"Markdown":          surround("Here it is.\n\nOutput:\n```yaml\n", "```\nAny idea?\n"),
		"stderr":            surround("Warning: v1 is deprecated: use v2\n", "error: no resource type \"x\": not found\n"),
		"indented":          indent("    "),
		"indented by a tab": indent("\t"),
		"CR":                strings.NewReplacer("\n", "\r").Replace,
	} {
		t.Run(name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(1, 3))
			first, second := randomList(r), randomList(r)
			for i := range second.Items {
				second.Items[i].Namespace = "store"
			}

			for _, a := range encodings(t, first) {
				for _, b := range encodings(t, second) {
					text := save(string(a)+"\n") + save(string(b)+"\n")

					d, err := openBytes(t, []byte(text), testOptions())
					must(t, err)

					got, complete := readConfigMaps(t, d)
					if !complete || d.Problems != nil || !reflect.DeepEqual(got, append(first.Items, second.Items...)) {
						t.Fatalf("%s\ngives:\n%s", text, describe(d, nil))
					}
				}
			}
		})
	}
}

func TestDamageIsNotSkippedAsText(t *testing.T) {
	const service = "apiVersion: v1\nkind: Service\nmetadata:\n  name: cut\n  namespace: shop\n  creationTimestamp: 2024-05-01T10:00:00Z\n"

	for text, want := range map[string]string{
		service + "  uid: a long\nline that was\nwrapped twice\nspec: {}\n": "invalid YAML",
		service + "--More--\n  uid: a\n":                                    "invalid YAML",
		"    phase: Running\n- " + onePod + "\nkind: List\n":                "line 2 is indented less than line 1",
		"$ kubectl get pods\n\n{\"a\" 1}":                                   "invalid JSON at byte 25",
		"<html>Bad Gateway</html>\n":                                        "neither JSON nor YAML",
	} {
		files := []txtar.File{{Name: "damaged.yaml", Data: []byte(text)}, {Name: "session.txt", Data: []byte("$ kubectl get pod web\n" + onePod)}}

		got := describe(openBytes(t, asTarGz(t, files), testOptions()))
		if !strings.Contains(got, want) || !strings.Contains(got, "pods v1: only partly collected") || strings.Contains(got, `"cut"`) {
			t.Errorf("%q: want %q in:\n%s", text, want, got)
		}
	}
}
