package mask

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// node is a value in an object. All rules of an export examine the original text: after a part of a secret is masked,
// the rest would not be recognised.
type node struct {
	parent *node
	name   string // of the field; an element has that of its list
	kind   string // of the innermost object
	depth  int

	fields map[string]any // the map that contains the value, or else
	list   []any          // the list,
	index  int            // and the position in it

	text     string // empty for maps and lists
	done     bool   // it has its final mask
	secrets  []span
	suspects []span
}

func (n *node) get() any {
	if n.list != nil {
		return n.list[n.index]
	}
	return n.fields[n.name]
}

func (n *node) set(v any) {
	if n.list != nil {
		n.list[n.index] = v
	} else {
		n.fields[n.name] = v
	}
}

func (n *node) path() string {
	switch {
	case n.depth <= 1:
		return n.name
	case n.list != nil:
		return n.parent.path() + "[" + strconv.Itoa(n.index) + "]"
	default:
		return n.parent.path() + "." + n.name
	}
}

// objectExport is one call of [Exporter.Object].
type objectExport struct {
	*Exporter
	object map[string]any
	custom bool
	own    valueIndex // what is masked in the object
	again  bool       // it was masked before

	copies    []detached // of the object, from its annotations; outer ones first
	fieldSets []detached // of managedFields
	changed   []*node
}

// detached is a value that is taken out of the object while the rules for screens run.
type detached struct {
	at   *node
	text string
	tree map[string]any
}

// Object masks an object in place. It still decodes into its API type.
func (e *Exporter) Object(object map[string]any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.prepare()

	x := objectExport{Exporter: e, object: object, custom: isCustomResource(object), own: valueIndex{least: minOwnValue}}
	x.nodes = x.nodes[:0]
	x.collectFields(object, &node{})

	maskTree(object, Options{Typed: true}, &x.seen)
	for _, c := range x.copies {
		maskTree(c.tree, Options{Typed: true}, &x.seen)
	}

	for i := range x.nodes {
		x.examine(&x.nodes[i])
	}
	x.own.build()
	x.maskNodes()

	if _, name := namesOf(object); len(name) >= minSecretValue && object["kind"] != "Pod" && object["kind"] != "Event" {
		e.names[strings.Clone(name)] = true
	}
}

func (x *objectExport) maskNodes() {
	for i := range x.nodes {
		x.mask(&x.nodes[i])
	}

	x.reattachFieldSets()
	for _, c := range slices.Backward(x.copies) {
		x.reattachCopy(c)
	}
}

func (x *objectExport) collectFields(fields map[string]any, parent *node) {
	kind, ok := fields["kind"].(string)
	if !ok || freeMaps[parent.name] && fields["metadata"] == nil { // a ConfigMap may have a key "kind"
		kind = parent.kind
	}

	for name, v := range fields {
		x.collect(v, node{parent: parent, name: name, kind: kind, depth: parent.depth + 1, fields: fields})
	}
}

func (x *objectExport) collect(v any, at node) {
	x.nodes = append(x.nodes, at)
	n := &x.nodes[len(x.nodes)-1] // stays valid as a parent if the slice grows, because its position does not change

	if n.depth >= MaxDepth { // the walker would cut it off, and that must not pass for the value
		n.set(Hidden)
		return
	}

	switch v := v.(type) {
	case map[string]any:
		if n.name == "fieldsV1" && n.parent.name == "managedFields" {
			x.fieldSets = append(x.fieldSets, detached{at: n, tree: v})
			n.set(nil)
		} else {
			x.collectFields(v, n)
		}
	case []any:
		for i, element := range v {
			x.collect(element, node{parent: n, name: n.name, kind: n.kind, depth: n.depth + 1, list: v, index: i})
		}
	case string:
		if tree := n.parseCopy(v); tree != nil {
			x.copies = append(x.copies, detached{n, v, tree})
			n.set(nil)
			x.collectFields(tree, n)
		} else {
			n.text = v
		}
	case int64:
		if x.custom { // a password of digits
			n.text = strconv.FormatInt(v, 10)
		}
	case json.Number: // the same in a copy
		if x.custom {
			n.text = v.String()
		}
	}
}

// examine finds what is secret in a value, and remembers it for the rest of the object.
func (x *objectExport) examine(n *node) {
	if n.text == "" {
		return
	}

	current, isText := n.get().(string)
	if n.done = !isText; n.done {
		return
	}
	if n.isDataOf("Secret") && (isEncodedMask(current) || AllMasked(current)) {
		x.examineSecretValue(n)
		return
	}

	all := []span{{0, len(n.text)}}
	label := n.label()
	name := x.seen.name(label)
	found := x.findIn(n.text)

	if current != n.text {
		n.secrets = maskedSpans(current, n.text)
	}
	found.suspects = append(slices.Clip(found.suspects), accountPasswords(label, n.text)...)
	if x.isSuspectField(n, label, name.suspicion) {
		found.suspects = all
	}
	if found.suspects != nil && (n.secrets != nil || !n.isIdentifier(x.custom)) {
		n.suspects = found.suspects
	}
	x.learnOwn(n, label)

	if n.isHash(name) {
		found.hashes = all
	}
	n.secrets = append(n.secrets, found.hashes...)
	for _, p := range found.hashes {
		x.own.add(n.text[p.from:p.to], "")
	}
}

func (x *objectExport) examineSecretValue(n *node) {
	n.done = true
	if n.depth == 2 { // not in a copy
		x.counts.SecretValues++
	}

	value := n.text
	if n.parent.name == "data" {
		value = decodedOrSame(value)
	}
	if !plainValue(value) && !x.references[value] {
		x.own.add(value, "")
	}
}

