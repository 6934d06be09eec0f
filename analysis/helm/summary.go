package helm

import (
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"regexp"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/coverage"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Summary is what only the Secret of a revision says: what it was made from, and how that went.
type Summary struct{ Chart, App, Description string }

// usualDescription matches what Helm says if all went well. Anything else may quote a secret.
var usualDescription = regexp.MustCompile(`^(|(Install|Upgrade|Uninstallation) complete|Rollback to \d+|Preparing upgrade|Initial install underway)$`)

// ListPayloads lists the revisions of a release by Helm's labels. Without a release, it lists those of all releases that
// are not superseded.
func ListPayloads(ctx context.Context, r watchers.Reader, in kinds.Resource, namespace, release string, do func(metav1.Object, Payload)) coverage.Read {
	query := watchers.Query{GVR: in.GVR, Namespace: namespace, Labels: "owner=helm,status!=superseded"}
	if release != "" {
		query.Labels = "owner=helm,name=" + release
	}

	return r.List(ctx, query, watchers.AsTyped(in.Kind, nil, func(o watchers.Object) {
		switch o := o.(type) {
		case *corev1.Secret:
			do(o, o.Data[payloadKey])
		case *corev1.ConfigMap:
			do(o, Payload(o.Data[payloadKey]))
		}
	}))
}

// Summarize is [Payload.Summarize] for an object, which may be from a dump.
func Summarize(ctx context.Context, o *unstructured.Unstructured) Summary {
	payload, _ := payloadOf(o) // without one, the summary is empty

	summary := payload.Summarize(ctx)
	if summary == (Summary{}) && isRedacted(o) {
		summary.Description = "unknown: " + errRedacted.Error()
	}

	return summary
}

// Summarize returns what the list shows of a revision. It is empty if that cannot be decoded; the revision's own view says why.
func (p Payload) Summarize(ctx context.Context) (summary Summary) {
	head, err := p.decodeHead()
	if err != nil {
		return summary
	}
	if chart := head.Chart.Metadata; chart.Name != "" {
		summary.Chart = chart.Name + "-" + chart.Version
		summary.App = chart.AppVersion
	}

	description := head.Info.Description
	if !usualDescription.MatchString(description) {
		whole, err := p.decode()
		if err != nil || whole.Parse(ctx) != nil {
			return summary
		}

		Mask(mask.Options{Err: ctx.Err}, whole)
		description = whole.Info.Description
	}

	summary.Description = mask.Message(description, kinds.MaxMessage)
	return summary
}

// decodeHead decodes only Info and the chart's Metadata. Helm writes them first, so the templates and manifests stay compressed.
func (p Payload) decodeHead() (head record, _ error) {
	text, err := p.open()
	if err != nil {
		return head, err
	}

	decoder := jsontext.NewDecoder(text, json.DefaultOptionsV1())
	wanted := map[jsontext.Pointer]func([]byte) error{
		"/info":           func(value []byte) error { return json.Unmarshal(value, &head.Info) },
		"/chart/metadata": func(value []byte) error { return json.Unmarshal(value, &head.Chart.Metadata) },
	}

	if decoder.PeekKind() != '{' {
		return head, errors.New("the record is not a JSON object")
	}

	// Each token is a brace of the record or its chart, or the name of one of their fields.
	for len(wanted) > 0 {
		token, err := decoder.ReadToken()
		if err != nil || decoder.StackDepth() == 0 {
			return head, err
		}

		if token.Kind() != '"' {
			continue
		}

		field := decoder.StackPointer()
		if field == "/chart" && decoder.PeekKind() == '{' {
			continue
		}

		value, err := decoder.ReadValue()
		if take := wanted[field]; err == nil && take != nil {
			delete(wanted, field)
			err = take(value)
		}
		if err != nil {
			return head, err
		}
	}

	return head, nil
}
