package kubelet

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	c, err := Parse([]byte(`{"kubeletconfig": {"authorization": {"mode": "Webhook"}, "clusterDNS": ["10.0.0.10"], "maxPods": 110, "staticPodURLHeader": {"X-Who": ["hunter2"]}}}`))
	if err != nil || c["authorization.mode"] != "Webhook" || c["maxPods"] != "110" || c["clusterDNS"] != `["10.0.0.10"]` {
		t.Errorf("%v, %v", c, err)
	}
	if strings.Contains(fmt.Sprint(c), "hunter2") || c["staticPodURLHeader.X-Who"] == "" {
		t.Errorf("the header is not masked: %v", c)
	}
	for _, answer := range []string{"", "404 page not found", "{}", `{"kubeletconfig": null}`} {
		if _, err := Parse([]byte(answer)); err == nil {
			t.Errorf("%q was taken for a configuration, in which every switch is off", answer)
		}
	}
}
