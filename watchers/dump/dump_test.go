package dump

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/tools/txtar"
)

// readCases returns the files in testdata. Each has the files of a dump, and last what it should give.
func readCases(t testing.TB) map[string]*txtar.Archive {
	paths, err := filepath.Glob("testdata/*.txtar")
	must(t, err)

	cases := map[string]*txtar.Archive{}
	for _, path := range paths {
		cases[path], err = txtar.ParseFile(path)
		must(t, err)
	}

	return cases
}

func inputOf(c *txtar.Archive) []txtar.File { return slices.Clone(c.Files[:len(c.Files)-1]) }

func TestFormats(t *testing.T) {
	for path, c := range readCases(t) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			files, want := inputOf(c), &c.Files[len(c.Files)-1]

			got := map[string]string{"directory": describe(openPath(t, asDirectory(t, files), testOptions()))}
			if os.Getenv("FATHOM_UPDATE") != "" {
				want.Data = []byte(got["directory"])
				must(t, os.WriteFile(path, txtar.Format(c), 0o644))
			}

			got["tar.gz"] = describe(openBytes(t, asTarGz(t, files), testOptions()))
			slices.Reverse(files)
			got["zip from Windows"] = describe(openBytes(t, asZip(t, asFromPowerShell(t, files)), testOptions()))

			for form, text := range got {
				if text != string(want.Data) {
					t.Errorf("as a %s:\n%s\nwant:\n%s", form, text, want.Data)
				}
			}
		})
	}
}

func asFromPowerShell(t *testing.T, files []txtar.File) []txtar.File {
	for i, f := range files {
		isCollectorLog := locate(f.Name).layout == anywhere && filepath.Ext(f.Name) == ".log"
		if role := locate(f.Name).role; !isCollectorLog && role != containerLog && role != podLog && role != kubeletFile {
			var err error
			encoder := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder()
			files[i].Data, err = encoder.Bytes(bytes.ReplaceAll(f.Data, []byte("\n"), []byte("\r\n")))
			must(t, err)
		}
	}

	return files
}

