package stored

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/storage/value"
	"sigs.k8s.io/yaml"

	"fathom/internal/bounded"
	"fathom/watchers/etcd/codec"
)

// Encryption is an API server's EncryptionConfiguration. The zero value is that of a server without one.
type Encryption struct {
	byResource map[schema.GroupResource]*providers // the keys may have wildcards
}

// providers are the ways in which an API server can read the values of a resource.
type providers struct {
	keys     Keys
	plugins  []string // the prefixes of KMS plugins
	identity bool
}

type providerConfig struct {
	Keys       []struct{ Name, Secret string }
	Name       string // of a KMS plugin
	APIVersion string
}

// ReadEncryption reads the file of --encryption-provider-config.
func ReadEncryption(path string) (Encryption, error) {
	text, err := bounded.ReadFile(path, maxConfig)
	if err != nil {
		return Encryption{}, err
	}

	var config struct {
		Resources []struct {
			Resources []string
			Providers []map[string]providerConfig
		}
	}
	if yaml.Unmarshal(text, &config) != nil || config.Resources == nil { // the error may quote a key
		return Encryption{}, fmt.Errorf("%s is not an EncryptionConfiguration: pass the API server's --encryption-provider-config file", path)
	}

	e := Encryption{byResource: map[schema.GroupResource]*providers{}}
	for _, entry := range config.Resources {
		if len(entry.Resources) == 0 { // its keys still serve --encryption-config
			entry.Resources = []string{""}
		}

		for _, name := range entry.Resources {
			resource := schema.ParseGroupResource(name)
			e.byResource[resource] = cmp.Or(e.byResource[resource], &providers{})

			if err := e.byResource[resource].add(entry.Providers); err != nil {
				return Encryption{}, fmt.Errorf("%s: %w", path, err)
			}
		}
	}

	return e, nil
}

func (p *providers) add(configs []map[string]providerConfig) error {
	for _, byName := range configs {
		for provider, config := range byName {
			p.identity = p.identity || provider == "identity"
			if provider == "kms" {
				p.plugins = append(p.plugins, encryptedPrefix+"kms:"+cmp.Or(config.APIVersion, "v1")+":"+config.Name+":")
			}

			for _, key := range config.Keys {
				t, err := transformer(provider, key.Secret)
				if err != nil {
					return fmt.Errorf("%s key %q: %w", provider, key.Name, err)
				}

				prefix := encryptedPrefix + provider + ":v1:" + key.Name + ":"
				p.keys.all = append(p.keys.all, value.PrefixTransformer{Prefix: []byte(prefix), Transformer: t})
			}
		}
	}

	return nil
}

// providersOf follows transformerFromOverrides in k8s.io/apiserver/pkg/server/options/encryptionconfig.
func (e Encryption) providersOf(resource schema.GroupResource) *providers {
	return cmp.Or(
		e.byResource[resource],
		e.byResource[schema.GroupResource{Group: resource.Group, Resource: "*"}],
		e.byResource[schema.GroupResource{Group: "*", Resource: "*"}],
		&providers{identity: true},
	)
}

// lacks names what the providers would need to read a value, or returns "". A KMS plugin is compared only by name.
func (p *providers) lacks(kv keyValue) string {
	hasPrefix := func(prefix string) bool { return bytes.HasPrefix(kv.value, []byte(prefix)) }

	if !hasPrefix(encryptedPrefix) {
		if p.identity {
			return ""
		}
		return "the identity provider"
	}

	switch provider, name := sealedWith(kv.value); {
	case slices.ContainsFunc(p.plugins, hasPrefix) || p.keys.decrypt(kv) != nil:
		return ""
	case provider == "kms":
		return fmt.Sprintf("KMS plugin %q", name)
	case slices.ContainsFunc(p.keys.all, func(t value.PrefixTransformer) bool { return hasPrefix(string(t.Prefix)) }):
		return "the original secret of " + Seal(provider, name)
	default:
		return Seal(provider, name)
	}
}

// MissingKey is a key or a provider that stored values need. Its texts are untrusted.
type MissingKey struct {
	Name      string   // `aescbc key "key1"`
	Resources []string // whose values need it
}

// FindMissingKeys reads every current value, and returns what an API server with this configuration could not decrypt.
func (o *Origin) FindMissingKeys(ctx context.Context, config Encryption) ([]MissingKey, error) {
	prefix, err := o.store.prefix(ctx)
	if err != nil {
		return nil, err
	}

	resourcesByKey := map[string][]string{}
	_, err = o.each(ctx, below(strings.TrimSuffix(prefix, "/")+"/"), func(kv keyValue) error {
		id, err := codec.ObjectOf(prefix, kv.key)
		if err != nil { // not an object, such as an allocator's bitmap
			return nil
		}

		resource := schema.GroupResource{Group: id.Group, Resource: id.Resource}
		if key := config.providersOf(resource).lacks(kv); key != "" && !slices.Contains(resourcesByKey[key], resource.String()) {
			resourcesByKey[key] = append(resourcesByKey[key], resource.String())
		}

		return nil
	})

	var missing []MissingKey
	for _, key := range slices.Sorted(maps.Keys(resourcesByKey)) {
		missing = append(missing, MissingKey{key, resourcesByKey[key]})
	}

	return missing, err
}
