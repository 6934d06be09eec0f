package main

import (
	"strings"
	"testing"

	"fathom/cluster"
	"fathom/internal/config/settings"
)

func TestForwardIsConfiguredPerContext(t *testing.T) {
	file, err := settings.Parse("config.yaml", []byte(`contexts:
  "*": {color: red}
  kind-old: {etcd: {forward: false}}
  "kind-*": {etcd: {forward: true}}
  lab: {etcd: {cacert: /ca, cert: /cert, key: /key}}
`))
	if err != nil {
		t.Fatal(err)
	}

	var c config
	c.Contexts = file.Contexts
	for name, want := range map[string]cluster.ForwardOptions{
		"kind-dev": {Enabled: true},
		"kind-old": {},
		"lab":      {CACert: "/ca", Cert: "/cert", Key: "/key"},
		"prod":     {},
	} {
		if got := c.forwardOf()(cluster.Identity{Context: name}); got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}

	_, err = settings.Parse("config.yaml", []byte("contexts:\n  lab: {etcd: {cert: /cert}}\n"))
	if err == nil || !strings.Contains(err.Error(), "config.yaml:2: etcd requires all of cacert, cert and key") {
		t.Errorf("a certificate without its key: %v", err)
	}
}
