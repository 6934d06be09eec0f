package credentials

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientauthentication "k8s.io/client-go/pkg/apis/clientauthentication/v1"
	clientauth "k8s.io/client-go/plugin/pkg/client/auth/exec"
	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"fathom/internal/mask"
	"fathom/internal/safe"
)

// pluginRun is one run of a credential plugin.
type pluginRun struct {
	conf  *clientcmdapi.ExecConfig
	info  string // see clusterInfo
	began time.Time
	said  said          // from its standard error
	relay relay         // of said
	done  chan struct{} // closed when got and err are set
	got   *pluginCreds
	err   error

	terminal   *Terminal // nil for a silent run
	cancel     context.CancelCauseFunc
	context    safe.Text // the kubeconfig context that it runs for
	shownName  safe.Text // the plugin's name, masked in advance
	renewedAt  time.Time // failures before this time do not hold it at the gate
	lastKey    time.Time // see Gate.NoteKey
	kubeconfig fileStamp

	superseded atomic.Bool               // its requests wait for another run instead
	blocker    atomic.Pointer[pluginRun] // the run that it waits for at the gate, if any
	prompt     atomic.Pointer[string]    // the end of its standard error, masked
}

// pluginPatience is how long a run may take. The user may have to log in, in a browser.
const pluginPatience = 5 * time.Minute

// maxAnswer is the maximum size of a plugin's output, in bytes. Certificates need some thousand.
const maxAnswer = 1 << 20

// clusterInfo returns what the plugin is told about the cluster, as JSON, or "" without provideClusterInfo.
func clusterInfo(cfg *rest.Config) (string, error) {
	if !cfg.ExecProvider.ProvideClusterInfo {
		return "", nil
	}

	c, err := rest.ConfigToExecCluster(cfg)
	if err != nil {
		return "", err
	}
	about := clientauthentication.Cluster{
		Server: c.Server, TLSServerName: c.TLSServerName, InsecureSkipTLSVerify: c.InsecureSkipTLSVerify,
		CertificateAuthorityData: c.CertificateAuthorityData, ProxyURL: c.ProxyURL, DisableCompression: c.DisableCompression,
	}
	if c.Config != nil {
		if about.Config.Raw, err = json.Marshal(c.Config); err != nil {
			return "", err
		}
	}

	b, err := json.Marshal(about)
	return string(b), err
}

// execInfo returns the plugin's input in KUBERNETES_EXEC_INFO (KEP-541). The versions v1 and v1beta1 have the same fields.
func (r *pluginRun) execInfo() string {
	type spec struct {
		Cluster     json.RawMessage `json:"cluster,omitempty"`
		Interactive bool            `json:"interactive"`
	}

	b, _ := json.Marshal(struct { // clusterInfo has encoded the only part that can fail
		Kind       string `json:"kind"`
		APIVersion string `json:"apiVersion"`
		Spec       spec   `json:"spec"`
	}{"ExecCredential", r.conf.APIVersion, spec{json.RawMessage(r.info), r.isInteractive()}})
	return string(b)
}

// name returns the plugin's name without its folder.
func (r *pluginRun) name() string { return filepath.Base(r.conf.Command) }

// exec runs the plugin and parses its output.
func (r *pluginRun) exec(owner context.Context, log io.Writer) (*pluginCreds, error) {
	fail := func(format string, args ...any) error {
		e := &PluginError{Plugin: r.name(), Why: fmt.Sprintf(format, args...)}
		fmt.Fprintf(log, "%s %s\n%s", time.Now().UTC().Format(time.RFC3339), safe.String(e.Error()), r.said.all())
		return e
	}
	if r.conf.InteractiveMode == clientcmdapi.AlwaysExecInteractiveMode && !r.isInteractive() {
		return nil, fail("requires a terminal on standard input (interactiveMode: Always)")
	}
	if err := allowedPlugin(r.conf.Command); err != nil {
		return nil, fail("was not started: %v", err)
	}
	ctx, cancel := context.WithTimeout(owner, pluginPatience)
	defer cancel()
	answer := &pluginAnswer{max: maxAnswer}
	cmd := exec.CommandContext(ctx, r.conf.Command, r.conf.Args...)
	cmd.Stdout = answer
	cmd.WaitDelay = 200 * time.Millisecond // also ends the wait for a child that keeps our pipe open

	var err error
	if r.terminal != nil {
		err = r.runOnTerminal(cmd)
	} else {
		err = r.runSilently(ctx, cmd)
	}

	var exit *exec.ExitError
	switch {
	case errors.Is(context.Cause(owner), ErrCancelled), r.terminal != nil && wasInterrupted(err):
		return nil, &PluginError{Plugin: r.name(), Why: "was cancelled", cancelled: true}
	case owner.Err() != nil:
		return nil, fail("was stopped because %s", stopReason(owner))
	case ctx.Err() != nil:
		return nil, fail("timed out after %v%s", pluginPatience, r.said.quote())
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, os.ErrNotExist):
		hint := ""
		if r.conf.InstallHint != "" {
			hint = ": " + mask.OneLine(r.conf.InstallHint)
		}
		return nil, fail("is not installed, or not on the PATH%s", hint)
	case answer.over:
		return nil, fail("returned invalid output: more than %d bytes%s", maxAnswer, r.said.quote())
	case errors.As(err, &exit):
		return nil, fail("failed (%s)%s", exit.ProcessState, r.said.quote())
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return nil, fail("could not be run: %v", err)
	}
	c, err := parseCredentials(answer.buf.Bytes(), r.conf.APIVersion)
	if err != nil {
		return nil, fail("returned invalid output: %v%s", err, r.said.quote())
	}
	return c, nil
}

