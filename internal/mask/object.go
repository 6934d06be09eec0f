package mask

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Result says what was masked in an object.
type Result struct {
	Masked bool // something is hidden
	// Names are the possible values of Options.Reveal, in the order of the YAML: the keys of a Secret's data, and paths
	// for everything else ("spec.containers[0].env[2].value"). Copies of the object in annotations come last.
	Names []string
	All   bool // AllData is another possible value
	Cut   bool // levels deeper than MaxDepth were left out

	decoded map[string]string // the revealed data of a Secret, by its base64
	found   map[string]bool   // the secrets of the object
	// inCopies are the further secrets of its copies, which may be earlier versions.
	inCopies map[string]bool
	files    []string // decoded texts that were masked whole for a secret in them
}

// MaxDepth is the maximum nesting that is shown. YAML indents every line by its depth, so without a limit, 60 KB could
// become a text of 100 MB.
const MaxDepth = 100

// Object masks the secrets in a tree of maps, lists and scalars from encoding/json, and their copies in it. It changes v,
// and returns it.
func Object(v any, o Options) (any, Result) {
	v, w := maskTree(v, o, nil)

	if o.Reveal == Everything {
		return v, w.Result
	}

	if w.hasSecrets() || !o.Known.IsEmpty() {
		known := cmp.Or(o.Known, &Masker{})
		known.learnFrom(v, w)
		v = w.maskCopies(v, known)
	}

	return v, w.Result
}

func (r *Result) hasSecrets() bool { return len(r.found)+len(r.inCopies)+len(r.files) > 0 }

// maskTree masks each secret where the rules find it.
func maskTree(v any, o Options, seen *memo) (any, *walker) {
	w := &walker{o: o, seen: seen, room: maxUnpacked, secrets: map[string]bool{}, named: map[string]bool{}, Result: Result{decoded: map[string]string{}}}
	v = w.value(v, &place{})
	w.known, w.found, w.secrets = w.secrets, w.secrets, map[string]bool{}
	for _, mask := range w.copies {
		if o.Err != nil && o.Err() != nil {
			break
		}
		mask()
	}
	w.inCopies = w.secrets
	return v, w
}

// walker masks a tree.
type walker struct {
	o    Options
	room int   // how many bytes may still be unpacked
	seen *memo // nil outside an export

	named   map[string]bool // the elements of Result.Names
	secrets map[string]bool // the secrets found so far
	values  int             // in the data of the object itself, so far
	copies  []func()        // functions that mask the copies of the object in its annotations; called last

	// known are the secrets of the object itself. It is set while copies are examined. These secrets can be revealed in
	// the object, but stay masked in the copies.
	known map[string]bool

	examined map[string][]examined // by their results
	Result
}

// place is the position of a value in the tree.
type place struct {
	in     *place // nil at the top
	name   string // name of a field, or "[3]" for an element
	called string // replaces the path if not empty
	depth  int

	secret   bool  // an element of a list of Secrets, which may omit its kind
	ofSecret bool  // inside a Secret, whose data may be repeated without saying what it is
	labels   bool  // labels and selectors, which only contain names
	notes    bool  // annotations
	command  []any // of a container, if these are its arguments
}

func (p *place) field(name string) *place {
	return &place{in: p, name: name, depth: p.depth + 1, ofSecret: p.ofSecret}
}

func (p *place) element(i int) *place {
	return &place{in: p, name: "[" + strconv.Itoa(i) + "]", depth: p.depth + 1, ofSecret: p.ofSecret, secret: p.secret}
}

// owner returns the name of the field that contains a value, possibly as an element of its list.
func (p *place) owner() string {
	for p.in != nil && strings.HasPrefix(p.name, "[") {
		p = p.in
	}
	return p.name
}

// maxPath is the maximum length of a path, and maxStep that of each name in it, in bytes.
const (
	maxPath = 500
	maxStep = 80
)

