package outage

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/watchers/host"
)

// etcdDialError returns the API server's last failure to connect to etcd, or nil. It also dials KMS plugins by gRPC.
func etcdDialError(log host.Log) *host.Line {
	return lastWhere(log, func(text string) bool {
		return strings.Contains(text, componentlog.DialFailed) && !strings.Contains(text, "dial unix") && !routine.MatchString(text)
	})
}

// explainEtcdConnection names the flags that decide the step at which the connection fails.
func (r *Report) explainEtcdConnection(kind string, dial *host.Line, evidence ...string) *Cause {
	m := r.Manifest(host.APIServer)
	text := componentlog.ErrorText(dial.Text)
	if _, err, ok := strings.Cut(text, "Err: "); ok {
		text = err
	}

	next := fmt.Sprintf("Check that etcd is reachable at --etcd-servers=%s (%s).", m.Flags["etcd-servers"], place(m, "etcd-servers"))
	switch {
	case strings.Contains(text, "remote error: tls"):
		next = fmt.Sprintf("etcd is rejecting the certificate in --etcd-certfile (%s). Check it against etcd's --trusted-ca-file.", place(m, "etcd-certfile"))
	case strings.Contains(text, "unknown authority"):
		next = fmt.Sprintf("--etcd-cafile (%s) must be the CA that signed etcd's --cert-file.", place(m, "etcd-cafile"))
	case strings.Contains(text, "x509: "):
		next = "Check etcd's --cert-file (see :certs for its SANs and expiry)."
	}

	why := host.APIServer + " cannot connect to etcd: " + sentence(shortened(text))
	return newCause(finding.Critical, kind, host.APIServer, why, next, evidence...)
}

// undecryptable matches the errors of k8s.io/apiserver/pkg/storage/value.
var undecryptable = regexp.MustCompile(`tried to read encrypted data|no matching prefix found|no matching key was found|` +
	`invalid padding on input|message authentication failed`)

// adviseOnStorage has a fix for data that the API server cannot decrypt, and otherwise points to the log.
func (r *Report) adviseOnStorage(m *host.Manifest, said *host.Line) string {
	if m.Component != host.APIServer || !undecryptable.MatchString(said.Text) {
		return r.advise(componentlog.ErrorText(said.Text), readLog)
	}
	if config := m.Paths["encryption-provider-config"]; config != "" {
		return "Stored objects cannot be decrypted with " + config + ". Restore the key that encrypted them."
	}
	return "Stored objects are encrypted. Restore --encryption-provider-config, with the same keys, in " + m.File + "."
}

func (r *Report) checkWebhook() {
	name := r.Store.Webhook
	said := r.currentLog(host.APIServer).Last("failing closed " + name)
	if name == "" || said == nil {
		return
	}

	blocksLeases := slices.ContainsFunc([]string{host.ControllerManager, host.Scheduler}, func(c string) bool {
		return r.Logs[c].Since(r.At.Add(-recently)).Last(name) != nil
	})
	r.add(level(blocksLeases), Webhook, host.APIServer,
		fmt.Sprintf("Calls to webhook %s are failing, so the API server is rejecting matching writes.", name),
		"Restore the webhook's Service. If the webhook blocks the fix, back up and delete the webhook configuration: kubectl delete "+r.Store.Configuration,
		quote(host.APIServer, said))
}
