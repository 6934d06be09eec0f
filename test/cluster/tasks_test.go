package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/api/resource"

	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// task is something that people do every day, with the keys for it from where each program starts. There is a word for
// each key that has a name; the others are typed letter by letter, and _ is a blank.
type task struct {
	what   string
	fathom []press
	// k9s are the keys of k9s 0.50, if it starts on the pods of the right namespace.
	k9s string
}

// press is some keys, and what is on the screen after them. Keys without that are the last ones, which would change something: they
// count, but are not pressed.
type press struct {
	keys string
	see  []string
}

// confirm answers the question before a change.
var confirm = press{keys: "y enter"}

var tasks = []task{
	{"See why a pod crashes", []press{{"/crash enter", []string{"▸ shop"}}, {"l", []string{"─ logs shop/recommendations-", "loading model"}}}, "/crash enter l"},
	{"Read the log of its previous run", []press{{"/crash enter", []string{"▸ shop"}}, {"p", []string{"panic: runtime error", "end of the previous log"}}}, "/crash enter p"},
	{"Follow the logs of all pods of a deployment", []press{{":dp enter", []string{"─ deployments", "payments", "✓ live"}}, {"/front enter", []string{"1 of ", "▸ shop", "✓ live"}}, {"l", []string{"─ logs deploy"}}},
		":dp enter /front enter l"},
	{"Follow a log, filter it, save it", []press{{"/front enter", []string{"▸ shop"}}, {"l", []string{"─ logs shop/frontend-"}}, {"/GET enter", []string{"/GET"}}, {"ctrl+s", []string{"save"}}, {keys: "enter"}},
		"/front enter l /GET enter ctrl+s"},
	{"Open a shell in a container", []press{{"/front enter", []string{"▸ shop"}}, {"s", []string{"root@frontend-"}}}, "/front enter s"},
	{"Forward a port", []press{{"/front enter", []string{"▸ shop"}}, {"F", []string{"Ports 8080:8080"}}, {keys: "enter"}}, "/front enter F enter enter enter enter"},
	{"Change the tag of an image", []press{{":dp enter", []string{"─ deployments", "payments", "✓ live"}}, {"/front enter", []string{"1 of ", "▸ shop", "✓ live"}}, {"i", []string{"─ Set image", "exporter:1.4.1"}},
		{"backspace 2 enter", []string{testcluster.AsksYes}}, confirm}, ":dp enter /front enter i tab backspace 2 enter enter"},
	{"Scale a deployment", []press{{":dp enter", []string{"─ deployments", "payments", "✓ live"}}, {"/front enter", []string{"1 of ", "▸ shop", "✓ live"}}, {"s", []string{"─ Scale", "Replicas"}},
		{"9 enter", []string{testcluster.AsksYes}}, confirm}, ":dp enter /front enter s backspace 9 enter enter"},
	{"Restart a deployment", []press{{":dp enter", []string{"─ deployments", "payments", "✓ live"}}, {"/front enter", []string{"1 of ", "▸ shop", "✓ live"}}, {"r", []string{"─ Restart", testcluster.AsksYes}}, confirm},
		":dp enter /front enter r tab enter"},
	{"Roll a deployment back", []press{{":dp enter", []string{"─ deployments", "payments", "✓ live"}}, {"/paym enter", []string{"1 of ", "▸ shop", "✓ live"}}, {"R", []string{"ROLLING BACK", "▸"}}, {"r", []string{"─ Roll back", testcluster.AsksYes}}, confirm},
		":dp enter /paym enter z down ctrl+l tab enter"},
	{"Delete anything", []press{{":cm enter", []string{"─ configmaps", "✓ live", "▸"}}, {"ctrl+d", []string{"─ Delete", testcluster.AsksYes}}, confirm}, ":cm enter ctrl+d tab enter"},
	{"Read the values of a Secret", []press{{":sec enter", []string{"─ secrets", "✓ live", "▸"}}, {"x", []string{"─ yaml Secret", "# Revealed"}}}, ":sec enter x"},
	{"Drain a node", []press{{":no enter", []string{"─ nodes", "✓ live", "▸"}}, {"r", []string{"─ Drain", "evicted"}}, confirm}, ":no enter r tab tab space tab tab tab tab tab enter"},
	{"Run a cron job now", []press{{":cj enter", []string{"─ cronjobs", "✓ live", "▸"}}, {"t", []string{"─ Run now", testcluster.AsksYes}}, confirm}, ":cj enter t tab enter"},
	{"See the pods of a node", []press{{":no enter", []string{"─ nodes", "✓ live", "▸"}}, {"enter", []string{"─ pods node/"}}}, ":no enter enter"},
	{"Apply the manifests in a folder", []press{{":dir_. enter", []string{"─ Apply", "ConfigMap default/applied will be created", testcluster.AsksYes}}, confirm}, ":dir_. enter a"},
	{"Watch a rollout, and see what holds it up", []press{{":dp enter", []string{"─ deployments", "payments", "✓ live"}}, {"/paym enter", []string{"degraded", "shop/payments:3.2.0-rc1"}}}, ":dp enter /paym enter enter"},
	{"See the events of an object", []press{{"/crash enter", []string{"▸ shop"}}, {"v", []string{"─ events pod/", "BackOff"}}}, "/crash enter d"},
	{"Describe an object", []press{{"/crash enter", []string{"▸ shop"}}, {"d", []string{"─ describe", "Restart Count"}}}, "/crash enter d"},
	{"Find a text in the YAML, and copy it all", []press{{"/crash enter", []string{"▸ shop"}}, {"y", []string{"─ yaml", "kind: Pod"}}, {"/image enter", []string{"/image"}}, {"c", []string{"yaml"}}},
		"/crash enter y /image enter c"},
	{"Go to another namespace", []press{{":po_data enter", []string{"─ pods data"}}}, ":po_data enter"},
	{"See only the pods with a label", []press{{":po_app=frontend enter", []string{"─ pods", "frontend-"}}}, ":po_app=frontend enter"},
	{"See which pods were restarted most", []press{{"T", []string{"RESTARTS▾", "▸ shop"}}}, "T"},
	{"See the objects of a custom resource", []press{{":crd enter", []string{"─ customresourcedefinitions", "✓ live", "▸"}}, {"enter", []string{"all namespaces"}}}, ":crd enter enter"},
	{"Go to the owner of an object, and back", []press{{"/crash enter", []string{"▸ shop"}}, {"J", []string{"─ replicasets"}}, {"esc", []string{"─ pods"}}}, "/crash enter J esc"},
	{"See why a pod has no node", []press{{"/huge enter", []string{"▸ batch"}}, {"W", []string{"The pod does not fit on any node"}}}, "/huge enter d"},
	{"See what uses a ConfigMap", []press{{":cm enter", []string{"─ configmaps", "✓ live", "▸"}}, {"u", []string{"─ usedby ConfigMap"}}}, ":cm enter u"},
	{"See what you may do", []press{{":can enter", []string{"─ can-i", "RESOURCE"}}}, ":can_u:me enter"},
	{"See the Helm releases", []press{{":hm enter", []string{"─ helm"}}}, ":hm enter"},
	{"See what belongs to each deployment", []press{{":xr enter", []string{"─ xray deployments", "└─ "}}}, ":xr_dp enter"},
	{"See which pods use most CPU, or memory", []press{{"C", []string{"CPU▾"}}, {"M", []string{"MEM▾"}}}, "C M"},
}

