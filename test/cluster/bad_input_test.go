package cluster

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/testcluster"
)

// Invalid input leads to a one-line error and the right exit code, and does not open the screen.
func TestBadInput(t *testing.T) {
	c := sample(t)
	dir := t.TempDir()
	write := func(name, text string) string {
		p := filepath.Join(dir, name)
		if err := os.WriteFile(p, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return p
	}
	admin, err := os.ReadFile(c.Kubeconfig())
	if err != nil {
		t.Fatal(err)
	}
	refused := write("refused", replaceLine(string(admin), "server:", "server: https://127.0.0.1:1"))
	wrongCA := write("wrongca", replaceLine(string(admin), "certificate-authority-data:", "certificate-authority-data: "+otherCA(t)))
	garbage := write("garbage", "this: [is not\n a kubeconfig")
	expired := write("expired", withExpiredClientCert(t, string(admin)))
	term := testcluster.NewTmux(t, 200, 30, append(c.Env(t), "NOETCD=--no-etcd"))
	bin := testcluster.Binary(t, "fathom")
	for _, x := range []struct {
		args string
		code int
		say  []string
	}{
		{"--no-etcd --context nowhere", 1, []string{"nowhere", "kubernetes-admin@sandbox"}},
		{"--no-etcd --kubeconfig " + dir + "/missing", 1, []string{"missing"}},
		{"--no-etcd --kubeconfig " + garbage, 1, []string{"garbage"}},
		{"--no-etcd --kubeconfig " + wrongCA, 1, []string{"certificate"}},
		{"--no-etcd --kubeconfig " + refused, 1, []string{"127.0.0.1:1", "refused"}},
		{"--no-etcd --kubeconfig " + expired, 1, []string{"expired"}},
		{"--nonsense", 2, []string{"nonsense", "--help"}},
		{"nonsense", 2, []string{"nonsense"}},
		{"-c nonsense", 1, []string{"nonsense"}},
		{"print nonsense", 1, []string{"nonsense"}},
		{"print pods -o nonsense", 2, []string{"nonsense", "json"}},
		{"print pods --filter '('", 2, []string{"regular expression"}},
		{"--etcd-endpoints https://127.0.0.1:1 --etcd-cacert " + dir + "/no-ca", 1, []string{"no-ca"}},
		{"print", 2, []string{"view"}},
	} {
		var screen string
		eventually(t, "fathom "+x.args+" ends by itself", func() error {
			term.Line("clear")
			term.WaitUntil("a clear screen", func(s string) bool { return strings.TrimSpace(s) == "$" })
			term.Line(bin + " " + x.args + "; echo exit=$?")
			if screen = term.WaitUntil("an exit code", regexp.MustCompile(`exit=\d|─ faults`).MatchString); !strings.Contains(screen, "─ faults") {
				return nil
			}
			term.Keys("C-c") // the first frame waits only so long for a server's refusal, which is late on a busy machine
			term.WaitUntil("an exit code", regexp.MustCompile(`exit=\d`).MatchString)
			return fmt.Errorf("it took the screen:\n%s", screen)
		})
		lines := strings.Split(strings.TrimSpace(screen), "\n")
		text := strings.Join(lines, "")
		if !strings.Contains(screen, fmt.Sprintf("exit=%d", x.code)) {
			t.Errorf("fathom %s: want exit code %d:\n%s", x.args, x.code, screen)
		}
		for _, want := range x.say {
			if !strings.Contains(text[len(x.args):], want) {
				t.Errorf("fathom %s: the message does not name %q:\n%s", x.args, want, screen)
			}
		}
		if alt, cursor, _ := term.Flags(); alt || !cursor {
			t.Errorf("fathom %s: took the screen", x.args)
		}
	}
	// Without a terminal, the error says so and mentions print.
	_, errs, code := testcluster.Fathom(t, c.Env(t))
	if code != 2 || !strings.Contains(errs, "print") || strings.Count(strings.TrimSpace(errs), "\n") != 0 {
		t.Errorf("fathom without a terminal: exit %d, %q", code, errs)
	}
}

func replaceLine(text, field, with string) string {
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		if body := strings.TrimLeft(l, " -"); strings.HasPrefix(body, field) {
			lines[i] = l[:len(l)-len(body)] + with
		}
	}
	return strings.Join(lines, "\n")
}

// otherCA returns a certificate authority that has signed nothing, as PEM in base64 for a kubeconfig.
func otherCA(t *testing.T) string {
	t.Helper()
	cert, _ := selfSigned(t, time.Now().Add(time.Hour), true)
	return base64.StdEncoding.EncodeToString(cert)
}

// withExpiredClientCert replaces the client certificate in a kubeconfig with an expired one.
func withExpiredClientCert(t *testing.T, kubeconfig string) string {
	t.Helper()
	cert, key := selfSigned(t, time.Now().Add(-time.Hour), false)
	b64 := base64.StdEncoding.EncodeToString
	s := replaceLine(kubeconfig, "client-certificate-data:", "client-certificate-data: "+b64(cert))
	return replaceLine(s, "client-key-data:", "client-key-data: "+b64(key))
}

func selfSigned(t *testing.T, notAfter time.Time, ca bool) (certPEM, keyPEM []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "somebody"}, NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: notAfter,
		IsCA: ca, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw})
}
