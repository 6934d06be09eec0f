package discover

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Node is what the files below --host-root say about a machine.
type Node struct {
	// InUse is the distribution whose control-plane node this is, or nil.
	InUse *Distribution
	// all has every record: InUse first, then kubeadm's, which also fits its workers.
	all []Distribution
}

// ReadNode recognises a machine. An empty hostRoot means "/".
func ReadNode(hostRoot string) Node {
	s := &search{root: cmp.Or(hostRoot, "/")}
	n := Node{all: s.distributions()}
	installed := slices.DeleteFunc(slices.Clone(n.all), func(d Distribution) bool { return !s.isInstalled(d) })
	if slices.ContainsFunc(installed, func(d Distribution) bool { return d.Base == Kubeadm }) {
		installed = slices.DeleteFunc(installed, func(d Distribution) bool { return d.Name == Kubeadm })
	}

	n.moveToFront(Kubeadm)
	if len(installed) > 0 {
		inUse := slices.MaxFunc(installed, func(a, b Distribution) int { return cmp.Compare(s.signsOfUse(a), s.signsOfUse(b)) })
		n.InUse = &inUse
		n.moveToFront(inUse.Name)
	}
	return n
}

func (n *Node) moveToFront(name string) {
	i := slices.IndexFunc(n.all, func(d Distribution) bool { return d.Name == name })
	n.all = slices.Concat(n.all[i:i+1], n.all[:i], n.all[i+1:])
}

// Kubeconfigs returns where an administrator's kubeconfig may be on the node, the most likely path first.
func (n Node) Kubeconfigs() []string {
	return n.collect(func(d Distribution) []string { return d.Kubeconfigs })
}

// CAs returns the files that may hold the CA of the node's cluster. A CA that another distribution has left behind is
// not among them, except for kubeadm's, which is all that tells a worker's cluster.
func (n Node) CAs() []string {
	if n.InUse == nil || n.InUse.CA == "" {
		return []string{kubeadmRecord().CA}
	}
	return slices.Compact([]string{n.InUse.CA, kubeadmRecord().CA})
}

// collect returns some paths of all records, without duplicates and empty ones.
func (n Node) collect(pathsOf func(Distribution) []string) (paths []string) {
	for _, d := range n.all {
		for _, file := range pathsOf(d) {
			if file != "" && !slices.Contains(paths, file) {
				paths = append(paths, file)
			}
		}
	}
	return paths
}

func (s *search) isInstalled(d Distribution) bool {
	hasSign := slices.ContainsFunc(d.signs, func(pattern string) bool {
		_, err := os.Lstat(s.glob(pattern))
		return err == nil
	})
	return hasSign || d.privateDir != "" && s.closed(d.privateDir)
}

// signsOfUse tells the distribution in use from what another has left behind.
func (s *search) signsOfUse(d Distribution) int {
	switch {
	case s.runsServer(d):
		return 3
	case !d.Diagnosed:
		return 0
	case s.exists(d.StoreDir):
		return 2
	}
	return 1
}

func (s *search) runsServer(d Distribution) bool {
	files, _ := filepath.Glob(s.host("/proc/[0-9]*/cmdline"))
	return slices.ContainsFunc(files, func(file string) bool {
		text, _ := readBounded(file)                                           // the process may have exited
		words := strings.Fields(strings.ReplaceAll(string(text), "\x00", " ")) // k3s joins its arguments
		return len(words) > 0 && path.Base(words[0]) == d.Program && (d.subcommand == "" || slices.Contains(words, d.subcommand))
	})
}

// closed reports whether a directory exists, but this user may not read it.
func (s *search) closed(dir string) bool {
	_, err := os.ReadDir(s.host(dir))
	return s.exists(dir) && errors.Is(err, fs.ErrPermission)
}

// glob returns the first match of a pattern on the host, or the pattern itself if there is none.
func (s *search) glob(pattern string) string {
	pattern = s.host(pattern)
	m, err := filepath.Glob(pattern)
	if err != nil {
		return pattern
	}
	for _, file := range m { // sorted
		if strings.HasSuffix(pattern, "-key.pem") || !strings.HasSuffix(file, "-key.pem") { // "admin-*.pem" means the certificate
			return file
		}
	}
	return pattern
}

func (s *search) exists(path string) bool {
	_, err := os.Stat(s.host(path))
	return err == nil
}