// path returns the path of a value: "spec.containers[0].env[2].value".
func (p *place) path() string {
	path := ""
	for ; p.in != nil && len(path) < maxPath; p = p.in {
		if p.called != "" {
			return p.called + path
		}
		step := p.name
		if len(step) > maxStep {
			step = strings.ToValidUTF8(step[:maxStep], "") + "…"
		}
		switch {
		case strings.HasPrefix(step, "[") || p.in.in == nil:
		case strings.ContainsAny(step, "./"):
			step = "[" + step + "]"
		default:
			step = "." + step
		}
		path = step + path
	}
	if path == "" {
		return Everything
	}
	return path
}

// each replaces the fields of a map, in the order of the YAML, or the elements of a list with the results of mask. It
// returns false if v is neither.
func each(v any, p *place, mask func(v any, p *place) any) bool {
	switch v := v.(type) {
	case map[string]any:
		for _, k := range slices.Sorted(maps.Keys(v)) {
			v[k] = mask(v[k], p.field(k))
		}
		return true
	case []any:
		for i, e := range v {
			v[i] = mask(e, p.element(i))
		}
		return true
	}
	return false
}

// value masks the secrets in a value.
func (w *walker) value(v any, p *place) any {
	if cut := p.depth > MaxDepth; cut || w.o.Err != nil && w.o.Err() != nil {
		w.Cut = w.Cut || cut
		return "…"
	}
	switch v := v.(type) {
	case map[string]any:
		w.fields(v, p)
	case []any:
		w.elements(v, p)
	case string:
		return w.text(v, p)
	}
	return v
}

// elements masks a list, which may be a command line.
func (w *walker) elements(list []any, p *place) {
	flag := false // the previous element is a flag with a secret value
	given := listedCommands(slices.Concat(p.command, list))
	user := slices.ContainsFunc(list, func(e any) bool { return e == "-u" || e == "--user" || e == "--username" })
	for i, e := range list {
		s, ok := e.(string)
		at := p.element(i)
		switch from := flagValue(s); {
		case ok && flag && !isFlag(s), ok && user && i > 0 && list[i-1] == "-p" && !isFlag(s) && !only(s, digits+":./"): // not a port
			list[i] = w.secret(e, at)
		case from > 0:
			w.secrets[s[from:]] = true
			if w.shown(at.path()) {
				w.noteRevealed(s)
			} else {
				list[i] = s[:from] + w.o.Mark(s[from:])
			}
		case len(given[len(p.command)+i]) > 0:
			list[i] = w.parts(s, append(given[len(p.command)+i], search(s, scope{room: &w.room, err: w.o.Err})...), at)
		default:
			list[i] = w.value(e, at)
		}
		flag = ok && strings.HasPrefix(s, "-") && SecretName(strings.TrimLeft(s, "-"))
	}
}

// listedCommands finds secrets in a list of a program's arguments, as containers have them. The result maps the index
// of an element to its secrets.
func listedCommands(list []any) map[int][]span {
	if !slices.ContainsFunc(list, func(e any) bool {
		s, _ := e.(string)
		return len(s) <= maxName && programs[s[strings.LastIndexByte(s, '/')+1:]] != nil
	}) {
		return nil
	}
	var b strings.Builder
	begin := make([]int, len(list))
	for i, e := range list {
		s, _ := e.(string)
		s, _, _ = strings.Cut(s, "\n") // text with several lines is a script, which is examined separately
		b.WriteString("- ")
		begin[i] = b.Len()
		b.WriteString(s + "\n")
	}
	found := map[int][]span{}
	for _, p := range merge(commands(b.String(), nil)) {
		next, _ := slices.BinarySearch(begin, p.from+1)
		i := next - 1
		if s, _ := list[i].(string); p.from-begin[i] < len(s) {
			found[i] = append(found[i], span{p.from - begin[i], min(p.to-begin[i], len(s))})
		}
	}
	return found
}

