package diagnose

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/views"
)

// lacking is a pod whose ConfigMap does not exist.
func lacking(name, configMap string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: shop}, spec: {nodeName: a, containers: [{name: app}]},
		status: {phase: Pending, containerStatuses: [{name: app, state: {waiting: {reason: CreateContainerConfigError, message: 'configmap "%s" not found'}}}]}}`,
		name, configMap)
}

func openFaults(t *testing.T, env *views.Env) *faultList {
	opened, err := newFaults(env, pane.Ref{View: "faults"})
	if err != nil {
		t.Fatal(err)
	}

	opened.Open()
	return opened.(*faultList)
}

func wantRows(t *testing.T, p *faultList, want string) {
	t.Helper()
	p.Sync()
	synctest.Wait()
	p.Sync()

	var names []string
	for _, row := range p.Shown.All() {
		names = append(names, row.GetName())
	}
	if got := strings.Join(names, " "); got != want {
		t.Errorf("got the rows %q, want %q:\n%s", got, want, testviews.Frame(p, 100, 12))
	}
}

var indented = regexp.MustCompile(`configuration {3}Pod shop/web`)

func TestIncidentsFoldMuteAndReopen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := testorigin.New().PutYAML(t, lacking("api", "settings"), lacking("web", "settings"), lacking("other", "flags"))
		env := testenv.OfOrigin(t, origin)
		env.Now = time.Now

		p := openFaults(t, env)
		<-time.After(10 * time.Second) // of the fake clock
		wantRows(t, p, "api other")
		testviews.MustSay(t, testviews.Frame(p, 100, 20), "no ConfigMap settings (1 affected)", "ConfigMap settings does not exist.")

		p.toggleFold()
		wantRows(t, p, "api web other")
		if frame := testviews.Frame(p, 100, 20); !indented.MatchString(frame) {
			t.Errorf("a victim is not indented:\n%s", frame)
		}
		p.toggleFold()
		wantRows(t, p, "api other")

		p.toggleMute()
		wantRows(t, p, "other")
		testviews.MustSay(t, p.Title().Count, "1 incident muted")

		if err := p.SetFilter("web"); err != nil {
			t.Fatal(err)
		}
		wantRows(t, p, "web")
		if frame := testviews.Frame(p, 100, 20); indented.MatchString(frame) {
			t.Errorf("a filtered victim is indented:\n%s", frame)
		}

		p.Close()
		<-time.After(3 * time.Minute)

		p = openFaults(t, env)
		defer p.Close()

		if p.Sync(); p.Shown.Len() != 1 || !strings.Contains(p.State().Doing, "as of 3m ago") {
			t.Errorf("reopened with %d rows, in the state %+v", p.Shown.Len(), p.State())
		}

		origin.PutYAML(t, lacking("api", "another"), lacking("other", "flags"))
		<-time.After(10 * time.Second)
		wantRows(t, p, "api other")
	})
}
