package discover

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"fathom/internal/bounded"
)

// RecoveryDir is where a recovery parks kubeadm's manifests. They still say how to reach etcd.
const RecoveryDir = "/etc/kubernetes/fathom-recovery"

// maxManifest is how much of a manifest is read, in bytes.
const maxManifest = 1 << 20

// manifests reads etcd.yaml and kube-apiserver.yaml. The API server's flags contain the endpoints, the client
// certificate and the prefix. etcd's own flags contain the URL that it advertises, which is the one in the member list.
func (s *search) manifests(node Node) *Found {
	dirs := node.collect(func(d Distribution) []string {
		if d.Datastore == SQLite { // --etcd-servers is then a relative path to kine's socket
			return nil
		}
		return []string{d.Manifests}
	})

	for _, dir := range dirs {
		etcd := s.manifest(dir, "etcd")
		api := s.manifest(dir, "kube-apiserver")
		if dir == kubeadmRecord().Manifests && s.exists(RecoveryDir) {
			etcd = cmp.Or(etcd, s.manifest(RecoveryDir, "etcd"))
			api = cmp.Or(api, s.manifest(RecoveryDir, "kube-apiserver"))
		}
		if etcd == nil && api == nil {
			continue
		}
		if f := s.fromManifests(etcd, api); f != nil {
			return f
		}
	}
	return nil
}

func (s *search) fromManifests(etcd, api *staticPod) *Found {
	f := &Found{}
	var list []string
	var pairs []pair
	if etcd != nil {
		if file := s.file(etcd, "config-file"); file != "" {
			s.configFile(file, etcd.flags)
		}
		f.Source = etcd.file
		list = etcd.localURLs()
		f.Metrics = etcd.metrics(list)
		f.Guesses = etcd.guessPeers()
		if len(f.Guesses) > 0 {
			f.OwnPeerURLs = etcd.list("initial-advertise-peer-urls")
		}
	}
	if api != nil {
		f.Source = api.file
		for _, u := range api.list("etcd-servers") {
			// An endpoint on which the local member listens is that member. The list already contains it, under the URL
			// that it advertises.
			if etcd == nil || len(list) == 0 || !slices.ContainsFunc(etcd.list("listen-client-urls"), func(l string) bool { return Same(l, u) }) {
				list = append(list, u)
			}
		}
		if p := api.flags["etcd-prefix"]; p != "" {
			f.Prefix = cleanPrefix(p)
		}
		pairs = append(pairs, pair{s.file(api, "etcd-cafile"), s.file(api, "etcd-certfile"), s.file(api, "etcd-keyfile")})
	}
	if etcd != nil {
		ca := s.file(etcd, "trusted-ca-file")
		server := s.file(etcd, "cert-file")
		dir := path.Dir(server)
		pairs = append(pairs,
			pair{ca, path.Join(path.Dir(dir), "apiserver-etcd-client.crt"), path.Join(path.Dir(dir), "apiserver-etcd-client.key")},
			pair{ca, path.Join(dir, "healthcheck-client.crt"), path.Join(dir, "healthcheck-client.key")},
			pair{ca, path.Join(dir, "client.crt"), path.Join(dir, "client.key")},
			pair{ca, server, s.file(etcd, "key-file")}, // kubeadm's is also valid for clients
		)

		// A mistake in the API server's flags must not make a healthy etcd look dead.
		if api != nil && (signedByOther(server, pairs[0].ca) || signedByOther(pairs[0].cert, ca) || pairs[0].mismatched()) {
			pairs = slices.Concat(pairs[2:], pairs[:2])
		}
	}
	return s.complete(f, list, true, pairs)
}

// complete adds the endpoints in list to f, and the first usable client certificate if one is needed. It returns nil if
// either has a problem.
func (s *search) complete(f *Found, list []string, tls bool, pairs []pair) *Found {
	var err error
	if f.Endpoints, err = Endpoints(strings.Join(list, ","), tls); err != nil {
		s.problem(fmt.Sprintf("%s has no usable etcd endpoint: %v", f.Source, err), fixFlags)
		return nil
	}
	if !anyHTTPS(f.Endpoints) {
		return f
	}
	use, ok := s.firstUsable(pairs)
	if !ok {
		s.problem(f.Source+" references etcd client certificates that do not exist", fixFlags)
		return nil
	}
	f.CACert, f.Cert, f.Key = use.ca, use.cert, use.key
	return f
}