// fields masks a map, which may be a Secret.
func (w *walker) fields(m map[string]any, p *place) {
	text := func(k string) string {
		s, _ := m[k].(string)
		return s
	}
	kind := text("kind")
	secret := kind == "Secret" || kind == "" && (p.secret || typeOfSecret(m))
	helm := !secret && helmConfigMap(kind, m)
	names := make([]string, 0, 16)
	for k, v := range m {
		if secret || p.ofSecret || !w.seen.isHarmless(k, v) {
			names = append(names, k)
		}
	}
	slices.Sort(names)
	for _, k := range names {
		v, at := m[k], p.field(k)
		at.ofSecret = at.ofSecret || secret
		if s, ok := v.(string); ok && p.notes && slices.Contains(copies, k) {
			w.copies = append(w.copies, func() { m[k] = w.text(s, at) })
			m[k] = "…"
			continue
		}
		in, isMap := v.(map[string]any)
		_, isList := v.([]any)
		mask := w.value
		switch {
		case secret && (k == "data" || k == "stringData"), k == "stringData" && !isSchema(in), helm && (k == "data" || k == "binaryData"):
			m[k] = w.data(v, at, p.depth == 0, secret && k == "data" || k == "binaryData")
			continue
		case k == "items" && strings.HasSuffix(kind, "SecretList"):
			at.secret = true // and so are its elements
		case k == "labels" || k == "matchLabels" || k == "selector" || k == "nodeSelector":
			at.labels = true
		case k == "args":
			at.command, _ = m["command"].([]any)
		case k == "annotations":
			at.notes = true
		case isValue[k]:
			if strings.HasPrefix(text("path"), "/stringData") {
				m[k] = w.whole(v, at.path())
				continue
			}
			if secretVariable(text("name")) || SecretName(text("key")) || SecretName(text("id")) || strings.EqualFold(text("name"), "cookie") || secretPath(text("path")) || k != "default" && SecretName(p.owner()) {
				mask = w.secret
			}
		case p.labels || p.notes && strings.HasSuffix(k, "secret"), k == "secretKey" && m["remoteRef"] != nil: // names of Secrets, and of keys in them
		case k == "auth" || k == "_auth":
			if basic(text(k)) || p.in != nil && p.in.name == "auths" {
				mask = w.secret
			}
		case k == "key" && p.name == keyAuth && !isMap:
			mask = w.secret
		case w.seen != nil && w.seen.name(k).ordinary:
		case (isMap || isList) && holdsSecrets(k), isMap && SecretName(k) && holdsOne(k):
			mask = w.leaves
		case !isMap && (SecretName(k) || m["kty"] != nil && privateMembers[k]):
			mask = w.secret
		}
		m[k] = mask(v, at)
	}
}

// isSchema reports whether an object is a JSON Schema.
func isSchema(m map[string]any) bool {
	t, _ := m["type"].(string)
	return t == "object" || t == "array" || t == "string" && m["value"] == nil || m["$ref"] != nil || m["x-kubernetes-preserve-unknown-fields"] != nil
}

// typeOfSecret reports whether an object without a kind has the type of a Secret.
func typeOfSecret(m map[string]any) bool {
	t, _ := m["type"].(string)
	return (t == "Opaque" || strings.HasPrefix(t, "kubernetes.io/") || strings.HasPrefix(t, "helm.sh/release") || t == "bootstrap.kubernetes.io/token") &&
		(m["data"] != nil || m["stringData"] != nil)
}

// data masks each value in the data of a Secret or a Helm release. Those of the object itself can be revealed by key.
func (w *walker) data(v any, p *place, top, encoded bool) any {
	m, ok := v.(map[string]any)
	if !ok {
		return w.whole(v, p.path())
	}
	for _, k := range slices.Sorted(maps.Keys(m)) {
		at := p.field(k)
		name := k
		if !top {
			name = at.path()
		}
		s, ok := m[k].(string)
		if !ok {
			m[k] = w.whole(m[k], name)
			continue
		}
		if r := w.unpacked(s); r != nil {
			at.called = name
			m[k] = w.release(r, at)
			continue
		}
		plain := s
		if encoded {
			if b, err := base64.StdEncoding.DecodeString(s); err == nil {
				plain = string(b)
			}
		}
		w.secrets[s], w.secrets[plain] = true, true
		if !w.shownData(name, top) {
			m[k] = w.mark(plain, encoded)
			continue
		}
		w.noteRevealed(s)
		if encoded && plain != "" && readable(plain) {
			w.decoded[s] = plain
		}
	}
	return m
}

