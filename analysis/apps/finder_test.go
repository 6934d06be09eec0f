package apps

import (
	"testing"

	"fathom/analysis/diagnosis"
	"fathom/watchers/kinds"
)

func TestWorstFaultAmongNamesakesIgnoresOrder(t *testing.T) {
	ofDeployment := &diagnosis.Fault{Of: kinds.ResourceOf(kinds.Deployments())}
	ofDeployment.Name = "web"
	ofJob := &diagnosis.Fault{Of: jobResource}
	ofJob.Name = "web"

	if worse(ofDeployment, ofJob) != worse(ofJob, ofDeployment) {
		t.Error("the fault that comes first wins")
	}
}
