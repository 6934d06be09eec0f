package rbac

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"fathom/analysis/rbac"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/feed"
)

// CanIView is the view for ":can-i", and for ":can-i delete pods".
func CanIView() views.View {
	return views.View{
		Name: "can-i", Aliases: []string{"can"}, Help: "what you may do here, or whether: can-i delete pods", Asks: true, On: []string{"can-i"}, Over: []keymap.Scope{keymap.Table}, Needs: views.Objects | views.APIServer, Open: newCanI,
		Arg: func(env *views.Env, r *pane.Ref, typed string) error {
			words := strings.Fields(typed)
			switch {
			case len(words) > 1 && !strings.ContainsAny(words[0][:1]+words[1][:1], "-/") && !strings.Contains(words[1], "="):
				r.Object.Name = words[0] + " " + words[1]
				return views.ParseScope(env, r, strings.Join(words[2:], " "))
			case len(words) > 0 && rbac.IsVerb(words[0]):
				return fmt.Errorf("type a resource after the verb: :can-i %s pods", words[0])
			}
			return views.ParseNamespace(env, r, typed)
		},
		Expects: []views.Argument{views.AVerb, views.AResource},
	}
}

func newCanI(env *views.Env, r pane.Ref) (pane.Pane, error) {
	scope := cmp.Or(rbac.Meaning(r.Object.Name), "namespace "+rbac.Asked(r.Namespace))
	return newRules(env, r, scope, func(ctx context.Context) ([]feed.Row, rbac.Answer, error) {
		k := env.Cluster.Kube()
		rules, a, err := rbac.CanI(ctx, env.Hub, k, r.Object.Name, r.Namespace)
		return rules, a, final(err)
	})
}
