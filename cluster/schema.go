package cluster

import (
	"context"
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Schemas returns the OpenAPI schemas of an API group, by name.
func (k *Kube) Schemas(ctx context.Context, gv schema.GroupVersion) (map[string]any, error) {
	raw, err := k.typed.CoreV1().RESTClient().Get().AbsPath("/openapi/v3", APIPath(gv)).SetHeader("Accept", "application/json").Do(ctx).Raw()
	if err != nil {
		return nil, fmt.Errorf("read the schemas of %s: %w", gv, err)
	}
	var doc struct {
		Components struct {
			Schemas map[string]any `json:"schemas"`
		} `json:"components"`
	}
	if err := json.Unmarshal(raw, &doc); err != nil {
		return nil, fmt.Errorf("decode the schemas of %s: %w", gv, err)
	}
	return doc.Components.Schemas, nil
}