// file returns the path on this machine for the file that a flag names, or "" if the flag is not set.
func (s *search) file(p *staticPod, flag string) string {
	if v := p.flags[flag]; v != "" {
		return s.host(p.hostPath(v))
	}
	return ""
}

// staticPod is the relevant container of a static pod.
type staticPod struct {
	file    string
	flags   map[string]string
	volumes map[string]string // mount path -> host path
}

func (s *search) manifest(dir, component string) *staticPod {
	file := s.host(path.Join(dir, component+".yaml"))
	s.tried = append(s.tried, file)
	b, err := readBounded(file)
	if err != nil {
		s.note(file, err)
		return nil
	}
	pod := &corev1.Pod{}
	if err := yaml.Unmarshal(b, pod); err != nil {
		s.problem(fmt.Sprintf("%s is not a pod manifest: %v", file, err), fixFlags)
		return nil
	}
	for _, c := range pod.Spec.Containers {
		words := words(c)
		if c.Name != component && !slices.ContainsFunc(words, func(w string) bool { return path.Base(w) == component }) {
			continue
		}
		return &staticPod{file: file, flags: ParseFlags(words), volumes: volumes(pod, c)}
	}
	s.problem(fmt.Sprintf("%s has no container named %s", file, component), fixFlags)
	return nil
}

// configFile reads etcd's --config-file and sets the flags that matter here. If there is such a file, etcd ignores its
// other flags (etcd.io/docs, "Configuration file").
func (s *search) configFile(file string, flags map[string]string) {
	s.tried = append(s.tried, file)
	b, err := readBounded(file)
	if err != nil {
		s.note(file, err)
		return
	}
	var c struct {
		Name      string `json:"name"`
		DataDir   string `json:"data-dir"`
		Peer      string `json:"initial-advertise-peer-urls"`
		Cluster   string `json:"initial-cluster"`
		Metrics   string `json:"listen-metrics-urls"`
		Listen    string `json:"listen-client-urls"`
		Advertise string `json:"advertise-client-urls"`
		TLS       struct {
			Cert string `json:"cert-file"`
			Key  string `json:"key-file"`
			CA   string `json:"trusted-ca-file"`
		} `json:"client-transport-security"`
	}
	if err := yaml.Unmarshal(b, &c); err != nil {
		s.problem(fmt.Sprintf("%s is not an etcd configuration file: %v", file, err), fixFlags)
		return
	}
	for name, value := range map[string]string{
		"name": c.Name, "data-dir": c.DataDir, "initial-advertise-peer-urls": c.Peer, "initial-cluster": c.Cluster,
		"listen-metrics-urls": c.Metrics, "listen-client-urls": c.Listen, "advertise-client-urls": c.Advertise,
		"cert-file": c.TLS.Cert, "key-file": c.TLS.Key, "trusted-ca-file": c.TLS.CA,
	} {
		flags[name] = value
	}
}

func readBounded(file string) ([]byte, error) {
	st, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	if !st.Mode().IsRegular() {
		return nil, errors.Join(fs.ErrInvalid, fmt.Errorf("%s is not a manifest", file))
	}
	return bounded.ReadFile(file, maxManifest)
}

