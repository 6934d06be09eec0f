package dumpfile

import (
	"archive/tar"
	"bufio"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/klauspost/compress/gzip"
)

// archive is a tar.gz that remembers its first error. It must not be used concurrently.
type archive struct {
	buffer   *bufio.Writer
	zip      *gzip.Writer
	tar      *tar.Writer
	modified time.Time
	onError  func(error)
	err      error
}

func newArchive(to io.Writer, modified time.Time, onError func(error)) *archive {
	buffer := bufio.NewWriter(to)
	zip := gzip.NewWriter(buffer)

	return &archive{buffer: buffer, zip: zip, tar: tar.NewWriter(zip), modified: modified.Truncate(time.Second), onError: onError}
}

func (a *archive) add(name string, content []byte) {
	if a.err != nil {
		return
	}

	if a.err = a.write(name, content); a.err != nil {
		a.onError(a.err)
	}
}

func (a *archive) write(name string, content []byte) error {
	if !fs.ValidPath(name) { // its parts are from the server, and somebody will extract it
		return fmt.Errorf("the API server sent an invalid name: %q", name)
	}
	if err := a.tar.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content)), ModTime: a.modified}); err != nil {
		return err
	}

	_, err := a.tar.Write(content)
	return err
}

func (a *archive) close() error { return cmp.Or(a.err, a.tar.Close(), a.zip.Close(), a.buffer.Flush()) }
