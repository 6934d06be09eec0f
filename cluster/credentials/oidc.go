package credentials

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"

	"k8s.io/client-go/rest"
)

// OIDC is the one auth-provider that kubectl still has. Its id-token is used, but never refreshed: that would send a
// request past the guard, and rewrite the kubeconfig.
const OIDC = "oidc"

// rereadInterval is how often the kubeconfig is read while its id-token is unusable.
const rereadInterval = time.Second

// adoptIDToken replaces the auth-provider of a configuration with its id-token, and reports whether it has.
func adoptIDToken(cfg *rest.Config) (bool, error) {
	provider := cfg.AuthProvider
	cfg.AuthProvider = nil

	hasOwnHeader := cfg.BearerToken != "" || cfg.BearerTokenFile != "" || cfg.Username != "" // as in kubectl, these win
	if provider == nil || hasOwnHeader {
		return false, nil
	}

	cfg.BearerToken = provider.Config["id-token"]
	return true, inline(cfg)
}

// expiryOf returns the exp claim of a JWT. Without a readable one it returns the zero time, and the API server decides.
func expiryOf(token string) time.Time {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return time.Time{}
	}

	var claims struct {
		Expiry float64 `json:"exp"`
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.Expiry == 0 {
		return time.Time{}
	}

	return time.Unix(int64(claims.Expiry), 0)
}

func (c *pluginCreds) needsKubectl() bool {
	return c != nil && c.oidc && (c.token == "" || c.expired())
}

// checkIDToken fails while the id-token is missing or expired, and picks up the one that kubectl stores. The caller
// holds the lock.
func (p *Provider) checkIDToken() error {
	if now := time.Now(); p.cur.needsKubectl() && !now.Before(p.retry) {
		p.retry = now.Add(rereadInterval)
		p.reread()
	}
	if !p.cur.needsKubectl() {
		return nil
	}

	state := "has expired"
	if p.cur.token == "" {
		state = "is missing"
	}
	return &PluginError{Why: "the OIDC id-token " + state + "; kubectl refreshes it: run kubectl version --context=" + p.Context}
}
