package host

import (
	"crypto/x509"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/cert"
)

// Certificate is a certificate, and where it was found.
type Certificate struct {
	Where               string // a file, or the address that presents it
	Subject, Issuer     string
	Names               []string
	NotBefore, NotAfter time.Time
	CA                  bool
	UsedBy              []string // components with their flags
}

// Describe returns what is shown of a certificate.
func Describe(where string, c *x509.Certificate) Certificate {
	names := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	return Certificate{Where: where, Subject: c.Subject.String(), Issuer: c.Issuer.String(), Names: names, NotBefore: c.NotBefore, NotAfter: c.NotAfter, CA: c.IsCA}
}

// Last returns the certificate of a bundle that ends last, or nil. An old CA stays in a bundle beside its successor.
func Last(bundle []byte) *x509.Certificate {
	all, err := cert.ParseCertsPEM(bundle)
	if err != nil {
		return nil
	}
	if !all[0].IsCA { // a chain
		return all[0]
	}
	return slices.MaxFunc(all, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// KubeletCertificate is the one with which the kubelet signs in. It renews it by itself.
const KubeletCertificate = "/var/lib/kubelet/pki/kubelet-client-current.pem"

// ReadCertificates reads only the manifests and the certificates.
func (h *Host) ReadCertificates() *Evidence {
	l := h.begin()
	l.manifests()
	l.certificates()
	return l.Evidence
}

func (l *looking) certificates() {
	if l.closed(l.Host.PKI) || l.closed(path.Dir(l.Host.PKI)) {
		l.unknown(OfCertificates, &fs.PathError{Path: l.Host.PKI, Err: fs.ErrPermission})
	}
	var seen []string
	for _, pattern := range slices.Concat([]string{l.Host.PKI + "/*.crt", l.Host.PKI + "/etcd/*.crt", KubeletCertificate}, l.Host.Kubeconfigs, l.flagged()) {
		files, _ := filepath.Glob(l.Path(pattern))
		for _, file := range files {
			if file = l.ofNode(file); slices.ContainsFunc(seen, func(other string) bool { return l.same(file, other) }) {
				continue
			}
			seen = append(seen, file)
			text, err := l.read(file)
			if errors.Is(err, fs.ErrPermission) {
				l.unknown(OfCertificates, err)
			}
			if slices.Contains(l.Host.Kubeconfigs, pattern) {
				text = clientCertificate(text)
			}
			if leaf := Last(text); leaf != nil {
				c := Describe(file, leaf)
				c.UsedBy = l.users(file)
				l.Certificates = append(l.Certificates, c)
			}
		}
	}
}

var certificateFlag = regexp.MustCompile(`(cert-?file|ca-?file|certificate(-authority)?)$`)

// flagged returns the certificates that the components are told to use. Kubespray keeps some outside of the PKI folder.
func (e *Evidence) flagged() (files []string) {
	all := e.Files
	if unit := e.EtcdUnit.settings(); unit != nil {
		all = append(slices.Clone(all), *unit)
	}
	for _, m := range all {
		for flag, file := range m.Paths {
			if certificateFlag.MatchString(flag) {
				files = append(files, file)
			}
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}

// same reports whether two paths of the node lead to one file.
func (h *Host) same(a, b string) bool {
	if path.Base(a) != path.Base(b) { // spares nearly all lookups
		return false
	}
	x, _ := os.Stat(h.follow(a))
	y, _ := os.Stat(h.follow(b))
	return os.SameFile(x, y)
}

// clientCertificate returns the certificate that a kubeconfig contains for its current user.
func clientCertificate(kubeconfig []byte) []byte {
	config, err := clientcmd.Load(kubeconfig)
	if err != nil || config.Contexts[config.CurrentContext] == nil {
		return nil
	}
	if user := config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo]; user != nil {
		return user.ClientCertificateData
	}
	return nil
}

// users returns who uses a file.
func (l *looking) users(file string) (by []string) {
	for _, c := range Components {
		m := l.settingsOf(c)
		if m == nil {
			continue
		}
		flags := slices.DeleteFunc(slices.Sorted(maps.Keys(m.Paths)), func(flag string) bool { return !l.same(m.Paths[flag], file) })
		if len(flags) > 0 {
			by = append(by, c+" --"+strings.Join(flags, " --"))
		}
	}
	if file == KubeletCertificate || path.Base(file) == "kubelet.conf" {
		by = append(by, "kubelet")
	}
	return by
}
