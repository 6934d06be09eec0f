package journal

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"strings"
	"time"
	"unicode/utf8"

	"fathom/internal/mask"
)

// The stages of a record, as in the audit API (audit.k8s.io/v1).
const (
	RequestReceived  = "RequestReceived"  // the intent, written before anything is sent
	ResponseComplete = "ResponseComplete" // the outcome
)

// Format is the version of the records, and UndoFormat that of the files in undo/.
const (
	Format     = 1
	UndoFormat = 4
)

// verbRecover is the verb of records that account for bytes which a crash left half-written.
const verbRecover = "recover"

// Annotations of a recovery record. They say which bytes of the file it accounts for.
const (
	annotationOffset = "fathom/recovered-offset" // decimal, from the start of the file
	annotationBytes  = "fathom/recovered-bytes"  // decimal
	annotationSHA256 = "fathom/recovered-sha256" // SHA-256 of these bytes, in hex
)

// maxString is the maximum length of each text in a record, in bytes. It makes sure that a record always fits into
// tailSize.
const maxString = 2048

// Event is one record. The fields up to Annotations are those of a Kubernetes audit event (audit.k8s.io/v1) of level
// Metadata, which never contains the body of a request or response. Format, Seq, Prev and Hash are additions.
type Event struct {
	Kind                     string            `json:"kind"`       // "Event"
	APIVersion               string            `json:"apiVersion"` // "audit.k8s.io/v1"
	Level                    string            `json:"level"`      // "Metadata"
	AuditID                  string            `json:"auditID"`
	Stage                    string            `json:"stage"`
	RequestURI               string            `json:"requestURI,omitempty"` // only in a [RequestLog]
	Verb                     string            `json:"verb"`
	User                     User              `json:"user"`
	ImpersonatedUser         *User             `json:"impersonatedUser,omitempty"`
	UserAgent                string            `json:"userAgent,omitempty"`
	ObjectRef                *ObjectRef        `json:"objectRef,omitempty"`
	ResponseStatus           *ResponseStatus   `json:"responseStatus,omitempty"`
	RequestReceivedTimestamp MicroTime         `json:"requestReceivedTimestamp"`
	StageTimestamp           MicroTime         `json:"stageTimestamp"`
	Annotations              map[string]string `json:"annotations,omitempty"`

	Format int    `json:"format,omitempty"` // 0 in records from before there was this field
	Seq    uint64 `json:"seq"`              // 1 for the first record in a file, increasing by one
	Prev   string `json:"prev"`             // Hash of the previous record; empty for the first
	Hash   string `json:"hash"`             // SHA-256 of the record's canonical JSON without this field, in hex
}

// User is the user who made the request.
type User struct {
	Username string   `json:"username,omitempty"`
	UID      string   `json:"uid,omitempty"`
	Groups   []string `json:"groups,omitempty"`
}

// ObjectRef identifies the object of the action.
type ObjectRef struct {
	Resource        string `json:"resource,omitempty"`
	Namespace       string `json:"namespace,omitempty"`
	Name            string `json:"name,omitempty"`
	UID             string `json:"uid,omitempty"`
	APIGroup        string `json:"apiGroup,omitempty"`
	APIVersion      string `json:"apiVersion,omitempty"`
	ResourceVersion string `json:"resourceVersion,omitempty"`
	Subresource     string `json:"subresource,omitempty"`
}

// ResponseStatus is the outcome. Status is "Success", "Failure" or "Unknown".
type ResponseStatus struct {
	Status  string `json:"status,omitempty"`
	Message string `json:"message,omitempty"`
	Reason  string `json:"reason,omitempty"`
}

// MicroTime is a time that is written in UTC with microseconds, as in the audit API.
type MicroTime struct{ time.Time }

const microFormat = "2006-01-02T15:04:05.000000Z07:00"

// MarshalJSON writes the time in RFC 3339 format with six digits.
func (t MicroTime) MarshalJSON() ([]byte, error) {
	return []byte(`"` + t.UTC().Format(microFormat) + `"`), nil
}

// UnmarshalJSON parses the output of MarshalJSON.
func (t *MicroTime) UnmarshalJSON(b []byte) error {
	var s string
	if err := json.Unmarshal(b, &s); err != nil {
		return err
	}
	parsed, err := time.Parse(microFormat, s)
	if err != nil {
		return err
	}
	t.Time = parsed
	return nil
}

// seal completes a record as the successor of prev. It also returns the record's line without the LF.
func seal(e Event, prev link) (Event, []byte, error) {
	e.Kind, e.APIVersion, e.Level = "Event", "audit.k8s.io/v1", "Metadata"
	e.bound()
	e.Format, e.Seq, e.Prev, e.Hash = Format, prev.seq+1, prev.hash, ""
	data, err := json.Marshal(e)
	if err != nil {
		return Event{}, nil, fmt.Errorf("cannot encode the journal record: %w", err)
	}
	fields, err := decode(data)
	if err != nil {
		return Event{}, nil, fmt.Errorf("cannot encode the journal record: %w", err)
	}
	if e.Hash, err = hashOf(fields); err != nil {
		return Event{}, nil, err
	}
	fields["hash"] = e.Hash
	line, err := canonical(fields)
	return e, line, err
}

