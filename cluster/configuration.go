package cluster

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	authnv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster/guard"
)

// User returns as whom the API server knows fathom.
func (k *Kube) User(ctx context.Context) (authnv1.UserInfo, error) {
	review, err := k.typed.AuthenticationV1().SelfSubjectReviews().Create(ctx, &authnv1.SelfSubjectReview{}, metav1.CreateOptions{})
	if err != nil {
		return authnv1.UserInfo{}, err
	}
	return review.Status.UserInfo, nil
}

// Flags returns the flags of the API server that answers, with their defaults. Lists are written as on a command line. They are not masked.
func (k *Kube) Flags(ctx context.Context) (map[string]string, error) {
	const accept = "application/json;g=config.k8s.io;v=v1beta1;as=Flagz,application/json;g=config.k8s.io;v=v1alpha1;as=Flagz"
	body, err := k.get("/flagz").SetHeader("Accept", accept).DoRaw(ctx)
	if err != nil {
		return nil, err
	}
	var said struct{ Flags map[string]string }
	if json.Unmarshal(body, &said) != nil || len(said.Flags) == 0 { // older servers only have a text, whose form is not stable
		return nil, errors.New("/flagz does not answer in JSON")
	}
	for name, value := range said.Flags {
		if strings.HasPrefix(value, "[") && strings.HasSuffix(value, "]") {
			said.Flags[name] = value[1 : len(value)-1]
		}
	}
	return said.Flags, nil
}

// KubeletConfig returns what a kubelet says at /configz. It is not masked.
func (k *Kube) KubeletConfig(ctx context.Context, node string) ([]byte, error) {
	return k.get("/api/v1").Resource("nodes").Name(node).SubResource("proxy", "configz").MaxRetries(0).DoRaw(ctx)
}

// Metrics returns the samples of the API server that answers, as far as they begin with one of some prefixes.
func (k *Kube) Metrics(ctx context.Context, prefixes ...string) (string, error) {
	body, err := k.get("/metrics").SetHeader("Accept", "text/plain").Stream(guard.ByLine(ctx))
	if err != nil {
		return "", err
	}
	defer body.Close()
	var kept strings.Builder
	lines := bufio.NewScanner(body)
	for lines.Scan() && kept.Len() < guard.MaxMetrics {
		if line := lines.Text(); slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(line, p) }) {
			kept.WriteString(line + "\n")
		}
	}
	return kept.String(), lines.Err()
}
