package podlogs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fathom/internal/run"
)

func TestFilesAcrossRotationAndRestart(t *testing.T) {
	dir := t.TempDir()
	write := func(name string, lines ...string) {
		t.Helper()
		_ = os.MkdirAll(dir+"/etcd", 0o700)
		f, err := os.OpenFile(filepath.Join(dir, "etcd", name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		for _, l := range lines {
			_, _ = f.WriteString(strings.Replace(l, "@", "2026-01-01T10:00:00.5Z stderr ", 1))
		}
	}
	synctest.Test(t, func(t *testing.T) {
		g := run.NewGroup(t.Context(), nil)
		defer g.Stop()
		expect := func(s *Stream, want string) {
			t.Helper()
			<-time.After(2 * time.Second)
			var got []string
			for _, l := range s.Drain(100) {
				got = append(got, l.Text)
			}
			if strings.Join(got, "|") != want {
				t.Errorf("got %q, want %s", got, want)
			}
		}
		write("9.log", "@F before\n")
		write("10.log", "@F one\n", "@F two\n", "@P thr\n", "@F ee\n", "@F fo")
		s := OpenFiles(g, dir, Options{Tail: 2})
		expect(s, "two|three")
		expect(OpenFiles(g, dir, Options{Previous: true}), "before|end of the previous log")
		write("10.log", "ur\n", "@F five\n")
		if err := os.Rename(dir+"/etcd/10.log", dir+"/etcd/10.log.20260101-100000"); err != nil {
			t.Fatal(err)
		}
		write("10.log", "@F six\n")
		expect(s, "four|five|six")
		write("11.log", "@F seven\n")
		expect(s, "etcd restarted|seven")
		if err := os.RemoveAll(dir + "/etcd"); err != nil {
			t.Fatal(err)
		}
		expect(s, "the kubelet has removed this log")
	})
}
