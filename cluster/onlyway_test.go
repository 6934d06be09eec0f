package cluster

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// otherWays matches ways to create clients without the guard.
var otherWays = regexp.MustCompile(`\b(rest\.AnonymousClientConfig|rest\.InClusterConfig|rest\.Config\{|clientcmd\.(BuildConfig|RESTConfig|NewClientConfig)|` +
	`\.ToRESTConfig\(|clientv3\.(New|NewFromURLs?)\(|clientv3\.Config\{|grpc\.(NewClient|Dial|DialContext)\(|http\.(DefaultClient|Get|Post|PostForm|Head)\b|` +
	`http\.Client\{|WrapTransport\b)`)

// TestOnlyWay checks that no other package creates connections that bypass the guard.
func TestOnlyWay(t *testing.T) {
	files := 0
	for _, dir := range []string{"../actions", "../analysis", "../backup", "../watchers", "../views", "../ui", "../cmd/fathom", "../internal"} {
		if _, err := os.Stat(dir); err != nil {
			continue
		}
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() && strings.HasPrefix(d.Name(), "test") { // kits for tests, which play the other side
				return filepath.SkipDir
			}
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			files++
			b, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			for i, line := range strings.Split(string(b), "\n") {
				if code, _, _ := strings.Cut(line, "//"); otherWays.MatchString(code) {
					t.Errorf("%s:%d: %s: take the clients and configurations of package cluster, which carry the guard", path, i+1, strings.TrimSpace(line))
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if files < 10 {
		t.Errorf("only %d files were checked: have packages been moved?", files)
	}
}
