package filecopy

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

// sending returns a container that sends an archive, and has announced a size in KiB.
func sending(kb int, archive func(w *tar.Writer) error) Exec {
	return func(_ context.Context, command []string, _ io.Reader, out, _ io.Writer) error {
		switch command[0] {
		case "du":
			fmt.Fprintf(out, "%d\t/tmp/src\n", kb)
			return nil
		case "tar":
			w := tar.NewWriter(out)
			return errors.Join(archive(w), w.Close())
		}
		return errors.New("executable file not found")
	}
}

func file(w *tar.Writer, name string, size int) error {
	if err := w.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeReg, Size: int64(size)}); err != nil {
		return err
	}
	_, err := w.Write(make([]byte, size))
	return err
}

// sparse is an archive of 2 KiB that becomes a file of 9 GiB.
func sparse(_ context.Context, command []string, _ io.Reader, out, _ io.Writer) error {
	if command[0] != "tar" {
		return errors.New("executable file not found")
	}
	block := func(h tar.Header, data string) {
		var b strings.Builder
		w := tar.NewWriter(&b)
		h.Size = int64(len(data))
		_ = w.WriteHeader(&h)
		_, _ = io.WriteString(w, data)
		_ = w.Flush()
		s := b.String()
		if h.Name == "pax" { // the writer refuses to write this type itself
			raw := []byte(s)
			raw[156] = 'x'
			sum := 0
			for i, c := range raw[:512] {
				if i >= 148 && i < 156 {
					c = ' '
				}
				sum += int(c)
			}
			copy(raw[148:156], fmt.Sprintf("%06o\x00 ", sum))
			s = string(raw)
		}
		_, _ = io.WriteString(out, s)
	}
	record := func(k, v string) string {
		n := len(k) + len(v) + 5
		return fmt.Sprintf("%d %s=%s\n", n, k, v)
	}
	block(tar.Header{Name: "pax", Typeflag: tar.TypeReg}, record("GNU.sparse.major", "1")+record("GNU.sparse.minor", "0")+
		record("GNU.sparse.name", "./src")+record("GNU.sparse.realsize", "9663676416"))
	block(tar.Header{Name: "./src", Typeflag: tar.TypeReg}, "1\n9663676416\n0\n"+strings.Repeat("\x00", 512-15))
	_, _ = out.Write(make([]byte, 1024))
	return nil
}

// A container cannot fill the disk, whatever it sends. What has been written is removed.
func TestAContainerCannotFillTheDisk(t *testing.T) {
	realDisk, realSpare := disk, spare
	defer func() { disk, spare = realDisk, realSpare }()
	var free int64
	disk = func(string) (int64, int64, error) { free -= 1 << 20; return free, 40 << 30, nil }
	spare = 16 << 20
	links := sending(1024, func(w *tar.Writer) error {
		err := file(w, "./src/big", 8<<20)
		for i := 0; i < 20 && err == nil; i++ {
			err = w.WriteHeader(&tar.Header{Name: fmt.Sprint("./src/", i), Linkname: "./src/big", Typeflag: tar.TypeLink})
		}
		return err
	})
	large := func(w *tar.Writer) error { return file(w, "./src", 64<<20) }
	for _, c := range []struct {
		what, want string
		free       int64
		program    Exec
	}{
		{"a file with holes", "sparse file", 1 << 50, sparse},
		{"hard links", "archive expands to more than", 1 << 50, links},
		{"more than announced", "reported 1.0 KiB", 1 << 50, sending(1, large)},
		{"a disk that becomes full", "almost full", 2<<30 + 20<<20, sending(0, large)},
		{"a full disk", "almost full", 1 << 30, sending(1, func(w *tar.Writer) error { return file(w, "./src", 1) })},
	} {
		dir := t.TempDir()
		free = c.free
		if said, err := copyWith(t, t.Context(), c.program, ":/tmp/src", dir+"/dst"); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %q, %v", c.what, said, err)
		}
		if got := tree(t, dir); got != "" {
			t.Errorf("%s: left: %.100s", c.what, got)
		}
	}
}

// Cancelling ends a copy while it writes, even if the container has nothing more to send.
func TestCancellingStopsWriting(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	real := disk
	defer func() { disk = real }()
	blocks := 0
	disk = func(string) (int64, int64, error) {
		if blocks++; blocks == 300 {
			cancel()
		}
		return 1 << 50, 1 << 50, nil
	}
	dir := t.TempDir()
	program := sending(1024, func(w *tar.Writer) error {
		return errors.Join(file(w, "./src/big", 8<<20), w.WriteHeader(&tar.Header{Name: "./src/other", Linkname: "./src/big", Typeflag: tar.TypeLink}))
	})
	if said, err := copyWith(t, ctx, program, ":/tmp/src", dir+"/dst"); err == nil || !strings.HasPrefix(err.Error(), "cancelled") {
		t.Errorf("%q, %v", said, err)
	}
	if got := tree(t, dir); got != "" || blocks > 300 {
		t.Errorf("%d blocks were checked; left: %.100s", blocks, got)
	}
}

// A small file can be copied even if most of a large disk is used.
func TestASmallFileFitsOnAUsedDisk(t *testing.T) {
	real := disk
	defer func() { disk = real }()
	disk = func(string) (int64, int64, error) { return 40 << 30, 1 << 40, nil }
	small := sending(1, func(w *tar.Writer) error { return file(w, "./src", 1000) })
	if said, err := copyWith(t, t.Context(), small, ":/tmp/src", t.TempDir()+"/dst"); err != nil || !strings.Contains(said, "1 file") {
		t.Errorf("%q, %v", said, err)
	}
}

// A container that sends links for ever does not fill the memory.
func TestLinksWithoutEnd(t *testing.T) {
	defer func(was int) { maxNames = was }(maxNames)
	maxNames = 10_000
	sent := 0
	program := func(_ context.Context, command []string, _ io.Reader, out, _ io.Writer) error {
		if command[0] != "tar" {
			return errors.New("executable file not found")
		}
		w := tar.NewWriter(out)
		for ; sent < 100_000; sent++ {
			if err := w.WriteHeader(&tar.Header{Name: fmt.Sprintf("./src/%d", sent), Linkname: "x", Typeflag: tar.TypeSymlink}); err != nil {
				return err
			}
		}
		return w.Close()
	}
	dir := t.TempDir()
	said, err := copyWith(t, t.Context(), program, ":/src", dir+"/dst")
	if err == nil || !strings.Contains(err.Error(), "too many files and links") || sent > 1000 {
		t.Errorf("after %d links: %q, %v", sent, said, err)
	}
	if got := tree(t, dir); got != "" {
		t.Errorf("left behind: %s", got)
	}
}

// Where case is ignored, a and A meet like this.
func TestCollidingNames(t *testing.T) {
	twice := sending(1, func(w *tar.Writer) error { return errors.Join(file(w, "./src/a", 1), file(w, "./src/a", 1)) })

	if _, err := copyWith(t, t.Context(), twice, ":/tmp/src", t.TempDir()+"/dst"); err == nil || !strings.Contains(err.Error(), "ignores case") {
		t.Errorf("got %v", err)
	}
}
