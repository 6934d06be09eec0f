package rbac

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fathom/analysis/rbac"
	"fathom/cluster"
	"fathom/test/kit/testapi"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Some authorizers cannot list what they allow. Then the view says so, and does not pretend that this is all.
func TestCanISaysWhatIsUnknown(t *testing.T) {
	for _, status := range []string{`{"resourceRules":[]}`, `{"resourceRules":[],"incomplete":true}`, `{"evaluationError":"webhook authorizer does not support user rule resolution"}`} {
		srv := testapi.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
			asked := r.URL.Path == "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"
			if asked {
				fmt.Fprintf(w, `{"apiVersion":"authorization.k8s.io/v1","kind":"SelfSubjectRulesReview","status":%s}`, status)
			}
			return asked
		})
		p, err := CanIView().Open(testenv.OfServer(t, srv, false), pane.Ref{View: "can-i"})
		if err != nil {
			t.Fatal(err)
		}
		p.Open()
		testviews.CarryOut(p.(pane.Starter).Start())
		p.Close()
		if st := p.State(); st.Partial == strings.HasSuffix(status, "[]}") || st.Partial != strings.Contains(st.Why, "you may have more permissions") {
			t.Errorf("%s: %+v", status, st)
		}
	}
}

// Without a question, the view says once how to ask one.
func TestWhoCanSaysHowToAsk(t *testing.T) {
	p, err := newWhoCan(testenv.OfOrigin(t, testorigin.New()), pane.Ref{View: "who-can"})
	if err != nil {
		t.Fatal(err)
	}
	p.Open()
	if s := testviews.Frame(p, 78, 20); !strings.Contains(s, needsBoth) || strings.Contains(s, "not available") || p.State().Why != "" {
		t.Errorf("%+v\n%s", p.State(), s)
	}
	if _, _, err := p.(views.Printer).Print(false); err == nil || err.Error() != needsBoth {
		t.Errorf("printed: %v", err)
	}
}

// Enter on a service account opens what it may do and where, and on a binding what it allows.
func TestRulesOfAccountsAndBindings(t *testing.T) {
	role := func(namespace, verb string) []string {
		return []string{`{"metadata":{"name":"r","namespace":"` + namespace + `"},"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["` + verb + `"]}]}`}
	}
	env := testenv.OfOrigin(t, testorigin.RBAC(map[string][]string{
		"ClusterRole": role("", "list"), "Role": role("shop", "get"),
		"RoleBinding": {`{"metadata":{"name":"b","namespace":"shop","uid":"u"},"roleRef":{"kind":"Role","name":"r"},
			"subjects":[{"kind":"ServiceAccount","namespace":"data","name":"robot"}]}`},
		"ClusterRoleBinding": {
			`{"metadata":{"name":"all"},"roleRef":{"kind":"ClusterRole","name":"r"},"subjects":[{"kind":"Group","name":"system:serviceaccounts"}]}`,
			`{"metadata":{"name":"others"},"roleRef":{"kind":"ClusterRole","name":"admin"},"subjects":[{"kind":"ServiceAccount","namespace":"shop","name":"robot"}]}`},
	}))
	for _, c := range []struct {
		of   kinds.Resource
		row  feed.Row
		want string
	}{
		{kinds.Resource{GVR: watchers.GVR("", "v1", "serviceaccounts"), Kind: "ServiceAccount"}, &kinds.Meta{Namespace: "data", Name: "robot"}, "everywhere list, shop get"},
		{kinds.Resource{GVR: watchers.GVR("rbac.authorization.k8s.io", "v1", "rolebindings"), Kind: "RoleBinding"}, &kinds.Meta{Namespace: "shop", Name: "b", UID: "u"}, " get"},
	} {
		to, _ := kube.RulesOf(c.of)(c.row)
		p, err := RulesView().Open(env, to)
		if err != nil {
			t.Fatal(err)
		}
		p.Open()
		testviews.CarryOut(p.(pane.Starter).Start())
		var got []string
		for _, r := range p.(answered).Shown.All() {
			got = append(got, r.(*rbac.Rule).Where+" "+strings.Join(slices.Sorted(maps.Keys(r.(*rbac.Rule).Verbs)), ","))
		}
		slices.Sort(got)
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %q, %+v", c.of.Kind, got, c.want, p.State())
		}
		p.Close()
	}
}