// mark returns the mask for a secret. encoded means that the secret was in base64.
func (w *walker) mark(content string, encoded bool) string {
	s := w.o.Mark(content)
	if Marked(content) && marks.FindString(content) == content { // from a dump: it states the real length
		s = content
	}
	if encoded && w.o.Typed {
		s = base64.StdEncoding.EncodeToString([]byte(s))
	}
	return s
}

// whole masks a value of any type.
func (w *walker) whole(v any, name string) any {
	if v == nil {
		return nil
	}
	s, ok := v.(string)
	if !ok {
		b, _ := json.Marshal(v) // it was decoded
		s = string(b)
	}
	if ok || only(s, digits) {
		w.secrets[s] = true
	}
	if w.shown(name) {
		return w.noteRevealed(v)
	}
	return w.o.Mark(s)
}

// secret masks a value whose name suggests a secret, or the elements of a list with such a name.
func (w *walker) secret(v any, p *place) any {
	switch v := v.(type) {
	case []any:
		each(v, p, w.secret)
		return v
	case map[string]any:
		return w.value(v, p)
	}
	if plainValue(fmt.Sprint(v)) {
		return v
	}
	return w.whole(v, p.path())
}

// leaves masks everything under a name for which holdsSecrets is true.
func (w *walker) leaves(v any, p *place) any {
	if s, ok := v.(string); ok {
		return w.secret(s, p)
	}
	m, isMap := v.(map[string]any)
	if isMap && (isSchema(m) || p.depth > MaxDepth) {
		return w.value(v, p)
	}
	each(v, p, func(e any, at *place) any {
		s, ok := e.(string)
		switch {
		case isMap && (besideSecret(at.name, s, byOwner(p.name)) || at.name == "key" && !holdsSecrets(p.name) && holdsOne(p.name)):
			return w.value(e, at)
		case !isMap && ok && strings.HasPrefix(p.owner(), "secret") && nameOfSecret(s):
			return e
		}
		return w.leaves(e, at)
	})
	return v
}

// text masks the secrets in a string, or the whole string if it is an encoded Secret.
func (w *walker) text(s string, p *place) any {
	if !p.ofSecret && w.seen.isClean(s) {
		return s
	}
	if r := w.unpacked(s); r != nil {
		return w.release(r, p)
	}
	if b, ok := unpack(s, &w.room); ok && (p.ofSecret || w.room <= 0 || len(text(b, scope{room: &w.room, level: 1, err: w.o.Err})) > 0) {
		if len(b) <= maxSeen {
			w.files = append(w.files, b)
		}
		if w.shownWhole(p) {
			return w.noteRevealed(s)
		}
		return w.mark(s, p.in != nil && p.in.name != "data" && !p.in.notes) // in other fields, text in base64 represents bytes
	}
	spans := search(s, scope{ofSecret: p.ofSecret, room: &w.room, err: w.o.Err})
	isFile := p.in == nil || strings.Contains(s, "\n") // the whole value of an etcd key, or a file in a field
	if isFile {
		spans = desHashes(s, spans)
	}
	if len(spans) == 0 && p.ofSecret && slices.Contains(copies, p.name) && !plainValue(s) && !holdsSecret(s) {
		if w.shownWhole(p) {
			return w.noteRevealed(s)
		}
		return w.o.Mark(s)
	}
	if len(spans) == 0 {
		w.seen.noteClean(s)
	}
	return w.parts(s, spans, p)
}
