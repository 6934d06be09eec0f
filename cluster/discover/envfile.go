package discover

import (
	"strings"
)

// service finds an etcd that runs as a service on the host, from its environment file. Anything not in the file has
// etcd's default.
func (s *search) service(node Node) *Found {
	for _, name := range node.collect(func(d Distribution) []string { return []string{d.etcdEnv} }) {
		file := s.host(name)
		s.tried = append(s.tried, file)
		b, err := readBounded(file)
		if err != nil {
			s.note(file, err)
			continue
		}
		env := parseEnv(string(b))
		p := &staticPod{file: file, flags: flagsOfEnv(env)}
		list := p.localURLs()
		if len(list) == 0 {
			list = []string{"http://127.0.0.1:2379"}
		}
		path := func(name string) string {
			if env[name] == "" {
				return ""
			}
			return s.host(env[name])
		}
		f := s.complete(&Found{Source: file, Metrics: p.metrics(list)}, list, false, []pair{
			{path("ETCDCTL_CACERT"), path("ETCDCTL_CERT"), path("ETCDCTL_KEY")},
			{path("ETCD_TRUSTED_CA_FILE"), path("ETCD_CERT_FILE"), path("ETCD_KEY_FILE")}, // often used for clients too
		})
		if f != nil {
			return f
		}
	}
	return nil
}

// parseEnv parses lines of NAME=VALUE. The value may be quoted.
func parseEnv(text string) map[string]string {
	env := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if ok && !strings.HasPrefix(name, "#") {
			env[strings.TrimPrefix(name, "export ")] = strings.Trim(strings.TrimSpace(value), `"'`)
		}
	}
	return env
}
