package filecopy

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"k8s.io/client-go/util/exec"

	"fathom/internal/run"
)

// staged is the name of the copy while it is incomplete, in a hidden folder beside its target.
const staged = "new"

// down copies from the container.
func (c Copy) down(ctx context.Context, g *run.Group, program Exec, p *Progress) (string, error) {
	to, err := c.target()
	if err != nil {
		return "", err
	}
	stage, remove, err := newStage(filepath.Dir(to))
	if err != nil {
		return "", err
	}
	defer remove()
	root, err := os.OpenRoot(stage) // nothing can be written outside of it, whatever the archive contains
	if err != nil {
		return "", err
	}
	defer root.Close()

	from := path.Clean(c.Remote)
	p.total.Store(size(ctx, program, from))
	got := &result{}
	d := download{g: g, program: program, root: root, room: &room{ctx: ctx, dir: stage, p: p}, got: got}
	if err := d.all(ctx, from); err != nil {
		return "", err
	}
	if got.files == 0 && !isFolder(root) {
		return "", fmt.Errorf("%s is not a file or directory", from)
	}
	compared := compare(ctx, program, from, got)
	if ctx.Err() != nil {
		return "", failure(ctx, "", "", ctx.Err())
	}
	if _, err := os.Lstat(to); err == nil {
		return "", fmt.Errorf("%s already exists", to)
	}
	if err := os.Rename(filepath.Join(stage, staged), to); err != nil {
		return "", err
	}
	return got.say(from+" in the container", to, compared), nil
}

// download is a copy from the container that is under way.
type download struct {
	g       *run.Group
	program Exec
	root    *os.Root
	room    *room
	got     *result
	links   []string // those that are in the folder
	named   int      // how much memory they take, in bytes

	following bool // links are being followed: only files are of interest
}

func (d *download) link(name string) {
	d.links = append(d.links, name)
	d.named += len(name) + int(unsafe.Sizeof(name))
}

// all copies a file or folder. Links to files are followed, because the files of a ConfigMap are links. Links to folders are
// not, because they can lead in circles.
func (d *download) all(ctx context.Context, from string) error {
	dir, base := path.Dir(from), path.Base(from)
	if from == "/" {
		base = "."
	}
	if err := d.fetch(ctx, dir, base, "./"+base); err != nil {
		return err
	}
	if slices.Equal(d.links, []string{"."}) { // the user has named a link, and means what it leads to
		d.links = nil
		if err := d.fetch(ctx, dir, base, "--no-recursion", "-h", "./"+base); err != nil {
			return err
		}
		if isFolder(d.root) {
			if err := d.fetch(ctx, from, ".", "."); err != nil {
				return err
			}
		}
	}
	links := d.links
	for len(links) > 0 {
		command, n, length := []string{"--no-recursion", "-h"}, 0, 0
		for ; n < len(links) && (n == 0 || length+len(links[n]) < 2000); n++ { // the command is a part of a URL
			command, length = append(command, "./"+links[n]), length+len(links[n])
		}
		d.following = true
		if err := d.fetch(ctx, from, ".", command...); err != nil {
			return err
		}
		for _, link := range links[:n] {
			if st, err := d.root.Stat(path.Join(staged, link)); err != nil || !st.Mode().IsRegular() {
				d.got.links.add(link)
			}
		}
		links = links[n:]
	}
	return nil
}

// fetch lets the container send some files or folders of dir, and unpacks them.
func (d *download) fetch(ctx context.Context, dir, base string, what ...string) error {
	sending, cancel := context.WithCancel(ctx)
	defer cancel()
	r, w := io.Pipe()
	ended := make(chan error, 1)
	var errOut said
	if !d.g.Go("receiving files", func(context.Context) {
		err := d.program(sending, append([]string{"tar", "cf", "-", "-C", dir}, what...), nil, w, &errOut)
		_ = w.Close()
		ended <- err
	}) {
		return errEnding
	}
	err := d.unpack(io.TeeReader(r, d.room.p), base)
	if err == nil {
		_, err = io.Copy(io.Discard, io.TeeReader(r, d.room)) // the padding at the end
	}
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) { // it is no use to receive more
		cancel()
		_ = r.CloseWithError(err)
		<-ended
		return cmp.Or(failure(ctx, "", "", ctx.Err()), err)
	}
	var exit exec.ExitError
	switch failed := <-ended; {
	case err == nil && d.following && errors.As(failed, &exit): // a link leads nowhere
	case err == nil && d.got.files > 0 && errors.As(failed, &exit) && exit.ExitStatus() == 1:
		d.got.warning = firstLine(errOut.String()) // such as a file that has changed meanwhile
	case failed != nil && d.got.files == 0 && !isFolder(d.root) && strings.Contains(errOut.String(), "No such file or directory"):
		return fmt.Errorf("%s does not exist in the container", path.Join(dir, base))
	case failed != nil:
		return failure(ctx, "tar", errOut.String(), failed)
	}
	return err
}