// parse parses a line, and checks that it is canonical and that its hash is correct.
func parse(line []byte) (Event, error) {
	fields, err := decode(line)
	if err != nil {
		return Event{}, err
	}
	again, err := canonical(fields)
	if err != nil {
		return Event{}, err
	}
	if !bytes.Equal(again, line) {
		return Event{}, fmt.Errorf("record is not in canonical form: modified, or not written by fathom")
	}
	return unseal(line)
}

// unseal parses a line and checks its hash, which for a canonical line is that of the line without this field.
func unseal(line []byte) (Event, error) {
	var e Event
	if err := json.Unmarshal(line, &e); err != nil {
		return Event{}, fmt.Errorf("not a journal record: %w", err)
	}
	sum := sha256.Sum256(bytes.Replace(line, []byte(`"hash":"`+e.Hash+`",`), nil, 1))
	if e.Hash != hex.EncodeToString(sum[:]) {
		return e, fmt.Errorf("hash mismatch: the record was modified")
	}
	return e, nil
}

// decode parses a single JSON object. It keeps numbers as they are written.
func decode(line []byte) (map[string]any, error) {
	dec := json.NewDecoder(bytes.NewReader(line))
	dec.UseNumber()
	var fields map[string]any
	if err := dec.Decode(&fields); err != nil {
		return nil, fmt.Errorf("not a JSON object: %w", err)
	}
	if _, err := dec.Token(); err != io.EOF {
		return nil, fmt.Errorf("more than one JSON value in a line")
	}
	return fields, nil
}

func hashOf(fields map[string]any) (string, error) {
	rest := maps.Clone(fields)
	delete(rest, "hash")
	b, err := canonical(rest)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:]), nil
}

// canonical returns JSON with sorted keys, no white space, and only ASCII characters. It is identical to the output of
// Python's json.dumps(record, sort_keys=True, separators=(",", ":")), so that the chain can be checked without fathom.
// Because it is ASCII, bidi and C1 control characters in malicious names cannot reach a terminal that shows the file.
func canonical(fields map[string]any) ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(fields); err != nil {
		return nil, fmt.Errorf("cannot encode the journal record: %w", err)
	}
	raw := bytes.TrimSuffix(buf.Bytes(), []byte("\n"))
	out := make([]byte, 0, len(raw))
	for len(raw) > 0 {
		r, n := utf8.DecodeRune(raw)
		switch {
		case r < utf8.RuneSelf:
			out = append(out, raw[0])
		case r > 0xffff:
			r -= 0x10000
			out = fmt.Appendf(out, `\u%04x\u%04x`, 0xd800+r>>10, 0xdc00+r&0x3ff)
		default:
			out = fmt.Appendf(out, `\u%04x`, r)
		}
		raw = raw[n:]
	}
	return out, nil
}

// bound shortens texts that are too long. A server's error message can have any length.
func (e *Event) bound() {
	for _, s := range []*string{&e.AuditID, &e.Stage, &e.RequestURI, &e.Verb, &e.UserAgent} {
		*s = cut(*s)
	}
	e.User = e.User.bounded()
	if e.ImpersonatedUser != nil {
		u := e.ImpersonatedUser.bounded()
		e.ImpersonatedUser = &u
	}
	if e.ObjectRef != nil {
		o := *e.ObjectRef
		for _, s := range []*string{&o.Resource, &o.Namespace, &o.Name, &o.UID, &o.APIGroup, &o.APIVersion, &o.ResourceVersion, &o.Subresource} {
			*s = cut(*s)
		}
		e.ObjectRef = &o
	}
	if e.ResponseStatus != nil {
		r := *e.ResponseStatus
		r.Status, r.Message, r.Reason = cut(r.Status), cut(r.Message), cut(r.Reason)
		e.ResponseStatus = &r
	}
	if e.Annotations != nil {
		a := make(map[string]string, len(e.Annotations))
		for k, v := range e.Annotations {
			a[k] = cut(v)
		}
		e.Annotations = a
	}
}

func (u User) bounded() User {
	const maxGroups = 16
	out := User{Username: cut(u.Username), UID: cut(u.UID)}
	for _, g := range u.Groups[:min(len(u.Groups), maxGroups)] {
		out.Groups = append(out.Groups, cut(g))
	}
	return out
}

// cut shortens a text and masks secrets in it, because the journal must not contain the body of a request or response.
func cut(s string) string {
	// Replace invalid UTF-8 here: JSON cannot contain it, and the hash must match what is read back.
	s = strings.ToValidUTF8(mask.Text(s), "\uFFFD")
	if len(s) <= maxString {
		return s
	}
	n := maxString
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n] + fmt.Sprintf(" [%d bytes truncated]", len(s)-n)
}
