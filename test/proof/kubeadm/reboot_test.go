//go:build proof

package kubeadm

import (
	"slices"
	"testing"
	"time"
)

// While the control plane starts, fathom names what is not up yet. It never claims that work is not done.
func TestProofReboot(t *testing.T) {
	n := start(t, "3.6.17")
	n.script(t, "stage.sh", "reboot")

	ofWork := []string{"stalled", "preflight", "addon-not-ready", "service-proxy", "dns", "kubelet-access"}
	samples := time.NewTicker(3 * time.Second)
	defer samples.Stop()

	isUp := false
	for began := time.Now(); time.Since(began) < 2*time.Minute; <-samples.C {
		causes, _ := n.doctor(t)
		if isUp && len(causes) > 0 || slices.ContainsFunc(causes, func(c cause) bool { return slices.Contains(ofWork, c.Cause) }) {
			t.Errorf("after %v: %+v", time.Since(began), causes)
		}

		if !isUp && len(causes) == 0 {
			isUp = true
			t.Logf("no finding after %v", time.Since(began).Round(time.Second))
			n.record(t, "rebooted")
		}
	}

	n.sh(t, `fathom print host -o json | jq -en 'input | map(select(.verdict != "fine")) | debug | length == 0'`)
	n.record(t, "working")
}
