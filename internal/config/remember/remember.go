// Package remember stores what the user has set up on screen, for each context, so that it is there the next time. Only
// fathom reads and writes this file. It is not for configuration that people edit.
package remember

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"fathom/internal/mask"
	"fathom/internal/run"
)

// Memory contains the settings of one context. The zero Memory keeps them until fathom ends, and a nil Memory keeps
// nothing. Only [Memory.Run] waits for the disk.
type Memory struct {
	file  string // if empty, nothing is written
	of    Context
	newer error // see Newer

	mu      sync.Mutex
	now     Setup
	unsaved []change
	news    chan struct{}
	pinned  []string // see Pin
	hidden  []string // see SetReadable
}

// Context identifies the context to which settings belong.
type Context struct {
	Name   string `json:"context"` // the server's address if there is no context
	Source string `json:"source"`  // the kubeconfig file
}

// Setup contains the settings of a context. All of it is untrusted, because it comes from a file.
type Setup struct {
	Namespace  *string     `json:"namespace,omitempty"` // the current namespace, "" for all, or nil if the user has not chosen one
	Favourites []favourite `json:"favourites,omitempty"`
	Lists      []List      `json:"lists,omitempty"`    // newest last, like the following lists
	Commands   []string    `json:"commands,omitempty"` // typed after ":"
	Filters    []string    `json:"filters,omitempty"`  // typed after "/"
	Forwards   []Forward   `json:"forwards,omitempty"` // saved port-forwards
	View       View        `json:"view"`               // the last visible view

	Prometheus string `json:"prometheus,omitempty"` // the Service that the user has chosen

	LogFields []logFields `json:"logFields,omitempty"`
}

// favourite is the namespace for one of the keys 1 to 9.
type favourite struct {
	Namespace string    `json:"namespace"` // empty if the key is free
	Used      time.Time `json:"used,omitzero"`
}

// List contains the settings of a list.
type List struct {
	View string `json:"view"`
	Sort string `json:"sort,omitempty"` // key of the column; empty for the default order
	Desc bool   `json:"desc,omitempty"`
	Wide bool   `json:"wide,omitempty"`
}

