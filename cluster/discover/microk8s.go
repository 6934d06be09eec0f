package discover

import (
	"errors"
	"io/fs"
	"strings"
)

const (
	microK8s     = "MicroK8s"
	microK8sData = "/var/snap/microk8s/current" // $SNAP_DATA
)

// microK8sEtcd finds etcd in the API server's arguments. The directory of dqlite exists whatever the datastore is.
func (s *search) microK8sEtcd() *Found {
	file := s.host(microK8sData + "/args/kube-apiserver")
	s.tried = append(s.tried, file)
	text, err := readBounded(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.note(file, err)
		return nil
	}

	// dqlite is the default, and was once built into the API server. The socket is MicroK8s' own test (is_external_etcd in
	// scripts/wrappers/common/utils.py). It is served by a fork of kine that fathom has not been tested with.
	flags := microK8sFlags(string(text))
	if servers := flags["etcd-servers"]; servers == "" || strings.Contains(servers, "var/kubernetes/backend/kine.sock") {
		s.problem(microK8s+" stores objects in dqlite, not in etcd", fixNone)
		return nil
	}
	return s.fromManifests(nil, &staticPod{file: file, flags: flags})
}

// microK8sFlags parses a file of arguments, which MicroK8s passes through a shell.
func microK8sFlags(text string) map[string]string {
	expand := strings.NewReplacer("${SNAP_DATA}", microK8sData, "$SNAP_DATA", microK8sData,
		"${SNAP_COMMON}", "/var/snap/microk8s/common", "$SNAP_COMMON", "/var/snap/microk8s/common")

	var words []string
	for line := range strings.Lines(expand.Replace(text)) {
		for word := range strings.FieldsSeq(line) {
			if strings.HasPrefix(word, "#") {
				break
			}
			words = append(words, word)
		}
	}
	return ParseFlags(words)
}