func isFolder(root *os.Root) bool {
	st, err := root.Stat(staged)
	return err == nil && st.IsDir()
}

// target returns the path of the copy. If the user has named an existing folder, that is inside of it.
func (c Copy) target() (string, error) {
	to, err := filepath.Abs(c.Local)
	if err != nil {
		return "", err
	}
	if st, err := os.Stat(to); err == nil && st.IsDir() {
		if to = filepath.Join(to, c.Name()); c.Name() == "/" {
			return "", errors.New("to copy the root directory (/), enter a destination that does not exist yet")
		}
	}
	if _, err := os.Lstat(to); err == nil {
		return "", fmt.Errorf("%s already exists; choose another name", to)
	}
	return to, nil
}

// size returns the size of a file or folder in the container, or 0 if that cannot be found out.
func size(ctx context.Context, program Exec, from string) int64 {
	var out said
	if program(ctx, []string{"du", "-skH", from}, nil, &out, io.Discard) != nil {
		return 0
	}
	kb, _, _ := strings.Cut(strings.TrimSpace(out.String()), "\t")
	n, _ := strconv.ParseInt(kb, 10, 64)
	return n << 10
}

// unpack writes the files and folders of an archive, as long as there is room. It refuses names that are not below base.
func (d *download) unpack(archive io.Reader, base string) error {
	for t := tar.NewReader(archive); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		rest, err := below(h.Name, base)
		if err = cmp.Or(err, d.room.check()); err != nil {
			return err
		}
		if d.named+d.got.sums.Len() > maxNames {
			return errors.New("too many files and links for one copy: nothing was saved")
		}
		if h.Typeflag == tar.TypeGNUSparse || h.PAXRecords["GNU.sparse.realsize"] != "" || h.PAXRecords["GNU.sparse.size"] != "" {
			return errSparse
		}
		name := path.Join(staged, rest)
		from := io.NopCloser(t)
		switch h.Typeflag {
		case tar.TypeDir:
			if d.following {
				continue
			}
			if err := d.root.MkdirAll(name, 0o755); err != nil {
				return err
			}
			continue
		case tar.TypeReg:
			if _, announced := d.room.p.Now(); d.following && announced > 0 { // it did not count what links lead to
				d.room.p.total.Add(h.Size)
			}
		case tar.TypeSymlink:
			d.link(rest)
			continue
		case tar.TypeLink: // another name for a file that has been copied
			other, err := below(h.Linkname, base)
			if err != nil {
				return err
			}
			if from, err = d.root.Open(path.Join(staged, other)); errors.Is(err, fs.ErrNotExist) { // another name for a link
				d.link(rest)
				continue
			} else if err != nil {
				return err
			}
		default:
			d.got.others.add(rest)
			continue
		}
		if err := d.root.MkdirAll(path.Dir(name), 0o755); err != nil {
			return err
		}
		f, err := d.root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, fs.FileMode(h.Mode)&0o755|0o600) // never setuid, nor writable for others
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("copy aborted: %q collides with another file, as on a file system that ignores case; copy the two separately", rest)
		}
		if err != nil {
			return err
		}
		sum := sha256.New()
		n, err := io.Copy(io.MultiWriter(d.room, f, sum), from)
		if err = errors.Join(err, f.Close(), from.Close()); err != nil {
			return err
		}
		d.got.add(rest, n, sum.Sum(nil))
	}
}

// below returns the part of a name after base.
func below(name, base string) (string, error) {
	clean := path.Clean(name)
	rest, ok := strings.CutPrefix(clean+"/", base+"/")
	if base == "." {
		rest, ok = clean, true
	}
	rest = path.Clean("./" + rest)
	if !ok || !filepath.IsLocal(filepath.FromSlash(rest)) {
		return "", fmt.Errorf("copy aborted: archive entry %q is outside the requested path; nothing was saved", name)
	}
	return rest, nil
}

// compare lets the container check the sums of what was copied from it, and says what came of it.
func compare(ctx context.Context, program Exec, from string, got *result) string {
	var list strings.Builder
	for line := range strings.Lines(got.sums.String()) {
		sum, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		fmt.Fprintf(&list, "%s  %s\n", sum, path.Join(from, name))
	}
	if list.Len() == 0 {
		return "no files to verify"
	}
	out := said{more: list.Len()} // it prints a line for each file
	switch err := program(ctx, []string{"sha256sum", "-c"}, strings.NewReader(list.String()), &out, io.Discard); {
	case err == nil && got.unnamed == 0:
		return "the checksums match"
	case err == nil:
		return fmt.Sprintf("the checksums match, but %d files with a backslash or newline in the name were not verified", got.unnamed)
	case absent(err):
		return "checksums not verified: the container has no sha256sum"
	}
	for line := range strings.Lines(out.String()) {
		if name, ok := strings.CutSuffix(strings.TrimSpace(line), ": FAILED"); ok {
			return fmt.Sprintf("checksum mismatch for %s: the file has changed, or the copy is corrupt", name)
		}
	}
	return "the checksums could not be compared"
}
