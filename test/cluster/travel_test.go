package cluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/testcluster"
)

// pastState is what the namespace "past" really contained at a time and a revision.
type pastState struct {
	at         string
	revision   string
	configMaps []string
}

// recordState waits for Lease renewals before and after its time, so that the time maps to this state.
func recordState(t *testing.T, c *testcluster.Cluster) pastState {
	t.Helper()

	list, err := c.Kube(t).CoreV1().ConfigMaps("past").List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}

	state := pastState{revision: list.ResourceVersion}
	for _, item := range list.Items {
		state.configMaps = append(state.configMaps, item.Name)
	}

	at := awaitRenewal(t, c, time.Now())
	awaitRenewal(t, c, at.Add(time.Second))
	state.at = at.Format(time.RFC3339Nano)
	return state
}

func awaitRenewal(t *testing.T, c *testcluster.Cluster, after time.Time) (renewed time.Time) {
	t.Helper()

	leases := c.Kube(t).CoordinationV1().Leases("kube-system")
	eventually(t, "a Lease renewal", func() error {
		list, err := leases.List(t.Context(), metav1.ListOptions{})
		if err != nil {
			return err
		}

		for _, lease := range list.Items {
			if at := lease.Spec.RenewTime; at != nil && at.After(after) {
				renewed = at.Time
				return nil
			}
		}
		return fmt.Errorf("none since %v", after)
	})

	return renewed
}

func printedNames(t *testing.T, env []string, args ...string) []string {
	t.Helper()

	stdout, stderr, code := testcluster.Print(t, env, append(args, "-o", "json")...)
	var rows []struct{ Name string }
	if err := json.Unmarshal([]byte(stdout), &rows); err != nil || code != 0 {
		t.Fatalf("print %q: exit code %d, %v\n%s%s", args, code, err, stdout, stderr)
	}

	var names []string
	for _, row := range rows {
		names = append(names, row.Name)
	}
	return slices.Sorted(slices.Values(names))
}

func mustExitWith(t *testing.T, env []string, wantCode int, args []string, texts ...string) {
	t.Helper()

	stdout, stderr, code := testcluster.Fathom(t, env, args...)
	output := strings.Join(strings.Fields(stdout+stderr), " ")
	if code != wantCode || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(output, text) }) {
		t.Errorf("%q: exit code %d, want %d and %q:\n%s%s", args, code, wantCode, texts, stdout, stderr)
	}
}

// testTimeTravel compares the past from etcd, from the API server and from a snapshot with what really was there.
func testTimeTravel(t *testing.T) {
	c := emptyAlone(t)
	env := c.Env(t)
	kubectl := func(line string) string { return c.Kubectl(t, strings.Fields(line)...) }

	kubectl("create namespace past")
	kubectl("-n past create configmap doomed --from-literal=color=green")
	kubectl("-n past create configmap settings --from-literal=color=red")
	kubectl("-n past create deployment web --image=web:1")
	c.Settle(t, "past")
	kubectl("-n past create role reader --verb=list --resource=pods,configmaps")
	kubectl("-n past create rolebinding reader --role=reader --user=jane")
	first := recordState(t, c)

	kubectl("-n past delete configmap doomed")
	kubectl(`-n past patch configmap settings -p {"data":{"color":"blue"}}`)
	kubectl("-n past create configmap later")
	kubectl("-n past delete deployment web")
	second := recordState(t, c)

	backup := filepath.Join(t.TempDir(), "backup.db")
	mustExitWith(t, env, 0, []string{"snapshot", "save", backup})

	sources := map[string]string{"etcd": "--source=etcd", "API server": "--no-etcd", "snapshot": "--source=" + backup}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		t.Run("print from "+name, func(t *testing.T) {
			for _, state := range []pastState{first, second} {
				for _, at := range []string{state.at, state.revision} {
					got := printedNames(t, env, "configmaps", "-n", "past", "--at", at, sources[name])
					if !slices.Equal(got, state.configMaps) {
						t.Errorf("at %s: %v, want %v", at, got, state.configMaps)
					}
				}
			}

			printAt := func(at string) []string { return []string{"print", "pods", "-n", "past", "--at", at, sources[name]} }
			mustExitWith(t, env, 0, printAt(first.at), "web-", "Running")
			mustExitWith(t, env, 1, printAt("2d"), "out of reach: the earliest available time is")
			mustExitWith(t, env, 1, printAt("999999999"), "in the future")
		})
	}

	t.Run("diff", func(t *testing.T) {
		for _, args := range [][]string{
			{first.at, second.at},
			{first.at, "--no-etcd"},
			{first.revision, second.revision, "--no-etcd"},
			{backup + "@" + first.at, backup},
		} {
			mustExitWith(t, env, 1, append([]string{"diff", "-n", "past", "-u"}, args...),
				"removed ConfigMap doomed", "added ConfigMap later", "removed Deployment web", "- color: red", "+ color: blue")
		}
	})

	t.Run("impersonation", func(t *testing.T) {
		got := printedNames(t, env, "configmaps", "-n", "past", "--as", "jane", "--at", first.revision)
		if !slices.Equal(got, first.configMaps) {
			t.Errorf("%v, want %v", got, first.configMaps)
		}

		asJane := []string{"print", "-n", "past", "--as", "jane", "--at"}
		mustExitWith(t, env, 1, append(asJane, first.revision, "secrets"), "forbidden: cannot list secrets")
		mustExitWith(t, env, 1, append(asJane, first.at, "pods"), "needs list on leases")
	})

	for _, flag := range []string{"--source=auto", "--no-etcd"} {
		t.Run("dashboard with "+flag, func(t *testing.T) {
			term := testcluster.Open(t, 120, 40, env, flag+" -c 'configmaps past /doomed'")
			term.WaitFor("live")

			term.Command("at "+first.at, "fathom PAST about", "/doomed", "1 of 3")
			term.Keys("C-d")
			term.WaitFor("not available in the past")
			term.Command("new configmap x", "not available in the past")

			term.Keys("C-p")
			term.WaitFor("ConfigMap", "at revision")
			term.Answer("y")
			eventually(t, "the restored ConfigMap", func() error {
				return c.KubectlCommand("-n", "past", "get", "configmap", "doomed").Run()
			})
			if color := kubectl("-n past get configmap doomed -o jsonpath={.data.color}"); color != "green" {
				t.Errorf("restored color = %q", color)
			}
			kubectl("-n past delete configmap doomed")
		})
	}

	t.Run("steps", func(t *testing.T) {
		term := testcluster.Open(t, 80, 24, env, "--no-etcd --ascii -c 'configmaps past' --at "+first.revision)
		term.WaitFor("fathom PAST", "revision "+first.revision, "doomed")

		term.Type(">>>>>>>>>>")
		term.WaitFor("live", "later")
		term.WaitGone("PAST")

		term.Type(",")
		term.WaitFor("fathom PAST", "10s earlier")
	})

	t.Run("compaction while the past is shown", func(t *testing.T) {
		term := testcluster.Open(t, 120, 40, env, "--no-etcd -c 'configmaps past' --at "+first.revision)
		term.WaitFor("doomed")

		etcd := c.Etcd(t)
		newest, err := etcd.Get(t.Context(), "any")
		if err == nil {
			_, err = etcd.Compact(t.Context(), newest.Header.Revision, clientv3.WithCompactPhysical())
		}
		if err != nil {
			t.Fatal(err)
		}

		term.Type("y") // a single object is never served from the watch cache
		term.WaitFor("no longer has revision " + first.revision)
	})
}
