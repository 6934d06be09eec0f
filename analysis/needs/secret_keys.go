package needs

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// AddWithSecretKeys is like [Templates.Add], and has [Check] read some Secrets to learn their keys.
func (all *Templates) AddWithSecretKeys(o watchers.Object, mayRead func(kinds.ObjectName) bool) {
	before := len(*all)
	if all.Add(o); len(*all) == before {
		return
	}

	t := (*all)[before]
	spec, _ := nextPod(o)
	spec.Volumes = usedVolumes(&spec)

	for _, need := range requiredKeys("Secret", t.Namespace, &spec) {
		if mayRead(need.Object) && !slices.ContainsFunc(spec.Volumes, isSecretsStore) {
			t.Needs = append(t.Needs, need)
		}
	}
}

// readSecretKeys keeps no value. It removes the Secrets from wanted.
func (v *inventory) readSecretKeys(ctx context.Context, wanted names) {
	for name := range wanted {
		if name.Kind != "Secret" {
			continue
		}
		wanted.Delete(name)

		if keys := ReadKeys(ctx, v.reader, name); keys != nil {
			v.objects[name] = Object{Data: keys}
		}
	}
}

// ReadKeys returns the keys of a ConfigMap or Secret, without their values. It returns nil if the object was not found.
func ReadKeys(ctx context.Context, r watchers.Reader, name kinds.ObjectName) map[string]string {
	found := r.Get(ctx, ResourceOf(name.Kind), name.Namespace, name.Name)
	if !found.Found() || watchers.TextAt(found.Object.Object, "type") == string(corev1.SecretTypeServiceAccountToken) { // a controller fills that
		return nil
	}

	keys := map[string]string{}
	for _, field := range []string{"data", "binaryData"} {
		values, _, _ := unstructured.NestedMap(found.Object.Object, field)
		for key := range values {
			keys[key] = ""
		}
	}

	return keys
}
