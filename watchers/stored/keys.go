package stored

import (
	"bytes"
	"cmp"
	"context"
	"crypto/aes"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"k8s.io/apiserver/pkg/storage/value"
	aestransformer "k8s.io/apiserver/pkg/storage/value/encrypt/aes"
	"k8s.io/apiserver/pkg/storage/value/encrypt/secretbox"

	"fathom/internal/coverage"
)

// EncryptedError says that an object is encrypted, and that fathom has no key for it.
type EncryptedError struct {
	Resource string
	Why      string // what would open it
}

func (e *EncryptedError) Unwrap() error { return coverage.ErrNotCollected }

func (e *EncryptedError) Error() string { return e.Resource + " are encrypted at rest: " + e.Why }

// Keys are the static keys of an API server's --encryption-provider-config. A nil *Keys has none.
type Keys struct{ all []value.PrefixTransformer }

const (
	encryptedPrefix = "k8s:enc:"
	maxConfig       = 1 << 20
)

// ReadKeys reads an EncryptionConfiguration. Providers that need a KMS are left out: fathom connects to none.
func ReadKeys(path string) (*Keys, error) {
	config, err := ReadEncryption(path)
	if err != nil {
		return nil, err
	}
	k := &Keys{}
	for _, p := range config.byResource {
		k.all = append(k.all, p.keys.all...)
	}
	if k.all == nil {
		return nil, fmt.Errorf("%s has no aescbc, aesgcm or secretbox key; KMS decryption requires the API server", path)
	}
	return k, nil
}

func transformer(provider, secret string) (value.Transformer, error) {
	key, err := base64.StdEncoding.DecodeString(secret)
	if err != nil {
		return nil, errors.New("secret is not valid base64")
	}
	block, err := aes.NewCipher(key)
	switch {
	case provider == "secretbox" && len(key) == 32:
		return secretbox.NewSecretboxTransformer([32]byte(key)), nil
	case provider == "secretbox" || err != nil:
		return nil, fmt.Errorf("secret has an invalid length of %d bytes", len(key))
	case provider == "aescbc":
		return aestransformer.NewCBCTransformer(block), nil
	case provider == "aesgcm":
		return aestransformer.NewGCMTransformer(block)
	}
	return nil, errors.New("unknown encryption provider")
}

// open returns a value in clear text.
func (k *Keys) open(r *resource, kv keyValue) ([]byte, error) {
	if !bytes.HasPrefix(kv.value, []byte(encryptedPrefix)) {
		return kv.value, nil
	}
	provider, name := sealedWith(kv.value)
	switch {
	case provider == "kms":
		return nil, &EncryptedError{r.FullName(), "KMS decryption requires the API server"}
	case k == nil:
		return nil, &EncryptedError{r.FullName(), "pass --encryption-config FILE to decrypt them"}
	}
	if clear := k.decrypt(kv); clear != nil {
		return clear, nil
	}
	return nil, &EncryptedError{r.FullName(), fmt.Sprintf("the --encryption-config file has no %s key %q", provider, name)}
}

// Decrypt is a [snapdate.Decrypt].
func (k *Keys) Decrypt(key, value []byte) []byte {
	if k == nil || !bytes.HasPrefix(value, []byte(encryptedPrefix)) {
		return value
	}

	return k.decrypt(keyValue{key: string(key), value: value})
}

// decrypt returns nil if none of the keys opens a value.
func (k *Keys) decrypt(kv keyValue) []byte {
	for _, t := range k.all { // several may have one name, for different resources
		// aescbc does not notice a wrong key for certain, and needs a block after its IV. The key in etcd is what aesgcm authenticates.
		if data, ok := bytes.CutPrefix(kv.value, t.Prefix); ok && len(data) > aes.BlockSize {
			clear, _, err := t.Transformer.TransformFromStorage(context.Background(), data, value.DefaultContext(kv.key))
			if s := string(clear[:min(len(clear), 4)]); err == nil && (s == "k8s\x00" || strings.HasPrefix(s, `{"`) || strings.HasPrefix(s, "\xd9\xd9\xf7")) {
				return clear
			}
		}
	}
	return nil
}

// datedKeyName is how k3s and RKE2 name a rotated key. Its colons do not end the name.
var datedKeyName = regexp.MustCompile(`^[^:]*\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)`)

// sealedWith returns what the envelope k8s:enc:PROVIDER:VERSION:NAME: says.
func sealedWith(v []byte) (provider, name string) {
	parts := strings.SplitN(string(v[:min(len(v), 512)]), ":", 6)
	if len(parts) < 6 {
		return "unknown", ""
	}
	return parts[2], cmp.Or(datedKeyName.FindString(parts[4]+":"+parts[5]), parts[4])
}
