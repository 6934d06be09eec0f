package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/private"
	"fathom/ui/term"
	"fathom/views"
)

// kubeconfig returns the file that kubectl should read, or several of them, as in KUBECONFIG.
func (f *flags) kubeconfig() string {
	if f.kube.KubeConfig != nil && *f.kube.KubeConfig != "" {
		return *f.kube.KubeConfig
	}
	if env := os.Getenv("KUBECONFIG"); env != "" {
		return env
	}
	return filepath.Join(os.Getenv("HOME"), ".kube", "config")
}

// foreground runs a program, and waits for Enter if it has failed, so that its message can be read. Ctrl-C is for the program.
const foreground = `trap : INT; "$@"; code=$?
case $code in 0|130) ;; *) printf '\n%s exited with code %s. Press Enter to return to fathom. ' "$1" $code; read -r _ ;; esac
exit $code`

// helmRedirects clears the variables with which helm would use another cluster or user than the context says.
var helmRedirects = []string{
	"HELM_KUBEAPISERVER=", "HELM_KUBEASUSER=", "HELM_KUBEASGROUPS=", "HELM_KUBETOKEN=", "HELM_KUBECAFILE=",
	"HELM_KUBETLS_SERVER_NAME=", "HELM_KUBEINSECURE_SKIP_TLS_VERIFY=",
}

// startProgram implements [views.Env.Start] on fathom's terminal.
func startProgram(ctx context.Context, s *term.Screen, c *cluster.Cluster, kubeconfig string, was cluster.Route, p views.Program) (string, error) {
	if c.ReadOnly() {
		return "", errors.New("read-only mode: external commands are disabled")
	}
	if p.Context == c.Identity().Context && readRoute(kubeconfig, p.Context) != was {
		return "", fmt.Errorf("%s was not started: kubeconfig context %s now points to a different cluster or user. Reconnect with :ctx %s", p.Argv[0], p.Context, p.Context)
	}
	if p.UsesCurrentContext && readKubeconfig(kubeconfig).CurrentContext != p.Context {
		return "", fmt.Errorf("%s was not started: the plugin passes $KUBECONFIG, whose current context is not %s. Add --context $CONTEXT to that command",
			p.Argv[0], p.Context)
	}
	file, remove, err := chooseContext(p.Context)
	if err != nil {
		return "", fmt.Errorf("starting %s: %w", p.Argv[0], err)
	}
	defer remove()
	pinned := []string{"KUBECONFIG=" + file + string(filepath.ListSeparator) + kubeconfig, "HELM_KUBECONTEXT=" + p.Context}
	env := slices.Concat(p.Env, helmRedirects, pinned)
	if !p.Background {
		err = s.Lend(ctx, env, "sh", append([]string{"-c", foreground, "sh"}, p.Argv...)...)
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() == 130 { // ended with Ctrl-C
			err = nil
		}
		return "", programError(p, err, "")
	}
	if p.MustFinish {
		out, err := runDetached(ctx, p.Argv, env)
		return out, programError(p, err, out)
	}
	cmd := exec.CommandContext(ctx, p.Argv[0], p.Argv[1:]...)
	var out bytes.Buffer
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), &out, &out
	cmd.WaitDelay = overtime / 2
	err = cmd.Run()
	text := out.String()
	return text[max(0, len(text)-maxOutput):], programError(p, err, text)
}

// readRoute returns the zero route if there is no such context, or if the file cannot be read: programs say that themselves.
func readRoute(kubeconfig, name string) cluster.Route {
	return cluster.RouteOf(readKubeconfig(kubeconfig), name)
}

// readKubeconfig returns an empty configuration if a file cannot be read.
func readKubeconfig(kubeconfig string) *clientcmdapi.Config {
	now, err := (&clientcmd.ClientConfigLoadingRules{Precedence: filepath.SplitList(kubeconfig)}).Load()
	if err != nil {
		return clientcmdapi.NewConfig()
	}

	return now
}

// otherIdentity returns the flag by which fathom uses another cluster or user than the context says, or "". Programs only know the context.
func (f *flags) otherIdentity() string {
	k := f.kube
	for name, value := range map[string]*string{
		"as": k.Impersonate, "as-uid": k.ImpersonateUID, "cluster": k.ClusterName, "user": k.AuthInfoName, "server": k.APIServer, "token": k.BearerToken,
		"username": k.Username, "client-certificate": k.CertFile, "proxy-url": k.ProxyURL,
	} {
		if value != nil && *value != "" {
			return name
		}
	}
	if k.ImpersonateGroup != nil && len(*k.ImpersonateGroup) > 0 {
		return "as-group"
	}
	return ""
}

// maxOutput is how much of the output of a program is kept, in bytes.
const maxOutput = 4 << 10

// programError says what a program has said when it failed.
func programError(p views.Program, err error, output string) error {
	if _, isRunning := errors.AsType[*actions.StillRunningError](err); err == nil || isRunning {
		return err
	}
	output = strings.TrimSpace(output)
	if i := strings.LastIndexByte(output, '\n'); i >= 0 {
		output = output[i+1:]
	}
	if output != "" {
		return fmt.Errorf("%s: %w: %s", p.Argv[0], err, output)
	}
	return fmt.Errorf("%s: %w", p.Argv[0], err)
}

// chooseContext writes a kubeconfig that only chooses a context. Programs that are not told which one to use take that of
// fathom, even if the current context of the user's kubeconfig is another.
func chooseContext(name string) (file string, remove func(), err error) {
	dir, err := private.NewScratch("", "fathom-plugin-")
	if err != nil {
		return "", nil, err
	}
	file = filepath.Join(dir.Dir, "kubeconfig")
	text, err := json.Marshal(map[string]string{"apiVersion": "v1", "kind": "Config", "current-context": name})
	if err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		dir.Remove()
		return "", nil, err
	}
	return file, dir.Remove, nil
}

// editors are the variables that name the user's editor. The first are those of k9s and kubectl.
var editors = []string{"K9S_EDITOR", "KUBE_EDITOR", "VISUAL", "EDITOR"}

// editor returns the command for the user's editor, or vi.
func editor(env func(string) string) string {
	for _, name := range editors {
		if e := strings.TrimSpace(env(name)); e != "" {
			return e
		}
	}
	return "vi"
}

// atFirstLine returns the option that opens a file at its top, where fathom says why an edit is invalid. These editors
// can be set to return to where the user left a file of the same name, which Vim does by default.
func atFirstLine(editor string) string {
	program, _, _ := strings.Cut(editor, " ")

	switch filepath.Base(program) {
	case "vi", "vim", "nvim":
		return " -c 1" // BusyBox would take +1 for a file
	case "nano", "emacs", "emacsclient", "micro":
		return " +1"
	default:
		return ""
	}
}

// edit opens a file in the user's editor on fathom's terminal, and waits until the editor exits.
func edit(ctx context.Context, s *term.Screen, env func(string) string, file string) error {
	e := editor(env)
	// Use a shell, as git does, because the command may contain options and quotes. With exec, signals reach the editor
	// itself. That does not work if the command begins with an assignment.
	script := e + atFirstLine(e) + ` "$1"`
	if first, _, _ := strings.Cut(e, " "); !strings.Contains(first, "=") {
		script = "exec " + script
	}
	err := s.Lend(ctx, nil, "sh", "-c", script, "sh", file)
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		return fmt.Errorf("editor %s failed (%s): edit not applied. Set KUBE_EDITOR to use another editor", e, exit.ProcessState)
	}
	return err
}
