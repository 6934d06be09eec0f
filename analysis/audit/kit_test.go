package audit

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	authnv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/test/kit/testorigin"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// world is a cluster that passes every check, until a test changes it.
type world struct {
	cluster.APIServer // nil: the audit asks for nothing else
	objects           string
	version, metrics  string
	kubelet, helm     string
	encryption        string
	files             map[string]string // on the nodes, by the flag that names them
	unopened          []Backup          // newer than backup
	flagz             string
	certificateEnds   time.Duration
	secrets, backedUp stored.Values
	backup            Backup
	nodes             int  // more of them
	denied            bool // nothing may be read
	options           Options
	failingPath       string // its requests get a 503
}

const key1 = `secretbox key "key1"`

func goodWorld(t testing.TB) *world {
	text, err := os.ReadFile("testdata/good.yaml")
	if err != nil {
		t.Fatal(err)
	}
	sealed := func() stored.Values {
		return stored.Values{Seals: map[string]*stored.Tally{key1: {Count: 2}}, Newest: key1}
	}
	return &world{objects: string(text), version: "v1.36.1", certificateEnds: 300 * 24 * time.Hour, secrets: sealed(), backedUp: sealed(), options: Options{Secrets: true},
		metrics:    deprecatedMetric + `{group="",removed_release="",resource="endpoints",subresource="",version="v1"} 1` + "\n",
		kubelet:    `{"kubeletconfig": {"authentication": {"anonymous": {"enabled": false}}, "authorization": {"mode": "Webhook"}, "rotateCertificates": true}}`,
		files:      map[string]string{"audit-policy-file": "rules: [{level: Metadata}]"},
		helm:       "{apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: {name: more}}",
		encryption: "resources: [{resources: [secrets], providers: [{secretbox: {keys: [{name: key1, secret: c2VjcmV0}]}}, {identity: {}}]}]",
		backup:     Backup{Path: "/backups/a.db", Date: dated(time.Now().Add(-time.Hour)), Drilled: time.Now()}}
}

// replace returns a change of the world's texts: pairs of what is there, and what takes its place.
func replace(pairs ...string) func(*world) {
	return func(w *world) {
		for i := 0; i < len(pairs); i += 2 {
			found := false
			for _, text := range []*string{&w.objects, &w.kubelet, &w.metrics, &w.encryption, &w.version} {
				found = found || strings.Contains(*text, pairs[i])
				*text = strings.ReplaceAll(*text, pairs[i], pairs[i+1])
			}
			if !found {
				panic("nothing has " + pairs[i])
			}
		}
	}
}

func (w *world) refusal() error {
	if w.denied {
		return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no"))
	}
	return nil
}

func (w *world) User(context.Context) (authnv1.UserInfo, error) {
	return authnv1.UserInfo{Username: "ada"}, nil
}

func (w *world) ServerVersion(context.Context) (*version.Info, error) {
	return &version.Info{GitVersion: w.version}, w.refusal()
}

func (w *world) Stream(_ context.Context, path, _ string) (io.ReadCloser, error) {
	text := w.kubelet
	switch {
	case path == w.failingPath:
		return nil, apierrors.NewServiceUnavailable("down")
	case path == "/metrics":
		text = w.metrics
	case path == "/flagz" && w.flagz == "":
		return nil, apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no"))
	case path == "/flagz":
		text = w.flagz
	}
	return io.NopCloser(strings.NewReader(text)), w.refusal()
}

func (w *world) certificate() []byte {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().Add(w.certificateEnds)}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must(x509.CreateCertificate(rand.Reader, template, template, public, private))})
}

const zone = "<zone>" // unlike ZONE, it is in no base64

