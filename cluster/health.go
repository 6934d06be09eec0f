package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/rest"
)

// ProbeTimeout is the timeout of Probe.
const ProbeTimeout = time.Second

// Probe checks once, without retries, whether the API server responds.
func (k *Kube) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ProbeTimeout)
	defer cancel()
	return k.get("/livez").Do(ctx).Error()
}

func (k *Kube) get(path string) *rest.Request {
	return k.rest.Root().Get().AbsPath(path).MaxRetries(0)
}

// Check is one line of a verbose health endpoint.
type Check struct {
	Name string `json:"name"`
	OK   bool   `json:"ok"`
	Why  string `json:"message,omitempty"` // untrusted; usually "reason withheld"
}

// Checks returns the individual checks of /livez and /readyz. A failing check is not an error.
func (k *Kube) Checks(ctx context.Context) (livez, readyz []Check, err error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	if livez, err = k.checks(ctx, "/livez"); err != nil {
		return nil, nil, err
	}
	readyz, err = k.checks(ctx, "/readyz")
	return livez, readyz, err
}

func (k *Kube) checks(ctx context.Context, path string) ([]Check, error) {
	body, err := k.get(path).Param("verbose", "").DoRaw(ctx)
	if out := ParseChecks(string(body)); len(out) > 0 {
		return out, nil // if a check fails, the status is 500 and the body contains the checks
	}
	if err != nil {
		return nil, fmt.Errorf("GET %s: %w", path, err)
	}
	return nil, nil
}

// ParseChecks parses lines such as "[+]ping ok" and "[-]etcd failed: reason withheld"
// (k8s.io/apiserver/pkg/server/healthz).
func ParseChecks(body string) []Check {
	var out []Check
	for line := range strings.Lines(body) {
		line = strings.TrimSpace(line)
		if rest, ok := strings.CutPrefix(line, "[+]"); ok {
			name, _, _ := strings.Cut(rest, " ")
			out = append(out, Check{Name: name, OK: true})
		} else if rest, ok := strings.CutPrefix(line, "[-]"); ok {
			name, why, _ := strings.Cut(rest, " ")
			out = append(out, Check{Name: name, Why: strings.TrimPrefix(why, "failed: ")})
		}
	}
	return out
}

// ServerVersion returns the API server's version.
func (k *Kube) ServerVersion(ctx context.Context) (*version.Info, error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	info := &version.Info{}
	body, err := k.get("/version").DoRaw(ctx)
	if err != nil {
		return nil, fmt.Errorf("GET /version: %w", err)
	}
	return info, json.Unmarshal(body, info)
}