// fathomKeys returns the keys that a task needs in fathom.
func (t task) fathomKeys() string {
	var all []string
	for _, p := range t.fathom {
		all = append(all, p.keys)
	}
	return strings.Join(all, " ")
}

// splitKeys returns what a terminal sends for each key.
func splitKeys(keys string) (out []string) {
	for _, word := range strings.Fields(keys) {
		if len(word) > 1 && strings.ContainsRune(":/", rune(word[0])) {
			out = append(out, strings.Split(strings.ReplaceAll(word, "_", " "), "")...)
		} else {
			out = append(out, pty.Key(word))
		}
	}
	return out
}

// tasksTotal is the sentence in docs/start/k9s.md.
func tasksTotal() string {
	var ours, theirs int
	for _, t := range tasks {
		ours, theirs = ours+len(splitKeys(t.fathomKeys())), theirs+len(splitKeys(t.k9s))
	}

	return fmt.Sprintf("%d tasks take %d keys in fathom and %d in k9s", len(tasks), ours, theirs)
}

// No task takes more keys than in k9s, but for one where fathom asks and k9s does not. The document for those who know k9s says how many.
func TestKeysLikeK9s(t *testing.T) {
	for _, x := range tasks {
		f, k := len(splitKeys(x.fathomKeys())), len(splitKeys(x.k9s))
		if asks := x.fathom[len(x.fathom)-1].see == nil; f > k+1 || f > k && !asks {
			t.Errorf("%s: %d keys, k9s needs %d", x.what, f, k)
		}
	}
	text, err := os.ReadFile("../../docs/start/k9s.md")
	if err != nil {
		t.Fatal(err)
	}
	if want := tasksTotal(); !strings.Contains(string(text), want) {
		t.Errorf("docs/start/k9s.md does not say:\n%s", want)
	}
	if got := splitKeys("0 :dp enter ctrl+s"); !slices.Equal(got, []string{"0", ":", "d", "p", "\r", "\x13"}) {
		t.Errorf("keys %q", got)
	}
}

