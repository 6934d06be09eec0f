package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"fathom/test/kit/pty"
)

// In tmux, which has to be started to say what colours it has, it is started only for a theme that needs them, and never with --read-only.
func TestTmuxIsNotStarted(t *testing.T) {
	for name, c := range map[string]struct {
		args    []string
		started bool
	}{
		"default":               {nil, false},
		"true colour":           {[]string{"--theme", "deep"}, true},
		"true colour read-only": {[]string{"--theme", "deep", "--read-only"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			env, dir := silentEnv(t)
			said := filepath.Join(dir, "started")
			if err := os.WriteFile(filepath.Join(dir, "tmux"), []byte("#!/bin/sh\n: >"+said+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
			env = append(env, "TERM=tmux-256color", "TMUX="+dir+"/socket,1,0", "PATH="+dir)
			x := startSelf(t, env, pty.Options{Cols: 100, Rows: 30, Dir: dir}, append(c.args, "--host-root", ".")...)
			if _, err := x.WaitText(time.Minute, " faults "); err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(said); (err == nil) != c.started {
				t.Errorf("started: %t, want %t (%v)", err == nil, c.started, err)
			}
		})
	}
}