// environ returns the plugin's environment, which is based on ours.
func (r *pluginRun) environ(ours []string) []string {
	for _, e := range r.conf.Env {
		ours = append(ours, e.Name+"="+e.Value)
	}

	return append(ours, "KUBERNETES_EXEC_INFO="+r.execInfo())
}

func (r *pluginRun) runSilently(ctx context.Context, cmd *exec.Cmd) error {
	// With GPG_TTY, gpg would ask for a password in the middle of the screen.
	cmd.Env = r.environ(slices.DeleteFunc(os.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "GPG_TTY=") }))
	cmd.Stderr = &r.said
	// In its own session, the plugin cannot open our terminal as /dev/tty, and can be ended together with its children.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }

	defer r.followPrompt(ctx)()
	err := cmd.Run()
	if ctx.Err() != nil && cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
	return err
}

// runOnTerminal leaves the plugin in our process group, so that it can read /dev/tty and gets Ctrl-C.
func (r *pluginRun) runOnTerminal(cmd *exec.Cmd) error {
	cmd.Env = r.environ(os.Environ())
	cmd.Stderr = r.terminal.Out
	if r.isInteractive() {
		cmd.Stdin = r.terminal.In
	}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }

	defer r.terminal.saveModes()()
	return cmd.Run()
}

// wasInterrupted reports whether Ctrl-C has ended a process. One that handles it exits with the shell's code for that.
func wasInterrupted(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return false
	}

	status, _ := exit.Sys().(syscall.WaitStatus)
	return status.Signaled() && status.Signal() == syscall.SIGINT || exit.ExitCode() == 128+int(syscall.SIGINT)
}

// waiting says what a request is waiting for.
func (r *pluginRun) waiting() string {
	if blocker := r.blocker.Load(); blocker != nil {
		return "is " + queuedBehind(blocker)
	}
	return fmt.Sprintf("has not responded for %v%s", time.Since(r.began).Round(100*time.Millisecond), r.said.quoteLast())
}

// said collects what a plugin writes to standard error. It keeps everything, because only the whole text shows what is
// secret: "kind: Secret" may be far above or below a value.
type said struct {
	mu      sync.Mutex
	text    []byte
	tooMuch bool // there was more than maxSaid, and it has been discarded

	changed atomic.Bool // since the prompt was last updated
}

// maxSaid is how much is kept, in bytes. The last maxLogged bytes are written to the log, and one line, up to
// maxQuote, is quoted in errors.
const (
	maxSaid   = 256 << 10
	maxLogged = 4 << 10
	maxQuote  = 300
)

// Write implements io.Writer.
func (s *said) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tooMuch = s.tooMuch || len(s.text)+len(p) > maxSaid; s.tooMuch {
		s.text = nil
	} else {
		s.text = append(s.text, p...)
	}
	s.changed.Store(true)
	return len(p), nil
}

// masked returns the text with secrets masked.
func (s *said) masked() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tooMuch {
		return fmt.Sprintf("output hidden: too large to mask (over %d KB)", maxSaid>>10)
	}
	return strings.TrimSpace(mask.Text(string(s.text)))
}

// all returns the end of the text for the log, without control characters, and with a prefix on each line.
func (s *said) all() string {
	text := s.masked()
	var b strings.Builder
	for line := range strings.SplitSeq(text[max(0, len(text)-maxLogged):], "\n") {
		if line = strings.TrimSuffix(line, "\r"); line != "" {
			fmt.Fprintf(&b, "  | %s\n", safe.String(line))
		}
	}
	return b.String()
}

// pluginAnswer is a buffer that accepts no more than max bytes.
type pluginAnswer struct {
	buf  bytes.Buffer // not embedded: io.Copy would use its ReadFrom, which has no limit
	max  int
	over bool // more was offered
}

// Write implements io.Writer.
func (b *pluginAnswer) Write(p []byte) (int, error) {
	if b.buf.Len()+len(p) > b.max {
		b.over = true
		return 0, errors.New("too long")
	}
	return b.buf.Write(p)
}

// allowedPlugin returns an error if kubectl's preferences (kuberc) do not allow a credential plugin. client-go checks
// that for the plugins that it runs itself.
func allowedPlugin(command string) error {
	prefs, err := readKuberc()
	if err != nil || prefs == nil {
		return err
	}
	policy := clientcmdapi.PluginPolicy{PolicyType: clientcmdapi.PolicyType(prefs.CredentialPluginPolicy)}
	for _, e := range prefs.CredentialPluginAllowlist {
		policy.Allowlist = append(policy.Allowlist, clientcmdapi.AllowlistEntry(e))
	}
	if err := clientauth.ValidatePluginPolicy(policy); err != nil {
		return fmt.Errorf("kuberc: %w", err)
	}
	switch policy.PolicyType {
	case clientcmdapi.PluginPolicyDenyAll:
		return errors.New("your kuberc does not allow credential plugins")
	case clientcmdapi.PluginPolicyAllowlist:
		path, err := exec.LookPath(command)
		if err != nil {
			return nil // starting it will say so
		}
		if !slices.ContainsFunc(policy.Allowlist, func(e clientcmdapi.AllowlistEntry) bool {
			allowed, err := exec.LookPath(e.Command)
			return err == nil && allowed == path
		}) {
			return fmt.Errorf("%s is not in your kuberc's credentialPluginAllowlist", path)
		}
	}
	return nil
}