// Forward is a port-forward that the user has saved under a name.
type Forward struct {
	As        string `json:"as"`
	Group     string `json:"group,omitempty"` // of the object that it leads to, like the following fields
	Version   string `json:"version"`
	Resource  string `json:"resource"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Port      string `json:"port"` // "8080:80"
}

// View is a view that was opened by name.
type View struct {
	Name string `json:"name,omitempty"`
	Key  string `json:"key,omitempty"` // the etcd key that it shows
	// Command opens it, if its name alone would not open the same: "xray sts postgres".
	Command string `json:"command,omitempty"`
}

// Limits for the settings of one context.
const (
	maxFavourites = 9
	maxLists      = 50
	maxForwards   = 50
	maxLines      = 50  // number of commands, and of filters
	maxText       = 200 // length of each text, in bytes
	maxUnsaved    = 1000
)

// change modifies settings. It is applied to those in memory, and later to those in the file.
type change func(*Setup)

func (m *Memory) change(c change, texts ...string) { m.changed(c, slices.ContainsFunc(texts, unfit)) }

// changed applies a change. If it is private, it is not written to the file.
func (m *Memory) changed(c change, private bool) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	c(&m.now)
	if private || m.file == "" || len(m.unsaved) >= maxUnsaved {
		return
	}
	m.unsaved = append(m.unsaved, c)
	run.Wake(m.news)
}

// unfit reports whether a text must not be written to the file, because it contains a secret or is too long.
func unfit(text string) bool {
	return len(text) > maxText || !utf8.ValidString(text) || mask.Holds(text) || mask.Line(text) != text
}

func (m *Memory) setup() Setup {
	if m == nil {
		return Setup{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.now
	s.Favourites, s.Lists = slices.Clone(s.Favourites), slices.Clone(s.Lists)
	s.Commands, s.Filters, s.Forwards = slices.Clone(s.Commands), slices.Clone(s.Filters), slices.Clone(s.Forwards)
	return s
}

// Namespace returns the current namespace. ok is false if the user has not chosen one.
func (m *Memory) Namespace() (namespace string, ok bool) {
	if n := m.setup().Namespace; n != nil {
		return *n, true
	}
	return "", false
}

// SetNamespace sets the current namespace, or all namespaces if it is empty.
func (m *Memory) SetNamespace(namespace string) {
	m.change(func(s *Setup) { s.Namespace = &namespace }, namespace)
}

// Favour assigns one of the keys 1 to 9 to a namespace, unless it has one. If all keys are taken, it gets the one that
// has not been used for the longest time.
func (m *Memory) Favour(namespace string) {
	if namespace == "" {
		return
	}
	at, hidden := time.Now(), m.hiddenNow()
	isFree := func(f favourite) bool {
		return f.Namespace == "" || slices.Contains(hidden, f.Namespace) && !isInitial(f.Namespace)
	}
	m.change(func(s *Setup) {
		i := s.favourite(namespace)
		if i < 0 {
			i = slices.IndexFunc(s.Favourites, isFree)
		}
		if i < 0 && len(s.Favourites) < maxFavourites {
			i, s.Favourites = len(s.Favourites), append(s.Favourites, favourite{})
		}
		if i < 0 {
			oldest := slices.MinFunc(s.Favourites, func(a, b favourite) int { return a.Used.Compare(b.Used) })
			i = s.favourite(oldest.Namespace)
		}
		s.Favourites[i] = favourite{namespace, at}
	}, namespace)
}

func (s *Setup) favourite(namespace string) int {
	return slices.IndexFunc(s.Favourites, func(f favourite) bool { return f.Namespace == namespace })
}

// Pin sets the namespaces of the first keys, which then do not change. They are not written to the file.
func (m *Memory) Pin(namespaces []string) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pinned = namespaces[:min(len(namespaces), maxFavourites)]
}

// Favourites returns the namespaces of the keys 1 to 9: those that are pinned, and then those that were used. Free keys have an empty one.
func (m *Memory) Favourites() []string {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	names, hidden := slices.Clone(m.pinned), slices.Clone(m.hidden)
	m.mu.Unlock()
	for _, f := range m.setup().Favourites {
		if slices.Contains(hidden, f.Namespace) {
			if isInitial(f.Namespace) { // the user has never had its key
				continue
			}
			f.Namespace = ""
		}
		if len(names) < maxFavourites && (f.Namespace == "" || !slices.Contains(names, f.Namespace)) {
			names = append(names, f.Namespace)
		}
	}
	return names
}

// SetReadable takes a namespace's key away, or gives it back. That is not written to the file: rights change, and --as shares it.
func (m *Memory) SetReadable(namespace string, readable bool) {
	if m == nil {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	m.hidden = slices.DeleteFunc(m.hidden, func(name string) bool { return name == namespace })
	if !readable {
		m.hidden = append(m.hidden, namespace)
	}
}

func (m *Memory) hiddenNow() []string {
	if m == nil {
		return nil
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	return slices.Clone(m.hidden)
}

// isInitial reports whether a namespace is one of the two with which the favourites begin.
func isInitial(namespace string) bool { return namespace == "default" || namespace == "kube-system" }

// Chosen returns the favourites without the initial ones that the user has never chosen.
func (m *Memory) Chosen() []string {
	setup := m.setup()

	return slices.DeleteFunc(m.Favourites(), func(name string) bool {
		i := setup.favourite(name)
		return name == "" || i >= 0 && setup.Favourites[i].Used.IsZero()
	})
}

// Gone removes a namespace that no longer exists. The others keep their keys.
func (m *Memory) Gone(namespace string) {
	m.change(func(s *Setup) {
		if i := s.favourite(namespace); i >= 0 && namespace != "" {
			s.Favourites[i] = favourite{}
		}
		if s.Namespace != nil && *s.Namespace == namespace {
			s.Namespace = nil
		}
	}, namespace)
}

// List returns the settings of a view's list. ok is false if the user has not changed them.
func (m *Memory) List(view string) (l List, ok bool) {
	all := m.setup().Lists
	if i := slices.IndexFunc(all, func(l List) bool { return l.View == view }); i >= 0 {
		return all[i], true
	}
	return List{}, false
}

// SetList stores the settings of a view's list.
func (m *Memory) SetList(l List) {
	m.change(func(s *Setup) {
		s.Lists = newest(slices.DeleteFunc(s.Lists, func(o List) bool { return o.View == l.View }), l, maxLists)
	}, l.View, l.Sort)
}

// Forwards returns the saved port-forwards, newest last.
func (m *Memory) Forwards() []Forward { return m.setup().Forwards }

// SaveForward saves a port-forward. It replaces one with the same name.
func (m *Memory) SaveForward(f Forward) {
	m.change(func(s *Setup) { s.Forwards = newest(s.without(f.As), f, maxForwards) }, f.As, f.Namespace, f.Name, f.Port)
}

// ForgetForward removes a saved port-forward.
func (m *Memory) ForgetForward(as string) {
	m.change(func(s *Setup) { s.Forwards = s.without(as) }, as)
}

func (s *Setup) without(as string) []Forward {
	return slices.DeleteFunc(s.Forwards, func(f Forward) bool { return f.As == as })
}

// Commands returns the commands that were typed, newest last.
func (m *Memory) Commands() []string { return m.setup().Commands }

// Typed adds a command to the history. A private one is only kept until fathom ends.
func (m *Memory) Typed(command string, private bool) {
	m.changed(func(s *Setup) { s.Commands = newestLine(s.Commands, command) }, private || unfit(command))
}

// Filters returns the filters that were typed, newest last.
func (m *Memory) Filters() []string { return m.setup().Filters }

// Filtered adds a filter to the history, like Typed does for commands.
func (m *Memory) Filtered(filter string, private bool) {
	m.changed(func(s *Setup) { s.Filters = newestLine(s.Filters, filter) }, private || unfit(filter))
}

func newestLine(all []string, line string) []string {
	if strings.TrimSpace(line) == "" {
		return all
	}
	return newest(slices.DeleteFunc(all, func(s string) bool { return s == line }), line, maxLines)
}

// newest appends an element to a list, and removes the oldest if there are more than most.
func newest[T any](all []T, one T, most int) []T {
	all = append(all, one)
	return slices.Delete(all, 0, max(0, len(all)-most))
}

// View returns the last visible view, or the zero View.
func (m *Memory) View() View { return m.setup().View }

// Shown stores the view that is visible.
func (m *Memory) Shown(v View) {
	if m != nil && m.View() != v {
		m.change(func(s *Setup) { s.View = v }, v.Name, v.Key, v.Command)
	}
}

// Prometheus returns the chosen Service, or "".
func (m *Memory) Prometheus() string { return m.setup().Prometheus }

// SetPrometheus stores that choice.
func (m *Memory) SetPrometheus(address string) {
	m.change(func(s *Setup) { s.Prometheus = address }, address)
}

// Forget resets all settings.
func (m *Memory) Forget() { m.change(func(s *Setup) { *s = fresh() }) }

// fresh returns the initial settings.
func fresh() Setup {
	return Setup{Favourites: []favourite{{Namespace: "default"}, {Namespace: "kube-system"}}}
}

// soon is how long after a change it is written, together with those that follow.
const soon = 500 * time.Millisecond

// Run writes changes to the file until ctx ends, including those at the end. It calls failed after an error, and
// retries with the next change.
func (m *Memory) Run(ctx context.Context, failed func(error)) {
	if m.file == "" {
		return
	}
	for going := true; going; {
		select {
		case <-ctx.Done():
			going = false
		case <-m.news:
			going = run.Sleep(ctx, soon, nil)
		}
		if err := m.save(); err != nil {
			failed(err)
		}
	}
}