const onePod = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"web","namespace":"shop","creationTimestamp":"2024-05-01T10:00:00Z"}}`

func TestUnrelatedContentNamesTheCause(t *testing.T) {
	for input, want := range map[string]string{
		"":                               "no Kubernetes objects",
		"NAME READY\nweb 1/1\n":          "no Kubernetes objects",
		`{"name": "package"}`:            "no Kubernetes objects",
		"\x00\x01\x02":                   "no Kubernetes objects",
		"kind: Pod\nmetadata: {name: a}": "only manifests",
		onePod[:40]:                      "truncated",
		`{"kind":"Status","status":"Failure","code":403}`: "error 403",
	} {
		if _, err := openBytes(t, []byte(input), testOptions()); !errors.Is(err, ErrNoObjects) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", input, err, want)
		}
	}
}

func TestTruncatedArchivesAreRefused(t *testing.T) {
	files := inputOf(readCases(t)["testdata/sonobuoy.txtar"])

	for _, whole := range [][]byte{asTarGz(t, files), asZip(t, files)} {
		for size := 10; size < len(whole); size += 37 {
			if _, err := openBytes(t, whole[:size], testOptions()); err == nil || !strings.Contains(err.Error(), "truncated") {
				t.Fatalf("cut at %d of %d: %v", size, len(whole), err)
			}
		}
	}
}

func TestLimits(t *testing.T) {
	pod := txtar.File{Name: "pod.json", Data: []byte(onePod)}
	o := testOptions()
	o.limits = &limits{bytes: 1 << 20, freeBytes: 1 << 20, files: 3, depth: 2, objects: 4, objectSize: 100 << 10, foreignBytes: 1 << 20}

	for want, files := range map[string][]txtar.File{
		"exceeds the limit of 3 files":             {pod, pod, pod, pod},
		"exceeds the limit of 2 directory levels":  {{Name: "a/b/c/pod.json"}},
		"exceeds the limit of 4 objects":           {{Name: "pods.json", Data: bytes.Repeat(pod.Data, 5)}},
		"expands to more than 1.0 MiB":             {pod, {Name: "zeros", Data: make([]byte, 2<<20)}},
		"a.json: an object exceeds the size limit": {{Name: "a.json", Data: []byte(`{"a":"` + strings.Repeat("x", 500<<10) + `"}`)}},
		"a.yaml: an object exceeds the size limit": {{Name: "a.yaml", Data: bytes.Repeat([]byte("a: b\n"), 30<<10)}},
		"invalid JSON": {{Name: "deep.json", Data: bytes.Repeat([]byte("["), 20_000)}},
	} {
		if _, err := openBytes(t, asTarGz(t, files), o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestLinksAreNotFollowed(t *testing.T) {
	outside := asDirectory(t, []txtar.File{{Name: "pod.json", Data: []byte(strings.ReplaceAll(onePod, "web", "outside"))}})
	dir := asDirectory(t, []txtar.File{{Name: "podlogs/shop/web/logs/pod.json", Data: []byte(onePod)}})

	for link, target := range map[string]string{"link.json": "pod.json", "directory": "", "podlogs/shop/web/logs/app.txt": "pod.json"} {
		must(t, os.Symlink(filepath.Join(outside, target), filepath.Join(dir, link)))
	}

	if got := describe(openPath(t, dir, testOptions())); strings.Contains(got, "outside") || !strings.Contains(got, "link.json: symlinks are not followed") {
		t.Error(got)
	}
}

func TestNothingIsExtracted(t *testing.T) {
	parent := t.TempDir()
	o := testOptions()
	o.WorkDir = filepath.Join(parent, "work")
	must(t, os.Mkdir(o.WorkDir, 0o700))

	_, err := openBytes(t, asTarGz(t, []txtar.File{{Name: "../../pod.json", Data: []byte(onePod)}, {Name: filepath.Join(parent, "a.json")}}), o)
	must(t, err)

	must(t, os.Remove(o.WorkDir)) // these fail unless the directories are empty
	must(t, os.Remove(parent))
}

func TestBundleInsideAZip(t *testing.T) {
	bundle := asTarGz(t, inputOf(readCases(t)["testdata/velero.txtar"]))

	got := describe(openBytes(t, asZip(t, []txtar.File{{Name: "backup.tar.gz", Data: bundle}}), testOptions()))
	if want := describe(openBytes(t, bundle, testOptions())); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestJSONHasTheValueLimitOfYAML(t *testing.T) {
	values := `"spec":{"containers":[` + strings.Repeat("{},", 200_000) + `{}]}}`
	large := strings.Replace(strings.TrimSuffix(onePod, "}"), "web", "large", 1) + "," + values

	d, err := openBytes(t, asTarGz(t, []txtar.File{
		{Name: "pods.json", Data: []byte("[" + large + "," + onePod + "]")},
		{Name: "unrelated.json", Data: []byte("{" + values)},
	}), testOptions())

	want := "pods v1: only partly collected: pods.json could not be read\n  " + onePod +
		"\nunread pods.json: an object exceeds the limit of 400,000 keys and values\n"
	if got := describe(d, err); !strings.HasSuffix(got, want) {
		t.Errorf("got %.1000s", got)
	}
}

func TestOwnArchiveOpensWhatAClusterCanStore(t *testing.T) {
	dense := strings.TrimSuffix(onePod, "}") + `,"spec":{"securityContext":{"supplementalGroups":[` + strings.Repeat("1,", 500_000) + `1]}}}`

	d, err := openBytes(t, asTarGz(t, []txtar.File{{Name: RootDir + "/objects/pods/000001.json", Data: []byte(`{"items":[` + dense + "]}")}}), testOptions())
	if got := describe(d, err); !strings.Contains(got, dense) {
		t.Errorf("got %.1000s", got)
	}
}
