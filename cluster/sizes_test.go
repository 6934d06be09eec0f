package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"fathom/cluster/discover"
)

func TestHugeFileIsNotReadAsACertificate(t *testing.T) {
	huge := filepath.Join(t.TempDir(), "huge")
	if err := os.WriteFile(huge, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(huge, maxPEM+1); err != nil {
		t.Fatal(err)
	}

	_, ofAPIServer := clientCertificate(&rest.Config{CAFile: huge})
	_, _, ofEtcd := etcdTLS(&discover.Found{CACert: huge})

	for _, err := range []error{ofAPIServer, ofEtcd} {
		if err == nil || !strings.Contains(err.Error(), "exceeds the limit of 16.0 MiB") {
			t.Errorf("got %v", err)
		}
	}
}
