package private

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestStateDir(t *testing.T) {
	for _, tc := range []struct{ state, home, want string }{
		{"/var/s", "/home/me", "/var/s/fathom"},
		{"", "/home/me", "/home/me/.local/state/fathom"},
		{"relative", "/home/me", "/home/me/.local/state/fathom"},
		{"", "", ""},
		{"", "relative", ""},
	} {
		got, err := StateDir(func(n string) string { return map[string]string{"XDG_STATE_HOME": tc.state, "HOME": tc.home}[n] })
		if got != tc.want || (err != nil) != (tc.want == "") {
			t.Errorf("state %q, home %q: %q, %v; want %q", tc.state, tc.home, got, err, tc.want)
		}
	}
}

// Files, links and folders that belong to somebody else are neither followed nor changed.
func TestWhatIsRefused(t *testing.T) {
	const content = "a database"
	traps := map[string]func(t *testing.T, path, victim string){
		"a link": func(t *testing.T, path, victim string) { must(t, os.Symlink(victim, path)) },
		"a dangling link": func(t *testing.T, path, victim string) {
			must(t, os.Symlink(victim+".none", path))
		},
		"a hard link": func(t *testing.T, path, victim string) { must(t, os.Link(victim, path)) },
		"a pipe":      func(t *testing.T, path, _ string) { must(t, unix.Mkfifo(path, 0o600)) },
		"a linked folder": func(t *testing.T, path, victim string) {
			must(t, os.Remove(filepath.Dir(path)))
			must(t, os.Symlink(filepath.Dir(victim), filepath.Dir(path)))
		},
	}
	if os.Geteuid() == 0 {
		traps["a folder of somebody else"] = func(t *testing.T, path, _ string) { must(t, os.Chown(filepath.Dir(path), 65534, 65534)) }
		traps["a file of somebody else"] = func(t *testing.T, path, _ string) {
			must(t, os.WriteFile(path, nil, 0o666))
			must(t, os.Chown(path, 65534, 65534))
		}
	} else {
		t.Log("not root: files of other users are not tried")
	}
	opens := map[string]func(path string) error{
		"Append":  func(path string) error { _, err := Append(path); return err },
		"Create":  func(path string) error { _, err := Create(path); return err },
		"Read":    func(path string) error { _, err := Read(path, 1<<20); return err },
		"OpenLog": func(path string) error { _, err := OpenLog(path, 1); return err },
		"Update": func(path string) error {
			return Update(path, 1<<20, 1, func(was []byte) ([]byte, error) {
				if len(was) == 0 {
					return nil, errors.New("nothing was read")
				}
				return was, nil
			})
		},
	}
	for name, set := range traps {
		for how, open := range opens {
			t.Run(name+"/"+how, func(t *testing.T) {
				dir := t.TempDir()
				victim := filepath.Join(dir, "victims", "state")
				path := filepath.Join(dir, "fathom", "state")
				must(t, os.Mkdir(filepath.Dir(victim), 0o755))
				must(t, os.Mkdir(filepath.Dir(path), 0o700))
				must(t, os.WriteFile(victim, []byte(content), 0o644))
				set(t, path, victim)
				if err := open(path); err == nil {
					t.Error("it was opened")
				}
				if b, err := os.ReadFile(victim); err != nil || string(b) != content {
					t.Errorf("the file it led to now holds %q (%v)", b, err)
				}
				if _, err := os.Lstat(victim + ".none"); !errors.Is(err, fs.ErrNotExist) {
					t.Error("a file was created at the target of the link")
				}
				if st, err := os.Stat(filepath.Dir(victim)); err != nil || st.Mode().Perm() != 0o755 {
					t.Errorf("the mode of the folder it led to was changed: %v %v", st.Mode(), err)
				}
			})
		}
	}
}

func TestPermissionsAreTakenBack(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fathom", "state")
	must(t, os.Mkdir(filepath.Dir(path), 0o755))
	must(t, os.Chmod(filepath.Dir(path), 0o777))
	must(t, os.WriteFile(path, []byte("x"), 0o644))
	f, err := Append(path)
	must(t, err)
	must(t, f.Close())
	for p, want := range map[string]fs.FileMode{path: 0o600, filepath.Dir(path): 0o700} {
		if st, err := os.Stat(p); err != nil || st.Mode().Perm() != want {
			t.Errorf("%s: %v %v, want %v", p, st.Mode(), err, want)
		}
	}
}

func TestWriteAndRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a", "fathom", "state")
	if _, err := Read(path, 10); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("reading a file that does not exist: %v", err)
	}
	must(t, Remove(path))
	for _, s := range []string{"first", "second"} {
		must(t, Write(path, []byte(s)))
		if b, err := Read(path, 10); err != nil || string(b) != s {
			t.Fatalf("%q, %v; want %q", b, err, s)
		}
	}
	if _, err := Read(path, 3); err == nil {
		t.Error("a file that is too long was read")
	}
	if names, err := List(filepath.Dir(path)); err != nil || len(names) != 1 {
		t.Errorf("%q are left, %v", names, err)
	}
	must(t, Remove(path))
	if names, err := List(filepath.Dir(path)); err != nil || len(names) != 0 {
		t.Errorf("%q are left, %v", names, err)
	}
}

// The size of the log is limited while fathom is running, not only when it starts.
func TestLogStaysSmall(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fathom", "log")
	l, err := OpenLog(path, 1000)
	must(t, err)
	defer l.File().Close()
	for range 500 {
		if _, err := l.Write([]byte("a line\n")); err != nil {
			t.Fatal(err)
		}
		if st, err := os.Stat(path); err != nil || st.Size() > 1000 {
			t.Fatalf("the log has %d bytes, %v", st.Size(), err)
		}
	}
	_, err = l.Write([]byte("the last\n"))
	must(t, err)
	b, err := os.ReadFile(path)
	must(t, err)
	if s := string(b); !strings.HasSuffix(s, "a line\nthe last\n") || !strings.Contains(s, "earlier bytes") {
		t.Errorf("the log ends in %q", s)
	}
}
