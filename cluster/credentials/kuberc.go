package credentials

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/kubectl/pkg/config"
	"k8s.io/kubectl/pkg/config/scheme"
)

// readKuberc returns kubectl's preferences, or nil if there are none. It follows kubectl's package kuberc, which would
// link kustomize into every test binary that can reach a cluster. TestKubercIsReadAsInKubectl compares the two.
func readKuberc() (*config.Preference, error) {
	switch named := os.Getenv("KUBERC"); named {
	case "off":
		return nil, nil
	case "":
		preferences, _ := decodeKuberc(defaultKuberc) // kubectl only warns about a file that the user has not named
		return preferences, nil
	default:
		preferences, err := decodeKuberc(named)
		if err != nil {
			return nil, fmt.Errorf("kuberc: %w", err)
		}
		return preferences, nil
	}
}

var defaultKuberc = filepath.Join(clientcmd.RecommendedConfigDir, "kuberc")

// decodeKuberc returns the first document that is a Preference of a known version. Unknown fields are ignored.
func decodeKuberc(file string) (*config.Preference, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	var invalid error
	documents := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text)))
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return nil, invalid
		}
		if err != nil {
			return nil, err
		}
		if len(bytes.TrimSpace(document)) == 0 {
			continue
		}

		object, _, err := scheme.LenientCodecs.UniversalDecoder().Decode(document, nil, nil)
		if preferences, ok := object.(*config.Preference); ok && err == nil {
			return preferences, nil
		}
		invalid = fmt.Errorf("no valid preferences found in %s", file)
	}
}
