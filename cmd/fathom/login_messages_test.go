package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestDeviceCodeReachesTheUserWithoutATerminal(t *testing.T) {
	t.Parallel()
	const link = "https://login.example.test/auth?client_id=kubernetes&code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&state=af0ifjsldkj"

	entered := filepath.Join(t.TempDir(), "entered")
	if err := syscall.Mkfifo(entered, 0o600); err != nil {
		t.Fatal(err)
	}
	user, err := os.OpenFile(entered, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer user.Close()

	// The prompt ends without a newline, and the plugin answers in YAML only after the user has seen it.
	s := newLoginSetup(t, "IfAvailable", fmt.Sprintf(`printf 'password=hunter2secret\nOpen %s\nand enter WXYZ1234: ' >&2
read -r _ <%q
printf 'apiVersion: client.authentication.k8s.io/v1\nkind: ExecCredential\nstatus: {token: code-first}\n'`, link, entered))

	for _, flags := range []string{"", "--timeout 2m", "--contexts eu"} {
		var stdout, said strings.Builder
		cmd := exec.CommandContext(t.Context(), os.Args[0], strings.Fields("print configmaps -A --no-etcd "+flags)...)
		cmd.Env, cmd.Stdout = selfEnv(s.env...), &stdout

		stderr, err := cmd.StderrPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}

		for lines := bufio.NewScanner(stderr); lines.Scan(); {
			if fmt.Fprintln(&said, lines.Text()); strings.Contains(lines.Text(), "WXYZ1234") {
				fmt.Fprintln(user)
			}
		}

		isUsable := strings.Count(said.String(), link) == 1 && !strings.Contains(said.String(), "hunter2")
		if err := cmd.Wait(); err != nil || !isUsable || !strings.Contains(stdout.String(), "prices") {
			t.Errorf("with %q: %v\n%s%s", flags, err, &said, &stdout)
		}
	}
}
