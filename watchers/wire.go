package watchers

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/watchers/encoded"
)

// maxFrame is the maximum size of a watch event in protobuf, in bytes. It is the same as in client-go.
const maxFrame = 16 << 20

// readEvents reads the events of a watch until it ends, in protobuf or JSON, whichever the server sends. An object is
// only valid during the call of take. errTorn means that the connection broke, or that the body is not a watch.
func readEvents(body io.Reader, take func(kind watch.EventType, obj []byte) error) error {
	var head [4]byte // the length of a frame
	var frame []byte
	for {
		if n, err := io.ReadFull(body, head[:]); errors.Is(err, io.EOF) {
			return nil
		} else if n > 0 && head[0] != 0 { // no frame is that long, so this is JSON
			return readJSONEvents(io.MultiReader(bytes.NewReader(head[:n]), body), take)
		} else if err != nil {
			return errTorn
		}
		n := int(binary.BigEndian.Uint32(head[:]))
		if n > maxFrame {
			return errTorn
		}
		frame = slices.Grow(frame[:0], n)[:n]
		if _, err := io.ReadFull(body, frame); err != nil {
			return errTorn
		}
		// The frame is a metav1.WatchEvent: its type, and the object as the value of a RawExtension.
		if err := take(watch.EventType(encoded.BytesField(frame, 1)), encoded.BytesField(encoded.BytesField(frame, 2), 1)); err != nil {
			return err
		}
	}
}

func readJSONEvents(body io.Reader, take func(kind watch.EventType, obj []byte) error) error {
	var ev struct {
		Type   watch.EventType `json:"type"`
		Object json.RawMessage `json:"object"`
	}
	for dec := json.NewDecoder(body); ; {
		ev.Type = ""
		if err := dec.Decode(&ev); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil || ev.Type == "" {
			return errTorn
		}
		if err := take(ev.Type, ev.Object); err != nil {
			return err
		}
	}
}

// faultOf returns the error in a watch event.
func faultOf(obj []byte) error {
	st := &metav1.Status{}
	var err error
	if encoded.IsJSON(obj) {
		err = json.Unmarshal(obj, st)
	} else {
		err = st.Unmarshal(encoded.Unwrap(obj))
	}
	if err != nil {
		return fmt.Errorf("cannot decode watch error event: %w", err)
	}
	return apierrors.FromObject(st)
}

// bookmark returns the version in a bookmark, and whether the bookmark ends a streamed list.
func bookmark(obj []byte) (version string, end bool) {
	end = bytes.Contains(obj, []byte(metav1.InitialEventsAnnotationKey))
	if !encoded.IsJSON(obj) {
		return string(encoded.BytesField(encoded.BytesField(encoded.Unwrap(obj), encoded.Metadata), encoded.ResourceVersion)), end
	}
	var o struct {
		Metadata struct {
			ResourceVersion string `json:"resourceVersion"`
		} `json:"metadata"`
	}
	_ = json.Unmarshal(obj, &o) // without a version, the next watch starts where this one did
	return o.Metadata.ResourceVersion, end
}

// readEnvelope reads a whole response into a buffer of the size that it announces. Growing one makes more garbage than the
// page has bytes, and a page of pods has 10 MB.
func readEnvelope(body io.Reader) ([]byte, error) {
	const headSize, mostTrusted = 256, 32 << 20

	in := bufio.NewReader(body)
	var data bytes.Buffer

	head, err := in.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) { // the reader has forgotten it
		return nil, err
	}
	data.Grow(headSize + int(min(encoded.AnnouncedSize(head), mostTrusted)) + bytes.MinRead)

	_, err = data.ReadFrom(in)
	return data.Bytes(), err
}

// readList reads a list of objects in protobuf and calls take with each, without its envelope.
func readList(body io.Reader, take func(obj []byte) error) (m metav1.ListMeta, err error) {
	data, err := readEnvelope(body)
	if err != nil {
		return m, err
	}
	envelope, ok := bytes.CutPrefix(data, encoded.ProtobufPrefix)
	list := encoded.BytesField(envelope, encoded.UnknownRaw)
	if !ok || list == nil {
		return m, errors.New("the response is not a list, or is truncated")
	}
	for len(list) > 0 && err == nil {
		field, typ, n := protowire.ConsumeField(list)
		if n < 0 {
			return m, protowire.ParseError(n)
		}
		if typ == protowire.BytesType {
			value := encoded.BytesField(list[:n], field)
			switch field {
			case encoded.Metadata:
				err = m.Unmarshal(value)
			case encoded.ListItems:
				err = take(value)
			}
		}
		list = list[n:]
	}
	return m, err
}
