package k9s

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	contextFlag = regexp.MustCompile(`--(kube-?)?context\b`)
	// contextArgument is $CONTEXT as an argument of its own.
	contextArgument = regexp.MustCompile(`(?i)(^|\s)["']?\$\{?CONTEXT\}?["']?(\s|$)`)
	// Of these programs, helm obeys HELM_KUBECONTEXT, and the others reach no cluster.
	harmlessPrograms = []string{"helm", "[", "test", "echo", "printf"}
	// kubeconfigAssignment precedes the value in KUBECONFIG=$KUBECONFIG.
	kubeconfigAssignment = regexp.MustCompile(`\bKUBECONFIG=["']?$`)
)

// UsesCurrentContext reports whether a plugin passes $KUBECONFIG to a command without naming a context. That command
// reads only the user's file, and so goes to its current-context, whatever the environment says.
func (p Plugin) UsesCurrentContext() bool {
	words := []string{p.Command}

	for i, arg := range p.Args {
		if !p.isScript(i) {
			words = append(words, arg)
			continue
		}

		for _, command := range splitScript(arg) {
			if lacksContext(command, true) {
				return true
			}
		}
	}

	commands := append([]string{strings.Join(words, " ")}, p.Pipes...)
	return slices.ContainsFunc(commands, func(command string) bool { return lacksContext(command, false) })
}

func lacksContext(command string, inScript bool) bool {
	program, _, _ := strings.Cut(strings.TrimSpace(command), " ")
	positional := contextArgument.MatchString(command) && !strings.Contains(command, "--kubeconfig")
	if slices.Contains(harmlessPrograms, filepath.Base(program)) || contextFlag.MatchString(command) || positional {
		return false
	}

	getsFile := false
	only := Vars{Own: map[string]string{"KUBECONFIG": ""}}
	_, _ = only.replace(command, func(at int, name, _ string) string { // only values of the cluster are refused
		keepsEnvironment := inScript && reassignsKubeconfig(command[:at], name)
		getsFile = getsFile || !keepsEnvironment
		return ""
	})
	return getsFile
}

// reassignsKubeconfig reports whether a variable, with the text before it, is KUBECONFIG=$KUBECONFIG.
func reassignsKubeconfig(before, name string) bool {
	return name == "KUBECONFIG" && kubeconfigAssignment.MatchString(before)
}
