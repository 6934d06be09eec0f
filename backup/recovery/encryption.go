package recovery

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"fathom/internal/figure"
	"fathom/watchers/host"
	"fathom/watchers/stored"
)

const encryptionFlag = "encryption-provider-config"

// describeMissingKeys says which encryption keys a source needs that this node's API server lacks, or returns "".
// A drill does not notice that, because etcd treats the values as opaque.
func (n Node) describeMissingKeys(ctx context.Context, e *host.Evidence, origin *stored.Origin) string {
	config, path, configErr := n.readEncryption(e)

	missing, err := origin.FindMissingKeys(ctx, config)
	if err != nil {
		return "may need encryption keys that could not be determined (" + err.Error() + ")"
	}
	if len(missing) == 0 {
		return ""
	}

	var keys []string
	for _, key := range missing {
		keys = append(keys, key.Name+" for "+figure.Some(key.Resources, 3))
	}

	switch needs := "needs " + strings.Join(keys, " and "); {
	case configErr != nil:
		return fmt.Sprintf("%s, and the EncryptionConfiguration could not be checked (%v)", needs, configErr)
	case path == "":
		return needs + ", but " + host.APIServer + " has no --" + encryptionFlag
	default:
		return needs + ", which " + path + " lacks"
	}
}

// readEncryption returns the API server's configuration, and its path on the node. That is empty if it has none.
func (n Node) readEncryption(e *host.Evidence) (stored.Encryption, string, error) {
	apiServer := e.Manifest(host.APIServer)
	if apiServer == nil {
		return stored.Encryption{}, "", errors.New("this node has no " + host.APIServer + " manifest")
	}

	path := apiServer.Paths[encryptionFlag]
	if path == "" {
		return stored.Encryption{}, "", nil
	}

	config, err := stored.ReadEncryption(n.Path(path))
	return config, path, err
}

// readKeys returns the static keys of this node's API server, or nil. They date a file whose objects are all encrypted.
func (n Node) readKeys(e *host.Evidence) *stored.Keys {
	apiServer := e.Manifest(host.APIServer)
	if apiServer == nil || apiServer.Paths[encryptionFlag] == "" {
		return nil
	}

	keys, _ := stored.ReadKeys(n.Path(apiServer.Paths[encryptionFlag])) // describeMissingKeys reports the error
	return keys
}

func (p *Plan) cautionIfKeysAreMissing(c *source) {
	if c.missingKeys != "" {
		p.caution(c.path + " " + c.missingKeys + ". An API server that cannot decrypt its data does not become ready: " +
			"complete the EncryptionConfiguration on every control-plane node first.")
	}
}
