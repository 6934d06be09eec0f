package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/watchers/stored"
)

// packRecordings returns a directory with the same recordings in history/, a.tar.gz and a.zip.
func packRecordings(t *testing.T, names ...string) string {
	dir := t.TempDir()
	for _, name := range names {
		if err := os.CopyFS(filepath.Join(dir, "history", name), os.DirFS(releasedRecording)); err != nil {
			t.Fatal(err)
		}
	}

	var tarred, zipped bytes.Buffer
	files, compressor := os.DirFS(filepath.Join(dir, "history")), gzip.NewWriter(&tarred)
	tarball, zipFile := tar.NewWriter(compressor), zip.NewWriter(&zipped)

	if err := cmp.Or(tarball.AddFS(files), tarball.Close(), compressor.Close(), zipFile.AddFS(files), zipFile.Close()); err != nil {
		t.Fatal(err)
	}

	writeTestFile(t, filepath.Join(dir, "a.tar.gz"), tarred.String())
	writeTestFile(t, filepath.Join(dir, "a.zip"), zipped.String())
	return dir
}

func TestRecordingInAnArchiveOrBelowADirectory(t *testing.T) {
	work := t.TempDir()
	earlierState := func(source string) string {
		return runOffline(t, t.TempDir(), 0, "print", "configmaps", "-n=stored", "--columns=NAME", "--at=12s", "--work-dir", work, "--source", source)
	}

	below, flat := packRecordings(t, "eu/prod"), packRecordings(t, ".")
	for _, source := range []string{below + "/history", below + "/a.tar.gz", below + "/a.zip", flat + "/a.tar.gz"} {
		if got := earlierState(source); got != "NAME\ngone\nkube-root-ca.crt\nnote\n" {
			t.Errorf("%s: %s", source, got)
		}
	}

	if left, err := os.ReadDir(work); err != nil || len(left) > 0 {
		t.Errorf("left in the work directory: %v, %v", left, err)
	}
}

func TestRecordingsThatCannotBeOpenedAreNamed(t *testing.T) {
	dir := packRecordings(t, "prod", "test")
	tarball := readTestFile(t, dir+"/a.tar.gz")
	writeTestFile(t, dir+"/cut.tar.gz", tarball[:len(tarball)/2])

	for source, want := range map[string]string{
		dir + "/history":    "name one, such as " + dir + "/history/prod",
		dir + "/a.zip":      "has 2 recordings (prod",
		dir + "/cut.tar.gz": "truncated",
		"-":                 "a recording cannot be read from stdin",
	} {
		_, err := stored.Open(t.Context(), source, stored.FileOptions{WorkDir: t.TempDir(), Stdin: strings.NewReader(tarball)})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", source, err)
		}
	}
}