func (w *world) filledIn(t testing.TB) string {
	bundle, encode := w.certificate(), base64.StdEncoding.EncodeToString
	var release bytes.Buffer
	zip := gzip.NewWriter(&release)
	if err := errors.Join(json.NewEncoder(zip).Encode(map[string]string{"manifest": w.helm}), zip.Close()); err != nil {
		t.Fatal(err)
	}
	text := strings.NewReplacer("ZONE", zone, `"CERTIFICATE"`, strconv.Quote(string(bundle)), "BUNDLE", encode(bundle), "RELEASE", encode([]byte(encode(release.Bytes())))).Replace(w.objects)
	for i := range w.nodes {
		text += "\n---\n{apiVersion: v1, kind: Node, metadata: {name: n" + strconv.Itoa(i) + "}, status: {nodeInfo: {kubeletVersion: v1.36.0}, capacity: {memory: 8Gi}, allocatable: {memory: 7Gi}}}"
	}
	return text
}

func (w *world) origin(t testing.TB) *testorigin.Origin {
	all := map[kinds.Resource][]runtime.Object{}
	for doc := range strings.SplitSeq(w.filledIn(t), "\n---\n") {
		for _, text := range slices.Compact([]string{strings.ReplaceAll(doc, zone, "a"), strings.ReplaceAll(doc, zone, "b"), strings.ReplaceAll(doc, zone, "c")}) {
			u := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(text), u); err != nil {
				t.Fatal(err, text)
			}
			o, _, err := scheme.Codecs.UniversalDeserializer().Decode(must(u.MarshalJSON()), nil, nil)
			if runtime.IsNotRegisteredError(err) {
				o = u
			} else if err != nil {
				t.Fatal(err, text)
			}
			gvr, _ := meta.UnsafeGuessKindToResource(u.GroupVersionKind())
			r := kinds.Resource{GVR: gvr, Kind: u.GetKind(), Namespaced: u.GetNamespace() != ""}
			all[r] = append(all[r], o)
		}
	}
	o := testorigin.New()
	for r, objects := range all {
		if o.Put(r, objects...); w.denied {
			o.Deny(r)
		}
	}
	return o
}

func readerOf(t testing.TB, o watchers.Origin) watchers.Reader {
	group := run.NewGroup(t.Context(), nil)
	t.Cleanup(func() { group.Stop() })

	return watchers.NewHubOf(group, o, watchers.Options{})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// audit reads the objects and the API server as the program does. What etcd and the node would add is put in afterwards.
func (w *world) audit(t *testing.T) *Report {
	t.Helper()
	return w.auditOf(t, w.origin(t))
}

func (w *world) auditOf(t testing.TB, o watchers.Origin) *Report {
	t.Helper()
	e, err := gather(t.Context(), Target{Reader: readerOf(t, o), API: w}, w.options)
	if err != nil {
		t.Fatal(err)
	}
	if !w.denied {
		of := func(s *stored.Values) *stored.Census {
			return &stored.Census{Resources: map[schema.GroupResource]*stored.Values{{Resource: "secrets"}: s, {Group: "networking.k8s.io", Resource: "ipaddresses"}: {Versions: s.Versions}}}
		}
		delete(e.unread, census)
		e.census, e.backups, e.inBackup = of(&w.secrets), append(w.unopened, w.backup), []backupCensus{{Backup: w.backup, Census: of(&w.backedUp)}}
		e.readFile = func(name string) ([]byte, error) {
			if text, has := w.files[name]; has {
				return []byte(text), nil
			}
			if name == "a CA" {
				return w.certificate(), nil
			}
			return []byte(w.encryption), nil
		}
		for _, s := range e.servers {
			s.files = map[string]string{encryptionFlag: "/on/the/node", "etcd-cafile": "a CA", "client-ca-file": "a CA", "trusted-ca-file": "a CA"}
			for flag := range w.files {
				s.files[flag] = flag
			}
		}
	}
	return e.report()
}

func (r *Report) check(t *testing.T, id string) Outcome {
	t.Helper()
	i := slices.IndexFunc(r.Checks, func(o Outcome) bool { return o.ID == id })
	if i < 0 {
		t.Fatalf("the report has no check %s", id)
	}
	return r.Checks[i]
}

// said returns the status of a check and its first result.
func (r *Report) said(t *testing.T, id string) string {
	t.Helper()
	o := r.check(t, id)
	return string(o.Status) + " " + o.Results[0].Object + " " + o.Results[0].Field + ": " + o.Results[0].Why
}
