package cluster

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

func testFleet(t *testing.T) {
	first, second := ownPair(t, scenario.FleetArgs...)
	fleet := scenario.NewFleet(t, first, second)

	t.Run("union", fleet.CheckUnion)
	t.Run("views", fleet.CheckViews)
	t.Run("writes", func(t *testing.T) { checkWritesFollowConfirmations(t, first, second) })
	t.Run("random keys", func(t *testing.T) { fleet.CheckRandomKeys(t, scenario.Mash{Seed: 3, Inputs: 500}) })
	t.Run("outages", fleet.CheckOutages)
}

// twins is a merged list of equal ConfigMaps, with a recording proxy for each context.
type twins struct {
	*testcluster.Terminal
	recorders map[string]*testcluster.Recorder
	rows      int
}

const twinsPerCluster = 40

// openTwins selects eu, us and us-locked. The last two lead to the same cluster.
func openTwins(t *testing.T, eu, us *testcluster.Cluster) *twins {
	for _, c := range []*testcluster.Cluster{eu, us} {
		maps := c.Kube(t).CoreV1().ConfigMaps("default")

		for i := range twinsPerCluster {
			twin := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("twin-%02d", i)}}
			if _, err := maps.Create(t.Context(), twin, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	}

	x := &twins{rows: 3 * twinsPerCluster, recorders: map[string]*testcluster.Recorder{}}
	files := map[string]string{}
	for name, c := range map[string]*testcluster.Cluster{"eu": eu, "us": us, "us-locked": us, "other": eu} {
		x.recorders[name] = testcluster.NewRecorder(t, c)
		files[name] = x.recorders[name].Kubeconfig()
	}

	config := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(config, []byte("contexts:\n  us-locked: {locked: true}\ngroups:\n  twins: [eu, us*]\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	env := append(testcluster.Without(eu.Env(t), "KUBECONFIG=", "ETCDCTL_"), "KUBECONFIG="+testcluster.JoinKubeconfigs(t, "other", files))
	x.Terminal = testcluster.Open(t, 120, 40, env, "--config "+config+" -c 'configmaps default @twins /twin'")
	x.WaitFor("same cluster or restored copies, listed once for each: us, us-locked")
	x.waitForRows()
	return x
}

// waitForRows allows for each cluster's kube-root-ca.crt.
func (x *twins) waitForRows() { x.WaitFor(fmt.Sprintf(" %d of %d in 3 clusters", x.rows, x.rows+3)) }

// writes returns how many changes each context has been sent. A dry run changes nothing.
func (x *twins) writes() map[string]int {
	counts := map[string]int{}

	for name, recorder := range x.recorders {
		for _, r := range recorder.Requests() {
			isDryRun := strings.Contains(r.Query, "dryRun") || strings.Contains(string(r.Body()), "dryRun")
			if r.Method != http.MethodGet && !strings.Contains(r.Path, "/selfsubject") && !isDryRun {
				counts[name]++
			}
		}
	}

	return counts
}

var (
	namedCluster = regexp.MustCompile(`─ ([\w-]+) ─╮`) // in the dialog's border
	askedPhrase  = regexp.MustCompile(`Type (\S+) to continue`)
)

// deleteSelected confirms whatever is asked, and returns the context that the confirmation named first.
func (x *twins) deleteSelected() (context string, confirmed bool) {
	x.Keys("C-d")
	screen := x.WaitUntil("a confirmation or a refusal", func(s string) bool {
		return askedPhrase.MatchString(s) || strings.Contains(s, "is locked by your configuration")
	})
	context = namedCluster.FindStringSubmatch(screen)[1]

	if phrase := askedPhrase.FindStringSubmatch(screen); phrase != nil {
		x.Answer(phrase[1])
		confirmed = true
	} else {
		x.Keys("Escape")
	}

	x.WaitGone("╭─ Delete")
	return context, confirmed
}

func checkWritesFollowConfirmations(t *testing.T, eu, us *testcluster.Cluster) {
	x := openTwins(t, eu, us)
	x.checkNamesakeIsSpared(t, eu)

	keys := []string{"j", "j", "j", "k", "Space j", "G", "PageDown", "PageUp", "O", "S-Right", "N"}
	random := rand.New(rand.NewPCG(1, 2))
	named := map[string]int{}

	for round := 0; round < 12 || len(named) < 3; round++ {
		pressed := []string{`C-\`, "G", "g"}
		for range 1 + random.IntN(8) {
			pressed = append(pressed, strings.Fields(keys[random.IntN(len(keys))])...)
		}
		x.Keys(pressed...)

		before := x.writes()
		context, confirmed := x.deleteSelected()
		named[context]++

		for name, count := range x.writes() {
			if count != before[name] && (name != context || !confirmed) {
				t.Fatalf("after %v, the confirmation named %s, but %s was changed", pressed, context, name)
			}
		}

		deleted := x.writes()[context] - before[context]
		if confirmed == (deleted == 0) || confirmed == (context == "us-locked") {
			t.Fatalf("after %v, %s was sent %d changes; confirmed: %t", pressed, context, deleted, confirmed)
		}

		if context == "us" {
			deleted *= 2
		}
		x.rows -= deleted
		x.waitForRows()
	}

	if requests := x.recorders["other"].Requests(); len(requests) > 0 {
		t.Errorf("the current context was not selected, but was sent %v", requests)
	}
	if writes := x.writes(); writes["eu"] == 0 || writes["us"] == 0 || writes["us-locked"] > 0 {
		t.Errorf("the changes by context are %v", writes)
	}
}

func (x *twins) checkNamesakeIsSpared(t *testing.T, eu *testcluster.Cluster) {
	x.Keys("G", "g")
	x.WaitUntil("the cursor on eu's first twin", regexp.MustCompile(`▸ eu +twin-00`).MatchString)

	eu.Kubectl(t, "delete", "configmap", "-n", "default", "twin-00")
	x.rows--
	x.waitForRows()

	x.Keys("C-d")
	if screen := x.WaitFor("no longer listed"); strings.Contains(screen, "╭─ Delete") {
		t.Fatalf("the key went to a namesake:\n%s", screen)
	}
}
