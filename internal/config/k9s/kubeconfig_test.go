package k9s

import (
	"slices"
	"strings"
	"testing"
)

func TestUsesCurrentContext(t *testing.T) {
	script := func(text string) Plugin { return Plugin{Command: "sh", Args: []string{"-c", text}} }
	kubectl := func(args string) Plugin { return Plugin{Command: "kubectl", Args: strings.Fields(args)} }

	for _, test := range []struct {
		plugin Plugin
		want   bool
	}{
		{kubectl("delete pod $NAME"), false},
		{kubectl("--kubeconfig $KUBECONFIG delete pod $NAME"), true},
		{kubectl("--kubeconfig=${kubeconfig} label pod $NAME from=$CONTEXT"), true},
		{kubectl("--kubeconfig $KUBECONFIG --context $CONTEXT"), false},
		{kubectl("--kubeconfig $KUBECONFIG --context=management"), false},
		{Plugin{Command: "env", Args: []string{"KUBECONFIG=$KUBECONFIG", "kubectl"}}, true},
		{Plugin{Command: "echo", Args: []string{"$CONTEXT"}, Pipes: []string{"kubectl --kubeconfig $KUBECONFIG apply -f -"}}, true},
		{script(`echo $CONTEXT $(kubectl --kubeconfig $KUBECONFIG config current-context)`), true},
		{script(`kubectl --context $CONTEXT get cm -o yaml | kubectl --kubeconfig "$KUBECONFIG" apply -f -`), true},
		{script("kubectl --kubeconfig $KUBECONFIG \\\n  --context $CONTEXT get pods | less"), false},
		{script(`kubectl --kubeconfig $KUBECONFIG get pods # runs in $CONTEXT`), true},
		{script(`kubectl --kubeconfig $KUBECONFIG create cm note --from-literal="m=done in $CONTEXT by me"`), true},
		{script(`diff <(kubectl --kubeconfig $KUBECONFIG get pods) <(echo $CONTEXT )`), true},
		{script(`F=$(echo $KUBECONFIG | cut -d: -f1); kubectl --kubeconfig "$F" get pods`), true},
		{script(`flags=(--kubeconfig $KUBECONFIG); kubectl "${flags[@]}" get pods`), true},
		{script(`kubectl --kubeconfig $KUBECONFIG get pods ${COL-%CPU/R} "`), true},
		{script(`kubectl --context $CONTEXT get cm $(echo row) --kubeconfig $KUBECONFIG`), false},
		{script(`K="kubectl --kubeconfig $KUBECONFIG"; $K --context $CONTEXT get pods`), false},
		{script(`[ -n "$KUBECONFIG" ] && kubectl --context $CONTEXT get pods`), false},
		{script(`if helm --kubeconfig $KUBECONFIG status web; then echo fine; fi`), false},
		{script(`helm --kubeconfig $KUBECONFIG list`), false},
		{script(`report "$KUBECONFIG" "$CONTEXT"`), false},
		{script(`export KUBECONFIG="$KUBECONFIG"; kubectl get pods`), false},
	} {
		if got := test.plugin.UsesCurrentContext(); got != test.want {
			t.Errorf("%s %q %q: got %t", test.plugin.Command, test.plugin.Args, test.plugin.Pipes, got)
		}
	}
}

func TestScriptKeepsTheKubeconfigOfItsEnvironment(t *testing.T) {
	vars := Vars{Own: map[string]string{"KUBECONFIG": "config"}}

	argv, env, err := vars.Command(Plugin{Command: "sh", Args: []string{"-c", "KUBECONFIG=$KUBECONFIG tool $KUBECONFIG"}})
	if err != nil || argv[2] != "KUBECONFIG=${KUBECONFIG} tool ${FATHOM_0}" || !slices.Equal(env, []string{"FATHOM_0=config"}) {
		t.Errorf("got %q with %q, %v", argv, env, err)
	}
}
