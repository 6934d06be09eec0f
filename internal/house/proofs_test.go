package house

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var testFunction = regexp.MustCompile(`(?m)^func (Test\w+)\(t `)

// A proof outside every group would never run.
func TestEveryProofIsInOneGroup(t *testing.T) {
	read := func(file string) string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}

	var grouped []string
	for line := range strings.Lines(read("../../test/proof/groups.txt")) {
		if !strings.HasPrefix(line, "#") {
			for _, name := range strings.Fields(line)[1:] {
				grouped = append(grouped, "TestProof"+name)
			}
		}
	}

	var declared []string
	for depth := 1; depth <= 4; depth++ {
		files, _ := filepath.Glob("../../" + strings.Repeat("*/", depth) + "*_test.go")
		for _, file := range files {
			if text := read(file); strings.HasPrefix(text, "//go:build proof") {
				for _, match := range testFunction.FindAllStringSubmatch(text, -1) {
					declared = append(declared, match[1])
				}
			}
		}
	}

	slices.Sort(grouped)
	slices.Sort(declared)
	if !slices.Equal(grouped, declared) {
		t.Errorf("test/proof/groups.txt has\n%v\nbut the proofs are\n%v", grouped, declared)
	}
}
