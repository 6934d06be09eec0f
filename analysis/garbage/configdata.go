package garbage

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/refs"
	"fathom/watchers"
)

// maxValue is the size of the largest value that is searched for names. Larger ones are dashboards and CA bundles.
const maxValue = 64 << 10

// readConfigData finds the names in the values of ConfigMaps, such as ingress-nginx's proxy-set-headers or Airflow's
// pod template. It is a second pass, because the names of all ConfigMaps have to be known first.
func (r *reader) readConfigData(ctx context.Context, from watchers.Reader, selection string) error {
	r.names.add(r.configNames())
	if len(r.names) == 0 {
		return nil
	}

	query := watchers.Query{GVR: r.of.GVR, Namespace: selection}

	return from.List(ctx, query, watchers.AsObjects(r.takeConfigData).WithoutFieldSets()).Err
}

func (r *reader) takeConfigData(o *unstructured.Unstructured) {
	if refs.IsPublished(o.GetName()) {
		return
	}

	found := words{}
	data, _, _ := unstructured.NestedStringMap(o.Object, "data")

	for _, value := range data {
		if len(value) <= maxValue {
			r.inText(value, found)
		}
	}

	r.mentions(o, found.Delete(o.GetName()))
}