func (x *objectExport) findIn(text string) textFindings {
	if len(text) < minSecretValue {
		return textFindings{}
	}

	found, ok := x.seen.findings[text]
	if !ok {
		found = textFindings{hashesAnywhere(text), deepSearch(text, &x.known, x.suspects)}
		remember(&x.seen.findings, text, found)
	}

	return found
}

// isSuspectField reports whether a whole value is masked for where it is.
func (x *objectExport) isSuspectField(n *node, label string, level suspicion) bool {
	switch {
	case n.parent.name == "binaryData":
		if content := decodedOrSame(n.text); !isInspectable(content) || Holds(content) {
			return true
		}
	case n.parent.name == "secureJsonData", strings.EqualFold(label, "key") && isKeyOwner(n.parent.name):
		level = likely
	}
	if level == unsuspected {
		return false
	}

	namedByUser := x.custom || n.inFreeMap() || label != n.name
	return namedByUser && x.isSuspect(level, label, strings.TrimSpace(n.text))
}

func (x *objectExport) learnOwn(n *node, label string) {
	for i, p := range slices.Concat(n.secrets, n.suspects) {
		value, source := n.text[p.from:p.to], ""
		bare := strings.Trim(uncommented(value), `"'[] `)
		if plainValues[bare] { // a switch among secrets
			continue
		}

		if x.learnEncodedFile(value) {
			continue
		}

		before := n.text[:p.from]
		if before == "" {
			before = label
		}

		known, _ := x.known.longestAt(value)
		isNew := known.length != len(value) && len(value) >= minSecretValue && len(value) <= maxIndexed
		isRecognised := i < len(n.secrets) && !plainValue(value) && !isCommonWord(value)

		switch _, isPending := x.pending[value]; {
		case !isNew || x.references[value]:
		case isPassword(before, value):
			source = cmp.Or(x.pending[value], describeObject(x.object))
			x.pending[strings.Clone(value)] = source
		case isRecognised && !isPending:
			x.pending[strings.Clone(value)] = ""
		}

		x.own.add(value, source)
		if strings.ContainsAny(value, `\%#"'`) { // it is quoted, escaped or followed by a comment here, but not elsewhere
			plain, _ := unescaped(bare)
			x.own.add(plain, "")
			x.own.add(unpercent(plain), "")
		}
	}
}

// learnEncodedFile handles a file that is masked whole only because its encoding cannot be masked in part. A plain
// copy of it loses just the secrets.
func (x *objectExport) learnEncodedFile(value string) bool {
	file := decodedOrSame(unpercent(value))
	if file == value || !strings.Contains(strings.TrimSpace(file), "\n") || !readable(file) {
		return false
	}

	secrets := find(file, 0)
	for _, p := range secrets {
		x.own.add(file[p.from:p.to], "")
	}

	return len(secrets) > 0
}

// mask replaces what was found in a value, and the copies of what was found in others.
func (x *objectExport) mask(n *node) {
	if n.parent.name == "labels" || n.inFreeMap() || x.custom && n.fields != nil {
		x.noteExposures(n, n.name)
	}
	if x.isNumericPassword(n) {
		x.counts.Suspected++
		x.changed = append(x.changed, n)
		n.set(precaution(n.text))
	}
	if n.text == "" || n.done {
		return
	}

	suspects := slices.Clip(n.suspects) // the memo has them too
	if copied := deepSearch(n.text, &x.own, nil); copied != nil && !n.isIdentifier(x.custom) {
		suspects = append(suspects, copied...)
	}

	if !slices.Contains(suspects, span{0, len(n.text)}) { // a diff takes a mask of several lines in a file for a change
		suspects = byLine(n.text, suspects)
	}

	var strict span
	if x.strict && !x.again && !x.namesSecret(n) {
		strict = n.strictSpan(x.custom)
	}

	switch {
	case x.again && len(suspects) > 0 && Marked(n.text): // it was counted
	case len(n.secrets) > 0:
		x.counts.Recognised++
	case len(suspects) > 0:
		x.counts.Suspected++
	case strict.from < strict.to:
		x.counts.Strict++
	default:
		x.noteExposures(n, n.text)
		return
	}

	x.changed = append(x.changed, n)
	switch current, _ := n.get().(string); {
	case isEncodedMask(current):
	case n.isBytes():
		n.set(toBase64(replaceBoth(n.text, n.secrets, []span{{0, len(n.text)}})))
	default:
		n.set(replaceBoth(n.text, n.secrets, append(suspects, strict)))
	}
}

// isNumericPassword reports whether a number equals a password. Other Secret values, such as sizes, may equal one by
// chance, and a mask changes the field's type.
func (x *objectExport) isNumericPassword(n *node) bool {
	if !n.done || n.parent.name == "metadata" {
		return false
	}

	_, isText := n.get().(string)
	return !isText && slices.ContainsFunc([]*valueIndex{&x.known, &x.own}, func(index *valueIndex) bool {
		v, _ := index.longestAt(n.text)
		return v.length == len(n.text) && v.source != ""
	})
}

// namesSecret reports whether a field of a custom resource refers to a Secret.
func (x *objectExport) namesSecret(n *node) bool {
	return !n.inFreeMap() && strings.HasSuffix(n.name, "Secret") && x.isReference(n.name, n.text)
}

// noteExposures records the passwords in a text that stays.
func (x *objectExport) noteExposures(n *node, text string) {
	for _, index := range []*valueIndex{&x.known, &x.own} {
		for _, source := range index.matches(text) {
			if source != "" && x.exposures[source] == "" {
				x.exposures[source] = n.path() + " of " + describeObject(x.object)
			}
		}
	}
}
