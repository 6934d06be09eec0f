package settings

// Etcd says how a context's etcd is reached through its API server.
type Etcd struct {
	Forward bool `yaml:"forward" help:"Use port-forwards, as with --etcd-forward, unless there is a direct connection."`
	CACert  Text `yaml:"cacert" help:"etcd's CA file, for port-forwards."`
	Cert    Text `yaml:"cert" help:"Client certificate, for port-forwards. Without one, only metrics and logs are read."`
	Key     Text `yaml:"key" help:"The client certificate's key."`
	Line    int  `yaml:"-"`
}

// check implements checked.
func (e *Etcd) check() string {
	if files := min(1, len(e.CACert.Value)) + min(1, len(e.Cert.Value)) + min(1, len(e.Key.Value)); files != 0 && files != 3 {
		return "etcd requires all of cacert, cert and key, or none of them"
	}

	return ""
}
