package mask

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// shown reports whether a value is revealed, and records that it can be.
func (w *walker) shown(name string) bool {
	if !w.named[name] {
		w.named[name] = true
		w.Names = append(w.Names, name)
	}
	shown := w.o.Reveal == name || w.o.Reveal == Everything
	w.Masked = w.Masked || !shown
	return shown
}

// shownData is like shown for a value in the data of a Secret. own means that the Secret is the object itself.
func (w *walker) shownData(name string, own bool) bool {
	masked, all := w.Masked, own && w.o.Reveal == AllData
	shown := w.shown(name)
	if own {
		w.values++
		w.All = all || w.values > 1 // whatever is shown has to be reported, also if only one value is left
	}
	if all {
		w.Masked = masked
	}
	return shown || all
}

// copies are annotations in which tools store the whole previous version of an object.
var copies = []string{"kubectl.kubernetes.io/last-applied-configuration", "kapp.k14s.io/original", "objectset.rio.cattle.io/applied", "banzaicloud.com/last-applied"}

// parts masks the secrets in a text. Each of the first thousand can be revealed separately.
func (w *walker) parts(s string, spans []span, p *place) string {
	if spans = unmarked(s, merge(spans)); len(spans) == 0 {
		return s
	}
	path, n := p.path(), len(spans)
	var hidden, revealed []span
	for i, x := range spans {
		secret, name := s[x.from:x.to], path
		if n > 1 {
			name = fmt.Sprintf("%s (%d of %d)", path, i+1, n)
		}
		if w.o.Reveal != Everything && (i >= 1000 || w.isKnown(secret)) {
			w.Masked = true
		} else if w.secrets[secret] = true; w.shown(name) {
			revealed = append(revealed, x)
			continue
		}
		hidden = append(hidden, x)
	}
	return w.note(replace(s, hidden, &w.o), examined{s, hidden, revealed})
}

// shownWhole is like shown for a text whose secrets cannot be distinguished. A copy of the object is not revealed,
// because it would show all of them, unless nothing else is masked.
func (w *walker) shownWhole(p *place) bool {
	if w.known != nil && len(w.Names) > 0 && w.o.Reveal != Everything {
		w.Masked = true
		return false
	}
	return w.shown(p.path())
}

// isKnown reports whether a secret in a copy, which may be escaped as in JSON, is one of the object itself.
func (w *walker) isKnown(secret string) bool {
	var plain string
	return w.known[secret] || w.known != nil && strings.Contains(secret, `\`) && json.Unmarshal([]byte(`"`+secret+`"`), &plain) == nil && w.known[plain]
}

// Decoded adds the decoded text to the YAML of an object, after each base64 value that was revealed. It is a comment,
// so that the result is still the YAML of the object.
func (r *Result) Decoded(yaml string) string {
	if len(r.decoded) == 0 {
		return yaml
	}
	var b strings.Builder
	for line := range strings.Lines(yaml) {
		b.WriteString(line)
		body := strings.TrimLeft(line, " -")
		_, value, _ := strings.Cut(strings.TrimSuffix(body, "\n"), ": ")
		plain, ok := r.decoded[strings.Trim(value, `"'`)]
		if !ok {
			continue
		}
		indent := strings.Repeat(" ", len(line)-len(body))
		if plain = strings.TrimRight(plain, "\n"); strings.Contains(plain, "\n") {
			plain = strings.ReplaceAll("\n"+plain, "\n", "\n"+indent+DecodedLine)
		} else {
			plain = " " + plain
		}
		b.WriteString(indent + DecodedNote + plain + "\n")
	}
	return b.String()
}

// Value returns the value that was revealed and decoded, or "" if there is none, or more than one.
func (r *Result) Value() string {
	if len(r.decoded) != 1 {
		return ""
	}
	for _, plain := range r.decoded {
		return plain
	}
	return ""
}

// DecodedNote is the prefix of the comments that [Result.Decoded] adds.
const DecodedNote = "# decoded:"

// DecodedLine is the prefix of the lines of a decoded value that has several.
const DecodedLine = "#   "

// readable reports whether a value can be shown as text.
func readable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return r != '\n' && r != '\r' && r != '\t' && unicode.IsControl(r) })
}

// helmConfigMap reports whether an object is a Helm release (helm.sh/helm, pkg/storage/driver/cfgmaps.go).
func helmConfigMap(kind string, m map[string]any) bool {
	meta, _ := m["metadata"].(map[string]any)
	labels, _ := meta["labels"].(map[string]any)
	name, _ := meta["name"].(string)
	return kind == "ConfigMap" && (labels["owner"] == "helm" || labels["OWNER"] == "TILLER" || strings.HasPrefix(name, "sh.helm.release."))
}

// unpacked decodes what Helm 3 stores: compressed JSON in base64, which is encoded in base64 again in a Secret
// (helm.sh/helm, pkg/storage/driver/util.go). It returns nil for anything else, or if the value should not be shown
// unpacked.
func (w *walker) unpacked(s string) map[string]any {
	if strings.HasPrefix(s, "SDRzSU") { // H4sI in base64
		b, err := base64.StdEncoding.DecodeString(s)
		if err != nil {
			return nil
		}
		s = string(b)
	}
	if w.o.Typed || w.o.Reveal == Everything || !strings.HasPrefix(s, "H4sI") {
		return nil
	}
	text, ok := unpack(s, &w.room)
	if !ok || !strings.HasPrefix(text, "{") {
		return nil
	}
	dec := json.NewDecoder(strings.NewReader(text))
	dec.UseNumber()
	var m map[string]any
	if dec.Decode(&m) != nil || m["chart"] == nil || m["info"] == nil {
		return nil
	}
	return m
}

// release shows a Helm release: its chart, version and status, the names of its values, and its manifests with secrets
// masked. It omits the chart's templates and files.
func (w *walker) release(r map[string]any, p *place) any {
	chart, _ := r["chart"].(map[string]any)
	shown := map[string]any{}
	out := map[string]any{"chart": shown}
	if chart["metadata"] != nil {
		shown["metadata"] = w.value(chart["metadata"], p.field("chart").field("metadata"))
	}
	if chart["values"] != nil {
		shown["values"] = w.all(chart["values"], p.field("chart").field("values"))
	}
	for _, k := range []string{"templates", "files"} {
		if l, _ := chart[k].([]any); len(l) > 0 {
			shown[k] = strconv.Itoa(len(l)) + " omitted"
		}
	}
	if r["config"] != nil {
		out["config"] = w.all(r["config"], p.field("config"))
	}
	for _, k := range []string{"hooks", "info", "labels", "manifest", "name", "namespace", "version"} {
		if r[k] == nil {
			continue
		}
		if info, _ := r[k].(map[string]any); k == "info" && info["notes"] != nil { // they explain how to log in
			info["notes"] = w.whole(info["notes"], p.field(k).field("notes").path())
		}
		out[k] = w.value(r[k], p.field(k))
	}
	return out
}

// all masks every value in a tree except switches and small numbers, and keeps the names.
func (w *walker) all(v any, p *place) any {
	if p.depth > MaxDepth {
		w.Cut = true
		return "…"
	}
	if each(v, p, w.all) || plainValue(fmt.Sprint(v)) {
		return v
	}
	return w.whole(v, p.path())
}
