package dump

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"strconv"
	"strings"
	"time"
	"unique"
	"unsafe"

	"github.com/tidwall/gjson"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/yamltext"
)

// entry is an object as a worker has found it. Its kind may only be known once its list has ended.
type entry struct {
	Object
	order    int
	revision uint64
	uid      string // only of kube-system
	uidHash  uint64
	active   int64 // its newest timestamp, in Unix seconds
	owners   []unique.Handle[schema.GroupVersionKind]
}

const (
	systemNamespace = "kube-system"
	maxName         = 1024 // far above what an API server accepts
)

var (
	errUnrelated = errors.New("no Kubernetes object")
	errManifest  = errors.New("no creationTimestamp")
)

// maxRequestBytes is the most JSON that an API server accepts for one object.
const maxRequestBytes = 3 << 20

func (l *loader) indexItems() error {
	var sets fieldSets

	for batch := range l.queue {
		for _, it := range batch.items {
			if err := l.indexItem(it, &sets); err != nil {
				return err
			}
		}
		batches.Put(batch)
	}

	return nil
}

func (l *loader) indexItem(it item, sets *fieldSets) error {
	text, err := it.compactJSON(sets)

	if hidden := []byte(`"uid":"` + mask.Hidden + `"`); it.of.place.format != Fathom && bytes.Contains(text, hidden) {
		text = bytes.ReplaceAll(text, hidden, []byte(`"uid":""`)) // or all such objects would be one
	}

	ownAndStorable := it.of.place.format == Fathom && len(text) <= maxRequestBytes       // whatever fathom dump wrote must open
	if err == nil && len(text) > yamltext.MaxValues && it.line == 0 && !ownAndStorable { // a value takes at least a byte
		err = checkValues(text)
	}
	if err == nil && it.of.place.format == Rancher {
		text, err = repairRancherObject(text)
	}

	var e entry
	if err == nil {
		e, err = inspect(gjson.Parse(unsafe.String(unsafe.SliceData(text), len(text))), it.of.place.format != Fathom)
	}

	switch {
	case err == errUnrelated:
		return nil
	case err == errManifest:
		l.mu.Lock()
		defer l.mu.Unlock()
		it.of.manifests++
		return nil
	case err != nil:
		l.fail(it.of, err)
		return nil
	}

	e.order = it.order
	e.text, err = l.spool.add(text)

	l.mu.Lock()
	defer l.mu.Unlock()
	it.of.entries = append(it.of.entries, e)

	return err
}

func (it item) compactJSON(sets *fieldSets) ([]byte, error) {
	if it.line > 0 {
		return sets.yamlToJSON(it.text, it.line)
	}
	if it.of.place.format == Fathom { // it is compact already
		return it.text, nil
	}

	text := jsontext.Value(it.text)
	err := text.Compact()

	return text, err
}

// checkValues gives JSON the limit of YAML. Decoded, a value can take hundreds of times its length.
func checkValues(text []byte) error {
	switch {
	case yamltext.Values(text) <= yamltext.MaxValues:
		return nil
	case !gjson.GetBytes(text, "metadata.name").Exists():
		return errUnrelated
	default:
		return syntaxError("an object exceeds the limit of " + figure.Count(yamltext.MaxValues) + " keys and values")
	}
}

// inspect must keep no part of the object's text, whose memory is reused.
func inspect(object gjson.Result, needsTime bool) (entry, error) {
	kind := kindOf(object)
	meta := metadataOf(object)
	name, namespace := meta.name, meta.namespace

	switch {
	case kind.Value().Kind == "Status" && object.Get("status").Str == "Failure":
		return entry{}, syntaxError("the API server returned error " + strconv.Itoa(int(object.Get("code").Int())))
	case !object.IsObject() || name == "" && meta.created == "":
		return entry{}, errUnrelated
	case kind.Value().Kind == "ComponentStatus": // it is not stored, and so has no creationTimestamp
		return entry{}, errUnrelated
	case meta.created == "":
		return entry{}, errManifest
	case name == "" || len(name)+len(namespace) > maxName || strings.Contains(name+namespace, "/"):
		return entry{}, syntaxError("an object has an invalid name")
	}

	e := entry{Object: Object{Namespace: unique.Make(namespace).Value(), Name: strings.Clone(name), kind: kind}}
	e.revision = meta.revision
	e.uidHash = hashUID(meta.uid, kind.Value().Kind)

	if name == systemNamespace {
		e.uid = strings.Clone(meta.uid)
	}
	if needsTime {
		e.active = newestTimestamp(object.Raw)
	}
	for _, owner := range meta.owners {
		e.owners = append(e.owners, kindOf(owner))
	}

	return e, nil
}

// metadata is what the index needs. Its strings are parts of the object's text.
type metadata struct {
	name, namespace, uid, created string
	revision                      uint64
	owners                        []gjson.Result
}

// metadataOf takes one pass, because a search for each field would skip the long managedFields each time.
func metadataOf(object gjson.Result) (meta metadata) {
	for key, value := range object.Get("metadata").ForEach {
		switch key.Str {
		case "name":
			meta.name = value.Str
		case "namespace":
			meta.namespace = value.Str
		case "uid":
			meta.uid = value.Str
		case "creationTimestamp":
			meta.created = value.Str
		case "resourceVersion":
			meta.revision = value.Uint()
		case "ownerReferences":
			meta.owners = value.Array()
		}
	}

	return meta
}

func kindOf(object gjson.Result) unique.Handle[schema.GroupVersionKind] {
	return unique.Make(schema.FromAPIVersionAndKind(object.Get("apiVersion").Str, object.Get("kind").Str))
}

// pastTimes are the fields that say when something has happened, unlike an expiry or a deletionTimestamp.
var pastTimes = map[string]bool{
	"creationTimestamp": true, "lastTimestamp": true, "eventTime": true, "lastObservedTime": true, "renewTime": true,
	"startedAt": true, "finishedAt": true, "lastHeartbeatTime": true, "lastTransitionTime": true, "lastUpdateTime": true,
}

// newestTimestamp searches JSON for these fields at any depth, which is much faster than parsing it.
func newestTimestamp(text string) (newest int64) {
	const beforeYear = `"20`
	now := time.Now()

	for {
		at := strings.Index(text, beforeYear)
		if at < 0 {
			return newest
		}

		before := strings.TrimSuffix(strings.TrimRight(text[:at], ": \t\r\n"), `"`)
		field := before[strings.LastIndexByte(before, '"')+1:]
		text = text[at+len(`"`):]
		value, _, _ := strings.Cut(text, `"`)

		if !pastTimes[field] {
			continue
		}
		if t, err := time.Parse(time.RFC3339, value); err == nil && t.Before(now) {
			newest = max(newest, t.Unix())
		}
	}
}