// words returns the command and its arguments, with $(VAR) expanded. Shell scripts (OpenShift) are split at white
// space.
func words(c corev1.Container) []string {
	var expand []string
	for _, e := range c.Env {
		expand = append(expand, "$("+e.Name+")", e.Value)
	}
	r := strings.NewReplacer(expand...)
	var out []string
	for _, w := range slices.Concat(c.Command, c.Args) {
		w = r.Replace(w)
		if !strings.ContainsAny(w, " \n\t") || strings.HasPrefix(w, "-") {
			out = append(out, w)
			continue
		}
		for _, f := range strings.Fields(w) {
			out = append(out, strings.Trim(f, `"'\`))
		}
	}
	return out
}

// ParseFlags parses --k=v and --k v. The last value of a flag wins.
func ParseFlags(words []string) map[string]string { return maps.Collect(flagsIn(words)) }

// flagsIn yields each name with its value, which is empty for a switch.
func flagsIn(words []string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for i, w := range words {
			if !strings.HasPrefix(w, "-") {
				continue
			}

			name, value, has := strings.Cut(strings.TrimPrefix(w[1:], "-"), "=")
			if !has && i+1 < len(words) && !strings.HasPrefix(words[i+1], "-") {
				value = words[i+1]
			}
			if !yield(name, strings.Trim(value, `"'`)) {
				return
			}
		}
	}
}

// FlagValues is like [Flags], but keeps every value of a flag that is repeated.
func FlagValues(c corev1.Container) map[string][]string {
	values := map[string][]string{}
	for name, value := range flagsIn(words(c)) {
		values[name] = append(values[name], value)
	}

	return values
}

// Flags returns the flags of a container's command.
func Flags(c corev1.Container) map[string]string { return ParseFlags(words(c)) }

// HostPath returns where a file of a container is on the node. If no volume has it, that is the same path.
func HostPath(pod *corev1.Pod, c corev1.Container, file string) (onNode string, mounted bool) {
	p := &staticPod{volumes: volumes(pod, c)}
	return p.hostPath(file), p.mountOf(path.Clean(file)) != ""
}

func volumes(pod *corev1.Pod, c corev1.Container) map[string]string {
	out := map[string]string{}
	for _, m := range c.VolumeMounts {
		for _, v := range pod.Spec.Volumes {
			if v.Name == m.Name && v.HostPath != nil {
				out[path.Clean(m.MountPath)] = path.Join(v.HostPath.Path, m.SubPath)
			}
		}
	}
	return out
}

func (p *staticPod) list(name string) []string {
	var out []string
	for _, s := range strings.Split(p.flags[name], ",") {
		if s = strings.TrimSpace(s); s != "" {
			out = append(out, s)
		}
	}
	return out
}

// hostPath maps a path in the container to one on the host, using the innermost hostPath mount that contains it.
func (p *staticPod) hostPath(file string) string {
	file = path.Clean(file)
	mount := p.mountOf(file)
	if mount == "" {
		return file
	}
	return path.Join(p.volumes[mount], strings.TrimPrefix(file, mount))
}

func (p *staticPod) mountOf(file string) (best string) {
	for mount := range p.volumes {
		if (file == mount || strings.HasPrefix(file, strings.TrimSuffix(mount, "/")+"/")) && len(mount) > len(best) {
			best = mount
		}
	}
	return best
}

// localURLs returns the member's own URLs: those that it advertises, if it also listens on them, and otherwise those on
// which it listens.
func (p *staticPod) localURLs() []string {
	listen := p.list("listen-client-urls")
	var out []string
	for _, u := range p.list("advertise-client-urls") {
		if len(listen) == 0 || slices.ContainsFunc(listen, func(l string) bool { return Same(l, u) || anyAddress(l) }) {
			out = append(out, u)
		}
	}
	if len(out) > 0 {
		return out
	}
	for _, u := range listen {
		if !anyAddress(u) {
			return []string{u}
		}
	}
	if len(listen) > 0 {
		return []string{toLoopback.Replace(listen[0])}
	}
	return nil
}

// toLoopback turns a URL that stands for all addresses of the member into one that can be connected to.
var toLoopback = strings.NewReplacer("//0.0.0.0:", "//127.0.0.1:", "//[::]:", "//[::1]:")

func anyAddress(u string) bool {
	return strings.Contains(u, "//0.0.0.0:") || strings.Contains(u, "//[::]:")
}

// metrics returns the URLs in --listen-metrics-urls for each endpoint of the member.
func (p *staticPod) metrics(endpoints []string) []Metrics {
	var out []Metrics
	for _, u := range p.list("listen-metrics-urls") {
		for _, e := range endpoints {
			out = append(out, Metrics{Endpoint: e, URL: strings.TrimSuffix(toLoopback.Replace(u), "/") + "/metrics"})
		}
	}
	return out
}