// onHighest is whether the cursor is on the first row, and none of the next uses more. Which pod that is changes with the time.
func onHighest(title string) func(*pty.Screen) bool {
	const header, rows = 2, 10
	return func(s *pty.Screen) bool {
		before, _, ok := strings.Cut(s.Row(header), title)
		end := utf8.RuneCountInString(before+title) - 1 // numbers end before the arrow
		var used []resource.Quantity
		for y := header + 1; ok && y <= header+rows; y++ {
			row := []rune(s.Row(y))
			cell := string(row[:min(end, len(row))])
			q, err := resource.ParseQuantity(cell[strings.LastIndexByte(cell, ' ')+1:])
			used, ok = append(used, q), err == nil
		}
		return ok && s.CursorRow() == header+1 && !slices.ContainsFunc(used, func(q resource.Quantity) bool { return q.Cmp(used[0]) > 0 })
	}
}

// on presses the keys, and waits for what they lead to.
func (p press) on(term *pty.Terminal) error {
	for _, k := range splitKeys(p.keys) {
		if err := term.Send(k); err != nil {
			return err
		}
	}

	_, err := term.WaitText(testcluster.Patience, p.see...)
	return err
}

// evictable gives the first node a pod to drain. Whether the scheduler puts CoreDNS there is a matter of chance.
const evictable = `
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: evictable, namespace: %s}
spec:
  selector: {matchLabels: {app: evictable}}
  template:
    metadata: {labels: {app: evictable}}
    spec:
      nodeName: cp-a1
      containers: [{name: app, image: "evictable:1"}]
`

// TestTasks does what people do every day, each time from the list of pods, where k9s starts, with the keys that
// docs/start/k9s.md compares with those of k9s.
func TestTasks(t *testing.T) {
	c := sample(t)
	own := namespace(t, c)
	c.Apply(t, fmt.Sprintf(evictable, own))
	c.Settle(t, own)

	dir := t.TempDir()
	manifest := `{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"applied","namespace":"default"}}`
	if err := os.WriteFile(filepath.Join(dir, "applied.json"), []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, x := range tasks {
		term, err := pty.Start(testcluster.Binary(t, "fathom"), []string{"pods", "-A"}, pty.Options{Cols: 120, Rows: 40, Env: c.Env(t), Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := term.WaitText(testcluster.Patience, "─ pods", "✓ API up", "✓ live"); err != nil {
			t.Fatal(err)
		}
		for _, p := range x.fathom {
			if p.see == nil {
				break
			}
			if err := p.on(term); err != nil {
				t.Errorf("%s: %s: %v", x.what, p.keys, err)
				break
			}
			if title := p.see[0]; title == "CPU▾" || title == "MEM▾" {
				if _, err := term.Wait(testcluster.Patience, "the cursor on the highest "+title, onHighest(title)); err != nil {
					t.Errorf("%s: %s: %v", x.what, p.keys, err)
				}
			}
		}
		t.Logf("%s: %d keys (%s), in k9s %d (%s)", x.what, len(splitKeys(x.fathomKeys())), x.fathomKeys(), len(splitKeys(x.k9s)), x.k9s)
		_ = term.Close()
	}
}
