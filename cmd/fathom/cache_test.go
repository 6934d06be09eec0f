package main

import (
	"io/fs"
	"os"
	"sync"
)

// dependOnSamples makes Go's test cache notice the files that only child processes read. The cache records the sizes and
// times in each directory that the test process lists.
var dependOnSamples = sync.OnceFunc(func() {
	for _, dir := range []string{"testdata", "demo", partialDump} {
		_ = fs.WalkDir(os.DirFS(dir), ".", func(string, fs.DirEntry, error) error { return nil }) // it returns that nil
	}
})