func TestRulesOfASubjectNameTheirBindings(t *testing.T) {
	role := func(name, resource, verb string) string {
		return fmt.Sprintf(`{"metadata":{"name":%q},"rules":[{"apiGroups":[""],"resources":[%q],"verbs":[%q]}]}`, name, resource, verb)
	}
	binding := func(namespace, name, role string) string {
		return fmt.Sprintf(`{"metadata":{"namespace":%q,"name":%q},"roleRef":{"kind":"ClusterRole","name":%q},"subjects":[{"kind":"User","name":"ada"}]}`,
			namespace, name, role)
	}
	env := testenv.OfOrigin(t, testorigin.RBAC(map[string][]string{
		"ClusterRole":        {role("read", "pods", "get"), role("remove", "pods", "delete"), role("peek", "secrets", "get")},
		"ClusterRoleBinding": {binding("", "removers", "remove"), binding("", "readers", "read")},
		"RoleBinding":        {binding("shop", "peekers", "peek")},
	}))

	p, err := RulesView().Open(env, pane.Ref{View: "rules", Object: pane.Object{Kind: "User", Name: "ada"}})
	if err != nil {
		t.Fatal(err)
	}
	p.Open()
	defer p.Close()
	testviews.CarryOut(p.(pane.Starter).Start())

	var got []string
	for _, row := range p.(answered).Shown.All() {
		rule := row.(*rbac.Rule)
		got = append(got, fmt.Sprint(rule.Resource, slices.Sorted(maps.Keys(rule.Verbs)), rule.Bindings))
	}
	if want := []string{"pods[delete get] [readers removers]", "secrets[get] [shop/peekers]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	for _, width := range []int{78, 198} {
		testviews.MustSay(t, testviews.Frame(p, width, 20), "readers, removers")
	}
}

func TestWhoCanSaysNothingBeforeItHasRead(t *testing.T) {
	p, err := newWhoCan(testenv.OfOrigin(t, testorigin.New()), pane.Ref{Namespace: "shop", Object: pane.Object{Name: "get secrets"}})
	if err != nil {
		t.Fatal(err)
	}
	if s := testviews.Frame(p, 100, 8); strings.Contains(s, "No role grants this permission") {
		t.Errorf("an answer before anything was read:\n%s", s)
	}
}

// A question is understood by the last discovery. Only a name that it does not have is asked for again.
func TestQuestionsUseTheLastDiscovery(t *testing.T) {
	var asked atomic.Int32
	srv := testapi.Start(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/api" {
			asked.Add(1)
		}
		return false
	})
	env := testenv.OfServer(t, srv, false)
	env.Resources = func() *cluster.Resources {
		return &cluster.Resources{List: []cluster.Resource{{Name: "pods", Kind: "Pod", Version: "v1", Namespaced: true}}}
	}
	for _, v := range []views.View{CanIView(), WhoCanView()} {
		for question, again := range map[string]bool{"get pods": false, "get widgets": true} {
			asked.Store(0)
			p, err := v.Open(env, pane.Ref{View: v.Name, Object: pane.Object{Name: question}})
			if err != nil {
				t.Fatal(err)
			}
			testviews.CarryOut(p.(pane.Starter).Start())
			if n := asked.Load(); n > 0 != again {
				t.Errorf(":%s %s: %d discoveries", v.Name, question, n)
			}
		}
	}
}

// What is typed after the name of a view is a question, a namespace or a filter.
func TestTypedQuestions(t *testing.T) {
	for typed, want := range map[string]string{
		"get /healthz":                           "get /healthz||",
		"shop /secrets":                          "|shop|secrets",
		"get pods/web --subresource log -n shop": "get pods/web --subresource=log|shop|",
		"get pods -n shop --subresource=log":     "get pods --subresource=log|shop|",
		"get pods --subresource -n shop":         "--subresource requires a subresource, such as log",
	} {
		var r pane.Ref
		err := CanIView().Arg(nil, &r, typed)
		got := r.Object.Name + "|" + r.Namespace + "|" + r.Filter
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %s, want %s", typed, got, want)
		}
	}
}

// Who may not read all bindings gets what can be known, and is never told that nobody may.
func TestWhoCanNamesTheMissingRight(t *testing.T) {
	o := testorigin.RBAC(map[string][]string{
		"Role":        {`{"metadata":{"name":"r","namespace":"shop"},"rules":[{"apiGroups":["*"],"resources":["roles"],"verbs":["get"]}]}`},
		"RoleBinding": {`{"metadata":{"name":"b","namespace":"shop"},"roleRef":{"kind":"Role","name":"r"},"subjects":[{"kind":"User","name":"ada"}]}`},
	})
	o.Deny(kinds.Resource{GVR: watchers.GVR("rbac.authorization.k8s.io", "v1", "clusterrolebindings")})
	const right = "not permitted to list clusterrolebindings"
	for question, want := range map[string]string{"get roles": "ada", "delete roles": "Unknown"} {
		p, err := newWhoCan(testenv.OfOrigin(t, o), pane.Ref{Namespace: "shop", Object: pane.Object{Name: question}})
		if err != nil {
			t.Fatal(err)
		}
		var printed strings.Builder
		err = views.Print(t.Context(), p, views.TableFormat, &printed)
		if err == nil || !strings.Contains(err.Error(), right) || strings.Contains(printed.String(), "ada") != (want == "ada") {
			t.Errorf("printing %s: %q, %v", question, printed.String(), err)
		}
		if s := testviews.Frame(p, 78, 20); !strings.Contains(s, want) || !strings.Contains(s, right) || strings.Contains(s, "No role") || !p.State().Partial {
			t.Errorf("%s: %+v\n%s", question, p.State(), s)
		}
	}
}
