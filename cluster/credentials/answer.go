package credentials

import (
	"crypto/tls"
	"errors"
	"fmt"
	"sync"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/pkg/apis/clientauthentication"
	"k8s.io/client-go/pkg/apis/clientauthentication/install"
)

// answerCodecs are those of client-go's plugin/pkg/client/auth/exec, which does not export them.
var answerCodecs = sync.OnceValue(func() serializer.CodecFactory {
	scheme := runtime.NewScheme()
	install.Install(scheme)
	return serializer.NewCodecFactory(scheme)
})

// parseCredentials accepts the output of a plugin if client-go does. Its errors do not quote the output, which contains secrets.
func parseCredentials(answer []byte, version string) (*pluginCreds, error) {
	wanted := schema.FromAPIVersionAndKind(version, "ExecCredential")

	var credential clientauthentication.ExecCredential
	_, got, err := answerCodecs().UniversalDecoder(wanted.GroupVersion()).Decode(answer, nil, &credential)

	namesVersion := got != nil && got.Version != "" && got.Version != runtime.APIVersionInternal
	status := credential.Status
	switch {
	case namesVersion && got.GroupVersion() != wanted.GroupVersion():
		return nil, fmt.Errorf("apiVersion is %.60q, but the kubeconfig specifies %s", got.GroupVersion(), version)
	case err != nil || !namesVersion:
		return nil, errors.New("not an ExecCredential in JSON or YAML")
	case status == nil, status.Token == "" && status.ClientCertificateData == "" && status.ClientKeyData == "":
		return nil, errors.New("neither a token nor a certificate is set")
	case (status.ClientCertificateData == "") != (status.ClientKeyData == ""):
		return nil, errors.New("clientCertificateData and clientKeyData must both be set")
	}

	c := &pluginCreds{token: status.Token}
	if t := status.ExpirationTimestamp; t != nil {
		c.expires = t.Time
	}
	if status.ClientCertificateData != "" {
		c.certPEM, c.key = []byte(status.ClientCertificateData), []byte(status.ClientKeyData)
		pair, err := tls.X509KeyPair(c.certPEM, c.key)
		if err != nil {
			return nil, errors.New("certificate and key are invalid or do not match")
		}
		c.cert = &pair
	}
	return c, nil
}
