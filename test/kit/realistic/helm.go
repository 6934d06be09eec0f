package realistic

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// release is the record that Helm keeps of each revision.
type release struct {
	Name      string            `json:"name"`
	Namespace string            `json:"namespace"`
	Version   int               `json:"version"`
	Info      releaseInfo       `json:"info"`
	Chart     chart             `json:"chart"`
	Config    map[string]string `json:"config"`
	Manifest  string            `json:"manifest"`
}

type releaseInfo struct {
	FirstDeployed metav1.Time `json:"first_deployed"`
	LastDeployed  metav1.Time `json:"last_deployed"`
	Status        string      `json:"status"`
	Description   string      `json:"description"`
}

type chart struct {
	Metadata  map[string]string `json:"metadata"`
	Values    map[string]string `json:"values"`
	Templates []chartFile       `json:"templates"`
}

type chartFile struct {
	Name string `json:"name"`
	Data []byte `json:"data"`
}

func (w *workload) addRelease() {
	packaged := chart{
		Metadata: map[string]string{"apiVersion": "v2", "name": w.name, "version": "1.0.0", "appVersion": "1.4.0"},
		Values:   map[string]string{},
	}
	for i := range 200 {
		packaged.Values[fmt.Sprint("option", i)] = digest(w.name, fmt.Sprint(i))[:10]
	}

	var manifest strings.Builder
	for _, o := range w.applied {
		file := "templates/" + strings.ToLower(o.GetObjectKind().GroupVersionKind().Kind) + ".yaml"
		packaged.Templates = append(packaged.Templates, chartFile{Name: file, Data: []byte(settings(w.name+file, 80))})
		fmt.Fprintf(&manifest, "---\n# Source: %s/%s\n%s", w.name, file, yamlOf(manifestOf(o).Object))
	}

	for revision := 1; revision <= revisions; revision++ {
		status := "superseded"
		if revision == revisions {
			status = "deployed"
		}

		version := imageVersion(revision)
		record := release{
			Name: w.name, Namespace: w.namespace, Version: revision, Chart: packaged, Config: map[string]string{"tag": version},
			Info:     releaseInfo{FirstDeployed: w.ago(30 * day), LastDeployed: w.ago(revisionAge(revision)), Status: status, Description: "Upgrade complete"},
			Manifest: strings.ReplaceAll(manifest.String(), imageVersion(revisions), version),
		}

		w.add(&corev1.Secret{
			Namespace: w.namespace, Name: fmt.Sprintf("sh.helm.release.v1.%s.v%d", w.name, revision), Type: "helm.sh/release.v1",
			Labels: labels.Set{"name": w.name, "owner": "helm", "status": status, "version": fmt.Sprint(revision)},
			Data:   map[string][]byte{"release": record.encode()},
		}, "Helm", revisionAge(revision))
	}
}

func (r release) encode() []byte {
	var packed bytes.Buffer
	zipper := must(gzip.NewWriterLevel(&packed, gzip.BestSpeed))
	check(json.NewEncoder(zipper).Encode(r))
	check(zipper.Close())

	return base64.StdEncoding.AppendEncode(nil, packed.Bytes())
}
