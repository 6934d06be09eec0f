package host

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/utils/ptr"

	"fathom/cluster/discover"
	"fathom/internal/bounded"
)

// Manifest is a file in the folder of static pods.
type Manifest struct {
	File        string
	Changed     time.Time // when it was last written or moved
	Invalid     string    // why the kubelet cannot use it
	Pod         string    // namespace/name, without the name of the node
	Component   string    // empty if it is no part of the control plane
	Image       string
	Flags       map[string]string
	Lines       map[string]int    // of the flags
	Paths       map[string]string // on the node, for the flags that name a file
	Unmounted   []string          // flags that name a file of the node which the container cannot see
	Probe       string            // the URL at which the kubelet asks for its health
	Probes      []Probe
	MemoryLimit string

	User          int64 // runAsUser
	DropsOverride bool  // without CAP_DAC_OVERRIDE, file modes apply to root too

	pod       *corev1.Pod
	container corev1.Container
}

// Manifest returns the file that the kubelet uses for a component, or nil. Of several, that is the last.
func (e *Evidence) Manifest(component string) *Manifest {
	for i := range slices.Backward(e.Files) {
		if m := &e.Files[i]; m.Component == component && m.Invalid == "" {
			return m
		}
	}
	return nil
}

// manifests reads the files that the kubelet does: all that are not hidden, whatever their names end with (pkg/kubelet/config/file.go).
func (l *looking) manifests() {
	dir := l.Host.Manifests
	if dir == "" {
		return
	}
	entries, err := os.ReadDir(l.Path(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.unknown(OfManifests, err)
	}
	for _, entry := range entries {
		file := path.Join(dir, entry.Name())
		if strings.HasPrefix(entry.Name(), ".") || entry.IsDir() {
			continue
		}
		if text, err := l.read(file); err == nil {
			l.Files = append(l.Files, l.manifest(file, text))
		} else if errors.Is(err, fs.ErrPermission) || componentOfFile(file) != "" && !errors.Is(err, fs.ErrNotExist) {
			l.unknown(OfManifests, err)
		} else if _, tooLarge := errors.AsType[*bounded.SizeError](err); tooLarge {
			l.Oversized = append(l.Oversized, entry.Name())
		}
	}
	for _, c := range Components {
		if file := path.Join(path.Dir(dir), c+".yaml"); l.Exists(file) {
			l.Aside = append(l.Aside, file)
		}
	}
	l.findEtcdUnit()
}

var flagLine = regexp.MustCompile(`^[\s"'-]*?--([\w-]+)`)

func (h *Host) manifest(file string, text []byte) Manifest {
	m := Manifest{File: file, Lines: map[string]int{}, Paths: map[string]string{}}
	if st := (unix.Stat_t{}); unix.Stat(h.follow(file), &st) == nil {
		m.Changed = time.Unix(st.Ctim.Unix())
	}
	pod, err := parsePod(text)
	if err != nil {
		m.Invalid = err.Error()
		m.Component = componentOfFile(file)
		return m
	}
	m.Pod = cmp.Or(pod.Namespace, corev1.NamespaceDefault) + "/" + pod.Name
	i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		// The container of a backup pod may be called etcd, too.
		return slices.Contains(Components, c.Name) && (pod.Name == c.Name || componentOfFile(file) == c.Name)
	})
	if i < 0 {
		return m
	}
	c := pod.Spec.Containers[i]
	m.Component, m.Image, m.Flags = c.Name, c.Image, discover.Flags(c)
	m.pod, m.container = pod, c
	m.User, m.DropsOverride = userOf(pod, c)
	if m.Probes = httpProbes(c); len(m.Probes) > 0 {
		m.Probe = m.Probes[0].URL
	}
	if limit := c.Resources.Limits.Memory(); !limit.IsZero() {
		m.MemoryLimit = limit.String()
	}
	for n, line := range strings.Split(string(text), "\n") {
		if flag := flagLine.FindStringSubmatch(line); flag != nil {
			m.Lines[flag[1]] = n + 1
		}
	}
	for flag, value := range m.Flags {
		if !path.IsAbs(value) {
			continue
		}
		onNode, mounted := discover.HostPath(pod, c, value)
		if m.Paths[flag] = onNode; !mounted && (h.Exists(value) || flag == "data-dir") {
			m.Unmounted = append(m.Unmounted, flag)
		}
	}
	return m
}

func userOf(pod *corev1.Pod, c corev1.Container) (user int64, dropsOverride bool) {
	own, shared := ptr.Deref(c.SecurityContext, corev1.SecurityContext{}), ptr.Deref(pod.Spec.SecurityContext, corev1.PodSecurityContext{})
	capabilities := ptr.Deref(own.Capabilities, corev1.Capabilities{})
	covers := func(c corev1.Capability) bool { return c == "DAC_OVERRIDE" || strings.EqualFold(string(c), "all") }

	dropsOverride = slices.ContainsFunc(capabilities.Drop, covers) && !slices.ContainsFunc(capabilities.Add, covers)
	return ptr.Deref(cmp.Or(own.RunAsUser, shared.RunAsUser), 0), dropsOverride
}

// componentOfFile returns the component that a file is named after, or "".
func componentOfFile(file string) string {
	if name, _, _ := strings.Cut(path.Base(file), "."); slices.Contains(Components, name) {
		return name
	}
	return ""
}

// parsePod decodes a manifest as the kubelet does. It leaves the validation to that, whose journal has the result.
func parsePod(text []byte) (*corev1.Pod, error) {
	data, err := yaml.ToJSON(text)
	pod := &corev1.Pod{}
	if err == nil {
		err = json.Unmarshal(data, pod)
	}
	switch {
	case err != nil:
		return nil, errors.New(strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml: "), "json: "))
	case pod.Kind != "Pod" || pod.APIVersion != "v1":
		return nil, errors.New("the manifest is not a v1 Pod")
	case pod.Name == "" || len(pod.Spec.Containers) == 0:
		return nil, errors.New("the pod has no name or no containers")
	}
	return pod, nil
}

// URLs returns the elements of a flag that has a list of them.
func (m *Manifest) URLs(flag string) []string {
	if m == nil {
		return nil
	}
	return strings.FieldsFunc(m.Flags[flag], func(r rune) bool { return r == ',' || r == ' ' })
}

// DataDir returns the folder of the node in which etcd keeps its data.
func (e *Evidence) DataDir() string {
	if m := e.settingsOf(Etcd); m != nil && m.Paths["data-dir"] != "" {
		return m.Paths["data-dir"]
	}
	return e.EtcdData
}
