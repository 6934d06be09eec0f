package cluster

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

func idToken(lifetime time.Duration) string {
	claims := fmt.Appendf(nil, `{"exp":%d}`, time.Now().Add(lifetime).Unix())
	return "e30." + base64.RawURLEncoding.EncodeToString(claims) + ".c2ln"
}

func TestOIDCProvider(t *testing.T) {
	valid := idToken(time.Hour)

	for name, test := range map[string]struct{ first, afterOpening, token, wantErr string }{
		"valid":                {first: valid},
		"refreshed by kubectl": {first: idToken(-time.Hour), afterOpening: valid},
		"a plain token wins":   {first: idToken(-time.Hour), token: valid},
		"expired":              {first: idToken(-time.Hour), wantErr: "login needed: the OIDC id-token has expired; kubectl refreshes it"},
		"never logged in":      {wantErr: "login needed: the OIDC id-token is missing; kubectl refreshes it"},
	} {
		t.Run(name, func(t *testing.T) {
			cleanEnv(t)
			ca := newAuthority(t)
			var accepted atomic.Value
			accepted.Store(valid)
			server := tokenServer(ca, &accepted)

			settings := map[string]string{"id-token": test.first, "refresh-token": "r", "client-id": "cli", "idp-issuer-url": server.URL}
			config := ca.kubeconfig(server.URL)
			config.AuthInfos["admin"] = &clientcmdapi.AuthInfo{
				Token: test.token, AuthProvider: &clientcmdapi.AuthProviderConfig{Name: "oidc", Config: settings},
			}
			o := options(t, config)
			k := open(t, o).Kube()

			if test.afterOpening != "" {
				settings["id-token"] = test.afterOpening
				rewrite(t, o, config)
			}

			if test.wantErr == "" {
				wantStatus(t, k, http.StatusOK)
			} else if _, err := livez(t, k.HTTP(), server.URL); !strings.HasPrefix(Explain(err), test.wantErr) {
				t.Errorf("got %q, want %q", Explain(err), test.wantErr)
			}
		})
	}
}
