package house

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	runnableFunction = regexp.MustCompile(`(?m)^func (Test\w*|Fuzz\w*)\(\w+ \*testing\.[TF]\)`)
	buildConstraint  = regexp.MustCompile(`(?m)^//go:build (.*)`)
)

// testFile is a _test.go file of any module in the repository.
type testFile struct {
	name, text  string
	module, pkg string // directories, such as "." or "./cmd/sandbox"
	tag         string // its build constraint
	tests       []string
}

// listTestFiles walks the tree, because `go list` would download the sandbox's modules.
func listTestFiles(t *testing.T) (files []testFile) {
	repository := os.DirFS("../..")

	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		isIgnoredByGo := entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".")
		if entry.IsDir() && isIgnoredByGo && name != "." {
			return fs.SkipDir
		}

		if strings.HasSuffix(name, "_test.go") {
			file := parseTestFile(name, readRepositoryFile(t, name))
			file.module = findModule(repository, path.Dir(name))
			files = append(files, file)
		}

		return nil
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d test files: %v", len(files), err)
	}

	return files
}

func parseTestFile(name, text string) testFile {
	file := testFile{name: name, text: text, pkg: "./" + path.Dir(name)}

	if match := buildConstraint.FindStringSubmatch(text); match != nil {
		file.tag = match[1]
	}
	for _, match := range runnableFunction.FindAllStringSubmatch(text, -1) {
		file.tests = append(file.tests, match[1])
	}

	return file
}

func findModule(repository fs.FS, dir string) string {
	for ; dir != "."; dir = path.Dir(dir) {
		if _, err := fs.Stat(repository, dir+"/go.mod"); err == nil {
			return "./" + dir
		}
	}

	return "."
}
