package credentials

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// loginClock has some contexts with one plugin and kubeconfig, whose heartbeats ask for credentials every second. It is
// for a synctest bubble, in which a run of the plugin takes no time.
type loginClock struct {
	*testing.T
	gate      Gate
	dir       string
	providers []*Provider
	seconds   int
	rejects   bool // the API server
}

// inLoginBubble runs a test with one context and with three. The plugin runs script in the directory of the kubeconfig.
func inLoginBubble(t *testing.T, script string, test func(*loginClock)) {
	t.Setenv("KUBERC", "off")

	for _, contexts := range []int{1, 3} {
		t.Run(fmt.Sprint(contexts, " contexts"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &loginClock{T: t, dir: t.TempDir()}
				for i := range contexts {
					c.connect(fmt.Sprint("context-", i), script)
				}
				test(c)
			})
		})
	}
}

func (c *loginClock) connect(name, script string) {
	p, err := New(&rest.Config{ExecProvider: &clientcmdapi.ExecConfig{
		APIVersion: "client.authentication.k8s.io/v1", Command: "/bin/sh",
		Args: []string{"-c", `cd "$0"; echo >>runs; ` + script, c.dir},
	}}, nil)
	if err != nil {
		c.Fatal(err)
	}
	c.Cleanup(p.Close)

	p.Gate, p.Context = &c.gate, name
	p.WatchKubeconfig([]string{filepath.Join(c.dir, "kubeconfig")})
	c.providers = append(c.providers, p)
}

func (c *loginClock) write(name string) {
	if err := os.WriteFile(filepath.Join(c.dir, name), fmt.Append(nil, strings.Repeat("x", c.seconds)), 0o600); err != nil {
		c.Fatal(err)
	}
}

// expect lets time pass, and compares the seconds since the start at which the plugin has run. each may be nil.
func (c *loginClock) expect(d time.Duration, each func(), want ...int) {
	c.Helper()

	var got []int
	for range int(d / time.Second) {
		if each != nil {
			each()
		}
		for _, p := range c.providers {
			if creds, err := p.get(c.Context()); err == nil {
				p.answered(creds, c.rejects)
			}
		}

		if runs := filepath.Join(c.dir, "runs"); os.Remove(runs) == nil {
			got = append(got, c.seconds)
		}
		c.seconds++
		time.Sleep(time.Second)
	}

	if !slices.Equal(got, want) {
		c.Errorf("the plugin ran at seconds %v, want %v", got, want)
	}
}

const succeeds = `echo '{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"t"}}'`

func TestUnattendedLoginsBackOff(t *testing.T) {
	inLoginBubble(t, "exit 1", func(c *loginClock) {
		c.expect(45*time.Minute, nil, 0, 5, 15, 15+2*60, 15+6*60, 15+14*60, 15+29*60, 15+44*60)
	})
}

func TestRejectedCredentialsAreFailedLogins(t *testing.T) {
	inLoginBubble(t, succeeds, func(c *loginClock) {
		c.rejects = true
		c.expect(4*time.Minute, nil, 0, 5, 15, 135)

		c.rejects = false
		c.gate.NoteKey()
		c.expect(time.Minute, nil, 240)

		c.rejects = true // the count begins again
		c.expect(time.Minute, nil, 301, 306, 316)
	})
}

func TestKeyRetriesAtOnceButNotEveryKey(t *testing.T) {
	inLoginBubble(t, "exit 1", func(c *loginClock) {
		c.expect(30*time.Second, nil, 0, 5, 15)
		c.expect(150*time.Second, c.gate.NoteKey, 30, 90, 150)
		c.expect(10*time.Minute, nil, 210) // for the last keys
	})
}

func TestChangedKubeconfigRetriesAtOnce(t *testing.T) {
	inLoginBubble(t, "[ -e fixed ] && "+succeeds, func(c *loginClock) {
		c.expect(30*time.Second, nil, 0, 5, 15)

		c.write("fixed")
		c.expect(30*time.Second, nil)

		c.write("kubeconfig")
		c.expect(time.Minute, nil, 60)
	})
}

func TestPluginThatWritesTheKubeconfigDoesNotRestartItself(t *testing.T) {
	inLoginBubble(t, "echo >>kubeconfig; exit 1", func(c *loginClock) {
		c.expect(3*time.Minute, nil, 0, 5, 15, 135)
	})
}
